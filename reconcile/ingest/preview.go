package ingest

import (
	"context"
	"slices"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// Preview shows how a file would be read.
type Preview struct {
	Reading
	Invoices []*reconcile.Copy
	// Sample holds the first lines.
	Sample []invoice.Line
	// Totals adds up all lines, except informative ones, by currency and kind in order of appearance.
	Totals []Total
}

// Total is the sum of a file's lines of one kind and currency.
type Total struct {
	Kind   invoice.Kind
	Lines  int64
	Amount carrier.Money
}

func (p *Preview) addToTotals(l invoice.Line) {
	i := slices.IndexFunc(p.Totals, func(t Total) bool { return t.Kind == l.Kind && t.Amount.Currency == l.Amount.Currency })
	if i < 0 {
		i, p.Totals = len(p.Totals), append(p.Totals, Total{Kind: l.Kind, Amount: carrier.Money{Currency: l.Amount.Currency}})
	}
	p.Totals[i].Lines++
	p.Totals[i].Amount.Cents += l.Amount.Cents
}

const (
	sampleLines = 20
	maxInvoices = 50_000
)

// Inspect reads an input without storing anything. It returns one preview per file in it.
func Inspect(ctx context.Context, in Input, o Options) ([]Preview, error) {
	var previews []Preview
	err := Unpack(ctx, in, func(f *File) error {
		o, err := o.For(ctx, f)
		if err != nil {
			return err
		}
		var p Preview
		var copies Copies
		p.Reading, err = f.Read(ctx, o, func(sheet int, l invoice.Line) error {
			if len(p.Sample) < sampleLines {
				p.Sample = append(p.Sample, l)
			}
			if !l.Informative {
				p.addToTotals(l)
			}
			_, err := copies.Add(sheet, l)
			return err
		})
		p.Invoices = copies.All
		previews = append(previews, p)
		return err
	})
	return previews, err
}

// Copies adds up the lines of one file by sheet and invoice.
type Copies struct {
	All   []*reconcile.Copy
	index map[copyKey]*reconcile.Copy
}

type copyKey struct {
	sheet int
	reconcile.InvoiceKey
}

// Add counts a line and returns the copy that it belongs to.
func (c *Copies) Add(sheet int, l invoice.Line) (*reconcile.Copy, error) {
	key := copyKey{sheet, reconcile.InvoiceKey{
		Carrier: l.Carrier, Account: l.Account, InvoiceNo: l.InvoiceNo, Currency: l.Amount.Currency,
	}.Canonical()}
	found := c.index[key]
	if found == nil {
		if len(c.All) == maxInvoices {
			return nil, invoice.Unreadable("the file has more invoices than the limit of %d: split it", maxInvoices)
		}
		if c.index == nil {
			c.index = make(map[copyKey]*reconcile.Copy)
		}
		found = reconcile.NewCopy(l)
		c.index[key], c.All = found, append(c.All, found)
	}
	found.Add(l)
	return found, nil
}
