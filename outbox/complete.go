package outbox

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/document"
	"waybill/internal/platform/fault"
	"waybill/outbox/internal/fetch"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/query"
	"waybill/outbox/internal/txn"
)

// completeItem is a conclusion that is waiting to be stored.
type completeItem struct {
	lease      lease
	order      order
	conclusion machine.Conclusion

	// jobID is the River job to delete if the intent ends, or 0.
	jobID int64

	// account is the carrier's account that was charged, and keyed says that the call bore a key which the carrier honours.
	account string
	keyed   bool

	// call is the token of the call that a look-up has asked about; uuid.Nil: the attempt's own.
	call uuid.UUID

	// began is when the attempt was planned, by the database's clock; boughtAt the same clock when
	// the answer was there.
	began    time.Time
	boughtAt time.Time

	// earlierUntil is the last moment at which a call before this attempt's can have been in flight, or zero.
	earlierUntil time.Time

	// labelID is made before the transaction, so that running it again recognises its own label.
	labelID uuid.UUID

	// restores is true if labelID names a lost label, whose row is overwritten.
	restores bool

	// staged are the label's files if they were offered to object storage, or nil.
	staged []document.File

	// choices are the intent's choices after quotes or a move, or nil.
	choices *choices

	// relocation moves a lost call to another choice, or is nil.
	relocation *relocation
}

// maxDocumentBytes ends a batch of completions: labels carry documents of up to some megabytes, and
// the whole batch must commit within the time-out of a transaction.
const maxDocumentBytes = 4 << 20

func documentBytes(it completeItem) int { return document.Size(it.files()) }

// files are the documents and forms that came with the label.
func (it *completeItem) files() []document.File {
	l := it.conclusion.Label
	if l == nil {
		return nil
	}
	if it.staged != nil {
		return it.staged
	}
	forms := l.Forms
	if fetch.FormsDue(l) { // They are fetched and numbered together.
		forms = nil
	}
	files := document.Files(it.labelID, l.Document, forms)
	for i, p := range l.Pieces {
		if i > 0 && len(p.Document.Content) > 0 {
			files = append(files, document.OfPiece(it.labelID, i+1, p.Document))
		}
	}
	return files
}

// documentState is the initial state of the label's document. Nothing is fetched for a lost or void label.
func (it *completeItem) documentState() string {
	if l := it.conclusion.Label; it.conclusion.LostNo > 0 || it.foundVoid() && fetch.InitialState(l) == fetch.Due {
		return fetch.None
	}
	return fetch.InitialState(it.conclusion.Label)
}

// foundVoid reports whether a lookup has found the conclusion's label void, as it can after a restore.
func (it *completeItem) foundVoid() bool {
	l := it.conclusion.Label
	return l != nil && l.Voided && it.conclusion.LearnedBy == machine.LearnedByLookup
}

// completion is how storing a conclusion ended.
type completion string

const (
	stored    completion = "stored"
	lostLease completion = "lost_lease" // another attempt holds the intent: only evidence was written
	tooLate   completion = "too_late"   // the intent is final: only evidence was written
	dismissed completion = "dismissed"  // the label has been dealt with: only evidence was written
)

// completer commits the conclusions of attempts, cancellations and settlements.
type completer struct {
	txn    txn.Runner
	river  *river.Client[pgx.Tx]
	keyTTL time.Duration
}

