package intent

import (
	"cmp"
	"net/http"
	"uuid"

	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/query"
)

// Ending is everything that a final intent's response is made of. None of it changes later, so the same bytes can be
// rebuilt after the idempotency key is purged.
type Ending struct {
	State                       machine.State
	Reason                      machine.EndReason
	IntentID                    uuid.UUID
	RequestID                   string
	CarrierCode, CarrierMessage string
	Label                       *query.Label
}

const orderAgain = " To order again, use the next label_version and a new idempotency key."

// endTexts are the titles and details of saved responses. Never change a released entry: add a reason.
var endTexts = map[machine.EndReason][2]string{
	machine.EndRefused:       {"The carrier refused the shipment", "No label was bought. Correct the problem in carrier_message." + orderAgain},
	machine.EndOverPrice:     {"The price exceeds max_cost_cents", "If a label was charged, Waybill asks the carrier to void it." + orderAgain},
	machine.EndPaidButFailed: {"The carrier could not produce the label", "Waybill asks the carrier to refund the charge. Correct the problem in carrier_message." + orderAgain},
	machine.EndCancelled:     {"The order was cancelled", "If a label was charged, Waybill asks the carrier to void it." + orderAgain},
	machine.EndExpired:       {"The order expired", "No label was bought before buy_by." + orderAgain},
	machine.EndSuperseded:    {"The parcel has a later version or another label", "No label was bought for this order. Repeat the order of the latest label_version, or of the shipment that has this parcel, to get its label."},
	machine.EndUnavailable:   {"The carrier was unavailable", "Every attempt failed, and no label was bought." + orderAgain},
	machine.EndGivenUp:       {"An operator ended the order", "The operator found that no label was bought." + orderAgain},
}

// schema17Texts are the texts of intents that the first release ended, which have no end reason.
var schema17Texts = map[machine.State][2]string{
	machine.Rejected: {
		"The carrier refused the shipment",
		"The carrier refused the shipment for good; nothing was bought. Correct it and order it as a new label_version with a new key.",
	},
	machine.Failed: {
		"The carrier could not be reached; nothing was bought",
		"The carrier could not be reached in any of the attempts, and nothing was bought. Order it again as a new label_version with a new key.",
	},
}

// Response returns the status and body to save. All rejections share one code, because released
// clients treat an unknown code as retryable.
func (e Ending) Response() (int, []byte) {
	if e.State == machine.Purchased {
		return http.StatusCreated, e.Label.Encode()
	}
	code := problem.CarrierRejected
	if e.State == machine.Failed {
		code = problem.CarrierUnavailable
	}
	texts := cmp.Or(endTexts[e.Reason], schema17Texts[e.State])
	doc := problem.New(code, texts[1])
	doc.Title, doc.Reason = texts[0], string(e.Reason)
	doc.Instance, doc.IntentID = e.RequestID, e.IntentID.String()
	doc.CarrierCode, doc.CarrierMessage = e.CarrierCode, e.CarrierMessage
	return doc.Status, doc.Encode()
}
