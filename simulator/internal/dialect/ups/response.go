package ups

import (
	"encoding/base64"
	"net/http"
	"slices"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/render"
	"waybill/simulator/internal/wire"
)

var failures = core.Failures{
	// Recorded in friendlycart/friendly_shipping@9f0a93ff04e2, spec/cassettes/ups_json/labels/failure.yml.
	core.Undeliverable: refusal(http.StatusBadRequest, "120202", "The ship-to address is invalid."),
	core.Refused:       refusal(http.StatusBadRequest, "10002", core.RefusedMessage),
	// UPS's error appendix lists the code as transient. The status is assumed, because the specification declares no 5xx.
	core.Outage: refusal(http.StatusBadRequest, "120001", core.OutageMessage),

	core.OutOfFunds:     refusal(http.StatusBadRequest, "120413", core.OutOfFundsMessage),
	core.AccountRefused: refusal(http.StatusBadRequest, "120121", core.AccountRefusedMessage),
	core.RateLimited:    refusal(http.StatusTooManyRequests, "10429", "Too many requests."),
	core.TimedOut:       refusal(http.StatusBadRequest, "20001", "General process failure."),
	core.Internal:       refusal(http.StatusInternalServerError, "20001", "General process failure."),
}

// unauthorized is the response to a bad token, and to an API that the application does not include.
var unauthorized = refusal(http.StatusUnauthorized, "250002", "Invalid Authentication Information.")

func refusal(status int, code, message string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { refuse(w, status, code, message) }
}

func refuse(w http.ResponseWriter, status int, code, message string) {
	wire.Reply(w, status, wire.Object{"response": wire.Object{"errors": []wire.Object{{"code": code, "message": message}}}})
}

var (
	success         = wire.Object{"Code": "1", "Description": "Success"}
	successResponse = wire.Object{"ResponseStatus": success}
)

func money(cents int64, currency string) wire.Object {
	return wire.Object{"CurrencyCode": currency, "MonetaryValue": wire.Decimal(cents)}
}

// labelImage returns a package's label, with its format under the given name. The first ZPL label of an export comes with a
// further label for the terms.
func labelImage(parcel ledger.Record, first bool, f ledger.Format, formatField string) wire.Object {
	if f != "zpl" {
		return wire.Object{formatField: wire.Object{"Code": "GIF"}, "GraphicImage": base64.StdEncoding.EncodeToString(render.SidewaysGIF(parcel))}
	}
	content := append([]byte("\n"), render.Label(parcel, f)...) // Recorded labels start with a line feed.
	image := wire.Object{formatField: wire.Object{"Code": "ZPL"}, "GraphicImage": base64.StdEncoding.EncodeToString(content)}
	if first && parcel.Order.Customs {
		image["InternationalSignatureGraphicImage"] = render.AuxiliaryZPLBase64(parcel, "TERMS")
	}
	return image
}

// shipResponse has both the published price and the negotiated price. The negotiated price is charged.
func shipResponse(_ *http.Request, charge ledger.Record) any {
	var packages []wire.Object
	for i, parcel := range charge.Parcels() {
		packages = append(packages, wire.Object{"TrackingNumber": parcel.TrackingNo, "ShippingLabel": labelImage(parcel, i == 0, charge.Order.Format, "ImageFormat")})
	}
	results := wire.Object{
		"ShipmentIdentificationNumber": charge.TrackingNo,
		"ShipmentCharges":              wire.Object{"TotalCharges": money(charge.AmountCents*5/4, charge.Currency)},
		"PackageResults":               packages,
	}
	if gjson.GetBytes(charge.Request, "ShipmentRatingOptions.NegotiatedRatesIndicator").Exists() {
		results["NegotiatedRateCharges"] = wire.Object{"TotalCharge": money(charge.AmountCents, charge.Currency)}
	}
	if charge.Order.Customs {
		results["Form"] = wire.Object{"Code": "01", "Image": wire.Object{"ImageFormat": wire.Object{"Code": "PDF"}, "GraphicImage": render.CommercialInvoiceBase64(charge)}}
	}
	addHighValueReport(results, charge)
	return wire.Object{"ShipmentResponse": wire.Object{
		"Response":        wire.Object{"ResponseStatus": success, "TransactionReference": wire.Object{"CustomerContext": charge.Reference}},
		"ShipmentResults": results,
	}}
}

// addHighValueReport adds the report for a declared value above $999: a PDF for a return, and otherwise
// HTML or ZPL, according to the label.
func addHighValueReport(results wire.Object, charge ledger.Record) {
	s := newShipment(gjson.ParseBytes(charge.Request))
	image := func(code string, content []byte) wire.Object {
		return wire.Object{"ImageFormat": wire.Object{"Code": code}, "GraphicImage": base64.StdEncoding.EncodeToString(content)}
	}
	text := "SAMPLE HIGH VALUE REPORT " + charge.TrackingNo
	switch {
	case !slices.ContainsFunc(s.Get("Package.#.PackageServiceOptions.DeclaredValue.MonetaryValue").Array(), func(v gjson.Result) bool { return v.Float() > 999 }):
	case s.isReturn:
		results["HighValueReport"] = wire.Object{"Image": image("PDF", render.Label(charge, "pdf"))} // any PDF serves as a placeholder
	case charge.Order.Format == "zpl":
		results["ControlLogReceipt"] = []wire.Object{image("ZPL", []byte("^XA^FO30,30^FD"+text+"^FS^XZ"))}
	default:
		results["ControlLogReceipt"] = []wire.Object{image("HTML", []byte("<html><body>"+text+"</body></html>"))}
	}
}
