package search

import (
	"context"
	"errors"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
	"waybill/outbox/void"
)

// target is what a search asks the carrier about.
type target struct {
	intentID                                 uuid.UUID
	carrier, account, reference, traceParent string
	caller, key                              string
	generation                               int
	request                                  []byte

	// since is the time of the intent's first call.
	since time.Time

	// risked is true for a pursuit, and delivered if the same account has sold the label that the caller received.
	risked, delivered bool
}

// state is a search and its intent.
type state struct {
	machine.Search
	target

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
	s := state{target: target{intentID: intentID}}
	var choices *failover.Choices
	var loss recovery.Standing
	selected := append(recovery.Columns(&loss),
		columns.Read("i.caller_id", &s.caller),
		columns.Read("i.idem_key", &s.key),
		columns.Read("i.key_generation", &s.generation),
		columns.Read("s.carrier", &s.carrier),
		columns.Read("coalesce(i.called_account, '')", &s.account),
		columns.Read("i.reference", &s.reference),
		columns.Read("coalesce(i.trace_parent, '')", &s.traceParent),
		columns.Read("i.request", &s.request),
		columns.Read("least(i.first_called_at, i.created_at)", &s.since),
		columns.Read("s.steps", &s.steps),
		columns.Read("coalesce(s.next_at <= clock_timestamp(), false)", &s.due),
		columns.Read("coalesce(clock_timestamp() - s.next_at, '0')", &s.late),
		columns.Read("i.state = 'in_doubt' AND i.calls = s.calls", &s.current),
		columns.Read("i.finished_at IS NOT NULL", &s.finished),
		columns.Read("l.label_id IS NOT NULL", &s.cancelling),
		columns.Read("coalesce(l.void_state, '')", &s.voidState),
		columns.Read("coalesce(clock_timestamp() - l.void_requested_at, '0')", &s.waited),
		columns.Read("clock_timestamp() - s.began_at", &s.Elapsed),
		columns.Read("coalesce(i.settled_by, '')", &s.SettledBy),
		columns.Read("i.open_calls", &s.OpenCalls),
		columns.Read("i.cancelled_by IS NOT NULL", &s.Cancelled),
		columns.Read("i.choices", &choices),
		columns.Read("(SELECT count(*) FROM risked_calls AS risk WHERE risk.intent_id = i.intent_id AND risk.accepted_by = 'account')", &s.Risked),
		columns.Read("(SELECT count(*) FROM risked_calls AS risk WHERE risk.intent_id = i.intent_id AND risk.carrier = s.carrier)", &s.RiskedHere),
		columns.Read("i.unreadable", &s.Unreadable),
		columns.Read(recovery.SoldTwiceSQL, &s.SoldTwice),
		columns.Read("(SELECT count(*) FROM labels AS lost WHERE lost.intent_id = i.intent_id AND lost.lost_no > 0)", &s.Lost),
		columns.Read("ARRAY("+settle.SeenLabels("i.intent_id")+")", &s.Seen),
		columns.Read("ARRAY("+settle.DismissedLabels("i.intent_id")+")", &s.Dismissed),
		columns.Read("ARRAY("+settle.OtherRecipients("i.intent_id")+")", &s.OtherRecipients),
	)
	err := selected.Scan(db.QueryRow(ctx, `
		SELECT `+selected.SQL()+`
		FROM intent_searches AS s
		JOIN label_intents AS i USING (intent_id)
		LEFT JOIN labels AS l ON l.label_id = s.lost_label_id`+recovery.Join+`
		WHERE s.intent_id = $1`, intentID))
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	s.Restored, s.HasFallback = loss.Recovery > 0, choices != nil && choices.HasFallback()
	if loss.Restored && choices == nil { // An order with choices is searched for only after the other accounts have answered.
		s.Locating, s.Located = loss.Locating, loss.Found != nil && loss.Found[0] != s.carrier && s.OpenCalls == 1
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
