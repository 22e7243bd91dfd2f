package neutral

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// usualHeadings lists the headings that each of our columns usually has, in letters only and with the best first.
var usualHeadings = []struct{ name, headings string }{
	{"invoice_no", "invoiceno invoicenumber invoicenr invoiceid invoice billno billnumber rechnungsnummer rechnungsnr rechnung numérodefacture facture"},
	{"transaction_id", "transactionid transactionno transactionnumber transaction id"},
	{"invoice_date", "invoicedate billingdate billdate rechnungsdatum datedefacture transactiondate date datum createdat created"},
	{"due_date", "duedate invoiceduedate paymentdue fälligkeit"},
	{"ship_date", "shipdate shippingdate shipmentdate pickupdate shipped versanddatum"},
	{"account", "accountnumber accountno account customernumber customerno kundennummer"},
	{"currency", "currency currencycode invoicecurrency währung devise"},
	{"tracking_no", `trackingnumber trackingno trackingid trackingcode tracking waybill waybillnumber airwaybill awb parcelnumber parcelno parcel
		consignmentnumber consignment shipmentnumber sendungsnummer paketnummer colis`},
	{"carrier_label_id", "labelid shipmentid"},
	{"reference", "reference shipperreference customerreference referenz"},
	{"kind", "kind chargetype transactiontype type chargedescription chargename"},
	{"invoice_total", "invoicetotal invoiceamount amountdue totaldue rechnungsbetrag"},
	{"amount", `net netamount netcharge netto nettobetrag amountexclvat amountexvat subtotal freight freightcharge basecharge fracht
		amount chargeamount charge cost price betrag montant total totalamount gross grossamount brutto`},
}

// usualKinds are tried in order on the name of a charge.
var usualKinds = []struct {
	words *regexp.Regexp
	kind  invoice.Kind
}{
	{regexp.MustCompile(`guarantee|\bgsr\b|late delivery|service credit`), invoice.ServiceCredit},
	{regexp.MustCompile(`void|refund|cancel|storno`), invoice.VoidCredit},
	{regexp.MustCompile(`top.?up|recharge|deposit|funds|transfer`), invoice.Transfer},
	{regexp.MustCompile(`address corr`), invoice.AddressCorrection},
	{regexp.MustCompile(`adjust|correction|korrektur`), invoice.Adjustment},
	{regexp.MustCompile(`fuel|diesel|treibstoff|carburant`), invoice.Fuel},
	{regexp.MustCompile(`residential`), invoice.Residential},
	{regexp.MustCompile(`remote|delivery area|extended area`), invoice.Area},
	{regexp.MustCompile(`return to|undeliverable`), invoice.Return},
	{regexp.MustCompile(`surcharge|handling|signature|insurance|toll|maut|zuschlag`), invoice.Accessorial},
	{regexp.MustCompile(`subscription|monthly|weekly|account fee`), invoice.InvoiceLevel},
	{regexp.MustCompile(`freight|label|postage|shipping|shipment|transport|fracht|porto`), invoice.Freight},
}

// GuessKind suggests the kind of a charge from its name. It returns [invoice.Unknown] if the name suggests none.
func GuessKind(name string) invoice.Kind {
	lower := strings.ToLower(name)
	if kind, ok := invoice.ParseKind(lower); ok {
		return kind
	}
	if kind := invoice.TaxKind(name); kind != invoice.Unknown {
		return invoice.Line{Kind: kind, Text: name}.CostKind()
	}
	for _, usual := range usualKinds {
		if usual.words.MatchString(lower) {
			return usual.kind
		}
	}
	return invoice.Unknown
}

var (
	// notCharged matches the headings of numbers that are not charges of their own.
	notCharged = regexp.MustCompile(`(?i)%|\b(rate|percent|pct|code|id|no|nr|number|weight|basis|base|satz|gross|brutto)\b`)
	// inclusive matches the headings of amounts that already include the other charges of their row.
	inclusive = regexp.MustCompile(`(?i)^total|gross|brutto`)
	// netOfTax matches those that include the surcharges, but no tax.
	netOfTax = regexp.MustCompile(`(?i)^net|subtotal|vat`)
	// currencyCode matches a heading's suffix such as " (EUR)".
	currencyCode = regexp.MustCompile(`[ (\[_]+([A-Z]{3})[)\]]?$`)
)

// Guess suggests a map for a person to check. The map lacks whatever the headings do not suggest.
func Guess(columns []sheet.Column) Map {
	m := Map{Columns: map[string]string{}, Amounts: map[string]string{}, Constants: map[string]string{}}
	rest := slices.Clone(columns)
	for _, usual := range usualHeadings {
		if usual.name == "transaction_id" && m.Columns["invoice_no"] != "" {
			continue
		}
		for heading := range strings.FieldsSeq(usual.headings) {
			if i := slices.IndexFunc(rest, func(c sheet.Column) bool { return suits(c, usual.name, heading) }); i >= 0 {
				m.Columns[usual.name] = rest[i].Heading
				rest = slices.Delete(rest, i, i+1)
				break
			}
		}
	}
	amount := m.Columns["amount"]
	_, m.Constants["currency"] = splitCurrency(amount)
	for _, c := range rest {
		kind := GuessKind(c.Heading)
		included := inclusive.MatchString(amount) || kind.InPrice() && netOfTax.MatchString(amount)
		if kind != invoice.Unknown && kind != invoice.Freight && !included && !notCharged.MatchString(c.Heading) && (c.HoldsAmounts() || len(c.Values) == 0) {
			m.Amounts[c.Heading] = string(kind)
		}
	}
	return m
}

func suits(c sheet.Column, name, usual string) bool {
	heading, _ := splitCurrency(c.Heading)
	letters := strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, heading)
	return letters == usual && (name != "amount" || c.HoldsAmounts())
}

func splitCurrency(heading string) (name, currency string) {
	if m := currencyCode.FindStringSubmatch(heading); m != nil && carrier.IsCurrency(m[1]) {
		return strings.TrimSuffix(heading, m[0]), m[1]
	}
	return heading, ""
}
