package outbox

import (
	"context"
	"slices"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/document"
	"waybill/outbox/internal/events"
	"waybill/outbox/internal/fetch"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/search"
	"waybill/outbox/internal/void"
)

// write collects the rows that a batch of conclusions changes, once their keys are held.
type write struct {
	intents   []completeItem
	labels    []completeItem
	documents []document.File
	voids     []VoidLabel
	fetches   []FetchDocument
	evidence  evidenceRows
	reprints  void.Reprints
	searches  search.Starts

	// voided are the intents whose label was found void.
	voided []uuid.UUID

	// learned are the intents for which a late label was recorded as evidence.
	learned []uuid.UUID

	// ended are the intents that no job will change any more, and jobs the purchase jobs that are finished.
	ended events.Ended
	jobs  []int64
}

func (w *write) add(it completeItem) {
	w.intents = append(w.intents, it)
	if label := it.label(); label != nil {
		w.labels = append(w.labels, it)
		w.documents = append(w.documents, it.files()...)
		if it.documentState() == fetch.Due {
			w.fetches = append(w.fetches, FetchDocument{LabelID: label.ID, Carrier: it.order.carrier})
		}
		switch it.voidState() {
		case VoidNone:
			w.reprints.Add(label)
		case VoidRequested:
			w.voids = append(w.voids, VoidLabel{LabelID: label.ID, Carrier: it.order.carrier})
		default:
			w.voided = append(w.voided, label.IntentID)
		}
	}
	for _, ev := range it.conclusion.Evidence {
		w.evidence.add(it.lease, ev)
	}
	switch c := &it.conclusion; {
	case c.Search:
		w.searches.Add(it.lease.intentID, it.order.carrier)
	case c.State.Final() || c.SettledBy == SettledByPerson && !c.Announced:
		w.ended.Add(it.lease.intentID, it.lease.slot.caller, string(c.State))
	default:
		return
	}
	if it.jobID != 0 {
		w.jobs = append(w.jobs, it.jobID)
	}
}

// addLost records the result of an attempt that has lost its lease.
func (w *write) addLost(it completeItem, why completion) {
	seen := machine.Evidence{Kind: "buy", Outcome: string(it.conclusion.State), Reason: Reason(why), Label: it.conclusion.Label}
	if ev := it.sold(); ev != nil {
		seen.Code, seen.Message, seen.Label = ev.Code, ev.Message, ev.Label
	}
	if seen.Label != nil {
		seen.Outcome = string(carrier.Bought)
		w.learned = append(w.learned, it.lease.intentID)
	}
	w.evidence.add(it.lease, seen)
}

// dateDoubts increments attempts, so that a settlement prepared before the late label is refused as
// stale.
func (w *write) dateDoubts(batch *pgx.Batch) {
	if len(w.learned) == 0 {
		return
	}
	batch.Queue(`
		UPDATE label_intents SET attempts = attempts + 1
		WHERE intent_id = ANY ($1) AND finished_at IS NULL`, w.learned)
}

func (w *write) run(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx]) error {
	batch := &pgx.Batch{}
	queueLabels(batch, w.labels)
	queuePieces(batch, w.labels)
	queueIntents(batch, w.intents)
	queueStats(batch, w.intents)
	w.searches.Queue(batch)
	w.evidence.queue(batch)
	w.dateDoubts(batch)
	w.reprints.Queue(batch)
	jobs.QueueDelete(batch, w.jobs)
	w.ended.Notify(batch)
	if batch.Len() == 0 {
		return nil
	}
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return err
	}
	if err := document.Insert(ctx, tx, w.documents); err != nil {
		return err
	}
	if err := jobs.Insert(ctx, tx, client, slices.Concat(w.voids, w.reprints.Jobs)); err != nil {
		return err
	}
	if err := jobs.Insert(ctx, tx, client, w.fetches); err != nil {
		return err
	}
	if err := jobs.Insert(ctx, tx, client, w.searches.Jobs); err != nil {
		return err
	}
	if err := w.ended.Publish(ctx, tx, client); err != nil {
		return err
	}
	return void.Announce(ctx, tx, client, w.voided)
}
