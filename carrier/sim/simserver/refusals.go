package simserver

import "net/http"

type errorCode struct {
	status int
	code   string
}

// errorCodes holds each dialect's response to the faults that differ only in status and code.
var errorCodes = map[string]map[Fault]errorCode{
	"":           {OutOfFunds: {402, "out_of_funds"}, AccountRefused: {403, "account_suspended"}, RefuseGeneric: {422, "refused"}},
	"usps":       {OutOfFunds: {400, "100007"}, AccountRefused: {400, "160302"}, RefuseGeneric: {400, ""}},
	"ups":        {OutOfFunds: {400, "120413"}, AccountRefused: {400, "120121"}, RefuseGeneric: {400, "10002"}},
	"easyship":   {OutOfFunds: {402, "payment_required"}, AccountRefused: {403, "forbidden"}, RefuseGeneric: {202, ""}},
	"shipengine": {OutOfFunds: {400, "insufficient_funds"}, AccountRefused: {400, "subscription_inactive"}, RefuseGeneric: {400, "unspecified"}},
	"easypost":   {OutOfFunds: {402, "PAYMENT_REQUIRED"}, AccountRefused: {403, "APIKEY.INACTIVE"}, RefuseGeneric: {400, "SHIPMENT.POSTAGE.FAILURE"}},
	"fedex": {
		OutOfFunds: {400, "SHIPMENT.CREDITCARD.EXPIRED"}, AccountRefused: {400, "ACCOUNTNUMBER.REGISTRATION.REQUIRED"},
		RefuseGeneric: {422, "INVALID.INPUT.EXCEPTION"},
	},
}

var errorMessages = map[Fault]string{
	OutOfFunds: "The payment failed.", AccountRefused: "The account cannot buy labels.", RefuseGeneric: "The phone number is invalid.",
}

func refuseWith(w http.ResponseWriter, r *http.Request, p purchase) {
	e, message := errorCodes[p.dialect.carrier][p.fault], errorMessages[p.fault]
	switch p.dialect.carrier {
	case "usps":
		uspsRefuse(w, e.status, e.code, "", message)
	case "ups":
		upsRefuse(w, e.status, e.code, message)
	case "fedex":
		fedexRefuse(w, r, e.status, e.code, message)
	case "easypost":
		easypostRefuse(w, e.status, e.code, message)
	case "shipengine":
		shipengineRefuse(w, e.status, shipengineFault{Type: "business_rules", Code: e.code, Message: message})
	case "easyship":
		if e.status != http.StatusAccepted {
			easyshipRefuse(w, e.status, e.code, message)
			return
		}
		reply(w, e.status, object{
			"shipment": object{"easyship_shipment_id": newID("ESUS"), "label_state": "not_created", "label_paid_at": nil, "courier": nil},
			"meta":     object{"status": "partial_success", "errors": []string{message}},
		})
	default:
		refuse(w, e.status, e.code, message)
	}
}
