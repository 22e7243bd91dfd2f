package protocol

import (
	"net/http"
	"net/url"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Dialect holds all differences between kind http and kind sim.
type Dialect struct {
	// adapt changes an order and its request's headers before they are sent.
	adapt func(*order, http.Header)

	// proves returns what an error response proves about a purchase.
	proves func(carrierhttp.Answer, complaint) carrier.Outcome

	alwaysSendsKey bool
}

// Version1 is the published protocol.
func Version1() Dialect {
	return Dialect{adapt: func(*order, http.Header) {}, proves: statedOutcome, alwaysSendsKey: true}
}

// Simulator is the protocol as kind sim speaks it. Its servers refuse fields that they do not know, compare the
// bytes of a repeated order, and need not state an outcome, so it must not change.
func Simulator() Dialect {
	return Dialect{adapt: simulatorOrder, proves: simulatorOutcome}
}

// statedOutcome accepts only the connector's explicit statement that nothing was sold. A status is no proof, because a
// connector may pass on the carrier's response to a later step, such as the download of the label.
func statedOutcome(a carrierhttp.Answer, c complaint) carrier.Outcome {
	stated := carrier.Outcome(c.Outcome.Value)
	switch {
	case stated != carrier.Rejected && stated != carrier.NotBought:
		return carrier.Unknown
	case a.Status < http.StatusBadRequest, a.Status == http.StatusConflict, c.Code == carrier.CodeKeyMismatch, c.namesLabel():
		return carrier.Unknown // The response contradicts itself.
	case a.Fault() != "", a.Status >= http.StatusInternalServerError:
		return carrier.NotBought // A fault of the account or the server is no reason to give the order up.
	}
	return stated
}

// simulatorRefusals lists the responses that prove that a purchase bought nothing.
//
// It omits 409, which says that the key is in use, so an earlier call may have bought. It also omits 404 and 405, which
// come from a gateway that may have passed the order on.
var simulatorRefusals = carrierhttp.Refusals{
	http.StatusBadRequest:          {carrierhttp.AnyCode: carrier.Rejected},
	http.StatusUnprocessableEntity: {carrierhttp.AnyCode: carrier.Rejected},
	// The credentials are checked before the order is read.
	http.StatusUnauthorized:       {carrierhttp.AnyBody: carrier.NotBought},
	http.StatusForbidden:          {carrierhttp.AnyBody: carrier.NotBought},
	http.StatusPaymentRequired:    {carrierhttp.AnyCode: carrier.NotBought},
	http.StatusTooManyRequests:    {carrierhttp.AnyBody: carrier.NotBought},
	http.StatusServiceUnavailable: {"busy": carrier.NotBought},
}

func simulatorOutcome(a carrierhttp.Answer, c complaint) carrier.Outcome {
	return simulatorRefusals.Classify(a.Status, c.Code)
}

// simulatorOrder removes the fields that kind sim does not have. It sends two of them as headers, which a server may ignore.
func simulatorOrder(o *order, header http.Header) {
	for _, reference := range o.References {
		header.Add("Label-Reference", url.PathEscape(reference))
	}
	if o.ShipDate != "" {
		header.Set("Ship-Date", o.ShipDate)
	}
	o.details, o.ShipFrom.PhoneExtension, o.ShipTo.PhoneExtension = details{}, "", ""
	for i := range o.Pieces {
		o.Pieces[i].Exact = carrier.Measures{}
	}
}
