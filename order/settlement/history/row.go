package history

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
	"waybill/carrier/trackingno"
)

var (
	// deadStatus errs towards "voided", because a voided label only sends its order back to the operator.
	deadStatus = regexp.MustCompile(`(?i)void|cancel|refund|delet|fail|error`)
	// notVoided lists the folded values of a void flag that leave the label live. Any other value means "voided".
	notVoided = []string{"", "n", "no", "false", "0", "none", "null", "na", "notapplicable", "rejected"}

	// rounded is a long number of which a spreadsheet has kept only the first 15 digits.
	rounded = regexp.MustCompile(`^\d{15}0{5,}$`)
)

// reader collects the rows of a file. It is the table reader's sink, and stops it at the first rejected row.
type reader struct {
	layout
	file     *File
	currency string
}

// read returns one line for every row, so that Line is called for it.
func (r *reader) read(cells *sheet.Row, lines []invoice.Line) []invoice.Line {
	row := Row{No: cells.No, References: references(cells.Fields())}
	if len(row.References) == 0 {
		r.file.Unreferenced = append(r.file.Unreferenced, row.No)
		return append(lines, invoice.Line{})
	}
	row.MainNo = number(cells, r.main)
	row.TrackingNo = cmp.Or(number(cells, r.piece), row.MainNo)
	row.LabelID, row.Service = cells.ID(r.labelID), cells.Words(r.service)
	row.Voided = slices.ContainsFunc(r.statuses, func(c sheet.Col) bool { return deadStatus.MatchString(cells.Text(c)) }) ||
		slices.ContainsFunc(r.voids, func(c sheet.Col) bool { return !slices.Contains(notVoided, fold(cells.Text(c))) })
	if !row.Voided {
		row.Cost = r.readCost(cells)
	}
	r.file.Rows = append(r.file.Rows, row)
	return append(lines, invoice.Line{})
}

func number(cells *sheet.Row, c sheet.Col) string {
	text := strings.ToUpper(cells.ID(c))
	if rounded.MatchString(text) {
		cells.Complain(invoice.IDCorrupted, "", "the tracking number was rounded to 15 digits: "+
			"download the file again and do not save it from a spreadsheet")
	}
	return trackingno.WithoutRouting(text)
}

// readCost takes a cell without digits, such as "N/A", for a cost that is not stated.
func (r *reader) readCost(cells *sheet.Row) carrier.Money {
	if !strings.ContainsFunc(cells.Text(r.cost), unicode.IsDigit) {
		return carrier.Money{}
	}
	if cells.Text(r.layout.currency) == "" {
		return cells.Money(r.cost, r.currency)
	}
	return cells.Money(r.cost, cells.Currency(r.layout.currency))
}

// Line enforces MaxRows.
func (r *reader) Line(invoice.Line) error {
	if len(r.file.Rows)+len(r.file.Unreferenced) > MaxRows {
		return invoice.Unreadable("the file has more than %d rows: export fewer days", MaxRows)
	}
	return nil
}

// Reject makes the file unreadable.
func (r *reader) Reject(row invoice.Rejection) error {
	return invoice.Unreadable("row %d: %s", row.Source.Row, row.Advice)
}

// Ignored does nothing, because most columns of a history are of no interest.
func (r *reader) Ignored([]string) {}
