package outbox

import (
	"cmp"
	"net/http"

	"github.com/google/uuid"

	"waybill/internal/contract/problem"
)

// ending is everything that a final intent's response is made of. None of it changes later, so the
// same bytes can be rebuilt after the idempotency key is purged.
type ending struct {
	state                       State
	reason                      EndReason
	intentID                    uuid.UUID
	requestID                   string
	carrierCode, carrierMessage string
	label                       *Label
}

const orderAgain = " To order again, use the next label_version and a new idempotency key."

// endTexts are the titles and details of saved responses. Never change a released entry: add a reason.
var endTexts = map[EndReason][2]string{
	EndRefused:       {"The carrier refused the shipment", "No label was bought. Correct the problem in carrier_message." + orderAgain},
	EndOverPrice:     {"The price exceeds max_cost_cents", "If a label was charged, Waybill asks the carrier to void it." + orderAgain},
	EndPaidButFailed: {"The carrier could not produce the label", "Waybill asks the carrier to refund the charge. Correct the problem in carrier_message." + orderAgain},
	EndCancelled:     {"The order was cancelled", "If a label was charged, Waybill asks the carrier to void it." + orderAgain},
	EndExpired:       {"The order expired", "No label was bought before buy_by." + orderAgain},
	EndSuperseded:    {"The parcel has a later version or another label", "No label was bought for this order. Repeat the order of the latest label_version, or of the shipment that has this parcel, to get its label."},
	EndUnavailable:   {"The carrier was unavailable", "Every attempt failed, and no label was bought." + orderAgain},
	EndGivenUp:       {"An operator ended the order", "The operator found that no label was bought." + orderAgain},
}

// schema17Texts are the texts of intents that ended without an end reason.
var schema17Texts = map[State][2]string{
	Rejected: {
		"The carrier refused the shipment",
		"The carrier refused the shipment for good; nothing was bought. Correct it and order it as a new label_version with a new key.",
	},
	Failed: {
		"The carrier could not be reached; nothing was bought",
		"The carrier could not be reached in any of the attempts, and nothing was bought. Order it again as a new label_version with a new key.",
	},
}

// response returns the status and body to save. All rejections share one code, because released
// clients treat an unknown code as retryable.
func (e ending) response() (int, []byte) {
	if e.state == Purchased {
		return http.StatusCreated, e.label.Encode()
	}
	code := problem.CarrierRejected
	if e.state == Failed {
		code = problem.CarrierUnavailable
	}
	texts := cmp.Or(endTexts[e.reason], schema17Texts[e.state])
	doc := problem.New(code, texts[1])
	doc.Title, doc.Reason = texts[0], string(e.reason)
	doc.Instance, doc.IntentID = e.requestID, e.intentID.String()
	doc.CarrierCode, doc.CarrierMessage = e.carrierCode, e.carrierMessage
	return doc.Status, doc.Encode()
}
