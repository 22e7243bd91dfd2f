package search

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/settle"
	"waybill/outbox/internal/txn"
	"waybill/outbox/internal/void"
)

// state is a search and its intent.
type state struct {
	machine.Search

	intentID                                 uuid.UUID
	carrier, account, reference, traceParent string
	caller                                   string
	request                                  []byte

	// since is the time of the intent's first call.
	since time.Time

	// steps changes whenever a step is stored or another search begins.
	steps int

	// due is true if the next step's time has come, and late is how long ago.
	due  bool
	late time.Duration

	// current is false once the intent has been settled or has made another call.
	current, finished bool

	// cancelling is true once a label has been found and its void requested, waited ago.
	cancelling bool
	voidState  string
	waited     time.Duration
}

type querier interface {
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}

// load returns nil if the intent has never been searched for.
func load(ctx context.Context, db querier, intentID uuid.UUID) (*state, error) {
	s := state{intentID: intentID}
	err := db.QueryRow(ctx, `
		SELECT
			i.caller_id, s.carrier, coalesce(i.called_account, ''), i.reference, coalesce(i.trace_parent, ''), i.request,
			least(i.first_called_at, i.created_at), s.steps,
			coalesce(s.next_at <= clock_timestamp(), false), coalesce(clock_timestamp() - s.next_at, '0'),
			i.state = 'in_doubt' AND i.calls = s.calls, i.finished_at IS NOT NULL,
			l.label_id IS NOT NULL, coalesce(l.void_state, ''), coalesce(clock_timestamp() - l.void_requested_at, '0'),
			clock_timestamp() - s.began_at, coalesce(i.settled_by, ''), i.open_calls, i.cancelled_by IS NOT NULL, i.unreadable,
			EXISTS (SELECT FROM recoveries AS r WHERE i.created_at < coalesce(r.ended_at, 'infinity')),
			(SELECT count(*) FROM labels AS lost WHERE lost.intent_id = i.intent_id AND lost.lost_no > 0),
			ARRAY(`+settle.SeenLabels("i.intent_id")+`), ARRAY(`+settle.DismissedLabels("i.intent_id")+`)
		FROM intent_searches AS s
		JOIN label_intents AS i USING (intent_id)
		LEFT JOIN labels AS l ON l.label_id = s.lost_label_id
		WHERE s.intent_id = $1`, intentID).Scan(
		&s.caller, &s.carrier, &s.account, &s.reference, &s.traceParent, &s.request, &s.since, &s.steps,
		&s.due, &s.late, &s.current, &s.finished, &s.cancelling, &s.voidState, &s.waited,
		&s.Elapsed, &s.SettledBy, &s.OpenCalls, &s.Cancelled, &s.Unreadable, &s.Restored, &s.Lost, &s.Seen, &s.Dismissed)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	return &s, txn.ReadError("search", err)
}

func (s *state) cancellation() machine.Cancellation {
	switch s.voidState {
	case void.Voided:
		return machine.CancellationConfirmed
	case void.Requested:
		return machine.CancellationPending
	default:
		return machine.CancellationFailed
	}
}
