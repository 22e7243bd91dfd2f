package books

import (
	"cmp"
	"context"
	"encoding/csv"
	"io"

	"waybill/carrier"
	"waybill/internal/spreadsheet"
	"waybill/reconcile"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

// Review sums the findings that match by group and cause. It is the preview of [Books.DecideAll].
func (b Books) Review(ctx context.Context, f store.FindingFilter) (store.Review, error) {
	if err := b.resolve(ctx, &f.Carrier); err != nil {
		return store.Review{}, err
	}
	return store.New(b.DB).Review(ctx, f)
}

// DecideAll applies one decision to exactly the findings that a review showed, and returns how many changed.
func (b Books) DecideAll(ctx context.Context, d store.GroupDecision) (int, error) {
	if err := b.resolve(ctx, &d.Filter.Carrier); err != nil {
		return 0, err
	}
	return store.New(b.DB).DecideAll(ctx, d)
}

// LargestParcels returns the ten attached parcels with the largest differences.
func (b Books) LargestParcels(ctx context.Context, f reconcile.Finding) (parcels []store.Parcel, err error) {
	err = store.New(b.DB).EachParcel(ctx, f, 10, func(p store.Parcel) error {
		parcels = append(parcels, p)
		return nil
	})
	return parcels, err
}

// WriteParcels writes all parcels that are attached to a finding as CSV.
func (b Books) WriteParcels(ctx context.Context, w io.Writer, f reconcile.Finding) error {
	out := csv.NewWriter(w)
	decimal := func(cents int64) string { return carrier.Money{Cents: cents, Currency: f.Billed.Currency}.Decimal() }
	_ = out.Write([]string{"finding_id", "invoice_no", "tracking_no", "cause", "quoted", "difference", "credited", "currency"}) // Error reports a failure.
	err := store.New(b.DB).EachParcel(ctx, f, 0, func(p store.Parcel) error {
		return out.Write([]string{
			f.ID, spreadsheet.Text(f.InvoiceNo), spreadsheet.Text(p.TrackingNo), spreadsheet.Text(report.CauseTitle(p.Cause)),
			decimal(p.QuotedCents), decimal(p.DifferenceCents), decimal(p.CreditedCents), f.Billed.Currency,
		})
	})
	out.Flush()
	return cmp.Or(err, out.Error())
}
