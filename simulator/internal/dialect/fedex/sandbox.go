package fedex

import (
	"encoding/json/v2"
	"net/http"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// FedEx's sandbox has canned responses, which it selects by the fields that a request has and not by their values. They
// carry the alert VIRTUAL.RESPONSE. Source: niolson/polybag, note 01 in docs/issues/archive/fedex-sandbox-rate-testing,
// at 8d179b3b98b9. That note measured only quotes. The simulator assumes that a purchase of one parcel is canned too,
// and has invented these values for it.
const (
	cannedNumber  = "794600000000"
	cannedService = "STANDARD_OVERNIGHT"
)

// dialectOf returns the dialect for an order in the request's environment.
func dialectOf(r *http.Request, o ledger.Order) core.Dialect {
	if !wire.InSandbox(r) || len(o.Pieces) > 0 {
		return dialect
	}
	d := dialect.Unstored()
	d.Label = func(r *http.Request, charge ledger.Record) any {
		canned := *charge.Order
		canned.Service = cannedService
		charge.Order, charge.TrackingNo = &canned, cannedNumber
		var response wire.Object
		_ = json.Unmarshal(wire.Encode(shipResponse(r, charge)), &response) // The simulator's own JSON is valid.
		if output, ok := response["output"].(wire.Object); ok {
			output["alerts"] = []wire.Object{{"code": "VIRTUAL.RESPONSE", "alertType": "NOTE", "message": "This is a virtual response."}}
		}
		return response
	}
	return d
}

// refusesQuote responds with 503 to a sandbox quote that has no canned response. In the same note, all but two of about
// 50 such requests ended that way.
func refusesQuote(w http.ResponseWriter, r *http.Request, v view) bool {
	items := v.Get("requestedPackageLineItems")
	refused := wire.InSandbox(r) && (v.service != "" || v.Get("shipmentSpecialServices").Exists() ||
		items.Get("1").Exists() || items.Get("0.dimensions").Exists() || items.Get("0.declaredValue").Exists())
	if refused {
		refuse(w, r, http.StatusServiceUnavailable, "SERVICE.UNAVAILABLE.ERROR", "The service is currently unavailable.")
	}
	return refused
}
