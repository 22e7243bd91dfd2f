package search

import (
	"context"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/outbox/internal/labelid"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/settle"
)

// Store saves the steps of searches. All fields are required.
type Store struct {
	Txn    txn.Runner
	River  *river.Client[pgx.Tx]
	Policy machine.Policy

	// Guard fails if the database may have lost commits. A label that is found may then be in use.
	Guard func(context.Context, pgx.Tx) error

	// Complete stores a decision like the result of a purchase attempt. The intent's key is locked.
	Complete func(context.Context, pgx.Tx, settle.Decision) error

	RecordExtra Recorder

	// ShipAnyway holds each account's setting.
	ShipAnyway map[string]machine.ShipAnyway
}

// adjust adds the account's setting to a stored search, and takes out the time by which its step began late.
func (st Store) adjust(s *state, late time.Duration) {
	s.ShipAnyway, s.late, s.Elapsed = st.ShipAnyway[s.carrier], late, s.Elapsed-late
}

// save commits one step: the timeline, the intent's new state, its label and the next step's time. It
// decides on the state that it reads under the lock. A step that is already stored changes nothing.
// It also returns the labels that were found too late to be stored.
func (st Store) save(ctx context.Context, before *state, r result) (concl machine.SearchConclusion, late []carrier.Label, err error) {
	d := settle.Decision{IntentID: before.intentID, Token: uuid.New(), LabelID: uuid.NewV7(), Account: before.account, BoughtAt: before.since}
	err = st.Txn.InTx(ctx, "search", func(ctx context.Context, tx pgx.Tx) error {
		concl, late = machine.SearchConclusion{}, nil
		if err := st.Guard(ctx, tx); err != nil {
			return err
		}
		if err := settle.Lock(ctx, tx, d.IntentID); err != nil {
			return err
		}
		s, err := load(ctx, tx, d.IntentID)
		if err != nil || s == nil || s.steps != before.steps {
			return err
		}
		if !s.current {
			late, err = endObsolete(ctx, tx, s, r)
			return err
		}
		st.adjust(s, before.late)
		if concl, err = st.decide(ctx, tx, s, r); err != nil {
			return err
		}
		d.Conclusion = concl.Conclusion
		if err := st.Complete(ctx, tx, d); err != nil {
			return err
		}
		return st.schedule(ctx, tx, s, concl, d.LabelID)
	})
	return concl, late, err
}

// decide concludes a step. If that ships anyway, it also records the risk.
func (st Store) decide(ctx context.Context, tx pgx.Tx, s *state, r result) (c machine.SearchConclusion, err error) {
	var cents int64
	if s.RiskDue(st.Policy) {
		if cents, s.Affordable, err = priceRisk(ctx, tx, s, r); err != nil {
			return c, err
		}
	}
	if c = r.conclude(s, st.Policy); c.Reason == machine.ShippedAnyway {
		return c, settle.RecordRisk(ctx, tx, s.intentID, settle.ByAccount, cents)
	}
	return checkLabel(ctx, tx, s, c)
}

// checkLabel asks for manual review if the label that was found belongs to another intent.
func checkLabel(ctx context.Context, tx pgx.Tx, s *state, c machine.SearchConclusion) (machine.SearchConclusion, error) {
	if c.Label == nil {
		return c, nil
	}
	sale := labelid.Sale{IntentID: s.intentID, Carrier: s.carrier, Account: s.account, Label: c.Label, At: s.since}
	if _, err := sale.Release(ctx, tx); err != nil {
		return c, err
	}
	taken, err := sale.Taken(ctx, tx)
	if taken {
		c = s.ConcludeTaken(c.Label)
	}
	return c, err
}

// schedule stores what follows a step: another step, a purchase job, or nothing.
func (st Store) schedule(ctx context.Context, tx pgx.Tx, s *state, c machine.SearchConclusion, labelID uuid.UUID) error {
	_, err := tx.Exec(ctx, `
		WITH outdated AS (
			UPDATE label_intents SET attempts = attempts + 1 WHERE intent_id = $1 AND finished_at IS NULL AND $4
		)
		UPDATE intent_searches
		SET steps = steps + 1, began_at = began_at + $5::interval,
			next_at = clock_timestamp() + make_interval(secs => nullif($2::float8, 0)),
			lost_label_id = coalesce($3, lost_label_id)
		WHERE intent_id = $1`,
		s.intentID, c.Again.Seconds(), pgtype.UUID{Bytes: labelID, Valid: c.LostNo > 0}, c.Matched, s.late)
	if err != nil || c.State != machine.Pending && c.Reason != machine.LookElsewhere {
		return err
	}
	return jobs.Insert(ctx, tx, st.River, []jobs.BuyLabel{{IntentID: s.intentID, Carrier: s.carrier}})
}

// endObsolete ends the search of an intent that has been settled. Labels that it found in the meantime
// are recorded like late responses, which stops a retry that has not begun and informs reconciliation.
// They are returned and not voided, because one of them may be the retry's own label.
func endObsolete(ctx context.Context, tx pgx.Tx, s *state, r result) (late []carrier.Label, err error) {
	reason := "lost_lease"
	if s.finished {
		reason = "too_late"
	}
	batch := &pgx.Batch{}
	for _, l := range s.Live(r.ship, r.found) {
		batch.Queue(`
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_label_id, tracking_no)
			SELECT $1, 'buy', 'bought', $2, $3, $4
			WHERE NOT EXISTS (SELECT FROM labels WHERE intent_id = $1 AND tracking_no = $4)`,
			s.intentID, reason, carrier.Sanitise(l.ID), carrier.Sanitise(l.TrackingNo),
		).Exec(func(tag pgconn.CommandTag) error {
			if tag.RowsAffected() > 0 {
				late = append(late, l)
			}
			return nil
		})
	}
	batch.Queue(`UPDATE intent_searches SET steps = steps + 1, next_at = NULL WHERE intent_id = $1`, s.intentID)
	err = tx.SendBatch(ctx, batch).Close()
	return late, err
}
