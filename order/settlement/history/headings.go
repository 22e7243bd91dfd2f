package history

import (
	"slices"
	"strings"
	"unicode"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// The headings of each value, in order of preference. They are compared without case, spaces and punctuation.
// Besides plain ones, they are those of UPS WorldShip and UPS's billing reports, of FedEx Ship Manager and FedEx's
// billing reports, of USPS's Enterprise Payment transactions, and of EasyPost's shipment report.
var (
	pieceHeadings = []string{
		"Piece Tracking Number", "Package Tracking Number", "Tracking Number", "Tracking No", "Tracking Nr", "Tracking",
		"Tracking ID", "Tracking Code", "Express or Ground Tracking ID", "Air Waybill Number",
		"Package Identification Code (PIC)", "Package Identification Code", "PIC", "Label Number",
	}
	mainHeadings = []string{
		"Master Tracking Number", "Lead Tracking Number", "Shipment Information Lead Tracking Number", "Lead Shipment Number",
	}
	// Published charges are missing on purpose. They are list prices, which an account with a contract does not pay.
	costHeadings = []string{
		"Cost", "Total Cost", "Net Charge Amount", "Net Charge", "Net Amount", "Billed Charge", "Transaction Amount",
		"Negotiated Charge", "Negotiated Charges", "Negotiated Rate", "Total Charge", "Total Charges",
		"Shipping Cost", "Label Cost", "Estimated Shipping Costs", "Amount", "Price", "Charge", "Postage", "Rate",
	}
	currencyHeadings = []string{"Currency", "Currency Code", "Invoice Currency Code"}
	serviceHeadings  = []string{"Service", "Service Type", "Shipment Information Service Type", "Service Code", "Mail Class"}
	labelIDHeadings  = []string{"Carrier Label ID", "Label ID", "Shipment ID"}
	statusHeadings   = []string{"Status", "Shipment Status", "Label Status", "Transaction Type"}
	voidHeadings     = []string{
		"Void", "Voided", "Void Indicator", "Shipment Information Void Indicator", "Cancelled", "Canceled", "Refunded", "Refund Status",
	}
)

// layout is where a file has each value. Every column of statuses and of void flags is read.
type layout struct {
	piece, main, cost, currency, service, labelID sheet.Col
	statuses, voids                               []sheet.Col
}

func newLayout(headings []string) (l layout, used []Column, err error) {
	all := func(value string, known []string, limit int) (cols []sheet.Col) {
		for _, name := range known {
			is := func(heading string) bool { return fold(heading) == fold(name) }
			at := slices.IndexFunc(headings, is)
			if at < 0 || len(cols) == limit {
				continue
			}
			heading := carrier.Sanitise(headings[at])
			if slices.ContainsFunc(headings[at+1:], is) {
				err = invoice.Unreadable("two columns have the heading %q: rename or remove one", heading)
			}
			cols, used = append(cols, sheet.At(at+1, heading)), append(used, Column{value, heading})
		}
		return cols
	}
	first := func(value string, known []string) sheet.Col { return append(all(value, known, 1), sheet.Col{})[0] }
	l = layout{
		piece: first("tracking number", pieceHeadings), main: first("main tracking number", mainHeadings),
		labelID: first("label id", labelIDHeadings), service: first("service", serviceHeadings),
		cost: first("cost", costHeadings), currency: first("currency", currencyHeadings),
		statuses: all("status", statusHeadings, len(headings)), voids: all("void", voidHeadings, len(headings)),
	}
	// The operator must know that these are missing: costs are recorded as unknown, and voided labels look live.
	if !l.cost.Present() {
		used = append(used, Column{Value: "cost"})
	}
	if len(l.statuses)+len(l.voids) == 0 {
		used = append(used, Column{Value: "status"})
	}
	return l, used, err
}

func isTrackingHeading(heading string) bool {
	return slices.ContainsFunc(slices.Concat(pieceHeadings, mainHeadings), func(name string) bool { return fold(name) == fold(heading) })
}

// fold returns the letters and digits of a text, in lower case.
func fold(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}
