package fedex

import (
	"cmp"
	"regexp"
	"strings"

	"waybill/carrier/invoice"
)

// chargeNames classify charges. FedEx prints no codes in these files.
var chargeNames = invoice.NewChargeTable(map[invoice.Kind]string{
	invoice.Freight: `Transportation Charge, Transportation Charges, Transportation, Freight, Freight Charge, Freight Charges,
		Base Charge, Frachtkosten, Transportkosten, Frais de transport, Cargo de transporte, Spese di trasporto`,
	invoice.Fuel: `Fuel, Fuel Surcharge, Treibstoffzuschlag, Supplément carburant, Surcharge carburant, Brandstoftoeslag,
		Recargo por combustible, Supplemento carburante, Dopłata paliwowa`,
	invoice.Residential: `Residential, Residential Delivery, Residential Surcharge, Residential Delivery Surcharge,
		Residential Delivery Charge, Home Delivery, Demand-Residential Del., Peak-Residential Del.`,
	invoice.Area: `DAS, DAS Comm, DAS Commercial, DAS Resi, DAS Residential, DAS Extended, DAS Extended Comm,
		DAS Extended Commercial, DAS Extended Resi, DAS Extended Residential, DAS Remote, DAS Remote Comm, DAS Remote Commercial,
		DAS Remote Resi, DAS Remote Residential, DAS Alaska Comm, DAS Alaska Resi, DAS Hawaii Comm, DAS Hawaii Resi,
		DAS HI Residential, Delivery Area Surcharge, Delivery Area Surcharge Extended, Delivery Area Surcharge Alaska,
		Delivery Area Surcharge Hawaii, Delivery Area Surcharge Intra-Hawaii, Extended Delivery Area Surcharge,
		Extended Area Surcharge, Remote Area Surcharge, Out of Delivery Area, Out of Delivery Area Tier A,
		Out of Delivery Area Tier B, Out of Delivery Area Tier C, Out of Pickup Area`,
	invoice.Return: "Return, Return Label, Print Return Label, Email Return Label, Return Pickup Fee, Return On Call Surcharge",
	invoice.Accessorial: `Discount, Earned Discount, Grace Discount, Base Discount, Volume Discount, Performance Pricing,
		Automation Bonus Discount, Automation Discount, Rabatt, Remise, Descuento, Sconto, Korting, Rabat,
		Additional Handling, Additional Handling Charge, Additional Handling Surcharge, AHS, AHS - Dimensions, AHS - Weight,
		AHS - Packaging, Add'l Handling-Dimension, Add'l Handling-Weight, Add'l Handling-Packaging,
		Additional Handling - Dimension, Additional Handling - Dimensions, Additional Handling - Weight,
		Additional Handling - Packaging, Additional Weight Charge, Oversize, Oversize Charge, Unauthorized Package,
		Surcharge, Demand Surcharge, Demand-Add'l Handling, Demand-Oversize, Demand-Unauthorized, Peak Surcharge,
		Peak - AHS Charge, Peak - Oversize Charge, Signature, Signature Required, Signature Service, Direct Signature,
		Direct Signature Required, Indirect Signature, Indirect Signature Required, Adult Signature, Adult Signature Required,
		Declared Value, Declared Value Charge, Saturday Delivery, Saturday Pickup, Weekday Delivery, Dry Ice, Dangerous Goods,
		Accessible Dangerous Goods, Inaccessible Dangerous Goods, Hazardous Materials, Third Party Billing,
		Third Party Billing Surcharge, Third Party Consignee, Delivery and Returns Surcharge, Courier Pickup Charge`,
	invoice.AddressCorrection: "Address Correction, Address Correction Charge, Adresskorrektur, Correction d'adresse",
	invoice.Weight:            "Weight, Dimension, Dimensions, Dimensional Weight",
	invoice.Adjustment:        "Audit, Audit Fee",
	invoice.ServiceCredit:     "Money Back Guarantee, Money Back Guarantee Refund, Money Back Guarantee Credit, Service Guarantee",
	invoice.VoidCredit:        "Void, Void Credit, Voided Shipment",
	invoice.Chargeback:        "Rebill, Rebill Fee, Payor Rebill, Chargeback",
	invoice.Brokerage:         "Entry Fee, Customs Entry Fee, Additional Entry Line Items Fee",
	invoice.InvoiceLevel: `Late Fee, Late Payment Fee, Pickup Fee, Weekly Pickup, Weekly Pickup Fee, Weekly Service Charge,
		Weekly Service Chg, Regularly Scheduled Pickup Mon-Fri`,
})

// correctionSuffix turns the name of a charge into the name of its correction.
var correctionSuffix = regexp.MustCompile(`(?i)\b(adjustment|correction)$`)

// sortCharge says what kind of line a charge of a row is, and whether it corrects one.
func sortCharge(label string, cents int64, parcel bool) (kind invoice.Kind, correction bool) {
	base := correctionSuffix.ReplaceAllString(label, "")
	kind, correction = chargeNames.Kind(label), base != label
	if kind == invoice.Unknown {
		kind = chargeNames.Classify(base)
	}
	switch {
	case kind == invoice.VoidCredit && cents > 0:
		kind, correction = invoice.Adjustment, true
	case kind == invoice.ServiceCredit && cents > 0:
		kind = invoice.Accessorial
	case kind == invoice.Unknown && correction:
		kind = invoice.Adjustment
	case !parcel && kind.InPrice():
		// Pickups, packaging and fuel for both are billed without a tracking number.
		kind, correction = invoice.InvoiceLevel, false
	}
	return kind, correction
}

// subtotals are the names, in lower case, of the pairs that repeat the amounts of other pairs.
var subtotals = []string{"net transportation charges", "subtotal", "tax subtotal", "non-trans charges"}

var notName = regexp.MustCompile(`[^a-z0-9]+`)

// lineName tells the charges of a row apart. It is made of the charge's name and not of its place, so that it
// is the same when the invoice comes again in another file.
func lineName(label string) string {
	name := strings.Trim(notName.ReplaceAllString(strings.ToLower(label), "-"), "-")
	return cmp.Or(name[:min(len(name), 60)], "charge")
}
