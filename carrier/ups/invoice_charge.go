package ups

import (
	"cmp"
	"slices"
	"strings"

	"waybill/carrier/invoice"
)

// charge is the codes by which UPS sorts a charge, from the coarse to the fine. They are the same in every
// language, and the description is not: codes decide first, words second.
type charge struct{ category, detail, class, code string }

// name tells the charges of a parcel apart. It is made of codes and not of the row's number, so that it is the
// same when the invoice comes again in another order.
func (c charge) name() string {
	name := strings.Join([]string{c.category, c.detail, c.class, c.code}, "/")
	return strings.ToValidUTF8(name[:min(len(name), 64)], "")
}

// chargeClasses classify charges by their classification code.
var chargeClasses = map[string]invoice.Kind{
	"FRT": invoice.Freight, "FSC": invoice.Fuel, "ACC": invoice.Accessorial, "INF": invoice.Accessorial,
	"TAX": invoice.Tax, "GOV": invoice.Duty, "BRK": invoice.Brokerage,
}

// sectionKinds give their meaning to all rows of a section, whatever their names. They are listed by detail code.
// OCG has on-call pickups, with their fuel and surcharges.
var sectionKinds = map[string]invoice.Kind{"GSR": invoice.ServiceCredit, "OCG": invoice.InvoiceLevel}

// chargeNames refine the class. UPS appends the service to these names.
var chargeNames = invoice.NewChargeTable(map[invoice.Kind]string{
	invoice.Freight:           "Not Previously Billed",
	invoice.Fuel:              "Fuel Surcharge, Treibstoffzuschl., Treibstoffzuschlag",
	invoice.Residential:       "Residential, Demand Surcharge - Residential, Peak Surcharge - Residential",
	invoice.Area:              "Delivery Area Surcharge, Extended Area, Remote Area",
	invoice.Return:            "Undeliverable, Ground Undeliverable",
	invoice.AddressCorrection: "Address Correction",
	invoice.Weight:            "Shipping Charge Correction",
	invoice.VoidCredit:        "Void",
	invoice.ServiceCredit:     "GSR, Guaranteed Service Refund, Service Guarantee, Guarantee",
	invoice.Chargeback:        "Chargeback",
	invoice.InvoiceLevel:      "Service Charge, Late Payment Fee, Payment Processing Fee, Same Day Pickup, Future Day Pickup",
})

// nameKind is what a charge's name means according to chargeNames, and according to [invoice.TaxKind].
type nameKind struct{ listed, levy invoice.Kind }

// nameKinds caches the meaning of names, because a file repeats few of them.
type nameKinds map[string]nameKind

const maxNameKinds = 4096

func (names nameKinds) of(name string) nameKind {
	kind, known := names[name]
	if !known {
		if len(names) == maxNameKinds {
			clear(names)
		}
		kind = nameKind{chargeNames.Leading(name), invoice.TaxKind(name)}
		names[strings.Clone(name)] = kind
	}
	return kind
}

// sort sets the kind of a line.
func (c charge) sort(line *invoice.Line, name nameKind) {
	named := cmp.Or(sectionKinds[c.detail], name.listed)
	if named == invoice.InvoiceLevel || c.category == "MIS" && c.detail == "SVCH" {
		dropFeeNumber(line)
	}
	line.Informative = c.class == "INF"
	line.Correction = c.category == "ADJ" && named != invoice.Freight
	line.Kind = c.kind(named, line.Correction)
	if name.levy != invoice.Unknown && c.yieldsTo(name.levy) {
		line.Kind = name.levy
	}
	shipment := line.TrackingNo != "" || line.MasterTrackingNo != "" || line.Reference != "" ||
		named != invoice.InvoiceLevel && (c.category == "SHP" || c.category == "RTN") || named == invoice.Freight
	switch {
	case line.Amount.Cents > 0 && (named == invoice.VoidCredit || named == invoice.ServiceCredit && line.Kind == invoice.Freight):
		// A reversed void or refund charges again.
		line.Kind, line.Correction = invoice.Adjustment, true
	case named == invoice.VoidCredit, named == invoice.Chargeback, named == invoice.ServiceCredit && line.Amount.Cents <= 0:
		line.Kind, line.Correction = named, false
	case line.Kind.InPrice() && c.category == "RTN" && c.detail == "RTS":
		// The surcharges on a return to sender are no part of the label's price either.
		line.Kind = invoice.Return
	case !shipment && (line.Kind.InPrice() || named == invoice.InvoiceLevel && line.Kind == invoice.Adjustment):
		// UPS classifies weekly fees as freight or fuel.
		line.Kind, line.Correction = invoice.InvoiceLevel, false
	}
}

// dropFeeNumber removes a number that is too short to be a parcel's, such as that of a pickup request, from an account fee.
func dropFeeNumber(line *invoice.Line) {
	const shortestTrackingNo = 12
	if len(line.TrackingNo) < shortestTrackingNo && len(line.MasterTrackingNo) < shortestTrackingNo {
		line.TrackingNo, line.MasterTrackingNo = "", ""
	}
}

// yieldsTo reports whether a name that denotes a tax, duty or brokerage overrides the classification code.
// It does if the code has no kind, and for import tax. A surcharge stays in the label's price, which includes it.
func (c charge) yieldsTo(levy invoice.Kind) bool {
	class, known := chargeClasses[c.class]
	return !known || class == invoice.Tax && levy == invoice.Duty
}

func (c charge) kind(named invoice.Kind, correction bool) invoice.Kind {
	if c.detail == "ADC" {
		named = invoice.AddressCorrection
	}
	refine := func(fallback invoice.Kind, allowed ...invoice.Kind) invoice.Kind {
		if slices.Contains(allowed, named) {
			return named
		}
		return fallback
	}
	switch class := cmp.Or(chargeClasses[c.class], invoice.Unknown); {
	case c.class == "MSC" && c.category == "MIS":
		return invoice.InvoiceLevel
	case class == invoice.Accessorial:
		return refine(class, invoice.AddressCorrection, invoice.Residential, invoice.Area, invoice.Fuel)
	case class != invoice.Freight:
		return class
	case correction:
		return refine(invoice.Adjustment, invoice.AddressCorrection, invoice.Weight, invoice.Residential)
	case c.category == "RTN" && named == invoice.Return:
		return invoice.Return
	}
	return invoice.Freight
}
