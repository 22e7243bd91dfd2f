package outbox

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/internal/platform/columns"
	"waybill/internal/platform/fault"
	"waybill/internal/platform/groupcommit"
	"waybill/internal/platform/pressure"
	"waybill/internal/platform/tracing"
	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/query"
	"waybill/outbox/internal/txn"
)

// acceptItem is a submission with its intent's id. The id is generated before the transaction, so that
// a retry after an unknown commit recognises its own rows.
type acceptItem struct {
	Submission
	intentID    uuid.UUID
	request     []byte
	choices     string
	traceParent string
	admitted    time.Time
}

// slot identifies an idempotency key.
type slot struct{ caller, key string }

func (s Submission) slot() slot { return slot{s.CallerID, s.Key} }

// Accept commits the key, the intent and the job of a submission together. If the key or the parcel is
// taken, it stores nothing and returns the existing intent's status. It is always safe to repeat.
// After ErrOverloaded nothing was stored. After ErrUnavailable or the end of ctx, repeat the call to
// learn the result.
func (o *Outbox) Accept(ctx context.Context, s Submission) (Answer, error) {
	if !o.admission.Enter(s.CallerID) {
		return Answer{}, ErrOverloaded
	}
	admitted, taken := o.cfg.Now(), false
	defer func() {
		if !taken {
			o.admission.Leave(s.CallerID)
		}
	}()
	id, err := uuid.NewV7()
	if err != nil {
		return Answer{}, fmt.Errorf("making an intent id: %w", err)
	}
	request, err := json.Marshal(s.Shipment, json.Deterministic(true))
	if err != nil {
		return Answer{}, fmt.Errorf("encoding the shipment of %s: %w", id, err)
	}
	choices, err := encodeChoices(s)
	if err != nil {
		return Answer{}, fmt.Errorf("encoding the choices of %s: %w", id, err)
	}
	if err := fault.Point(ctx, "accept", "before_queue"); err != nil {
		return Answer{}, err
	}
	// A commit may wait for its standby for longer than a caller should.
	waiting, cancel := context.WithTimeout(ctx, o.cfg.Patience+txn.Timeout)
	defer cancel()
	waiting, span := tracing.Start(waiting, "commit intent")
	answer, err := o.accepting.TryDo(waiting, acceptItem{
		Submission: s, intentID: id, request: request, choices: choices, admitted: admitted, traceParent: tracing.Parent(waiting),
	})
	span.Failed(err != nil).End("waybill.intent_id", answer.IntentID.String(), "waybill.result", string(answer.Kind))
	// A queued item keeps its admission slot until its batch ends, even if the caller stops waiting.
	taken = !errors.Is(err, groupcommit.ErrFull) && !errors.Is(err, groupcommit.ErrClosed)
	switch {
	case err != nil && ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded):
		return Answer{}, ErrUnavailable
	case errors.Is(err, groupcommit.ErrFull):
		return Answer{}, ErrOverloaded
	case errors.Is(err, groupcommit.ErrClosed):
		return Answer{}, ErrUnavailable
	case err != nil:
		return Answer{}, fmt.Errorf("accepting label intent %s: %w", id, err)
	}
	if answer, err = o.fromArchive(ctx, answer, s); err != nil {
		return Answer{}, err
	}
	o.cfg.Metrics.count(&answer)
	return answer, fault.Point(ctx, "accept", "before_answer")
}

// acceptor commits batches of submissions.
type acceptor struct {
	txn       txn.Runner
	river     *river.Client[pgx.Tx]
	admission *admission.Controller
	pressure  *pressure.Detector
	now       func() time.Time
}

func (a acceptor) acceptAll(ctx context.Context, items []acceptItem) ([]Answer, error) {
	answers, err := a.tryAccept(ctx, items)
	if archivedMeanwhile(err) {
		return a.tryAccept(ctx, items)
	}
	return answers, err
}

