package invoice

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"sync"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
)

// periodSection is the section of the prepared file that lists the entries of each billing period.
const periodSection = "billing period"

// Biller issues invoices. A download ends the billing period, so that a later one repeats the earlier invoices unchanged,
// and bills only the new entries. It is safe for concurrent use.
type Biller struct {
	carrier *core.Carrier

	mu sync.Mutex
	// periodOf has the period in which each entry was billed, by sequence number. ended counts the periods.
	periodOf map[int64]int
	ended    int
}

// NewBiller restores the billing periods that have ended.
func NewBiller(c *core.Carrier) *Biller {
	b := &Biller{carrier: c, periodOf: map[int64]int{}}
	ledger.Restore(c.Prepared, periodSection, b.endPeriod)
	return b
}

func (b *Biller) endPeriod(entries []int64) {
	for _, seq := range entries {
		b.periodOf[seq] = b.ended
	}
	b.ended++
}

// File has all invoices in one layout.
type File struct {
	Name    string
	Content []byte
}

// Download returns a file for each layout that has an invoice, or else an empty file in the first layout. The plants apply to
// the first file, in this download only.
func (b *Biller) Download(layouts []Layout, planted []string) (files []File, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var added []int64
	for _, l := range layouts {
		invoices, entries := b.bill(l)
		if len(invoices) == 0 {
			continue
		}
		if len(files) == 0 {
			if err := l.plant(invoices, planted); err != nil {
				return nil, err
			}
		}
		files, added = append(files, l.file(invoices)), append(added, entries...)
	}
	switch {
	case len(files) == 0 && len(planted) > 0:
		return nil, errors.New("the ledger is empty: there is no invoice to plant anything on")
	case len(files) == 0:
		return []File{layouts[0].file(nil)}, nil
	case len(added) > 0:
		b.endPeriod(added)
		b.carrier.Prepared.Save(periodSection, added)
	}
	return files, nil
}

// bill returns an invoice for each period and account of a layout, oldest first, and the entries of the current period.
func (b *Biller) bill(l Layout) (invoices []Invoice, added []int64) {
	type key struct {
		period  int
		account string
	}
	c, drafts := b.carrier, map[key]*Invoice{}
	for _, e := range c.Ledger.Statement(l.Dialect) {
		charge, _ := c.Ledger.ByLabel(e.LabelID)
		account, own := "", true
		if l.Payer != nil {
			account, own = l.Payer(charge)
		}
		period, billed := b.periodOf[e.Seq]
		if !own || !billed && !c.Billable(e, charge) {
			continue
		}
		if !billed {
			period, added = b.ended, append(added, e.Seq)
		}
		k := key{period, cmp.Or(account, c.Account)}
		if drafts[k] == nil {
			drafts[k] = &Invoice{Account: k.account, Currency: c.Currency}
		}
		drafts[k].add(e, charge)
		drafts[k].Serial++
	}
	var earlier int
	for _, k := range slices.SortedFunc(maps.Keys(drafts), func(x, y key) int {
		return cmp.Or(cmp.Compare(x.period, y.period), cmp.Compare(x.account, y.account))
	}) {
		drafts[k].Serial += earlier
		invoices, earlier = append(invoices, *drafts[k]), drafts[k].Serial
	}
	return invoices, added
}
