package dispatch

import (
	"context"
	"strconv"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/internal/jobqueue"
	"waybill/internal/uuids"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/jobs"
)

// Key identifies work by the kind of its River job and its intent or label.
type Key struct {
	Kind string
	ID   uuid.UUID
}

// Ticket describes a running job that asks for an account.
type Ticket struct {
	Key
	policy.Work

	// JobID is the job that parking deletes, and Retries the number of its failed attempts.
	JobID   int64
	Retries int

	// Holder names this attempt. It is made before the transaction, so that a retry recognises its permit.
	Holder uuid.UUID

	// IdemKey is the idempotency key of a purchase.
	IdemKey string

	// Route lists the accounts that the work may use, in order of preference. The work is woken when it
	// should move to another. If Route is empty but not nil, the work can do without the account, and is
	// woken when that stops responding.
	Route []string

	// WakeAt is when the work is woken in any case. The zero value means never.
	WakeAt time.Time
}

// WakeBy ends the work's parking at the given time at the latest.
func (t *Ticket) WakeBy(at time.Time) {
	if t.WakeAt.IsZero() || at.Before(t.WakeAt) {
		t.WakeAt = at
	}
}

// OrderedAt returns an order's place in the queue. The orders of a batch are created at the same time, so
// it uses the time in the intent's id. All steps of one order then go before those of the next.
func OrderedAt(intentID uuid.UUID, createdAt time.Time) time.Time {
	at, ok := uuids.Time(intentID)
	if !ok || at.Sub(createdAt).Abs() > time.Minute { // The API's clock may be wrong.
		return createdAt
	}
	return at
}

// Parked is the result of a job that has been parked. River ignores it, because the job's row is gone.
var Parked = river.JobSnooze(time.Second) //nolint:errname // It is a result, not a failure.

// job returns the River job of a ticket that is released or woken. An empty queue means the default.
func (t *Ticket) job(account, queue string, permit bool) river.InsertManyParams {
	args := jobs.Resume(t.Kind, t.ID, account, jobs.Resumed{Retries: t.Retries, Permit: permit})
	opts := &river.InsertOpts{}
	if _, purchase := args.(jobs.BuyLabel); purchase {
		opts.Queue, opts.Priority = queue, max(1, int(t.Class))
		if queue == jobs.SharedQueue {
			// Behind a backlog of new orders, the job would keep its permit unused until all of those were parked.
			opts.ScheduledAt, opts.Priority = jobqueue.LastFront, min(opts.Priority, int(policy.Normal))
		}
	}
	return river.InsertManyParams{Args: args, InsertOpts: opts}
}

// QueueWake has the next round wake an intent's parked work, because the intent has changed.
func QueueWake(batch *pgx.Batch, intentID uuid.UUID) {
	batch.Queue(`UPDATE dispatch_tickets SET wake_at = clock_timestamp() WHERE work_id = $1`, intentID)
}

// WakeAccounts has the next rounds wake all work that is parked for the accounts.
func WakeAccounts(ctx context.Context, tx pgx.Tx, accounts []string) error {
	if len(accounts) == 0 {
		return nil
	}
	_, err := tx.Exec(ctx, `UPDATE dispatch_tickets SET wake_at = clock_timestamp() WHERE carrier = ANY ($1)`, accounts)
	return err
}

// ticketColumns reads a ticket t.
func ticketColumns(t *ticketRow) columns.List {
	return columns.List{
		columns.Read("t.kind", &t.Kind),
		columns.Read("t.work_id", &t.ID),
		columns.Read("t.carrier", &t.account),
		columns.Read("t.need", &t.Need),
		columns.Read("t.class", &t.Class),
		columns.Read("t.caller_id", &t.Caller),
		columns.Read("coalesce(t.traits, array_fill(''::text, ARRAY["+strconv.Itoa(len(t.Traits))+"]))", &t.Traits),
		columns.Read("t.since", &t.Since),
		columns.Read("t.price_class", &t.PriceClass),
		columns.Read("t.quote_cents", &t.Quote),
		columns.Read("t.retries", &t.Retries),
	}
}

// reach says how many of a queue's oldest tickets to read, and with bothEnds, of its newest too. bulk applies to bulk purchases.
type reach struct {
	all, bulk int
	bothEnds  bool
}

var trialReach = reach{all: policy.TrialCandidates, bulk: policy.TrialCandidates, bothEnds: true}

// ticketKind is for a condition on a ticket's kind that no index can serve. If the table was analysed while empty,
// Postgres would otherwise read the whole primary key, of which kind is the second column.
const ticketKind = `kind || ''`

// heads returns the next tickets of each queue. It reads one index entry per ticket returned, however many are parked.
func heads(ctx context.Context, tx pgx.Tx, queues []head, reachOf func(policy.Need) reach) ([]ticketRow, error) {
	reaches := map[policy.Need]reach{}
	for _, need := range policy.StoredNeeds {
		reaches[need] = reachOf(need)
	}
	lanes := columns.UnnestAfter([]any{jobs.Kinds, jobs.BuyLabel{}.Kind()}, queues, laneColumns(
		columns.Of("both_ends", "boolean", func(q *head) bool { return reaches[q.need].bothEnds }),
		columns.Of("most", "integer", func(q *head) int {
			if q.urgent() {
				return reaches[q.need].all
			}
			return reaches[q.need].bulk
		}))...)
	const queue = `SELECT * FROM dispatch_tickets WHERE ` + inQueue + ` AND ` + ticketKind + ` = ANY ($1)`
	var t ticketRow
	selected := append(ticketColumns(&t),
		columns.Read("t.kind = $2 AND coalesce((SELECT finished_at IS NOT NULL FROM label_intents WHERE intent_id = t.work_id), true)", &t.obsolete))
	rows, _ := tx.Query(ctx, `
		SELECT `+selected.SQL()+`
		FROM `+lanes.As("lane")+`, LATERAL (
			(`+queue+` ORDER BY since, work_id LIMIT lane.most)
			UNION ALL
			(`+queue+` ORDER BY since DESC, work_id DESC LIMIT CASE WHEN lane.both_ends THEN lane.most ELSE 0 END)
		) AS t`, lanes.Args()...)
	var tickets []ticketRow
	seen := map[Key]bool{} // The ends of a short queue overlap.
	err := selected.ForEach(rows, func() error {
		if !seen[t.Key] {
			tickets, seen[t.Key] = append(tickets, t), true
		}
		return nil
	})
	return tickets, err
}

// wake turns up to limit tickets back into jobs without a permit, and returns how many. selection is
// the WHERE and ORDER BY clauses, with parameters from $3.
func (s *Session) wake(ctx context.Context, tx pgx.Tx, limit int, selection string, args ...any) (int, error) {
	var ticket ticketRow
	selected := ticketColumns(&ticket)
	// A plain subquery may run once per ticket, and take further rows each time.
	rows, _ := tx.Query(ctx, `
		WITH due AS MATERIALIZED (
			SELECT work_id, kind FROM dispatch_tickets WHERE `+ticketKind+` = ANY ($2) AND `+selection+` LIMIT $1 FOR UPDATE SKIP LOCKED
		)
		DELETE FROM dispatch_tickets AS t USING due
		WHERE `+bykey.Match("t.work_id", "due.work_id")+` AND t.kind = due.kind
		RETURNING `+selected.SQL(), append([]any{limit, jobs.Kinds}, args...)...)
	tickets, err := pgx.CollectRows(rows, columns.RowTo(selected, &ticket))
	for _, t := range tickets {
		s.writes.jobs = append(s.writes.jobs, t.job(t.account, "", false))
	}
	return len(tickets), err
}
