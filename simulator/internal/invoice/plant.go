package invoice

import (
	"fmt"
	"slices"
	"time"
)

// draft is an invoice being modified by plants. No two plants affect the same label.
type draft struct {
	lines []lineItem
	taken map[string]bool // tracking numbers

	// closed is when the last entry was made.
	closed time.Time

	// misstated is added to the total that the invoice states.
	misstated int64
}

// plants are the discrepancies that reconciliation must report, and the valid lines that it must accept.
var plants = map[string]func(*draft) error{
	// The same label billed twice, on a line of its own.
	"double": func(d *draft) error {
		i, err := d.take(freight)
		if err == nil {
			d.lines = append(d.lines, d.lines[i])
		}
		return err
	},
	// A label that is not in the ledger.
	"orphan": func(d *draft) error {
		n := len(d.taken) + 1
		line := lineItem{
			kind:        freight,
			trackingNo:  fmt.Sprintf("SIM999999%03dORPHAN", n),
			reference:   fmt.Sprintf("ORPHAN%03d", n),
			shipDate:    d.closed,
			description: "Shipping charge",
			amountCents: 1234,
		}
		d.taken[line.trackingNo] = true
		d.lines = append(d.lines, line)
		return nil
	},
	// A label billed 1.00 too high.
	"wrong_amount": func(d *draft) error {
		i, err := d.take(freight)
		if err == nil {
			d.lines[i].amountCents += 100
		}
		return err
	},
	// A label that was charged and is not on the invoice.
	"unbilled": func(d *draft) error {
		i, err := d.take(freight)
		if err == nil {
			d.lines = slices.Delete(d.lines, i, i+1)
		}
		return err
	},
	// A void label billed without its credit.
	"after_void": func(d *draft) error {
		i, err := d.take(voidCredit)
		if err == nil {
			d.lines = slices.Delete(d.lines, i, i+1)
		}
		return err
	},
	// A weight correction, which is valid and not a duplicate.
	"adjustment": func(d *draft) error {
		i, err := d.take(freight)
		if err == nil {
			line := d.lines[i]
			line.kind, line.description, line.amountCents = adjustment, "Weight correction", 75
			d.lines = append(d.lines, line)
		}
		return err
	},
	"tax": func(d *draft) error {
		d.lines = append(d.lines, lineItem{kind: tax, description: "Tax", amountCents: 321})
		return nil
	},
	"invoice_level": func(d *draft) error {
		d.lines = append(d.lines, lineItem{kind: invoiceLevel, description: "Weekly service fee", amountCents: 1500})
		return nil
	},
	// A total that is not the sum of the lines.
	"not_footing": func(d *draft) error {
		d.misstated += 100
		return nil
	},
}

// take reserves the first line of a kind whose label no other plant has used. It skips the freight of
// voided labels, so that each discrepancy is independent.
func (d *draft) take(kind string) (int, error) {
	voided := map[string]bool{}
	for _, l := range d.lines {
		if l.kind == voidCredit {
			voided[l.trackingNo] = true
		}
	}
	for i, l := range d.lines {
		if l.kind != kind || d.taken[l.trackingNo] || (kind == freight && voided[l.trackingNo]) {
			continue
		}
		d.taken[l.trackingNo] = true
		return i, nil
	}
	return 0, fmt.Errorf("no %s line is left to plant it on", kind)
}
