package store

import (
	"context"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// Parcel is one parcel of a finding of [reconcile.Kind.OfManyParcels]. Amounts are in minor units, before tax.
type Parcel struct {
	TrackingNo string
	Cause      reconcile.Cause
	// QuotedCents is the label's price. The invoice bills DifferenceCents on top of it, of which the carrier has credited CreditedCents.
	QuotedCents, DifferenceCents, CreditedCents int64
}

// EachParcel streams the parcels that are attached to a finding, largest difference first. A limit of 0 selects all.
func (s *Store) EachParcel(ctx context.Context, f reconcile.Finding, limit int, each func(Parcel) error) error {
	return s.eachParcel(ctx, f, nil, limit, each)
}

// eachParcel selects only some tracking numbers, unless numbers is nil.
func (s *Store) eachParcel(ctx context.Context, f reconcile.Finding, numbers []string, limit int, each func(Parcel) error) error {
	rows, _ := s.db.Query(ctx, `
		SELECT r.tracking_no, c."Cause", r.quoted_cents, r.cents, r.credited_cents
		FROM invoice_totals i
		CROSS JOIN jsonb_to_recordset(i.detail -> 'causes') AS c ("Cause" text, "FindingID" text)
		JOIN reconcile_results r ON (r.carrier, r.bill_no, r.outcome) = (i.carrier, i.invoice_id, $4 || c."Cause") AND r.tracking_no IS NOT NULL
		WHERE i.carrier = $1 AND i.invoice_no = $2 AND c."FindingID" = $3 AND ($6::text[] IS NULL OR r.tracking_no = ANY ($6))
			AND `+record.Published(`(SELECT run FROM reconcile_checkpoints WHERE carrier = $1)`)+`
		ORDER BY r.cents DESC, r.tracking_no COLLATE "C", c."Cause", r.quoted_cents, r.credited_cents
		LIMIT nullif($5, 0)`, f.Carrier, f.InvoiceNo, f.ID, record.RoutinePrefix, limit, numbers)
	var p Parcel
	_, err := pgx.ForEachRow(rows, []any{&p.TrackingNo, &p.Cause, &p.QuotedCents, &p.DifferenceCents, &p.CreditedCents},
		func() error { return each(p) })
	return err
}
