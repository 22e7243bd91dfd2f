package evaluate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"uuid"

	"waybill/carrier"
	"waybill/outbox/settle"
	"waybill/reconcile"
)

// provedQuery reads the in-doubt intents that an invoice proves were bought: the only freight line of
// an unknown tracking number has the intent's reference, on the account that was called, in time.
// Anything less clear needs manual review.
const provedQuery = `
	WITH doubts AS (
		SELECT
			i.intent_id, i.reference, i.called_account, i.request, i.open_calls, i.call_token,
			-- What was billed before the last call says nothing of it.
			(coalesce(i.last_call_until, i.first_called_at) AT TIME ZONE @zone)::date - date '1970-01-01' AS called_on
		FROM label_intents i
		WHERE i.carrier = @carrier
			AND i.state = 'in_doubt'
			AND i.settled_by = 'person'
			AND i.first_called_at < @end
			-- One line does not prove all pieces.
			AND i.pieces = 1
	), named AS (
		SELECT
			d.intent_id,
			min(s.account) AS account,
			min(s.invoice_no) AS invoice_no,
			min(s.line_no) AS line_no,
			min(s.tracking_no) AS tracking_no,
			min(s.currency) AS currency
		FROM doubts d
		JOIN staged_lines s ON s.reference = d.reference
		GROUP BY d.intent_id
		HAVING count(*) FILTER (WHERE s.kind = 'freight') = 1
			AND count(DISTINCT s.account) = 1
			AND count(DISTINCT s.invoice_no) = 1
			AND count(DISTINCT s.tracking_no) = 1
			AND count(DISTINCT s.currency) = 1
			AND bool_and(s.tracking_no NOT IN ('', s.carrier_label_id))
			AND min(CASE WHEN s.ship_date <> 0 THEN s.ship_date ELSE s.invoice_date END)
				BETWEEN min(d.called_on) - 2 AND min(d.called_on) + @late::integer
	)
	SELECT
		n.intent_id::text, d.called_account, n.account, n.invoice_no, n.line_no, n.tracking_no, n.currency,
		coalesce(d.request ->> 'service', ''),
		p.cents
	FROM named n
	JOIN doubts d USING (intent_id)
	CROSS JOIN LATERAL (
		SELECT
			sum(s.cents) FILTER (WHERE s.kind IN ('freight', 'fuel', 'residential', 'area', 'return', 'accessorial'))::bigint AS cents,
			-- Everything that names the number, as its own or as another's, is this one charge: carriers print the reference
			-- on some lines of a parcel only, so a second carriage or a correction need not bear it.
			count(*) FILTER (WHERE s.kind = 'freight') = 1
				AND bool_and(s.kind IN ('freight', 'fuel', 'residential', 'area', 'return', 'accessorial', 'tax', 'duty', 'import_tax', 'brokerage'))
				AND bool_and(s.tracking_no = n.tracking_no AND s.master_no IN ('', n.tracking_no) AND s.original_no = ''
				AND s.account = n.account AND s.invoice_no = n.invoice_no AND s.currency = n.currency AND s.reference IN ('', d.reference)
				AND NOT s.correction AND s.cents >= 0) AS alone
		FROM staged_lines s
		WHERE reconcile_key(n.tracking_no) IN (s.key, reconcile_key(s.master_no), reconcile_key(s.original_no))
	) AS p
	WHERE p.alone
		AND reconcile_key(d.called_account) = reconcile_key(n.account)
		AND p.cents > 0
		AND p.cents <= coalesce((d.request ->> 'max_cost_cents')::bigint, p.cents)
		AND NOT EXISTS (SELECT 1 FROM scope_labels l WHERE l.carrier = ANY (@partners) AND ` + labelKey + ` = reconcile_key(n.tracking_no))
		-- The carrier has shown us this very label, and it was not taken: void, or for another address, or service. One whose
		-- answer could not be read has no price, and one that only came too late no code. A search's match is what is being proved.
		AND NOT EXISTS (
			SELECT 1
			FROM carrier_calls c
			WHERE c.intent_id = n.intent_id AND reconcile_key(c.tracking_no) = reconcile_key(n.tracking_no)
				AND (c.kind = 'find' AND c.reason <> 'search_found_label' OR c.kind = 'buy' AND c.cost_cents IS NOT NULL AND c.carrier_code <> ''
					OR c.carrier_code = 'wrong_service')
		)
		-- This label was left aside because a later call is in doubt as well, of which it says nothing.
		AND NOT EXISTS (
			SELECT 1
			FROM carrier_calls c
			WHERE c.intent_id = n.intent_id AND reconcile_key(c.tracking_no) = reconcile_key(n.tracking_no)
				AND c.reason = 'lost_lease' AND d.open_calls > 0 AND c.lease_token <> d.call_token
		)
		-- Somebody had the carrier called again: the line may be for a label that was voided then, whose credit is still to come.
		AND NOT EXISTS (
			SELECT 1 FROM carrier_calls c
			WHERE c.intent_id = n.intent_id AND c.kind = 'settle' AND c.outcome = 'not_bought_try_again'
		)
		-- Another database uses this reference too, so the line may be for its label.
		AND NOT EXISTS (SELECT 1 FROM carrier_calls c WHERE c.intent_id = n.intent_id AND ` + settle.OfOtherRecipient + `)
		-- Two intents that claim one number are both left in doubt.
		AND NOT EXISTS (SELECT 1 FROM named o WHERE o.tracking_no = n.tracking_no AND o.intent_id <> n.intent_id)
	ORDER BY n.intent_id`