// completeAll stores conclusions. Key, intent, label and document change together, and only under the
// attempt's lease. An attempt that has lost its lease writes only evidence, except that its label may
// end an intent that no other attempt holds.
func (c completer) completeAll(ctx context.Context, items []completeItem) ([]completion, error) {
	var results []completion
	err := c.txn.InTx(ctx, "complete", func(ctx context.Context, tx pgx.Tx) (err error) {
		results, err = c.complete(ctx, tx, items)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("completing %d attempts: %w", len(items), err)
	}
	return results, nil
}

func (c completer) complete(ctx context.Context, tx pgx.Tx, items []completeItem) ([]completion, error) {
	held, err := c.fence(ctx, tx, items, `k.lease_token = t.token`)
	if err != nil {
		return nil, err
	}
	if err := fault.Point(ctx, "complete", "keys_moved"); err != nil {
		return nil, err
	}
	w := write{intents: make([]completeItem, 0, len(held)), labels: make([]completeItem, 0, len(held))}
	var lost []int
	results := make([]completion, len(items))
	for i, it := range items {
		it, ok := held[it.lease.token]
		if !ok {
			lost = append(lost, i)
			continue
		}
		results[i] = stored
		w.add(it)
	}
	if err := w.run(ctx, tx, c.river); err != nil {
		return nil, err
	}
	if err := fault.Point(ctx, "complete", "rows_written"); err != nil {
		return nil, err
	}
	return results, c.completeLost(ctx, tx, items, lost, results)
}

// fence completes or releases the keys that meet the condition, and returns their items by lease
// token. It locks keys in the same order in every batch, before anything else is written. A purchase
// whose order has been cancelled is returned as a cancellation.
func (c completer) fence(
	ctx context.Context, tx pgx.Tx, items []completeItem, condition string,
) (map[uuid.UUID]completeItem, error) {
	n := len(items)
	if n == 0 {
		return nil, nil
	}
	callers, keys, tokens := make([]string, n), make([]string, n), make([]uuid.UUID, n)
	statuses, bodies, generations := make([]*int16, n), make([][]byte, n), make([]int32, n)
	for i, it := range items {
		callers[i], keys[i], tokens[i] = it.lease.slot.caller, it.lease.slot.key, it.lease.token
		generations[i] = int32(it.order.generation) //nolint:gosec // G115: an integer column.
		if status, body := it.answer(); status != 0 {
			s := int16(status) //nolint:gosec // G115: a status of HTTP.
			statuses[i], bodies[i] = &s, body
		}
	}
	rows, err := tx.Query(ctx, `
		UPDATE idempotency_keys AS k
		SET state = CASE WHEN t.status IS NULL THEN 'started' ELSE 'completed' END,
			response_status = t.status,
			response_body = t.body,
			expires_at = CASE
				WHEN t.status IS NOT NULL THEN clock_timestamp() + make_interval(secs => $6)
			END,
			locked_until = NULL,
			lease_token = NULL
		FROM (
			SELECT *
			FROM unnest($1::text[], $2::text[], $3::uuid[], $4::smallint[], $5::bytea[], $7::integer[])
				AS t (caller_id, idem_key, token, status, body, generation)
			ORDER BY caller_id COLLATE "C", idem_key COLLATE "C"
		) AS t
		WHERE k.caller_id = t.caller_id AND k.idem_key = t.idem_key
			AND k.state = 'started' AND `+condition+`
		RETURNING t.token, k.cancelled`,
		callers, keys, tokens, statuses, bodies, c.keyTTL.Seconds(), generations)
	if err != nil {
		return nil, fmt.Errorf("moving %d keys: %w", n, err)
	}
	moved := make(map[uuid.UUID]bool, n)
	var token uuid.UUID
	var cancelled bool
	if _, err := pgx.ForEachRow(rows, []any{&token, &cancelled}, func() error {
		moved[token] = cancelled
		return nil
	}); err != nil {
		return nil, fmt.Errorf("moving %d keys: %w", n, err)
	}
	held := make(map[uuid.UUID]completeItem, n)
	for _, it := range items {
		cancelled, ok := moved[it.lease.token]
		if cancelled && it.conclusion.State == Purchased {
			if it, err = discardCancelled(ctx, tx, it); err != nil {
				return nil, err
			}
		}
		if ok {
			held[it.lease.token] = it
		}
	}
	return held, nil
}

// sold returns the evidence of a label that the call showed, or nil.
func (it *completeItem) sold() *machine.Evidence {
	for i, ev := range it.conclusion.Evidence {
		if ev.Kind == "buy" && ev.Label != nil {
			return &it.conclusion.Evidence[i]
		}
	}
	return nil
}

// answer returns the response to save, or status 0 if the conclusion is not final.
func (it *completeItem) answer() (status int, body []byte) {
	c := &it.conclusion
	if !c.State.Final() {
		return 0, nil
	}
	return ending{
		state: c.State, reason: c.End, intentID: it.lease.intentID, requestID: it.order.requestID,
		carrierCode: carrier.Sanitise(c.Code), carrierMessage: carrier.Sanitise(c.Message), label: it.label(),
	}.response()
}

// label is the row that a purchase becomes; nil without one.
func (it *completeItem) label() *Label {
	bought := it.conclusion.Label
	if bought == nil {
		return nil
	}
	return &Label{
		ID:          it.labelID,
		IntentID:    it.lease.intentID,
		Parcel:      it.order.parcel,
		Carrier:     cmp.Or(it.order.carrierName, it.order.carrier),
		Account:     it.account,
		Service:     bought.Service,
		TrackingNo:  bought.TrackingNo,
		CostCents:   bought.Cost.Cents,
		Currency:    bought.Cost.Currency,
		Format:      string(bought.Document.Format),
		CallerID:    it.lease.slot.caller,
		CostUnknown: bought.CostUnknown,
		Test:        bought.Test,
		Discarded:   it.conclusion.Discarded(),
		Warning:     carrier.Sanitise(bought.Warning),
		Pieces:      query.ListTracking(bought),
		BoughtAt:    query.DBTime(it.boughtAt),
	}
}
