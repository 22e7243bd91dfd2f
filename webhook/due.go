package webhook

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/internal/eventqueue"
	"waybill/internal/loop"
	"waybill/storage/accountid"
)

const (
	// lease is how long an event is left to whoever has taken it. It is sent again if nobody has written down
	// by then what became of it.
	lease = time.Minute

	// retryFor is about how long a webhook is retried if every attempt fails.
	retryFor = 3 * 24 * time.Hour
)

// replan makes Postgres plan a statement for each execution. A plan cached while the table was small would read a
// whole backlog for every batch.
const replan = pgx.QueryExecModeCacheDescribe

// inIndexOrder makes the rest of a batch read deliveries in the order of their index. With statistics from before a
// backlog, Postgres would sort the whole backlog to take its first rows.
const inIndexOrder = bykey.NoScans + bykey.NoBitmaps + `, set_config('enable_sort', 'off', true)`

// endpoint is where events are sent.
type endpoint struct {
	id       uuid.UUID
	url      string
	secrets  [][]byte // the newest first
	failures int

	// recovering is true for recoveryTime after a rest.
	recovering bool
}

// delivery is an event that was taken, to be sent to one endpoint.
type delivery struct {
	eventID     uuid.UUID
	event       Event
	traceParent string
	failures    int
}

// try is what became of it.
type try struct {
	delivery

	answer answer
	began  time.Time
	took   time.Duration

	// last is true if the event has no further attempt. A Kafka event always has one.
	last bool
}

func (t try) accepted() bool { return t.answer.outcome == accepted }

// endpoint returns nil if there is none, or none that is to be called now.
func (s *Sender) endpoint(ctx context.Context, id uuid.UUID) (*endpoint, error) {
	e := endpoint{id: id}
	var secret, old []byte
	err := s.db.QueryRow(ctx, `
		SELECT url, failures, (rests_until > now() - $2::interval) IS TRUE, secret, CASE WHEN old_secret_until > now() THEN old_secret END
		FROM webhook_endpoints
		WHERE endpoint_id = $1 AND disabled_at IS NULL AND (rests_until IS NULL OR rests_until <= now()) AND NOT `+isTopic, id, recoveryTime,
	).Scan(&e.url, &e.failures, &e.recovering, &secret, &old)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading endpoint %s: %w", id, err)
	}
	e.secrets = [][]byte{secret}
	if old != nil {
		e.secrets = append(e.secrets, old)
	}
	for i, stored := range e.secrets {
		if e.secrets[i], err = s.cfg.Keyring.open(id, stored); err != nil {
			return nil, err
		}
	}
	return &e, nil
}

// take leases an endpoint's oldest new events. Retries only fill the rest of the batch, so that they never delay a new event.
func (s *Sender) take(ctx context.Context, id uuid.UUID, most int) ([]delivery, error) {
	oldest := func(condition string) string {
		return `SELECT * FROM (
			SELECT d.ctid
			FROM webhook_deliveries AS d
			WHERE d.endpoint_id = $1 AND d.state = 'due' AND d.next_at <= now() AND ` + condition + `
			ORDER BY d.due_since
			LIMIT $3
			FOR UPDATE SKIP LOCKED
		) AS oldest`
	}
	// Postgres runs the second query only if the first has too few rows.
	query := oldest(`d.failures = 0 AND d.due_since >= $4`) + ` UNION ALL ` + oldest(`d.failures > 0 AND d.due_since >= $5`) + ` LIMIT $3`
	fresh, retries := eventqueue.Starts(s.tracker.Positions(), id)
	return s.lease(ctx, id, query, most, fresh, retries)
}

// takeChosen leases those of the events that no other worker has taken meanwhile.
func (s *Sender) takeChosen(ctx context.Context, id uuid.UUID, events []uuid.UUID) ([]delivery, error) {
	if len(events) == 0 {
		return nil, nil
	}
	return s.lease(ctx, id, `
		SELECT d.ctid
		FROM unnest($3::uuid[]) AS chosen (event_id)
		CROSS JOIN LATERAL (
			SELECT d.ctid
			FROM webhook_deliveries AS d
			WHERE d.endpoint_id = $1 AND d.event_id = chosen.event_id AND d.ended_at IS NULL AND d.next_at <= now()
			FOR UPDATE SKIP LOCKED
		) AS d`, events)
}

