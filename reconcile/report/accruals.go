package report

import (
	"encoding/csv"
	"io"
	"maps"
	"slices"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// AccrualsName is the file with the cost of labels that were bought but not yet billed.
const AccrualsName = "accruals.csv"

// Accruals sums unbilled labels by carrier, account, shop and currency. The zero value is empty.
type Accruals struct{ rows map[[4]string]*accrual }

type accrual struct {
	pending, overdue, onUse reconcile.Sum
	unpriced                int64
}

// Add counts a finding if it accrues an amount, or is about an unbilled label that has none to accrue.
func (a *Accruals) Add(f reconcile.Finding) {
	unbilled := (f.Kind == reconcile.Pending || f.Kind == reconcile.NeverBilled) && f.DisputeStatus() != reconcile.WrittenOff
	if f.Accrued() == 0 && !unbilled {
		return
	}
	if a.rows == nil {
		a.rows = make(map[[4]string]*accrual)
	}
	key := [4]string{f.Carrier, f.Account, f.Shop, f.Expected.Currency}
	if a.rows[key] == nil {
		a.rows[key] = new(accrual)
	}
	r := a.rows[key]
	sum := &r.pending
	switch {
	case f.Why == reconcile.AwaitingUse:
		sum = &r.onUse
	case f.Expected.Currency == "":
		r.unpriced += f.Count()
		return
	case f.Kind == reconcile.NeverBilled:
		sum = &r.overdue
	}
	sum.Count += f.Count()
	sum.Cents += f.Accrued()
}

// WriteCSV writes the export. Unused return labels are listed but not accrued.
func (a *Accruals) WriteCSV(w io.Writer, asOf invoice.Date) error {
	records := [][]string{{
		"as_of", "carrier", "account", "shop", "currency", "labels", "accrual", "pending", "never_billed",
		"unpriced_labels", "unused_return_labels",
	}}
	for _, key := range slices.SortedFunc(maps.Keys(a.rows), func(x, y [4]string) int { return slices.Compare(x[:], y[:]) }) {
		r := a.rows[key]
		amount := func(cents int64) cell { return moneyCell{Cents: cents, Currency: key[3]} }
		records = append(records, row([]cell{
			dateCell(asOf), textCell(key[0]), textCell(key[1]), textCell(key[2]), textCell(key[3]),
			wholeCell(r.pending.Count + r.overdue.Count), amount(r.pending.Cents + r.overdue.Cents),
			amount(r.pending.Cents), amount(r.overdue.Cents), wholeCell(r.unpriced), wholeCell(r.onUse.Count),
		}))
	}
	return csv.NewWriter(w).WriteAll(records)
}

// byCurrency returns the accrued totals.
func (a *Accruals) byCurrency() map[string]int64 {
	totals := make(map[string]int64)
	for key, r := range a.rows {
		if cents := r.pending.Cents + r.overdue.Cents; cents != 0 {
			totals[key[3]] += cents
		}
	}
	return totals
}

func (r *Report) writeAccruals() error {
	return r.files.write(AccrualsName, func(w io.Writer) error { return r.accruals.WriteCSV(w, r.parameters.AsOf) })
}
