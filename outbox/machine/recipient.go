package machine

import (
	"slices"

	"waybill/carrier"
)

// OtherRecipient means that the carrier has shown a label of another recipient under the order's reference or key. Each timeline
// entry about such a label has the code [carrier.CodeOtherRecipient], which a late result keeps although it loses its reason.
const OtherRecipient Reason = "label_for_another_recipient"

const otherRecipientMessage = "The label is for another recipient, so it probably belongs to another installation that uses this account. " +
	"Do not ship or void it. To buy this order's own label, settle the order as not bought and try again."

// RequireRecipient makes the outcome of a purchase unknown if its label is for another recipient. A carrier replays such a
// label, even to an order's first call, if another database has used the same key. Nearly every such response is to an
// ordinary purchase, so a street that the carrier has renamed is no reason for review.
func RequireRecipient(res carrier.Result, ship carrier.Shipment) carrier.Result {
	if res.Label == nil || !carrier.OtherRecipient(*res.Label, ship) || carrier.SameHouse(*res.Label, ship) {
		return res
	}
	return carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeOtherRecipient, Label: numbersOf(*res.Label), Answered: true}
}

// numbersOf keeps only what identifies a label, so that another recipient's documents are never stored.
func numbersOf(l carrier.Label) *carrier.Label {
	return &carrier.Label{ID: l.ID, TrackingNo: l.TrackingNo}
}

func otherRecipientEntry(kind, outcome string, l *carrier.Label) Evidence {
	return Evidence{Kind: kind, Outcome: outcome, Reason: OtherRecipient, Code: carrier.CodeOtherRecipient, Message: otherRecipientMessage, Label: l}
}

// splitByRecipient returns the labels that may be the order's, and an entry for each label of another recipient. known lists
// the tracking numbers of those that were seen before, because a carrier may not state the recipient every time.
func splitByRecipient(ship carrier.Shipment, known []string, found []carrier.Label) (own []carrier.Label, others []Evidence) {
	for _, l := range found {
		switch {
		case !slices.Contains(known, l.TrackingNo) && !carrier.OtherRecipient(l, ship):
			own = append(own, l)
		case l.Voided:
			others = append(others, otherRecipientEntry("find", "found_void", numbersOf(l)))
		default:
			others = append(others, otherRecipientEntry("find", "found", numbersOf(l)))
		}
	}
	return own, others
}

// concludeCallForOther leaves a purchase call open, so that a verdict of "not bought" has the order's own label pursued.
func concludeCallForOther(res carrier.Result) Conclusion {
	c := review(OtherRecipient)
	c.Evidence = []Evidence{otherRecipientEntry("buy", string(res.Outcome), res.Label)}
	return c
}

// concludeLookupOfOthers waits for the quiet period before it asks for review, because the order's own label may still appear.
// A lookup by key has only one result, and each repeat would use up a reprint of the other label.
func concludeLookupOfOthers(before Progress, lookup carrier.Lookup, policy Policy) Conclusion {
	if lookup.ByKey || quietPeriodSeen(before, lookup, policy) {
		return review(OtherRecipient)
	}
	c := lookAgain(OtherRecipient, policy.spacing(lookup))
	c.LookedUp = true
	return c
}