// lease takes the deliveries whose ctids a query selects and locks. Other workers leave them alone for the time of a lease.
// The query has the endpoint's id as $1, and args from $3.
func (s *Sender) lease(ctx context.Context, id uuid.UUID, query string, args ...any) (due []delivery, err error) {
	batch := &pgx.Batch{}
	batch.Queue(inIndexOrder)
	batch.Queue(`
		WITH taken AS (
			UPDATE webhook_deliveries
			SET next_at = clock_timestamp() + make_interval(secs => $2)
			WHERE ctid = ANY (ARRAY(`+query+`)) -- as the sweepers do: no plan of quiet times can make it slow
			RETURNING *
		)`+selectTaken,
		append([]any{id, lease.Seconds()}, args...)...,
	).Query(func(rows pgx.Rows) (err error) {
		due, err = pgx.CollectRows(rows, s.scanDelivery)
		return err
	})
	if err := s.db.SendBatch(ctx, batch).Close(); err != nil {
		return nil, fmt.Errorf("taking what is due to endpoint %s: %w", id, err)
	}
	return due, nil
}

// selectTaken reads the events of a CTE named taken, for scanDelivery.
var selectTaken = `
	SELECT t.event_id, t.failures, t.type, t.occurred_at, t.revision, coalesce(i.trace_parent, '') AS trace_parent,
		i.intent_id, coalesce(i.shop, '') AS shop, i.parcel_no, i.label_version, ` + accountid.NameSQL("i.carrier") + ` AS carrier,
		CASE WHEN NOT i.order_quoted THEN coalesce(i.order_id, i.order_text::bigint) END AS order_id,
		CASE WHEN i.order_quoted THEN coalesce(i.order_text, i.order_id::text) ELSE '' END AS order_text,
		CASE WHEN t.type IN ('intent.rejected', 'intent.failed') THEN coalesce(i.end_reason, '') ELSE '' END AS reason,
		is_return(t.intent_id) AS return, l.label_id, l.service, l.tracking_no, l.currency, coalesce(l.discarded, '') AS discarded, coalesce(l.warning, '') AS warning,
		CASE WHEN NOT l.cost_unknown THEN l.cost_cents END AS cost_cents,
		l.cost_unknown IS TRUE AS cost_unknown, l.test_mode IS TRUE AS test,
		CASE WHEN l.pieces > 1 THEN ARRAY(
			SELECT p.tracking_no FROM label_pieces AS p WHERE p.label_id = l.label_id ORDER BY p.piece_no
		) END AS piece_tracking_nos,
		(SELECT m.metadata FROM intent_metadata AS m WHERE m.intent_id = t.intent_id) AS metadata
	FROM taken AS t
	-- One by one: a planner that knows nothing of young tables would read them whole.
	LEFT JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1) AS i ON true
	LEFT JOIN LATERAL (
		-- An event of before the label was bought knows none, however late it is sent.
		SELECT * FROM labels AS l WHERE l.intent_id = t.intent_id AND l.lost_no = 0 AND t.revision IS NOT NULL LIMIT 1
	) AS l ON true`

func (s *Sender) scanDelivery(row pgx.CollectableRow) (delivery, error) {
	t, err := pgx.RowToStructByName[struct {
		EventID           uuid.UUID
		Failures          int
		Type, TraceParent string
		OccurredAt        time.Time
		Data
	}](row)
	if err == nil && t.LabelID != nil && s.cfg.TrackingURL != nil {
		t.TrackingURL = s.cfg.TrackingURL(*t.Carrier, *t.Service, *t.TrackingNo)
	}
	event := Event{Type: t.Type, Timestamp: t.OccurredAt.UTC(), Data: t.Data}
	return delivery{eventID: t.EventID, event: event, traceParent: t.TraceParent, failures: t.Failures}, err
}

