package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/reconcile"
)

// risked is true if an intent i has ended after a risked call to this account. It is false if the first label may be on
// the parcel after all, because a person's verdict has ended the intent or a restore concerned it.
const risked = `EXISTS (
	SELECT FROM risked_calls r
	WHERE r.intent_id = i.intent_id AND r.carrier = ANY (@partners)
		AND NOT EXISTS (SELECT FROM label_intents o WHERE o.intent_id = r.intent_id AND (o.finished_at IS NULL OR o.recovery_id IS NOT NULL))
		AND NOT EXISTS (
			SELECT FROM carrier_calls c
			WHERE c.intent_id = r.intent_id AND c.reason IN ('settled_by_hand', 'risked_label_not_voided') AND c.outcome <> 'not_bought_try_again'
		)
)`

// restLinesQuery selects the lines that are not plain, each with the intent that its reference names. That intent may have
// failed over to another carrier since.
const restLinesQuery = `
	SELECT s.*, coalesce(sh.shipment, key) AS shipment, i.intent_id, i.order_id, i.order_text, i.shop, i.parcel_no, i.label_version,
		i.caller_id, i.labelled, i.risked
	FROM (SELECT s.* FROM staged_lines s JOIN staged_numbers n USING (key) WHERE NOT n.plain OFFSET 0) AS s
	LEFT JOIN staged_shipments sh USING (key)
	LEFT JOIN LATERAL (
		SELECT *, (SELECT true FROM all_labels l WHERE l.intent_id = i.intent_id AND l.lost_no = 0) AS labelled, ` + risked + ` AS risked
		FROM all_intents i WHERE s.reference <> '' AND i.reference = s.reference LIMIT 1
	) AS i ON true`

// restLabelsQuery selects the labels that are neither plain nor part of a sum. taxed marks those whose order the rules need.
const restLabelsQuery = `
	SELECT l.*, coalesce(sh.shipment, l.key) AS shipment, t.shipment IS NOT NULL AS taxed
	FROM scope_labels l LEFT JOIN staged_numbers n USING (key) LEFT JOIN staged_shipments sh USING (key)
	LEFT JOIN (
		SELECT DISTINCT coalesce(shipment, key) AS shipment FROM staged_numbers LEFT JOIN staged_shipments USING (key) WHERE taxed
	) AS t ON t.shipment = coalesce(sh.shipment, l.key)
	WHERE l.carrier = ANY (@partners) AND coalesce(NOT n.plain, l.carrier = @carrier AND ` + mustBeBilled + `)
		AND NOT EXISTS (SELECT FROM waiting_labels w WHERE w.label_id = l.label_id AND w.waits)`

// setAside keeps the lines and labels in scope that the rules must judge, in rest_lines and rest_labels.
func (e *evaluation) setAside(ctx context.Context) error {
	first := !e.conn.tables["rest_lines"]
	err := inOrder(ctx, e.extend("rest_lines", restLinesQuery), e.extend("rest_labels", restLabelsQuery))
	if err == nil && first && e.inRanges() {
		err = e.exec(ctx, "indexing the lines to judge", `CREATE INDEX ON rest_lines (shipment); CREATE INDEX ON rest_labels (shipment)`)
	}
	return err
}

