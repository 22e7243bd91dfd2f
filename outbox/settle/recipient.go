package settle

import "waybill/carrier"

// OfOtherRecipient is true if a row c of carrier_calls shows a label or a sold shipment of another recipient.
const OfOtherRecipient = `c.carrier_code = '` + carrier.CodeOtherRecipient + `'`

// OtherRecipients selects the tracking numbers of the labels that the carrier has shown to be another recipient's.
func OtherRecipients(intentID string) string {
	return `SELECT c.tracking_no FROM carrier_calls AS c WHERE c.intent_id = ` + intentID + ` AND c.tracking_no <> '' AND ` + OfOtherRecipient
}

// keyOfOtherRecipient is true if the carrier has shown another recipient's label since the latest TryAgain verdict. The database
// that bought that label has then used the current carrier key too.
func keyOfOtherRecipient(intentID string) string {
	return `EXISTS (
		SELECT 1 FROM carrier_calls AS c
		WHERE c.intent_id = ` + intentID + ` AND ` + OfOtherRecipient + ` AND c.call_id > coalesce((` + lastTryAgain(intentID) + `), 0)
	)`
}