// Try is one attempt to deliver an event.
type Try struct {
	At      time.Time `json:"at"`
	Outcome string    `json:"outcome"`
	Status  int       `json:"status,omitzero"` // the HTTP status, or 0 without a response
	TookMS  int64     `json:"took_ms"`
	Reason  string    `json:"reason,omitzero"` // why Kafka did not accept the event
}

// line encodes a try as a JSON array, to be appended to a delivery's log.
func (t try) line() (string, error) {
	line, err := json.Marshal([]Try{{
		At: t.began.UTC(), Outcome: string(t.answer.outcome), Status: t.answer.status, TookMS: t.took.Milliseconds(),
		Reason: t.answer.reason,
	}})
	return string(line), err
}

// keptTries is the log of delivery d with room for one more try. A full log keeps the first try and the latest.
const keptTries = `CASE WHEN jsonb_array_length(d.tries) < 50 THEN d.tries ELSE d.tries - 1 END`

// Delivered reports whether the endpoint accepted the event.
func (t Try) Delivered() bool { return t.Outcome == string(accepted) }

// Forbidden reports whether nothing was sent because the endpoint's address is not allowed. See [Config.Networks].
func (t Try) Forbidden() bool { return t.Outcome == string(forbidden) }

// record writes down what became of events: delivered, given up, or to be sent again later.
func (s *Sender) record(ctx context.Context, id uuid.UUID, tries []try) error {
	if len(tries) == 0 {
		return nil
	}
	lines := make(map[uuid.UUID]string, len(tries))
	for _, t := range tries {
		line, err := t.line()
		if err != nil {
			return fmt.Errorf("encoding a try of event %s: %w", t.eventID, err)
		}
		lines[t.eventID] = line
	}
	results := columns.Unnest(tries,
		columns.Of("endpoint_id", "uuid", func(*try) uuid.UUID { return id }),
		columns.Of("event_id", "uuid", func(t *try) uuid.UUID { return t.eventID }),
		columns.Of("state", "text", (*try).state),
		columns.Of("delay", "float8", func(t *try) float64 { return t.retryDelay().Seconds() }),
		columns.Of("line", "jsonb", func(t *try) string { return lines[t.eventID] }))
	_, err := s.db.Exec(ctx, `
		UPDATE webhook_deliveries AS d
		SET state = t.state,
			ended_at = CASE WHEN t.state <> 'due' THEN clock_timestamp() END,
			next_at = clock_timestamp() + make_interval(secs => t.delay),
			failures = d.failures + (t.delay > 0)::integer,
			tries = `+keptTries+` || t.line
		FROM `+results.As("t")+`
		-- A constant endpoint, or a test of the state, would let the planner read the whole backlog for every batch.
		WHERE d.endpoint_id = t.endpoint_id AND d.event_id = t.event_id AND d.ended_at IS NULL`,
		append([]any{replan}, results.Args()...)...)
	if err != nil {
		return fmt.Errorf("storing the results of %d events for endpoint %s: %w", len(tries), id, err)
	}
	return nil
}

// eventRetries are the attempts of an event: after 5 s, 15 s, 45 s and so on, up to 8 hours apart.
var eventRetries = loop.Schedule{
	Initial: 5 * time.Second, Factor: 3, Max: 8 * time.Hour, Jitter: loop.Jitter{Below: 0.25, Above: 0.25},
}.For(retryFor)

// state returns the state of the delivery after the try.
func (t try) state() string {
	switch {
	case t.accepted():
		return "delivered"
	case t.last:
		return "given_up"
	default:
		return "due"
	}
}

// retryDelay returns the time until the event is sent again. It is zero if the event was delivered or keeps its place.
func (t try) retryDelay() time.Duration {
	if t.accepted() || t.answer.keepsPlace {
		return 0
	}
	return max(eventRetries.Delay(t.failures), t.answer.retryAfter)
}