// charges reads the lines that were set aside and meet a condition, in group order.
func (e *evaluation) charges(ctx context.Context, where string, args pgx.NamedArgs) iter.Seq2[reconcile.Charge, error] {
	var row reconcile.Charge
	var hint reconcile.Hint
	selected := columns.List{
		columns.Read("(SELECT name FROM invoice_files f WHERE f.file_id = s.file_id)", &row.Source.File),
		columns.Read("s.row_no", &row.Source.Row),
		columns.Read("s.carrier", &row.Carrier),
		columns.Read("s.account", &row.Account),
		columns.Read("s.invoice_no", &row.InvoiceNo),
		columns.Read("s.invoice_date", &row.InvoiceDate),
		columns.Read("s.line_no", &row.LineNo),
		columns.Read("s.kind", &row.Kind),
		columns.Read("s.correction", &row.Correction),
		columns.Read("s.tracking_no", &row.TrackingNo),
		columns.Read("s.master_no", &row.MasterTrackingNo),
		columns.Read("s.original_no", &row.OriginalTrackingNo),
		columns.Read("s.reference", &row.Reference),
		columns.Read("s.ship_date", &row.ShipDate),
		columns.Read("s.charge_text", &row.Text),
		columns.Read("s.cents", &row.Amount.Cents),
		columns.Read("s.currency", &row.Amount.Currency),
		columns.Read("s.origin", &row.Origin),
		columns.Read("CASE s.origin WHEN 'undated_feed' THEN s.received ELSE 0 END", &row.Received),
		columns.Read("s.shipment", &row.Shipment),
		columns.Read("coalesce(s.intent_id::text, '')", &hint.IntentID),
		columns.Read("coalesce(s.order_id, 0)", &hint.OrderID),
		columns.Read("coalesce(s.order_text, '')", &hint.OrderText),
		columns.Read("coalesce(s.shop, '')", &hint.Shop),
		columns.Read("coalesce(s.parcel_no, 0)", &hint.ParcelNo),
		columns.Read("coalesce(s.label_version, 0)", &hint.LabelVersion),
		columns.Read("coalesce(s.caller_id, '')", &hint.CallerID),
		columns.Read("s.labelled IS TRUE", &hint.Labelled),
		columns.Read("s.risked IS TRUE", &hint.Risked),
	}
	return stream(ctx, e, "lines", `
		SELECT `+selected.SQL()+`
		FROM rest_lines s
		WHERE `+where+`
		ORDER BY shipment, CASE key WHEN '' THEN reconcile_key(s.account) END COLLATE "C",
			s.account COLLATE "C", s.invoice_no COLLATE "C", s.line_no COLLATE "C", s.carrier COLLATE "C", s.part_no, s.row_no,
			s.kind IN ('invoice_level', 'tax'), abs(s.cents) DESC, s.kind, s.charge_text COLLATE "C"`, args,
		scanThen(selected, func() reconcile.Charge {
			c := row
			if hint.IntentID != "" {
				c.Hint = new(hint)
			}
			if b := e.billOf(&c); b != nil {
				c.Invoice, c.Unstated = &b.sums, b.Unstated
			}
			return c
		}))
}

// mustBeBilled is true of a label "l" that is expected on an invoice. Others count only if billed.
const mustBeBilled = `(l.bought_at >= @begin AND l.bought_at < @end AND NOT l.test_mode AND NOT l.other_payer)`

// labelsToBill reads the labels that were set aside and meet a condition, in group order, as they were on the as-of day.
func (e *evaluation) labelsToBill(ctx context.Context, where string, args pgx.NamedArgs) iter.Seq2[reconcile.Label, error] {
	var l reconcile.Label
	var basis *reconcile.TaxBasis
	selected := append(labelColumns(&l),
		columns.Read(labelNumber, &l.TrackingNo), // It replaces the number that labelColumns has read.
		columns.Read("l.shipment", &l.Shipment),
		columns.Read("l.billed_on_use", &l.BilledOnUse),
		columns.Read("(l.carrier = ANY (@resellers)) IS TRUE", &l.Resold),
		columns.Read("l.other_payer", &l.OtherPayer),
		columns.Read("l.discarded IS NOT NULL", &l.Discarded),
		columns.Read("NOT "+mustBeBilled, &l.Exempt),
		columns.Read(`CASE WHEN l.pieces > 1 THEN (
			SELECT string_agg(p.tracking_no, ' ' ORDER BY p.piece_no) FROM label_pieces p WHERE p.label_id = l.label_id AND p.piece_no > 1
		) ELSE '' END`, &l.Pieces),
		columns.Read("l.nothing_to_refund AND l.voided_at < @end", &l.NothingToRefund),
		columns.Read("(l.void_scanned_at < @end) IS TRUE", &l.Scanned),
		columns.Read("CASE WHEN l.taxed THEN tax_basis(l.intent_id) END", &basis))
	return stream(ctx, e, "labels", `
		SELECT `+selected.SQL()+`
		FROM rest_labels l
		WHERE `+where+`
		ORDER BY shipment, l.bought_at, l.label_id`, args,
		scanThen(selected, func() reconcile.Label {
			if l.TaxBasis = (reconcile.TaxBasis{}); basis != nil {
				l.TaxBasis, basis = *basis, nil
				l.PriceHasTax = l.PriceHasTax && slices.Contains(e.partners.TaxQuoters, l.Carrier)
			}
			if !l.VoidedAt.Before(e.end) {
				l.VoidedAt = time.Time{}
			}
			return l
		}))
}

