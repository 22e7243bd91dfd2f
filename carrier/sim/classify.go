package sim

import (
	"cmp"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// refusals is the whole table: an answer that is neither here nor a valid 201 is unknown.
//
// Two absences are meant. 409 says that the key is in use, so an earlier call may well have bought.
// 404 and 405 are not documented for a purchase: they come from whatever stands in the carrier's
// place, which may have passed the order on first.
var refusals = carrierhttp.Refusals{
	http.StatusBadRequest:          {carrierhttp.AnyCode: carrier.Rejected},
	http.StatusUnprocessableEntity: {carrierhttp.AnyCode: carrier.Rejected},
	// The credentials are checked before the order is read. A person mends them, then it may succeed.
	http.StatusUnauthorized:       {carrierhttp.AnyBody: carrier.NotBought},
	http.StatusForbidden:          {carrierhttp.AnyBody: carrier.NotBought},
	http.StatusPaymentRequired:    {carrierhttp.AnyCode: carrier.NotBought},
	http.StatusTooManyRequests:    {carrierhttp.AnyBody: carrier.NotBought},
	http.StatusServiceUnavailable: {"busy": carrier.NotBought},
}

// judge decides what an answer to a purchase proves.
func judge(p carrier.Purchase, currency string, a carrierhttp.Answer) carrier.Result {
	if a.Status == http.StatusCreated {
		return judgeSuccess(p, currency, a)
	}
	complaint := readComplaint(a)
	return carrier.Result{
		Outcome:    refusals.Classify(a.Status, complaint.Code),
		Code:       cmp.Or(carrier.Sanitise(complaint.Code), a.Code()),
		Message:    carrierhttp.Redact(complaint.Message, p.Shipment),
		RetryAfter: a.RetryAfter(),
	}
}

// complaint is the protocol's error body.
type complaint struct {
	Code    string `json:"code"`
	Message string `json:"message"`
}

// readComplaint returns the zero complaint for anything that is not one.
func readComplaint(a carrierhttp.Answer) complaint {
	var c complaint
	if !a.Decode(&c) {
		return complaint{}
	}
	return c
}
