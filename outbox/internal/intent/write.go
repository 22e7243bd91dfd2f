package intent

import (
	"context"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/events"
	"waybill/outbox/fetch"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/recovery"
	"waybill/outbox/search"
	"waybill/outbox/void"
	"waybill/storage/document"
)

// writes collects the rows that a batch of results changes, once their keys are locked.
type writes struct {
	intents   []Result
	labels    []Result
	documents []document.File
	voids     []jobs.VoidLabel
	fetches   []jobs.FetchDocument
	evidence  []evidenceRow
	reprints  void.Reprints
	searches  search.Starts

	// kept lists the entries of evidence whose documents are kept for a review.
	kept []evidenceRow

	// foundVoid lists the intents whose label a lookup has found void.
	foundVoid []uuid.UUID

	// soldLate lists the intents for which a late label is recorded as evidence.
	soldLate []uuid.UUID

	// ended lists the intents that no job will change any more, and finishedJobs their purchase jobs.
	ended        events.Ended
	finishedJobs []int64
}

// add stores a result that has passed its fence.
func (w *writes) add(r *Result) {
	w.intents = append(w.intents, *r)
	if label := r.label(); label != nil {
		w.labels = append(w.labels, *r)
		w.documents = append(w.documents, r.Files()...)
		if r.documentState() == fetch.Due {
			w.fetches = append(w.fetches, jobs.FetchDocument{LabelID: label.ID, Carrier: r.Order.Carrier})
		}
		switch r.voidState() {
		case void.None:
			w.reprints.Add(label)
		case void.Requested:
			w.voids = append(w.voids, jobs.VoidLabel{LabelID: label.ID, Carrier: r.Order.Carrier})
		default:
			w.foundVoid = append(w.foundVoid, label.IntentID)
		}
	}
	for _, ev := range r.Conclusion.Evidence {
		w.note(r, ev, r.Conclusion.State.Final())
	}
	switch c := &r.Conclusion; {
	case c.Search:
		w.searches.Add(r.Lease.IntentID, r.Order.Carrier)
	case c.State.Final() || c.SettledBy == machine.SettledByPerson && !c.Announced:
		w.ended.Add(r.Lease.IntentID, r.Lease.Key.Caller, string(c.State))
	default:
		return
	}
	if r.JobID != 0 {
		w.finishedJobs = append(w.finishedJobs, r.JobID)
	}
}

// addEvidence adds a late result to the timeline, once, and changes nothing else.
func (w *writes) addEvidence(r *lateResult, why Completion) {
	if r.noted {
		return
	}
	seen := machine.Evidence{Kind: "buy", Outcome: string(r.Conclusion.State), Reason: machine.Reason(why), Label: r.Conclusion.Label}
	if ev := r.sale(); ev != nil {
		seen.Code, seen.Message, seen.Label = ev.Code, ev.Message, ev.Label
	}
	if seen.Label != nil {
		seen.Outcome = string(carrier.Bought)
		w.soldLate = append(w.soldLate, r.Lease.IntentID)
	}
	w.note(r.Result, seen, r.final)
}

// note adds an entry to the timeline. Until the intent is final, the documents of the entry's label are kept too. A
// label with another reference is excluded, because it may show another customer's address.
func (w *writes) note(r *Result, ev machine.Evidence, final bool) {
	if l := ev.Label; !final && l != nil && l.Service != "" && l.Service != r.Order.Shipment.Service {
		ev.Choice = &machine.Choice{Service: l.Service} // A settlement must know what was sold.
	}
	row := evidenceRow{r.Lease, ev}
	w.evidence = append(w.evidence, row)
	if l := ev.Label; !final && l != nil && !l.Voided && l.Reference == r.Order.Reference {
		w.kept = append(w.kept, row)
	}
}

// fewDocuments is the number of documents up to which an INSERT for each is cheaper than one COPY.
const fewDocuments = 4

func (s *Store) write(ctx context.Context, tx pgx.Tx, w *writes) error {
	batch := &pgx.Batch{}
	queueLabels(batch, w.labels)
	queuePieces(batch, w.labels)
	queueConclusions(batch, w.intents)
	queueChoices(batch, w.intents)
	queueStats(batch, w.intents)
	for i := range w.intents {
		for _, found := range w.intents[i].Lost {
			recovery.QueueMatch(batch, w.intents[i].Lease.IntentID, found)
		}
	}
	w.searches.Queue(batch)
	queueEvidence(batch, w.evidence)
	for _, row := range w.kept {
		fetch.QueueKeep(batch, row.lease.IntentID, row.Label)
	}
	if len(w.soldLate) > 0 {
		// A settlement names the attempt that it is about, so one that was prepared before the late label is refused.
		batch.Queue(`UPDATE label_intents SET attempts = attempts + 1 WHERE intent_id = ANY ($1) AND finished_at IS NULL`, w.soldLate)
	}
	w.reprints.Queue(batch)
	jobs.QueueDelete(batch, w.finishedJobs)
	w.ended.QueueCheck(batch)
	if batch.Len() == 0 {
		return nil
	}
	copied := w.documents
	if len(copied) <= fewDocuments {
		if err := document.Insert(ctx, txn.CopyInBatch(tx, batch), w.documents); err != nil {
			return err
		}
		copied = nil
	}
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return err
	}
	if err := document.Insert(ctx, tx, copied); err != nil {
		return err
	}
	if err := jobs.Insert(ctx, tx, s.cfg.River, slices.Concat(w.voids, w.reprints.Jobs)); err != nil {
		return err
	}
	if err := jobs.Insert(ctx, tx, s.cfg.River, w.fetches); err != nil {
		return err
	}
	if err := jobs.Insert(ctx, tx, s.cfg.River, w.searches.Jobs); err != nil {
		return err
	}
	if err := w.ended.Publish(ctx, tx, s.cfg.River); err != nil {
		return err
	}
	return void.Announce(ctx, tx, s.cfg.River, w.foundVoid)
}
