package evaluate

import (
	"cmp"
	"context"
	"iter"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/report"
)

// lineQuery reads the lines that are not plain, in group order, each with the intent that its
// reference names. That intent may have failed over to another carrier since.
const lineQuery = `
	SELECT (SELECT name FROM invoice_files f WHERE f.file_id = s.file_id), s.row_no, s.account, s.invoice_no, s.invoice_date,
		s.line_no, s.kind, s.correction, s.tracking_no, s.master_no, s.original_no, s.reference, s.ship_date, s.charge_text,
		s.cents, s.currency, s.origin, CASE s.origin WHEN 'undated_feed' THEN s.received ELSE 0 END,
		coalesce(sh.shipment, key) AS shipment,
		coalesce(i.intent_id::text, ''), coalesce(i.order_id, 0), coalesce(i.order_text, ''), coalesce(i.shop, ''),
		coalesce(i.parcel_no, 0), coalesce(i.label_version, 0), coalesce(i.caller_id, ''), i.labelled IS TRUE
	FROM (SELECT s.* FROM staged_lines s JOIN staged_numbers n USING (key) WHERE NOT n.plain OFFSET 0) AS s
	LEFT JOIN staged_shipments sh USING (key)
	LEFT JOIN LATERAL (
		SELECT *, (SELECT true FROM all_labels l WHERE l.intent_id = i.intent_id AND l.lost_no = 0) AS labelled
		FROM all_intents i WHERE s.reference <> '' AND i.reference = s.reference LIMIT 1
	) AS i ON true
	ORDER BY shipment, CASE key WHEN '' THEN reconcile_key(s.account) END COLLATE "C",
		s.account COLLATE "C", s.invoice_no COLLATE "C", s.line_no COLLATE "C", s.part_no, s.row_no`

// mustBeBilled is true of a label "l" that is expected on an invoice. Others count only if billed.
const mustBeBilled = `(l.bought_at >= @begin AND l.bought_at < @end AND NOT l.test_mode)`

const labelQuery = `
	SELECT ` + labelColumns + `, ` + labelNumber + `, coalesce(sh.shipment, ` + labelKey + `) COLLATE "C" AS shipment,
		l.billed_on_use, l.discarded IS NOT NULL, NOT ` + mustBeBilled + `,
		CASE WHEN l.pieces > 1 THEN (
			SELECT string_agg(p.tracking_no, ' ' ORDER BY p.piece_no) FROM label_pieces p WHERE p.label_id = l.label_id AND p.piece_no > 1
		) ELSE '' END,
		(l.void_scanned_at < @end) IS TRUE
	FROM scope_labels l
	LEFT JOIN staged_numbers n ON n.key = ` + labelKey + `
	LEFT JOIN staged_shipments sh ON sh.key = n.key
	WHERE l.carrier = @carrier AND coalesce(NOT n.plain, ` + mustBeBilled + `)
	ORDER BY shipment, l.bought_at, l.label_id`

// matchRest applies the rules to every group of lines and labels that is not plain.
func (e *evaluation) matchRest(ctx context.Context) error {
	e.Progress.BeginCounting("matching", report.UnknownTotal)
	defer e.Progress.End()
	lines, labels := stream(ctx, e, "lines", lineQuery, e.scanCharge), stream(ctx, e, "labels", labelQuery, e.scanLabelToBill)
	for group, err := range byAccount(reconcile.Groups(lines, labels)) {
		if err == nil {
			err = e.match(ctx, group)
		}
		if err != nil {
			return err
		}
	}
	return e.tally.flush(ctx, e.tx, 0)
}

func (e *evaluation) match(ctx context.Context, group reconcile.Group) error {
	e.Progress.Add(len(group.Charges))
	group, repeats, conflicts := group.WithoutRepeats()
	verdict := e.rules.Judge(group)
	verdict.Findings = append(verdict.Findings, conflicts...)
	e.tally.addVerdict(group.TrackingNo, verdict, repeats, e.billOf)
	e.addCosts(verdict)
	if e.OnBalance != nil {
		for _, b := range verdict.Balances {
			if err := e.OnBalance(b); err != nil {
				return err
			}
		}
	}
	return cmp.Or(e.find(ctx, verdict.Findings...), e.tally.flush(ctx, e.tx, batchRows))
}

// maxAccountLines bounds the memory of an account's balance. It is reached only by files that lack their tracking numbers.
const maxAccountLines = 20_000

// byAccount joins each account's lines without a tracking number, which come first, so that its credits meet its fees.
func byAccount(groups iter.Seq2[reconcile.Group, error]) iter.Seq2[reconcile.Group, error] {
	return func(yield func(reconcile.Group, error) bool) {
		var pending reconcile.Group
		for g, err := range groups {
			joins := err == nil && g.TrackingNo == "" && len(g.Labels) == 0
			if n := len(pending.Charges); n > 0 && (!joins || n >= maxAccountLines || !reconcile.SameAccount(g.Charges[0].Account, pending.Charges[0].Account)) {
				if !yield(pending, nil) {
					return
				}
				pending = reconcile.Group{}
			}
			if joins {
				pending.Charges = append(pending.Charges, g.Charges...)
			} else if !yield(g, err) {
				return
			}
		}
		if len(pending.Charges) > 0 {
			yield(pending, nil)
		}
	}
}

func (e *evaluation) scanCharge(row pgx.CollectableRow) (c reconcile.Charge, err error) {
	var h reconcile.Hint
	err = row.Scan(&c.Source.File, &c.Source.Row, &c.Account, &c.InvoiceNo, &c.InvoiceDate, &c.LineNo, &c.Kind, &c.Correction,
		&c.TrackingNo, &c.MasterTrackingNo, &c.OriginalTrackingNo, &c.Reference, &c.ShipDate, &c.Text, &c.Amount.Cents,
		&c.Amount.Currency, &c.Origin, &c.Received, &c.Shipment,
		&h.IntentID, &h.OrderID, &h.OrderText, &h.Shop, &h.ParcelNo, &h.LabelVersion, &h.CallerID, &h.Labelled)
	if c.Carrier = e.Carrier; h.IntentID != "" {
		c.Hint = &h
	}
	if b := e.billOf(&c); b != nil {
		c.Invoice, c.Unstated = &b.sums, b.Unstated
	}
	return c, err
}

// scanLabelToBill reads a label as it was on the as-of day.
func (e *evaluation) scanLabelToBill(row pgx.CollectableRow) (reconcile.Label, error) {
	var more reconcile.Label
	l, err := scanLabel(row, &more.TrackingNo, &more.Shipment, &more.BilledOnUse, &more.Discarded, &more.Exempt, &more.Pieces, &more.Scanned)
	l.TrackingNo, l.Shipment, l.BilledOnUse, l.Discarded, l.Exempt = more.TrackingNo, more.Shipment, more.BilledOnUse, more.Discarded, more.Exempt
	l.Pieces, l.Scanned = more.Pieces, more.Scanned
	if !l.VoidedAt.Before(e.end) {
		l.VoidedAt = time.Time{}
	}
	return l, err
}
