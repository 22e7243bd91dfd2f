package recovery

import (
	"context"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
)

// distrustsSQL is true if the row x of first_sent_conflicts makes the recovery r ignore its caller's times. An older
// conflict is taken to have been fixed, because a caller that sends the current time causes one whenever it retries.
const distrustsSQL = `x.seen_at > ` + sinceSQL + ` - interval '7 days'`

// FirstSent is a request's statement of when its order was first sent.
type FirstSent struct {
	IntentID uuid.UUID
	At       time.Time

	// Repeat is true if an earlier request created the intent.
	Repeat bool
}

// RecordFirstSent stores the times of new intents, in the transaction that creates them. It returns the number of
// statements that are proved wrong, and records their callers. A statement is wrong if:
//
//   - an earlier request stated another time, by a second or more, which allows for a caller that stores no fractions;
//   - the intent had been accepted before that time;
//   - it calls an order new whose label a check has already found.
func RecordFirstSent(ctx context.Context, tx pgx.Tx, stated []FirstSent) (conflicts int, err error) {
	if len(stated) == 0 {
		return 0, nil
	}
	t := columns.Unnest(stated,
		columns.Of("intent_id", "uuid", func(s *FirstSent) uuid.UUID { return s.IntentID }),
		columns.Of("at", "timestamptz", func(s *FirstSent) time.Time { return s.At }),
		columns.Of("repeat", "boolean", func(s *FirstSent) bool { return s.Repeat }))
	batch := &pgx.Batch{}
	batch.Queue(`
		INSERT INTO intent_first_sent (intent_id, first_sent_at)
		SELECT t.intent_id, t.at FROM `+t.As("t")+` WHERE NOT t.repeat
		ON CONFLICT DO NOTHING -- An earlier try of this transaction has committed.`, t.Args()...)
	batch.Queue(`
		WITH wrong AS (
			SELECT i.caller_id, i.intent_id
			FROM `+t.As("t")+`
			CROSS JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1) AS i
			WHERE t.at > i.created_at + `+skewSQL+` OR CASE
				WHEN t.repeat THEN (SELECT abs(extract(epoch FROM t.at - f.first_sent_at)) >= 1 FROM intent_first_sent AS f WHERE f.intent_id = i.intent_id)
				ELSE EXISTS (
					SELECT FROM recovery_checks AS c JOIN recoveries AS r USING (recovery_id)
					WHERE c.reference = i.reference AND c.result IN ('live', 'voided') AND t.at > r.began_at + `+skewSQL+`
					OFFSET 0
				)
			END
		), recorded AS (
			INSERT INTO first_sent_conflicts (caller_id, intent_id, seen_at)
			SELECT DISTINCT ON (caller_id) caller_id, intent_id, now() FROM wrong
			-- Batches would queue for a caller's row if each of its retries changed it.
			WHERE NOT EXISTS (SELECT FROM first_sent_conflicts AS x WHERE x.caller_id = wrong.caller_id AND x.seen_at > now() - interval '1 minute')
			ORDER BY caller_id -- One order for all batches.
			ON CONFLICT (caller_id) DO UPDATE SET intent_id = excluded.intent_id, seen_at = excluded.seen_at
		)
		SELECT count(*) FROM wrong`, t.Args()...).QueryRow(func(row pgx.Row) error { return row.Scan(&conflicts) })
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return 0, fmt.Errorf("recording when %d orders were first sent: %w", len(stated), err)
	}
	return conflicts, nil
}
