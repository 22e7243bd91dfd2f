package settle

import "waybill/carrier"

// A TryAgain verdict dismisses the labels that were known before it: the operator has dealt with them,
// and they say nothing about later calls. So does discarding a label after a search. These functions
// return SQL, given SQL for an intent's id.

// labelKey is machine.LabelKey for a row c of carrier_calls or labels, or NULL if it has no label.
const labelKey = `(c.carrier_label_id || ' ' || coalesce(c.tracking_no, ''))`

// lastTryAgain selects the call_id of the latest TryAgain verdict, or NULL.
func lastTryAgain(intentID string) string {
	return `SELECT max(s.call_id) FROM carrier_calls AS s
		WHERE s.intent_id = ` + intentID + ` AND s.kind = 'settle' AND s.outcome = '` + string(TryAgain) + `'`
}

// DismissedLabels selects the machine.LabelKey of each dismissed label.
func DismissedLabels(intentID string) string {
	return `SELECT ` + labelKey + ` FROM carrier_calls AS c
		WHERE c.intent_id = ` + intentID + ` AND c.carrier_label_id IS NOT NULL AND c.call_id < (` + lastTryAgain(intentID) + `)
		UNION ALL
		SELECT ` + labelKey + ` FROM labels AS c WHERE c.intent_id = ` + intentID + ` AND c.lost_no > 0`
}

// SeenLabels selects the tracking numbers of the live labels in the timeline that are neither dismissed nor another recipient's.
func SeenLabels(intentID string) string {
	return `SELECT seen.tracking_no FROM (
		SELECT c.tracking_no, ` + labelKey + ` AS key FROM carrier_calls AS c
		WHERE c.intent_id = ` + intentID + ` AND c.tracking_no IS NOT NULL AND c.outcome <> 'found_void' AND NOT ` + OfOtherRecipient + `
	) AS seen WHERE seen.key <> ALL (ARRAY(` + DismissedLabels(intentID) + `))`
}

// sold is true if a row c of carrier_calls meets the condition and has a label that is not dismissed.
func sold(intentID, condition string) string {
	return `EXISTS (
		SELECT 1 FROM carrier_calls AS c
		WHERE c.intent_id = ` + intentID + ` AND ` + condition + ` AND c.carrier_label_id IS NOT NULL
			AND ` + labelKey + ` <> ALL (ARRAY(` + DismissedLabels(intentID) + `))
	)`
}

// SoldLate is true if an attempt that had lost its lease reported a label that is neither dismissed nor another recipient's.
func SoldLate(intentID string) string {
	return sold(intentID, `c.reason = 'lost_lease' AND NOT `+OfOtherRecipient)
}

// keyUsedUp is true if the current carrier key can only replay a known label or a key mismatch, or a
// voided label that has no number by which to recognise it. Attempts that lost their lease are ignored,
// because they may have used an earlier key.
func keyUsedUp(intentID string) string {
	return `EXISTS (
		SELECT 1 FROM carrier_calls AS c
		WHERE c.intent_id = ` + intentID + ` AND c.reason <> 'lost_lease'
			AND c.call_id > coalesce((` + lastTryAgain(intentID) + `), 0)
			AND (
				c.kind = 'buy' AND (c.tracking_no IS NOT NULL OR c.carrier_code = '` + carrier.CodeKeyMismatch + `')
				OR c.outcome = 'found_void' AND c.tracking_no IS NULL
			)
	)`
}
