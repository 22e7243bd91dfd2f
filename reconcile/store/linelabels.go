package store

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/storage/archive"
)

// candidatesQuery describes a line s as a [reconcile.Group] in JSON: its numbers, and the labels that have one of them. As in
// an evaluation, the carrier's id of a label or a piece replaces the line's own number, unless two labels share it within 60
// days. OFFSET 0 keeps every lookup on its index.
const candidatesQuery = `(
	SELECT json_build_object(
		'Charges', json_build_array(json_build_object('TrackingNo', own, 'MasterTrackingNo', s.master_no, 'OriginalTrackingNo', s.original_no)),
		'Labels', (
			SELECT json_agg(json_build_object(
				'LabelID', label_id, 'TrackingNo', key, 'Account', account, 'Resold', carrier = ANY ($7), 'BoughtAt', bought_at,
				'Shop', shop, 'CallerID', caller_id, 'OrderText', coalesce(order_text, order_id::text)))
			FROM (SELECT DISTINCT reconcile_key(n) FROM unnest(ARRAY[own, s.master_no, s.original_no]) AS n WHERE n <> '') AS k (key), LATERAL (
				SELECT * FROM all_labels l WHERE l.tracking_no = key COLLATE "default"
				UNION ALL
				SELECT * FROM all_labels l WHERE ` + archive.LabelKey + ` = key COLLATE "C" AND l.tracking_no <> ` + archive.LabelKey + `
				UNION ALL
				SELECT l.* FROM ` + piecesWithLabels + ` WHERE reconcile_key(p.tracking_no) = key COLLATE "C" AND ` + archive.LabelKey + ` <> key COLLATE "C"
				OFFSET 0
			) AS l
			WHERE carrier = ANY ($6)
		))
	FROM coalesce(CASE WHEN s.carrier_label_id <> '' THEN (
		SELECT CASE count(*) OVER (ORDER BY bought_at RANGE BETWEEN '59 days' PRECEDING AND CURRENT ROW) WHEN 1 THEN number END
		FROM (
			SELECT carrier, ` + archive.LabelNumber + ` AS number, bought_at FROM all_labels l
			WHERE l.carrier = ANY ($6) AND l.account = ANY ($8) AND l.carrier_label_id = s.carrier_label_id
			UNION ALL
			SELECT carrier, ` + archive.LabelNumber + `, bought_at FROM all_labels l
			WHERE ` + archive.HasSuffix + ` AND ` + archive.CarriersID + ` = s.carrier_label_id AND l.carrier_label_id <> s.carrier_label_id
			UNION ALL
			SELECT carrier, p.tracking_no, bought_at FROM ` + piecesWithLabels + `
			WHERE p.carrier_piece_id = s.carrier_label_id AND p.carrier_piece_id <> '' AND p.carrier_piece_id <> split_part(l.carrier_label_id, '~', 1)
			OFFSET 0
		) AS holders
		WHERE carrier = ANY ($6) AND (bought_at AT TIME ZONE 'UTC')::date - 2 <= coalesce(s.ship_date, $9)
		ORDER BY bought_at DESC LIMIT 1
	) END, nullif(s.tracking_no, ''), s.carrier_label_id) AS own
)`

const piecesWithLabels = `label_pieces p, LATERAL (SELECT * FROM all_labels l WHERE l.label_id = p.label_id OFFSET 0) AS l`

// EachMatchedLine streams all lines of an invoice, each with the label that it matches. Of the label, only LabelID, Shop, CallerID
// and OrderText are meaningful, and OrderText also holds a numeric id. They are empty if no label matches, or several do.
func (s *Store) EachMatchedLine(ctx context.Context, i Invoice, each func(Line, reconcile.Label) error) error {
	partners, partnersErr := s.Partners(ctx, i.Carrier)
	entries, entriesErr := s.Entries(ctx, nil)
	rules, err := s.matchingRules(ctx, i.Carrier)
	if err := cmp.Or(partnersErr, entriesErr, err); err != nil {
		return err
	}
	var numbers []string
	for _, e := range entries {
		if slices.Contains(partners.Names, e.Name) {
			numbers = append(numbers, e.Accounts...)
		}
	}
	var g reconcile.Group
	q := lineQuery{column: candidatesQuery, target: &g, args: []any{partners.Names, partners.Resellers, numbers, i.Date.Start(time.UTC)}}
	return s.eachLine(ctx, i, q, func(l Line) error {
		// The rules choose the label. The kind and the amount of a charge do not affect their choice.
		c := &g.Charges[0]
		c.Account, c.InvoiceDate, c.ShipDate, c.Kind, c.Amount = i.Account, i.Date, l.ShipDate, invoice.Freight, carrier.Money{Cents: 1}
		return each(l, *cmp.Or(rules.Judge(g).Placements[0].Label, new(reconcile.Label)))
	})
}

// matchingRules returns those of an account's saved rules that decide which label a charge belongs to.
func (s *Store) matchingRules(ctx context.Context, name string) (r reconcile.Rules, err error) {
	var saved struct {
		Timezone string
		Rules    struct{ LateDays int }
	}
	err = s.db.QueryRow(ctx, `SELECT settings FROM reconcile_checkpoints WHERE carrier = $1`, name).Scan(&saved)
	if err != nil && !errors.Is(err, pgx.ErrNoRows) {
		return r, err
	}
	zone, err := time.LoadLocation(saved.Timezone)
	return reconcile.Rules{Zone: zone, LateDays: saved.Rules.LateDays}, err
}