func (a acceptor) tryAccept(ctx context.Context, items []acceptItem) ([]Answer, error) {
	var answers []Answer
	err := a.txn.InTx(ctx, "accept", func(ctx context.Context, tx pgx.Tx) (err error) {
		if err := a.pressure.Signal(ctx, tx); err != nil {
			return err
		}
		answers, err = a.accept(ctx, tx, items)
		return err
	})
	return answers, err
}

// accept locks all keys and then all parcels, each in a fixed order, so that batches cannot deadlock.
func (a acceptor) accept(ctx context.Context, tx pgx.Tx, items []acceptItem) ([]Answer, error) {
	first := firstOfEachKey(items)
	taken, err := takeKeys(ctx, tx, first)
	if err != nil {
		return nil, err
	}
	if err := fault.Point(ctx, "accept", "keys_taken"); err != nil {
		return nil, err
	}
	accepted, err := insertIntents(ctx, tx, taken)
	if err != nil {
		return nil, err
	}
	if err := fault.Point(ctx, "accept", "intents_inserted"); err != nil {
		return nil, err
	}
	if err := returnKeys(ctx, tx, taken, accepted); err != nil {
		return nil, err
	}
	purchases := make([]river.InsertManyParams, 0, len(accepted))
	for _, it := range taken {
		if accepted[it.intentID] {
			purchases = append(purchases, river.InsertManyParams{
				Args:       BuyLabel{IntentID: it.intentID, Carrier: it.Carrier},
				InsertOpts: &river.InsertOpts{Priority: int(classOf(it.Priority))},
			})
		}
	}
	if err := jobs.InsertParams(ctx, tx, a.river, purchases); err != nil {
		return nil, err
	}
	if err := fault.Point(ctx, "accept", "jobs_rung"); err != nil {
		return nil, err
	}
	return a.resolveRest(ctx, tx, items, accepted)
}

// firstOfEachKey returns one item per key, sorted by key.
func firstOfEachKey(items []acceptItem) []acceptItem {
	first := slices.Clone(items)
	slices.SortStableFunc(first, func(a, b acceptItem) int {
		return cmp.Or(cmp.Compare(a.CallerID, b.CallerID), cmp.Compare(a.Key, b.Key))
	})
	return slices.CompactFunc(first, func(a, b acceptItem) bool { return a.slot() == b.slot() })
}

// takeKeys inserts the keys that are free and returns their items.
func takeKeys(ctx context.Context, tx pgx.Tx, items []acceptItem) ([]acceptItem, error) {
	callers, keys, hashes := make([]string, len(items)), make([]string, len(items)), make([][]byte, len(items))
	for i, it := range items {
		callers[i], keys[i], hashes[i] = it.CallerID, it.Key, it.Fingerprint[:]
	}
	rows, err := tx.Query(ctx, `
		INSERT INTO idempotency_keys (caller_id, idem_key, request_hash)
		SELECT caller_id, idem_key, request_hash
		FROM unnest($1::text[], $2::text[], $3::bytea[]) AS t (caller_id, idem_key, request_hash)
		-- One order for all batches: two that hold each other's next key would deadlock.
		ORDER BY caller_id COLLATE "C", idem_key COLLATE "C"
		ON CONFLICT DO NOTHING
		RETURNING caller_id, idem_key`, callers, keys, hashes)
	if err != nil {
		return nil, fmt.Errorf("taking %d keys: %w", len(items), err)
	}
	free := make(map[slot]bool, len(items))
	var s slot
	if _, err := pgx.ForEachRow(rows, []any{&s.caller, &s.key}, func() error {
		free[s] = true
		return nil
	}); err != nil {
		return nil, fmt.Errorf("taking %d keys: %w", len(items), err)
	}
	return slices.DeleteFunc(items, func(it acceptItem) bool { return !free[it.slot()] }), nil
}

