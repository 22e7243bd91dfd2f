package settlement

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/order/records"
	"waybill/order/settlement/history"
	"waybill/outbox/query"
	"waybill/outbox/settle"
)

// live returns the rows of the labels that no row shows as voided. A void or a refund may be a row of its own.
func live(rows []history.Row) []history.Row {
	voided := map[string]bool{}
	for _, row := range rows {
		if row.Voided {
			voided[row.TrackingNo] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(rows), func(row history.Row) bool {
		return voided[row.TrackingNo] || row.MainNo != "" && voided[row.MainNo]
	})
}

// distinct returns the different values that the rows have, except the zero value, in the order of the file.
func distinct[V comparable](rows []history.Row, value func(history.Row) V) (values []V) {
	var none V
	seen := map[V]bool{none: true}
	for _, row := range rows {
		if v := value(row); !seen[v] {
			seen[v], values = true, append(values, v)
		}
	}
	return values
}

func trackingNos(rows []history.Row) []string {
	return distinct(rows, func(row history.Row) string { return row.TrackingNo })
}

// fromRows settles an order as bought if its rows show exactly one live label.
func (m *matcher) fromRows(o order, e Entry, all []history.Row) Entry {
	const alone = " Settle this order on its own."
	rows := live(all)
	numbers, pieces := trackingNos(rows), max(o.Pieces, 1)
	mains := distinct(rows, func(row history.Row) string { return row.MainNo })
	has := func(fault func(history.Row) bool) bool { return slices.ContainsFunc(rows, fault) }
	switch {
	case o.evidence.OtherRecipient:
		return e.leave(Ambiguous, "The carrier has a label for another recipient under this reference."+alone)
	case len(rows) == 0:
		return e.leave(Voided, "The file shows the label as voided, refunded or failed."+alone)
	case has(func(row history.Row) bool { return len(row.References) > 1 }):
		return e.leave(Ambiguous, "The row has the references of several orders."+alone)
	case has(func(row history.Row) bool { return row.TrackingNo == "" }):
		return e.leave(Ambiguous, "A row has no tracking number."+alone)
	case has(func(row history.Row) bool { return row.Cost.Cents < 0 }):
		return e.leave(Ambiguous, "A row has a negative amount, which may be a refund."+alone)
	case len(numbers) > pieces, len(mains) > 1:
		return e.leave(Ambiguous, "The file shows more than one label. Void the extra ones at the carrier, and export the history again.")
	case len(numbers) < pieces, len(mains) == 1 && !slices.Contains(numbers, mains[0]):
		return e.leave(Ambiguous, "The file does not have the number of every piece."+alone)
	case slices.ContainsFunc(o.evidence.Sighted, func(name string) bool { return !slices.Contains(numbers, name) && name != rows[0].LabelID }):
		return e.leave(Ambiguous, "The file shows label %s, but the evidence shows %s."+alone, numbers[0], strings.Join(o.evidence.Sighted, " and "))
	}
	main := cmp.Or(append(mains, numbers[0])...)
	label := m.label(o, rows, main)
	if label.ID == "" {
		return e.leave(Skipped, `This account needs the carrier's label id for voids. Add a column "Label ID" to the file.`)
	}
	s := settle.Settlement{
		Verdict: settle.Bought, Carrier: m.account.Name, Account: m.account.Number, Label: label,
		OtherPieces: strings.Join(slices.DeleteFunc(numbers, func(number string) bool { return number == main }), " "),
	}
	if o.Carrier == m.account.Name {
		s.Account = cmp.Or(o.Account, s.Account)
	} else {
		e.Warnings = append(e.Warnings, fmt.Sprintf("The order was last sent to %s, but this is the history of %s.", o.Carrier, m.account.Name))
	}
	if pieces > 1 && len(mains) == 0 {
		e.Warnings = append(e.Warnings, "The file does not say which piece is the first, so the number in the first row is taken as the shipment's.")
	}
	if len(o.evidence.Sighted) == 0 && slices.ContainsFunc(o.timeline, func(t query.TimelineEntry) bool { return t.TrackingNo == main }) {
		e.Warnings = append(e.Warnings, "The timeline shows that this label was voided or set aside earlier. Make sure that it is live.")
	}
	return e.settle(o, s)
}

// label takes what the rows lack from the evidence and the order.
func (m *matcher) label(o order, rows []history.Row, trackingNo string) *carrier.Label {
	l := &carrier.Label{
		ID: cmp.Or(rows[0].LabelID, o.evidence.Label.ID), TrackingNo: trackingNo,
		Service: m.service(o, cmp.Or(rows[0].Service, o.evidence.Label.Service)), Cost: o.evidence.Label.Cost,
	}
	if namer := m.LabelNamer(m.account.ID); namer != nil {
		l.ID = namer.LabelID(o.Shipment, trackingNo)
	}
	// Several amounts may be a price and its adjustments, the prices of pieces, or one total that is repeated.
	if costs := distinct(rows, func(row history.Row) carrier.Money { return row.Cost }); len(costs) == 1 && o.Pieces == 0 {
		l.Cost = costs[0]
	}
	if l.CostUnknown = l.Cost.Currency == ""; l.CostUnknown {
		l.Cost.Currency = m.Carriers.Limits(m.account.ID).Currency
	}
	return l
}

var notAlphanumeric = regexp.MustCompile(`[^a-z0-9]+`)

// service returns the code of the service that a row names, or the order's if the row names none. Exports spell
// services for people, often after the carrier's name. An unknown name is kept, and so needs confirmation.
func (m *matcher) service(o order, name string) string {
	ordered := o.Shipment.Service
	if at := slices.IndexFunc(o.Choices, func(c records.Choice) bool { return c.Carrier == m.account.Name }); at >= 0 && o.Carrier != m.account.Name {
		ordered = o.Choices[at].Service
	}
	fold := func(text string) string {
		// A spreadsheet drops the leading zero of a numeric code.
		return strings.TrimLeft(strings.TrimPrefix(notAlphanumeric.ReplaceAllString(strings.ToLower(text), ""), m.account.Kind), "0")
	}
	wanted := fold(name)
	for _, code := range append([]string{ordered}, m.Carriers.Limits(m.account.ID).Services...) {
		if wanted == "" || wanted == fold(code) || wanted == fold(m.Carriers.ServiceName(m.account.ID, code)) {
			return code
		}
	}
	return name
}
