package outbox

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/internal/platform/columns"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/settle"
)

// completeLost deals with attempts whose lease is gone: stored by an earlier try of this very
// transaction; bought, and nobody holds the intent; or nothing but evidence.
func (c completer) completeLost(
	ctx context.Context, tx pgx.Tx, items []completeItem, lost []int, results []completion,
) error {
	if len(lost) == 0 {
		return nil
	}
	// Whoever settles has heard of a label that was sold, or hears of it later: never in between. What has become of the intents
	// is read by the next statements: this one may wait for whoever changes them.
	if err := lockSold(ctx, tx, items, lost); err != nil {
		return err
	}
	found, err := readLost(ctx, tx, items, lost)
	if err != nil {
		return err
	}
	var late []completeItem
	for _, i := range lost {
		f := found[items[i].lease.token]
		results[i] = f.completion()
		if results[i] == lostLease && items[i].conclusion.Label != nil && !f.dismissed {
			items[i].conclusion.LearnedBy = machine.LearnedLate
			late = append(late, items[i])
		}
	}
	if late, err = adoptable(ctx, tx, late); err != nil {
		return err
	}
	settled, err := c.fence(ctx, tx, late, unheld)
	if err != nil {
		return err
	}
	var w write
	for _, i := range lost {
		it, adopted := settled[items[i].lease.token]
		switch {
		case results[i] == stored:
		case adopted:
			results[i] = stored
			w.add(it)
		case !found[items[i].lease.token].noted:
			w.addLost(items[i], results[i])
		}
		if results[i] == lostLease && found[items[i].lease.token].dismissed {
			results[i] = dismissed
		}
	}
	return w.run(ctx, tx, c.river)
}

// unheld is true of a key k that no attempt holds.
const unheld = `(k.lease_token IS NULL OR k.locked_until <= clock_timestamp())`

// adoptable filters the late labels that may still end their intent. A label remains only evidence if
// the intent has failed over, or if a later call that could have bought a second label is in doubt.
// A pending intent adopts it, to stop further calls.
func adoptable(ctx context.Context, tx pgx.Tx, late []completeItem) ([]completeItem, error) {
	if len(late) == 0 {
		return nil, nil
	}
	var ids, tokens, calls []uuid.UUID
	var generations []int32
	var accounts []string
	var keyed []bool
	for _, it := range late {
		ids, tokens = append(ids, it.lease.intentID), append(tokens, it.lease.token)
		calls = append(calls, cmp.Or(it.call, it.lease.token))
		generations = append(generations, int32(it.order.generation)) //nolint:gosec // G115: an integer column.
		accounts, keyed = append(accounts, it.account), append(keyed, it.keyed)
	}
	rows, _ := tx.Query(ctx, `
		SELECT t.token
		FROM unnest($1::uuid[], $2::uuid[], $3::integer[], $4::text[], $5::boolean[], $6::uuid[], $7::integer[])
			AS t (intent_id, token, generation, account, keyed, call, choice)
		CROSS JOIN LATERAL (
			SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1
		) AS i
		WHERE (i.choices ->> 'current')::integer <> t.choice
			OR i.state = 'in_doubt' AND i.open_calls > 0 AND i.call_token <> t.call
				AND NOT (t.keyed AND i.called_with_key AND i.key_generation = t.generation AND i.called_account = t.account)`,
		ids, tokens, generations, accounts, keyed, calls,
		columns.Values(late, func(it *completeItem) int { return it.order.choices.current() }))
	unwelcome, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	if err != nil {
		return nil, fmt.Errorf("judging %d late labels: %w", len(late), err)
	}
	return slices.DeleteFunc(late, func(it completeItem) bool { return slices.Contains(unwelcome, it.lease.token) }), nil
}

// lockSold locks the keys of the lost items that tell of a label, in the order of all batches.
func lockSold(ctx context.Context, tx pgx.Tx, items []completeItem, lost []int) error {
	var callers, keys []string
	for _, i := range lost {
		if it := &items[i]; it.conclusion.Label != nil || it.sold() != nil {
			callers, keys = append(callers, it.lease.slot.caller), append(keys, it.lease.slot.key)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	_, err := tx.Exec(ctx, `
		SELECT FROM idempotency_keys AS k
		WHERE (k.caller_id, k.idem_key) IN (SELECT * FROM unnest($1::text[], $2::text[]))
		ORDER BY k.caller_id COLLATE "C", k.idem_key COLLATE "C"
		FOR UPDATE OF k`, callers, keys)
	if err != nil {
		return fmt.Errorf("locking %d keys: %w", len(keys), err)
	}
	return nil
}

// lostRow says what became of an attempt whose lease is gone.
type lostRow struct {
	done  bool // this very conclusion is stored
	final bool // the intent has another end
	noted bool // the evidence was written when it was offered before

	// dismissed is true if an operator or a search has dealt with the label, so it is never adopted.
	dismissed bool
}

func (f lostRow) completion() completion {
	switch {
	case f.done:
		return stored
	case f.final:
		return tooLate
	default:
		return lostLease
	}
}

func readLost(
	ctx context.Context, tx pgx.Tx, items []completeItem, lost []int,
) (map[uuid.UUID]lostRow, error) {
	var ids, tokens, labels []uuid.UUID
	var sold []string
	for _, i := range lost {
		sold = append(sold, machine.LabelKey(deref(items[i].conclusion.Label)))
		ids = append(ids, items[i].lease.intentID)
		tokens = append(tokens, items[i].lease.token)
		labels = append(labels, items[i].labelID)
	}
	rows, err := tx.Query(ctx, `
		SELECT
			t.token,
			EXISTS (SELECT 1 FROM labels AS l WHERE l.label_id = t.label_id)
				OR EXISTS (
					SELECT 1 FROM carrier_calls AS c
					WHERE c.intent_id = t.intent_id AND c.lease_token = t.token
						AND c.reason NOT IN ('lost_lease', 'too_late')
				),
			i.finished_at IS NOT NULL,
			EXISTS (
				SELECT 1 FROM carrier_calls AS c
				WHERE c.intent_id = t.intent_id AND c.lease_token = t.token
					AND c.reason = CASE WHEN i.finished_at IS NULL THEN 'lost_lease' ELSE 'too_late' END
			),
			t.sold = ANY (ARRAY(`+settle.DismissedLabels("t.intent_id")+`))
		FROM unnest($1::uuid[], $2::uuid[], $3::uuid[], $4::text[]) AS t (intent_id, token, label_id, sold)
		CROSS JOIN LATERAL (
			SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1
		) AS i`, ids, tokens, labels, sold)
	if err != nil {
		return nil, fmt.Errorf("reading what became of %d leases: %w", len(lost), err)
	}
	found := make(map[uuid.UUID]lostRow, len(lost))
	var token uuid.UUID
	var f lostRow
	if _, err := pgx.ForEachRow(rows, []any{&token, &f.done, &f.final, &f.noted, &f.dismissed}, func() error {
		found[token] = f
		return nil
	}); err != nil {
		return nil, fmt.Errorf("reading what became of %d leases: %w", len(lost), err)
	}
	return found, nil
}
