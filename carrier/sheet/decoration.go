package sheet

import (
	"regexp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

var (
	totalLabel = regexp.MustCompile(`(?i)^((grand|invoice|sub)[ -]?)?(totals?|sum|summe|gesamt(summe|betrag)?|totaal|totale):?$`)
	noteText   = regexp.MustCompile(`^[\pL\x{FFFD}#*(][^,;\t|]* [^,;\t|]*([,;][^,;\t|]*){0,2}$|^sep=.?$|^\x1a$`)
)

// decoration says what a row that is not valid data is instead, or returns "" if it may be a charge.
func (s *Rows) decoration(cells []string) string {
	values := filled(cells)
	switch {
	case len(values) == 0:
		return ""
	case slices.EqualFunc(values, filled(s.header), strings.EqualFold):
		return "repeated header"
	case totalLabel.MatchString(values[0]) && !slices.ContainsFunc(values[1:], isText):
		return "total"
	case len(values) == 1 && noteText.MatchString(values[0]):
		return "note"
	}
	return ""
}

// skipTitle counts the rows above the header. One that looks like data is rejected: sorting a
// sheet can move the header below charges.
func (s *Rows) skipTitle(sink invoice.Sink) error {
	for _, r := range s.above {
		row := Row{cells: r.cells}
		data := len(filled(r.cells)) > 2 && slices.ContainsFunc(s.amounts, func(c Col) bool { return isAmount(row.raw(c)) })
		switch {
		case r.broken, data && s.decoration(r.cells) == "":
			err := sink.Reject(invoice.Rejection{
				Source: invoice.Source{Row: r.no}, Fault: invoice.RowBroken,
				Advice: "the row is above the start of the table but may be a charge: download the file again",
			})
			if err != nil {
				return err
			}
		case !row.blank():
			s.table.skip(r.no, "title")
		}
	}
	return nil
}

func filled(cells []string) []string {
	var values []string
	for _, cell := range cells {
		if cell = strings.Trim(cell, " \t\ufeff"); cell != "" {
			values = append(values, cell)
		}
	}
	return values
}

func isAmount(cell string) bool {
	number, _ := splitAmount(cell)
	return formOf(number) != noForm
}

func isText(cell string) bool { return !isAmount(cell) && !carrier.IsCurrency(cell) }
