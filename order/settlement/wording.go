package settlement

import (
	"fmt"
	"strconv"
	"strings"

	"waybill/outbox/settle"
)

// Consequence says what a verdict does, and what it risks.
func Consequence(verdict settle.Verdict) string {
	switch verdict {
	case settle.Bought:
		return "Each label will be recorded as bought. Waybill will not buy another, and will expect the charge on an invoice."
	case settle.TryAgain:
		return "Waybill will send each purchase again, and keep searching for the first label where the carrier allows that. " +
			"If the carrier did sell a label and Waybill cannot find and void it, you may pay twice."
	case settle.GiveUp:
	}
	return "Each order will end without a label. To ship its parcel, order the next label version. " +
		"If the carrier did sell a label, it will not be voided, but Waybill lists it if a later search finds it."
}

// Explanation introduces the group in a preview.
func (g Group) Explanation() string {
	switch {
	case g.Settles():
		return Consequence(g.Entries[0].Settlement.Verdict)
	case g.Outcome == Absent:
		return "These orders need review and stay in doubt. A missing row alone does not prove that no label was sold."
	}
	return "Nothing changes for these."
}

// Where names the entry's rows in the file, as in "rows 4, 5". It is empty if there are none.
func (e Entry) Where() string {
	const limit = 5
	var numbers []string
	for _, no := range e.Rows[:min(len(e.Rows), limit)] {
		numbers = append(numbers, strconv.Itoa(no))
	}
	switch list := strings.Join(numbers, ", "); {
	case len(e.Rows) == 0:
		return ""
	case len(e.Rows) == 1:
		return "row " + list
	case len(e.Rows) > limit:
		return fmt.Sprintf("rows %s and %d more", list, len(e.Rows)-limit)
	default:
		return "rows " + list
	}
}

// Reading returns sentences that say how the plan's file was read, or nil for a selection.
func (p *Plan) Reading() (sentences []string) {
	if p.File == nil {
		return nil
	}
	var read []string
	for _, c := range p.File.Columns {
		switch {
		case c.Heading != "":
			read = append(read, fmt.Sprintf("%s from %q", c.Value, c.Heading))
		case c.Value == "cost":
			sentences = append(sentences, "The file has no column of costs, so a cost is recorded only if the evidence shows one.")
		default:
			sentences = append(sentences, "The file has no column that marks voided labels, so every label in it is taken as live.")
		}
	}
	summary := fmt.Sprintf("Rows with a Waybill reference: %d of %d. Read: %s.",
		len(p.File.Rows), len(p.File.Rows)+len(p.File.Unreferenced), strings.Join(read, ", "))
	return append([]string{summary}, sentences...)
}