// insertIntents inserts the intents whose parcel is free and returns their ids.
func insertIntents(ctx context.Context, tx pgx.Tx, items []acceptItem) (map[uuid.UUID]bool, error) {
	accepted := make(map[uuid.UUID]bool, len(items))
	if len(items) == 0 {
		return accepted, nil
	}
	const names = `
			intent_id, caller_id, idem_key, request_hash, request_id, order_id, shop, order_text, order_quoted,
			parcel_no, label_version, carrier, reference, request, void_previous, normalized, buy_by, choices,
			trace_parent, priority, defaults_only, pieces`
	rows, err := tx.Query(ctx, `
		INSERT INTO label_intents (`+names+`, request_format)
		SELECT *, $23::smallint FROM unnest(
			$1::uuid[], $2::text[], $3::text[], $4::bytea[], $5::text[], $6::bigint[], $7::text[], $8::text[],
			$9::boolean[], $10::integer[], $11::integer[], $12::text[], $13::text[], $14::json[],
			$15::boolean[], $16::text[], $17::timestamptz[], $18::text[]::json[], $19::text[], $20::smallint[],
			$21::boolean[], $22::smallint[]
		) AS t (`+names+`)
		WHERE NOT EXISTS (SELECT FROM archived_duplicates(caller_id, idem_key, order_id, order_text, shop, parcel_no, label_version) OFFSET 0)
		-- The trigger label_intents_overlap takes its locks in this order, exclusive ones first.
		ORDER BY CASE WHEN parcel_no > 1 OR label_version > 1 OR pieces > 1 THEN parcel_lock(order_id, order_text) END,
			pieces DESC, reference COLLATE "C"
		-- The parcel is taken by another key, or the key had an intent before it was purged.
		ON CONFLICT DO NOTHING
		RETURNING intent_id`,
		columns.Values(items, func(it *acceptItem) uuid.UUID { return it.intentID }),
		columns.Values(items, func(it *acceptItem) string { return it.CallerID }),
		columns.Values(items, func(it *acceptItem) string { return it.Key }),
		columns.Values(items, func(it *acceptItem) []byte { return it.Fingerprint[:] }),
		columns.Values(items, func(it *acceptItem) string { return it.RequestID }),
		columns.Values(items, func(it *acceptItem) *int64 { return nonZero(it.Parcel.OrderID) }),
		columns.Values(items, func(it *acceptItem) string { return it.Parcel.Shop }),
		columns.Values(items, func(it *acceptItem) *string { return nonZero(it.Parcel.OrderText) }),
		columns.Values(items, func(it *acceptItem) bool { return it.Parcel.Quoted }),
		columns.Values(items, func(it *acceptItem) int32 { return it.Parcel.ParcelNo }),
		columns.Values(items, func(it *acceptItem) int32 { return it.Parcel.LabelVersion }),
		columns.Values(items, func(it *acceptItem) string { return it.Carrier }),
		columns.Values(items, func(it *acceptItem) string { return query.Reference(it.Parcel) }),
		columns.Values(items, func(it *acceptItem) string { return string(it.request) }),
		columns.Values(items, func(it *acceptItem) bool { return it.VoidPrevious }),
		columns.Values(items, func(it *acceptItem) string { return string(it.Normalized) }),
		columns.Values(items, func(it *acceptItem) *time.Time { return nonZero(it.BuyBy) }),
		columns.Values(items, func(it *acceptItem) *string { return nonZero(it.choices) }),
		columns.Values(items, func(it *acceptItem) *string { return nonZero(it.traceParent) }),
		columns.Values(items, func(it *acceptItem) int16 { return int16(classOf(it.Priority)) }),
		columns.Values(items, func(it *acceptItem) bool { return it.DefaultsOnly }),
		columns.Values(items, func(it *acceptItem) int { return it.Shipment.PieceCount() }),
		int16(carrier.CurrentRequestFormat))
	if err != nil {
		return nil, fmt.Errorf("inserting %d intents: %w", len(items), err)
	}
	ids, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	if err != nil {
		return nil, fmt.Errorf("inserting %d intents: %w", len(items), err)
	}
	for _, id := range ids {
		accepted[id] = true
	}
	return accepted, nil
}

