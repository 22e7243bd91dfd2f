package invoice

import (
	"errors"
	"fmt"
	"slices"
)

// draft is a file's invoices while plants modify them. No two plants affect the same label.
type draft struct {
	// Invoice is the one that the current plant tries.
	*Invoice
	feed          bool
	taken, voided map[string]bool // tracking numbers
	// lastID is the id of the latest planted line.
	lastID int64
}

// plant adds each named discrepancy to the latest invoice that has a line for it.
func (l Layout) plant(invoices []Invoice, names []string) (err error) {
	d := draft{feed: l.Feed, taken: map[string]bool{}, voided: map[string]bool{}}
	for _, i := range invoices {
		for _, line := range i.Lines {
			if line.Kind == VoidCredit {
				d.voided[line.TrackingNo] = true
			}
			d.lastID = max(d.lastID, line.ID)
		}
	}
	for _, name := range names {
		plant, ok := plants[name]
		if !ok {
			return fmt.Errorf("plant %q is not known", name)
		}
		for at := range slices.Backward(invoices) {
			d.Invoice = &invoices[at]
			if err = plant(&d); err == nil {
				break
			}
		}
		if err != nil {
			return fmt.Errorf("planting %s in the format %s: %w", name, l.Format, err)
		}
	}
	return nil
}

// append adds a line as a transaction of its own.
func (d *draft) append(l Line) {
	d.lastID++
	l.ID = d.lastID
	d.Lines = append(d.Lines, l)
}

var errFeed = errors.New("a list of transactions has neither tax nor a total")

// plants are the discrepancies that reconciliation must report, and the valid lines that it must accept.
var plants = map[string]func(*draft) error{
	// The same label billed twice, on a line of its own.
	"double": func(d *draft) error {
		i, err := d.take(Freight)
		if err == nil {
			d.append(d.Lines[i])
		}
		return err
	},
	// A label that is not in the ledger.
	"orphan": func(d *draft) error {
		n := len(d.taken) + 1
		line := Line{
			Kind:        Freight,
			TrackingNo:  fmt.Sprintf("SIM999999%03dORPHAN", n),
			Reference:   fmt.Sprintf("ORPHAN%03d", n),
			At:          d.Date,
			Description: "Shipping charge",
			Cents:       1234,
		}
		d.taken[line.TrackingNo] = true
		d.append(line)
		return nil
	},
	// A label billed 1.00 too high.
	"wrong_amount": func(d *draft) error {
		i, err := d.take(Freight)
		if err == nil {
			d.Lines[i].Cents += 100
		}
		return err
	},
	// A label that was charged and is not on the invoice.
	"unbilled": func(d *draft) error {
		i, err := d.take(Freight)
		if err == nil {
			d.Lines = slices.Delete(d.Lines, i, i+1)
		}
		return err
	},
	// A void label billed without its credit.
	"after_void": func(d *draft) error {
		i, err := d.take(VoidCredit)
		if err == nil {
			d.Lines = slices.Delete(d.Lines, i, i+1)
		}
		return err
	},
	// A weight correction, which is valid and not a duplicate.
	"adjustment": func(d *draft) error {
		i, err := d.take(Freight)
		if err == nil {
			line := d.Lines[i]
			line.Kind, line.Description, line.Cents = Adjustment, "Weight correction", 75
			d.append(line)
		}
		return err
	},
	"tax": func(d *draft) error {
		if d.feed {
			return errFeed
		}
		d.append(Line{Kind: Tax, Description: "Tax", Cents: 321})
		return nil
	},
	"invoice_level": func(d *draft) error {
		d.append(Line{Kind: InvoiceLevel, Description: "Weekly service fee", Cents: 1500})
		return nil
	},
	// A total that is not the sum of the lines.
	"not_footing": func(d *draft) error {
		if d.feed {
			return errFeed
		}
		d.misstatedCents += 100
		return nil
	},
}

// take reserves the first line of a kind whose label no other plant has used. It skips the freight of
// voided labels, so that each discrepancy is independent.
func (d *draft) take(kind Kind) (int, error) {
	for i, l := range d.Lines {
		if l.Kind != kind || d.taken[l.TrackingNo] || (kind == Freight && d.voided[l.TrackingNo]) {
			continue
		}
		d.taken[l.TrackingNo] = true
		return i, nil
	}
	return 0, fmt.Errorf("no %s line is left to plant it on", kind)
}