const heldBackAdvice = "An invoice proves this purchase, but --settle settled nothing: an unread row or file, or a changed or later invoice, " +
	"may hold its credit. Resolve that finding and run again."

// settle settles the intents that invoices prove were bought. While an input is unread it returns
// their ids instead, because a settlement cannot be undone.
func (s *Session) settle(ctx context.Context, r Request) (map[string]bool, error) {
	heldBack := make(map[string]bool)
	if r.Settle == nil {
		return heldBack, nil
	}
	e, err := s.begin(ctx, r, func(reconcile.Finding) error { return nil })
	if err != nil {
		return nil, err
	}
	proved, err := e.proved(ctx)
	e.conn.release(ctx)
	if err != nil {
		return nil, fmt.Errorf("looking for proof of in-doubt purchases: %w", err)
	}
	for _, p := range proved {
		if e.findings.unread {
			heldBack[p.IntentID.String()] = true
			continue
		}
		switch err := r.Settle(ctx, p); {
		case errors.Is(err, settle.ErrNotSettleable), errors.Is(err, settle.ErrLabelKnown), errors.Is(err, settle.ErrOtherAccount):
			// It was settled meanwhile, or needs manual review.
		case err != nil:
			return nil, err
		}
	}
	return heldBack, nil
}

// scopeDoubts selects every line with the reference of an intent in doubt, and every line of those lines' numbers.
func (e *evaluation) scopeDoubts(ctx context.Context) error {
	if !e.inRanges() {
		return nil
	}
	return inOrder(ctx, e.byIndex(e.statements("selecting the lines of doubts", `INSERT INTO candidates `+doubtKeys)), e.expandScope)
}

func (e *evaluation) proved(ctx context.Context) (proved []settle.Settlement, err error) {
	var waiting bool
	err = e.conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM label_intents WHERE carrier = $1 AND settled_by = 'person')`, e.Carrier).Scan(&waiting)
	if err != nil || !waiting || !e.mode.saves() {
		return nil, err
	}
	if err := inOrder(ctx, e.prepare, e.scopeDoubts, e.byHash(e.stageLines)); err != nil {
		return nil, err
	}
	var id, called, billed, number, line string
	var label carrier.Label
	err = e.each(ctx, provedQuery, []any{
		&id, &called, &billed, &number, &line, &label.TrackingNo, &label.Cost.Currency, &label.Service, &label.Cost.Cents,
	}, func() {
		if slices.ContainsFunc(e.resolved.Versions, func(v *reconcile.Version) bool {
			return v.Account == billed && v.InvoiceNo == number && !v.Foots()
		}) {
			return
		}
		label.ID = label.TrackingNo // Invoices do not print the carrier's label id.
		proved = append(proved, settle.Settlement{
			IntentID: uuid.MustParse(id), Verdict: settle.Bought, Account: called, Label: new(label), Actor: Actor,
			Why: fmt.Sprintf("invoice %s, line %s bears its reference", number, line),
		})
	})
	return proved, err
}
