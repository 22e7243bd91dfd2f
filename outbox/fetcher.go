package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/document"
	"waybill/internal/platform/fault"
	"waybill/internal/platform/tracing"
	"waybill/outbox/internal/maintenance"
	"waybill/outbox/internal/txn"
)

// The states of a label's document.
const (
	documentStored = "stored"
	documentDue    = "due"  // to be fetched
	documentNone   = "none" // the carrier gives none: a person must get it
)

// documentState is that of a label which has just been bought.
func documentState(l *carrier.Label) string {
	switch {
	case l.Failure != "":
		return documentNone
	case len(l.Document.Content) == 0 || formsDue(l):
		return documentDue
	default:
		return documentStored
	}
}

func formsDue(l *carrier.Label) bool {
	return slices.ContainsFunc(l.Forms, func(f carrier.Form) bool { return len(f.Document.Content) == 0 })
}

// documentPatience is for how long a document is asked for, once we know of the label. After that a person has
// printed it, or the parcel has left without.
const documentPatience = maintenance.DocumentPatience

// Fetcher works the jobs that fetch documents. Any number may run at once.
type Fetcher struct {
	river.WorkerDefaults[FetchDocument]
	labelWorker
}

// NewFetcher makes a Fetcher for the carriers it knows, by name. Jobs of other carriers wait.
func (o *Outbox) NewFetcher(accounts map[string]Account) *Fetcher {
	return &Fetcher{labelWorker: labelWorker{outbox: o, accounts: accounts, logger: o.cfg.Logger.Named("fetcher")}}
}

// longestFetchWait caps the wait between two tries: a parcel cannot leave without its label.
const longestFetchWait = time.Minute

// NextRetry waits a little longer each time, up to a minute.
func (f *Fetcher) NextRetry(job *river.Job[FetchDocument]) time.Time {
	return f.retryAt(job.Attempt, longestFetchWait)
}

// Work fetches one document and stores it.
func (f *Fetcher) Work(ctx context.Context, job *river.Job[FetchDocument]) error {
	sold, err := f.outbox.undocumented(ctx, job.Args.LabelID)
	if err != nil || sold == nil {
		return err
	}
	if sold.overdue {
		// Before anything that is waited for: what the configuration no longer names may never come back.
		return f.giveUp(ctx, job.Args)
	}
	account, err := f.account(job.Args.LabelID, job.Args.Carrier, sold.account)
	if err != nil {
		return err
	}
	ctx, done, err := f.outbox.admitRequest(ctx, account)
	if err != nil {
		return err
	}
	defer done()
	_, span := tracing.Call(tracing.Resume(ctx, sold.traceParent), "carrier document")
	files, err := fetch(ctx, account, job.Args.LabelID, sold)
	span.Failed(err != nil).End()
	f.outbox.tracker(account).ObserveError(ctx, err)
	switch {
	case errors.Is(err, carrier.ErrNoDocument):
		f.logger.Warn("the carrier returned no usable document", zap.Error(err))
		return f.giveUp(ctx, job.Args)
	case err != nil:
		return fmt.Errorf("fetching the document of label %s: %w", job.Args.LabelID, err)
	case sold.formsDue && !sold.printable:
		// Store the label first: some carriers limit how often it can be fetched.
		return cmp.Or(f.outbox.storeFiles(ctx, job.Args.LabelID, files, documentDue), river.JobSnooze(0))
	}
	return f.outbox.storeFiles(ctx, job.Args.LabelID, files, documentStored)
}

// giveUp leaves the document to a person.
func (f *Fetcher) giveUp(ctx context.Context, args FetchDocument) error {
	f.logger.Warn("no document is available; print the label from the carrier's portal",
		zap.Stringer("label_id", args.LabelID), zap.String("carrier", args.Carrier))
	return f.outbox.storeFiles(ctx, args.LabelID, nil, documentNone)
}

