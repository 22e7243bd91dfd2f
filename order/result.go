package order

import (
	"cmp"
	"fmt"
	"uuid"

	"waybill/outbox/accept"
	"waybill/outbox/problem"
	"waybill/outbox/query"
)

// Result is the outcome of submitting an order.
type Result struct {
	accept.Answer

	// Parcel and Carrier are set if the order is valid under the current rules.
	Parcel  query.Parcel
	Carrier string

	// Check is set if the order was only checked, and has passed. Of the answer, only the id of an intent that already exists is then set.
	Check *Check
}

// Unfinished reports whether the order is stored and has no result yet.
func (r Result) Unfinished() bool {
	return r.Kind == accept.Accepted || r.Kind == accept.InProgress || r.Kind == accept.Doubtful
}

// Err returns the problem to report, or nil if the order was accepted, has a saved response or has passed its check.
func (r Result) Err() error {
	if r.Check != nil {
		return nil
	}
	var refused *problem.Error
	switch r.Kind {
	case accept.Accepted, accept.Final:
		return nil
	case accept.InProgress:
		detail := "The purchase is in progress. Retry with the same key, or poll the intent."
		if r.Hold != "" {
			detail = fmt.Sprintf(
				"The order is waiting because the carrier account's state is %s. Retry with the same key, or cancel the order.", r.Hold)
		} else if r.Waiting.Reason != "" {
			detail = fmt.Sprintf("The order is waiting (reason: %s). Retry with the same key, or cancel the order.", r.Waiting.Reason)
		}
		refused = problem.Refuse(problem.RequestInProgress, detail)
		refused.Document.Reason = string(r.Hold)
	case accept.Doubtful:
		refused = problem.Refuse(problem.PurchaseInDoubt,
			"The carrier may have sold the label. A lookup or an operator will settle it. "+
				"Retry later with the same key, and do not use a new key for this parcel.")
	case accept.KeyReused:
		refused = problem.Refuse(problem.IdempotencyKeyReused,
			"This key belongs permanently to an order with a different body. Nothing was stored. Check intent_id first, "+
				"because its label may be bought. For a replacement or a return label, send the next label_version with a new key.")
	case accept.ParcelLabelled:
		refused = problem.Refuse(problem.ParcelAlreadyLabelled,
			"This order, parcel and version were already ordered with another key. "+
				"For a replacement or a return label, the same caller must send the next label_version.")
		if r.OtherShipment {
			refused.Document.Detail = "A parcel of this order was already ordered with other pieces. To replace a multi-piece label, " +
				"send all of its pieces with the next label_version. To group the parcels differently, first void their labels and wait " +
				"for the result, then send the next label_version."
		}
	case accept.TestLabel:
		refused = problem.Refuse(problem.ParcelAlreadyLabelled,
			"This order, parcel and version have a test label, which must not be shipped. "+
				"For a real label, send the next label_version with a new key, and without void_previous.")
		refused.Document.Reason = "test_label"
	case accept.Stopped:
		refused = errStopped()
	default:
		return fmt.Errorf("no answer for %q", r.Kind)
	}
	if r.SameBatch {
		refused.Document.Detail = "Another order in this batch has the same key or parcel, with other values. Only the first is bought."
	}
	refused.Document.Reason = cmp.Or(refused.Document.Reason, r.Waiting.Reason)
	refused.Document.CarrierCode, refused.Document.CarrierMessage = r.Waiting.CarrierCode, r.Waiting.CarrierMessage
	if r.IntentID != uuid.Nil() { // The id of another caller's intent is withheld.
		refused.Document.IntentID = r.IntentID.String()
	}
	return refused
}

func errStopped() *problem.Error {
	return problem.Refuse(problem.OrderStopped,
		"The shop's order is stopped, and accepts only returns. Nothing was stored. To ship the parcel, first resume it at /v1/shop-order/stop.")
}
