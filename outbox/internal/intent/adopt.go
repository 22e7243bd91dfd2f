package intent

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/outbox/machine"
	"waybill/outbox/settle"
)

// lateResult is a result whose token is no longer on its key.
type lateResult struct {
	*Result

	completion *Completion

	stored    bool // An earlier try of the transaction has stored this very result.
	final     bool // The intent has ended.
	noted     bool // The result is in the timeline already.
	dismissed bool // An operator or a search has dealt with the label, so it is never adopted.
}

// adopt handles the results of attempts that no longer hold their lease. A label that was bought still ends its
// intent if no other attempt holds the lease, because that stops further calls. Any other result only becomes
// evidence in the timeline, unless it shows the label of a risked call.
func (s *Store) adopt(ctx context.Context, tx pgx.Tx, late []*lateResult) error {
	if len(late) == 0 {
		return nil
	}
	if err := lockSold(ctx, tx, late); err != nil {
		return err
	}
	if err := readLate(ctx, tx, late); err != nil {
		return err
	}
	var labels []Result
	for _, r := range late {
		if !r.stored && !r.final && !r.dismissed && r.Conclusion.Label != nil {
			r.Conclusion.LearnedBy = machine.LearnedLate
			labels = append(labels, *r.Result)
		}
	}
	labels, err := adoptable(ctx, tx, labels)
	if err != nil {
		return err
	}
	adopted, err := s.endLeases(ctx, tx, labels, noLiveLease)
	if err != nil {
		return err
	}
	var w writes
	for _, r := range late {
		switch {
		case r.stored:
			*r.completion = Stored
		case adopted[r.Lease.Token] != nil:
			*r.completion = Stored
			w.add(adopted[r.Lease.Token])
		case r.final:
			*r.completion = TooLate
			w.addEvidence(r, TooLate)
		case r.dismissed:
			*r.completion = Dismissed
			w.addEvidence(r, Fenced)
		default:
			*r.completion = Fenced
			w.addEvidence(r, Fenced)
		}
	}
	if err := s.write(ctx, tx, &w); err != nil {
		return err
	}
	return s.pursueLate(ctx, tx, late)
}

// lockSold locks the keys of the results that report a label. A settlement holds the same lock, so it either sees
// the label or commits before the label is judged.
func lockSold(ctx context.Context, tx pgx.Tx, late []*lateResult) error {
	var callers, keys []string
	for _, r := range late {
		if r.Conclusion.Label != nil || r.sale() != nil {
			callers, keys = append(callers, r.Lease.Key.Caller), append(keys, r.Lease.Key.Name)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	_, err := tx.Exec(ctx, `
		SELECT FROM (SELECT * FROM unnest($1::text[], $2::text[]) AS t (caller_id, idem_key) ORDER BY caller_id COLLATE "C", idem_key COLLATE "C") AS t
		JOIN idempotency_keys AS k ON `+sameKey+`
		FOR UPDATE OF k`, callers, keys)
	if err != nil {
		return fmt.Errorf("locking %d keys: %w", len(keys), err)
	}
	return nil
}

// readLate reads what has become of the results' intents.
func readLate(ctx context.Context, tx pgx.Tx, late []*lateResult) error {
	t := columns.Unnest(late,
		columns.Of("intent_id", "uuid", func(r **lateResult) uuid.UUID { return (*r).Lease.IntentID }),
		columns.Of("token", "uuid", func(r **lateResult) uuid.UUID { return (*r).Lease.Token }),
		columns.Of("label_id", "uuid", func(r **lateResult) uuid.UUID { return (*r).LabelID }),
		columns.Of("sold", "text", func(r **lateResult) string { return machine.LabelKey(orZero((*r).Conclusion.Label)) }))
	const inTimeline = `SELECT 1 FROM carrier_calls AS c WHERE c.intent_id = t.intent_id AND c.lease_token = t.token`
	var n int
	var read lateResult
	selected := columns.List{
		columns.Read("t.n", &n),
		columns.Read(`EXISTS (SELECT 1 FROM labels AS l WHERE l.label_id = t.label_id)
			OR EXISTS (`+inTimeline+` AND c.reason NOT IN ('lost_lease', 'too_late'))`, &read.stored),
		columns.Read("i.finished_at IS NOT NULL", &read.final),
		columns.Read(`EXISTS (`+inTimeline+` AND c.reason = CASE WHEN i.finished_at IS NULL THEN 'lost_lease' ELSE 'too_late' END)`, &read.noted),
		columns.Read(`t.sold = ANY (ARRAY(`+settle.DismissedLabels("t.intent_id")+`))`, &read.dismissed),
	}
	rows, _ := tx.Query(ctx, `
		SELECT `+selected.SQL()+` FROM `+t.NumberedAs("t")+`
		CROSS JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1) AS i`, t.Args()...)
	if err := selected.ForEach(rows, func() error {
		r := late[n-1]
		r.stored, r.final, r.noted, r.dismissed = read.stored, read.final, read.noted, read.dismissed
		return nil
	}); err != nil {
		return fmt.Errorf("reading the intents of %d late results: %w", len(late), err)
	}
	return nil
}

// adoptable returns the late labels that may still end their intent. A label remains only evidence if the order has
// moved to another choice, or if a later call is in doubt and could have bought a second label.
func adoptable(ctx context.Context, tx pgx.Tx, late []Result) ([]Result, error) {
	if len(late) == 0 {
		return nil, nil
	}
	t := columns.Unnest(late,
		columns.Of("intent_id", "uuid", func(r *Result) uuid.UUID { return r.Lease.IntentID }),
		columns.Of("token", "uuid", func(r *Result) uuid.UUID { return r.Lease.Token }),
		columns.Of("generation", "integer", func(r *Result) int { return r.Order.Generation }),
		columns.Of("account", "text", func(r *Result) string { return r.Account }),
		columns.Of("keyed", "boolean", func(r *Result) bool { return r.Keyed }),
		columns.Of("call", "uuid", func(r *Result) uuid.UUID { return cmp.Or(r.earlierCall, r.Lease.Token) }),
		columns.Of("choice", "integer", func(r *Result) int { return orZero(r.Order.Choices).Current }))
	rows, _ := tx.Query(ctx, `
		SELECT t.token FROM `+t.As("t")+`
		CROSS JOIN LATERAL (
			SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1
		) AS i
		WHERE (i.choices ->> 'current')::integer <> t.choice
			OR i.state = 'in_doubt' AND i.open_calls > 0 AND i.call_token <> t.call
				AND NOT (t.keyed AND i.called_with_key AND i.key_generation = t.generation AND i.called_account = t.account)`, t.Args()...)
	refused, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	if err != nil {
		return nil, fmt.Errorf("judging %d late labels: %w", len(late), err)
	}
	return slices.DeleteFunc(late, func(r Result) bool { return slices.Contains(refused, r.Lease.Token) }), nil
}