// returnKeys deletes the keys of refused intents, so that a refusal has no effect.
func returnKeys(ctx context.Context, tx pgx.Tx, taken []acceptItem, accepted map[uuid.UUID]bool) error {
	var callers, keys []string
	for _, it := range taken {
		if !accepted[it.intentID] {
			callers, keys = append(callers, it.CallerID), append(keys, it.Key)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	tag, err := tx.Exec(ctx, `
		DELETE FROM idempotency_keys AS k
		USING unnest($1::text[], $2::text[]) AS t (caller_id, idem_key)
		WHERE k.caller_id = t.caller_id AND k.idem_key = t.idem_key`, callers, keys)
	if err != nil {
		return fmt.Errorf("returning %d keys: %w", len(keys), err)
	}
	if n := tag.RowsAffected(); n != int64(len(keys)) {
		return fmt.Errorf("%w: returning keys: %d of %d rows moved", txn.ErrBroken, n, len(keys))
	}
	return nil
}

// resolveRest builds the batch's results, reading the existing intent of each item that was not
// accepted.
func (a acceptor) resolveRest(
	ctx context.Context, tx pgx.Tx, items []acceptItem, accepted map[uuid.UUID]bool,
) ([]Answer, error) {
	var rest []statusQuery
	for _, it := range items {
		if !accepted[it.intentID] {
			rest = append(rest, statusQuery{slot: it.slot(), parcel: it.Parcel, pieces: it.Shipment.PieceCount()})
		}
	}
	standing, err := readStatuses(ctx, tx, rest)
	if err != nil {
		return nil, err
	}
	answers := make([]Answer, len(items))
	var free []int
	for i, it := range items {
		if accepted[it.intentID] {
			answers[i] = Answer{Kind: Accepted, IntentID: it.intentID}
			continue
		}
		s := standing[0]
		standing = standing[1:]
		switch {
		case s == nil:
			free = append(free, i)
		case s.intentID == it.intentID:
			answers[i] = Answer{Kind: Accepted, IntentID: it.intentID} // an earlier try had committed
		default:
			if answers[i], err = s.answer(it.Submission); err != nil {
				return nil, err
			}
		}
	}
	return answers, a.acceptFree(ctx, tx, items, free, answers)
}

// acceptFree retries the items whose key became free because its first item was refused. Every round
// decides at least one item per key.
func (a acceptor) acceptFree(
	ctx context.Context, tx pgx.Tx, items []acceptItem, free []int, answers []Answer,
) error {
	if len(free) == 0 {
		return nil
	}
	again := make([]acceptItem, len(free))
	for n, i := range free {
		again[n] = items[i]
	}
	if len(again) == len(items) {
		return fmt.Errorf("%w: label intent %s: neither its key nor its parcel is taken", txn.ErrBroken, again[0].intentID)
	}
	decided, err := a.accept(ctx, tx, again)
	if err != nil {
		return err
	}
	for n, i := range free {
		answers[i] = decided[n]
	}
	return nil
}

func equalHash(stored []byte, fingerprint [32]byte) bool { return bytes.Equal(stored, fingerprint[:]) }

// Full reports whether Accept would now return ErrOverloaded, so that a request can be refused before
// it is parsed.
func (o *Outbox) Full(callerID string) bool { return o.admission.Full(callerID) }

// acceptAdmitted runs a batch, reports its duration to admission control and releases its slots.
func (a acceptor) acceptAdmitted(ctx context.Context, items []acceptItem) ([]Answer, error) {
	answers, err := a.acceptAll(ctx, items)
	a.admission.Flushed(len(items), items[0].admitted)
	if now := a.now(); err == nil {
		a.pressure.Observe(now, len(items), now.Sub(items[0].admitted))
	}
	if err != nil && len(items) > 1 && txn.IsPermanent(err) {
		return nil, err // They come again, in smaller batches.
	}
	for _, it := range items {
		a.admission.Leave(it.CallerID)
	}
	return answers, err
}
