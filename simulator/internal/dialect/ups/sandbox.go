package ups

import (
	"net/http"
	"slices"
	"strings"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// maskedNumber is the tracking number of every package in the sandbox. Source: the purchases that
// friendlycart/friendly_shipping recorded in spec/cassettes/ups_json/labels, at 9f0a93ff04e2.
const maskedNumber = "1ZXXXXXXXXXXXXXXXX"

// dialectOf returns the dialect of the request's environment.
//
// The sandbox keeps no labels, so Label Recovery returns 9801031 and a void returns 190102. Source: niolson/polybag,
// note 18 in docs/issues/postage-source-split, at 1f786b56ff92.
func dialectOf(r *http.Request) core.Dialect {
	if !wire.InSandbox(r) {
		return dialect
	}
	d := dialect.Unstored()
	d.Label = func(r *http.Request, charge ledger.Record) any {
		charge.OtherPieces = strings.Join(slices.Repeat([]string{maskedNumber}, len(strings.Fields(charge.OtherPieces))), " ")
		charge.TrackingNo = maskedNumber
		return shipResponse(r, charge)
	}
	return d
}