// fetch downloads the label's document or, once that is stored, its forms.
func fetch(ctx context.Context, account Account, labelID uuid.UUID, sold *soldLabel) ([]document.File, error) {
	ctx, cancel := context.WithTimeout(ctx, account.Timeout)
	defer cancel()
	if err := fault.Point(ctx, "document", "before_send"); err != nil {
		return nil, err
	}
	var doc carrier.Document
	var forms []carrier.Form
	err := carrier.ErrNoDocument
	if c, ok := account.Carrier.(carrier.Documents); ok && !sold.printable {
		doc, err = c.Document(ctx, sold.request)
	}
	if c, ok := account.Carrier.(carrier.FormFetcher); ok && sold.printable {
		forms, err = c.Forms(ctx, sold.request)
	}
	files := document.Files(labelID, doc, forms)
	if err == nil && len(files) == 0 {
		err = errors.New("the carrier's response contains no document")
	}
	return files, err
}

// soldLabel is a label without its document.
type soldLabel struct {
	account, traceParent string
	request              carrier.DocumentRequest

	// overdue: it has been asked for long enough.
	overdue bool

	// printable is true if the label's own document is stored, and formsDue if its forms are not.
	printable, formsDue bool
}

// undocumented returns nil if the label's document is not due, or the label is not there.
func (o *Outbox) undocumented(ctx context.Context, labelID uuid.UUID) (*soldLabel, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var s soldLabel
	err := o.db.QueryRow(ctx, `
		SELECT l.account, l.carrier_label_id, l.tracking_no, l.carrier_key, l.label_format,
			EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = l.label_id), l.forms_due, coalesce(i.trace_parent, ''),
			-- Not of when it was bought: an invoice may have told us of it weeks later.
			i.finished_at < now() - make_interval(secs => $2)
				-- Its number may be another parcel's by now, and so would be the document.
				OR `+soldBy+` < now() - make_interval(secs => $3)
				OR l.discarded IS NOT NULL AND l.void_state = 'voided'
		FROM labels AS l
		JOIN label_intents AS i USING (intent_id)
		WHERE l.label_id = $1 AND l.document_state = 'due'`, labelID, documentPatience.Seconds(), numberKept.Seconds()).Scan(
		&s.account, &s.request.LabelID, &s.request.TrackingNo, &s.request.CarrierKey, &s.request.Format,
		&s.printable, &s.formsDue, &s.traceParent, &s.overdue)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, txn.ReadError("label", err)
	}
	return &s, nil
}

// fetched is the result of a document job: files, if any, and the label's new document state.
type fetched struct {
	labelID uuid.UUID
	files   []document.File
	state   string
}

func (f fetched) size() int { return document.Size(f.files) }

func (o *Outbox) storeFiles(ctx context.Context, labelID uuid.UUID, files []document.File, state string) error {
	o.stage(ctx, files, txn.Timeout)
	if _, err := o.storing.Do(ctx, fetched{labelID, files, state}); err != nil {
		return fmt.Errorf("storing the document of label %s: %w", labelID, err)
	}
	return nil
}

// storeFetched stores a batch of results. It skips labels for which nothing is due any more.
func (o *Outbox) storeFetched(ctx context.Context, items []fetched) ([]struct{}, error) {
	return make([]struct{}, len(items)), o.txn.InTx(ctx, "document", func(ctx context.Context, tx pgx.Tx) error {
		rows, _ := tx.Query(ctx, `
			UPDATE labels AS l SET document_state = t.state, forms_due = l.forms_due AND t.state <> 'stored'
			FROM (
				SELECT * FROM unnest($1::uuid[], $2::text[]) WITH ORDINALITY AS t (label_id, state, n) ORDER BY label_id
			) AS t
			-- Not "= 'due'", which would let the planner scan the index of all missing documents.
			WHERE l.label_id = t.label_id AND starts_with(l.document_state, 'due')
				-- A label whose forms are still due may have its own document already.
				AND NOT (t.state = 'due' AND EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = l.label_id LIMIT 1 OFFSET 0))
			RETURNING t.n`,
			txn.Column(items, func(f *fetched) uuid.UUID { return f.labelID }),
			txn.Column(items, func(f *fetched) string { return f.state }))
		var files []document.File
		var n int
		if _, err := pgx.ForEachRow(rows, []any{&n}, func() error {
			files = append(files, items[n-1].files...)
			return nil
		}); err != nil {
			return err
		}
		return document.Insert(ctx, tx, files)
	})
}