// groups reads the lines and labels whose shipment meets a condition, in the groups that are judged together.
func (e *evaluation) groups(ctx context.Context, where string, args pgx.NamedArgs) iter.Seq2[reconcile.Group, error] {
	return byAccount(reconcile.Groups(e.charges(ctx, where, args), e.labelsToBill(ctx, where, args)))
}

// rangeEndQuery finds the shipment with which the next range begins, or NULL.
const rangeEndQuery = `
	SELECT least(
		(SELECT shipment FROM rest_lines WHERE shipment > @from ORDER BY shipment OFFSET @range_rows LIMIT 1),
		(SELECT shipment FROM rest_labels WHERE shipment > @from ORDER BY shipment OFFSET @range_rows LIMIT 1))`

// matchRest applies the rules to every group that was set aside, range by range.
func (e *evaluation) matchRest(ctx context.Context) error {
	for from := new(""); from != nil; {
		args, where := e.args(), `shipment >= @from`
		args["from"], from = *from, nil
		if e.inRanges() {
			if err := e.conn.QueryRow(ctx, rangeEndQuery, args).Scan(&from); err != nil {
				return fmt.Errorf("dividing the lines to judge: %w", err)
			}
		}
		if args["to"] = from; from != nil {
			where += ` AND shipment < @to`
		}
		for group, err := range e.groups(ctx, where, args) {
			if err == nil {
				err = e.match(ctx, group)
			}
			if err != nil {
				return err
			}
		}
		if err := e.conn.endRange(ctx); err != nil {
			return err
		}
	}
	return cmp.Or(e.findings.flush(ctx), e.tally.flush(ctx, e.conn, 0)) // The findings add their write-offs to the tally.
}

func (e *evaluation) match(ctx context.Context, group reconcile.Group) error {
	e.Progress.Add(len(group.Charges))
	group, repeats, conflicts := group.WithoutRepeats()
	verdict := e.rulesFor(group).Judge(group)
	if group.TrackingNo == "" {
		e.deductRepeatedTax(verdict)
	}
	// Only a partner's own evaluation reports its findings.
	verdict.Findings = slices.DeleteFunc(append(verdict.Findings, conflicts...), func(f reconcile.Finding) bool { return f.Carrier != e.Carrier })
	return e.keep(ctx, group.TrackingNo, verdict, repeats)
}

// keep records the part of a verdict that is about the account's own invoices and labels.
func (e *evaluation) keep(ctx context.Context, key string, v reconcile.Verdict, repeats []reconcile.Charge) error {
	for i := range v.Findings {
		v.Findings[i].GroupKey = key
	}
	e.addVerdict(key, v, repeats)
	if e.mode.forBooks() || e.tally.keeps {
		e.addCosts(v)
	}
	if e.tally.keeps {
		e.keepCosts(key)
	}
	for _, b := range v.Balances {
		if e.OnBalance != nil && b.Carrier == e.Carrier {
			if err := e.OnBalance(b); err != nil {
				return err
			}
		}
	}
	return cmp.Or(e.find(ctx, e.foldWaiting(v.Findings)...), e.stageCredits(ctx, key, v), e.tally.flush(ctx, e.conn, batchRows))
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
