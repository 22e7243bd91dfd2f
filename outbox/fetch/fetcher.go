package fetch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/internal/fault"
	"waybill/internal/tracing"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/labelid"
	"waybill/outbox/internal/labeljob"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/query"
	"waybill/storage/document"
)

// RetryFor is about how long a download is retried if every attempt fails. By then the parcel has been labelled in
// another way.
const RetryFor = 7 * 24 * time.Hour

// Retries are the attempts of a download. They are at most a minute apart, because a parcel is waiting.
var Retries = labeljob.Backoff(time.Minute).For(RetryFor)

// Fetcher works the jobs that fetch documents. Any number may run at once.
type Fetcher struct {
	river.WorkerDefaults[jobs.FetchDocument]

	store *Store
	cfg   labeljob.Config
}

// NewFetcher returns a Fetcher that saves to store.
func NewFetcher(store *Store, cfg labeljob.Config) *Fetcher { return &Fetcher{store: store, cfg: cfg} }

// NextRetry backs off after a database error, or an attempt that did not count.
func (f *Fetcher) NextRetry(job *river.Job[jobs.FetchDocument]) time.Time {
	return f.cfg.RetryAt(labeljob.Attempt(job.JobRow, job.Args.Resumed), Retries.Max)
}

// Work fetches and stores the label's document or, once that is stored, its forms.
func (f *Fetcher) Work(ctx context.Context, job *river.Job[jobs.FetchDocument]) error {
	id := job.Args.LabelID
	p, err := f.load(ctx, id)
	if err != nil || p == nil {
		return err
	}
	kept, err := f.keptFiles(ctx, id, p)
	switch { // Checked before asking for a permit, because a removed account may never return.
	case err != nil:
		return err
	case kept != nil:
		return f.finish(ctx, p, update{id, kept, Stored})
	case p.unneeded:
		return f.giveUp(ctx, job.Args, p, errUnneeded)
	case p.tooOld:
		return f.giveUp(ctx, job.Args, p, errTooOld)
	}
	ctx, permit, err := f.cfg.Permit(ctx, labeljob.Request{
		Job: job.JobRow, Resumed: job.Args.Resumed, Kind: job.Args.Kind(), ID: id, Carrier: job.Args.Carrier, Account: p.account,
		Class: p.class, Caller: p.caller, Since: dispatch.OrderedAt(p.intentID, p.orderedAt), Patience: labeljob.Recheck,
	})
	if err != nil {
		return err
	}
	_, span := tracing.Call(tracing.Resume(ctx, p.traceParent), "carrier document")
	files, err := download(ctx, permit, id, p)
	span.Failed(err != nil).End()
	permit.Observe(ctx, err)
	switch {
	case errors.Is(err, carrier.ErrNoDocument):
		return f.giveUp(ctx, job.Args, p, err)
	case err != nil:
		return f.fail(ctx, job.Args, p, err, permit.Counts(ctx, err))
	case p.formsDue && !p.printable && p.pieces == nil:
		// Store the label first: some carriers limit how often it can be fetched.
		return cmp.Or(f.store.Save(ctx, id, files, Due), river.JobSnooze(0))
	}
	return f.finish(ctx, p, update{id, files, Stored})
}

func (f *Fetcher) finish(ctx context.Context, p *pending, u update) error {
	if p.pieces != nil {
		return f.store.savePieces(ctx, u, p.fetched)
	}
	return f.store.Save(ctx, u.labelID, u.files, u.state)
}

// fail counts a failed attempt, and gives the download up if it was the last.
func (f *Fetcher) fail(ctx context.Context, args jobs.FetchDocument, p *pending, cause error, counts bool) error {
	cause = fmt.Errorf("fetching the document of label %s: %w", args.LabelID, cause)
	if !counts {
		return cause
	}
	failures := p.failures + 1
	if Retries.Spent(failures) {
		return f.giveUp(ctx, args, p, cause)
	}
	if err := f.store.saveFailures(ctx, args.LabelID, failures); err != nil {
		return errors.Join(cause, err)
	}
	return f.cfg.Retry(Retries, failures, cause)
}

// The reasons for giving a download up without a request.
var (
	errUnneeded = errors.New("the label was discarded and is void")
	errTooOld   = errors.New("the label is over 90 days old, so the carrier's link may have expired and its number may be another parcel's")
)

func (f *Fetcher) giveUp(ctx context.Context, args jobs.FetchDocument, p *pending, cause error) error {
	f.cfg.Logger.Warn("no document is available; print the label from the carrier's portal",
		zap.Stringer("label_id", args.LabelID), zap.String("carrier", args.Carrier), zap.Error(cause))
	return f.finish(ctx, p, update{args.LabelID, nil, None})
}

func download(ctx context.Context, permit labeljob.Permit, labelID uuid.UUID, p *pending) ([]document.File, error) {
	ctx, cancel := context.WithTimeout(ctx, permit.Timeout)
	defer cancel()
	if err := fault.Point(ctx, "document", "before_send"); err != nil {
		return nil, err
	}
	if p.pieces != nil {
		return downloadPieces(ctx, permit.Carrier, labelID, p)
	}
	var doc carrier.Document
	var forms []carrier.Form
	err := carrier.ErrNoDocument
	if c, ok := permit.Carrier.(carrier.Documents); ok && !p.printable {
		doc, err = c.Document(ctx, p.request)
	}
	if c, ok := permit.Carrier.(carrier.FormFetcher); ok && p.printable {
		forms, err = c.Forms(ctx, p.request)
	}
	files := document.Files(labelID, doc, forms)
	if err == nil && len(files) == 0 {
		err = errors.New("the carrier's response contains no document")
	}
	return files, err
}

// pending is a label in the Due state.
type pending struct {
	account, traceParent string
	request              carrier.DocumentRequest

	// A label is of no use without its document, so the download takes its order's place.
	class     policy.Class
	caller    string
	intentID  uuid.UUID
	orderedAt time.Time

	failures int // The attempts that have counted.

	unneeded  bool // Nobody will print the label.
	tooOld    bool // The carrier may have reused its id.
	printable bool // The label's own document is stored.
	kept      bool // Its intent has kept documents.
	formsDue  bool

	// pieces is nil for an ordinary label. fetched is what the carrier has returned for them.
	pieces  []piece
	fetched []carrier.LabelPiece
}

// load returns nil unless the label's document is due.
func (f *Fetcher) load(ctx context.Context, labelID uuid.UUID) (*pending, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var p pending
	var multiPiece bool
	selected := columns.List{
		columns.Read("l.account", &p.account),
		columns.Read(query.CarrierLabelID, &p.request.LabelID),
		columns.Read("l.tracking_no", &p.request.TrackingNo),
		columns.Read("l.carrier_key", &p.request.CarrierKey),
		columns.Read("l.label_format", &p.request.Format),
		columns.Read("EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = l.label_id)", &p.printable),
		columns.Read("EXISTS (SELECT FROM kept_documents AS k WHERE k.intent_id = l.intent_id)", &p.kept),
		columns.Read("l.forms_due", &p.formsDue),
		columns.Read("coalesce(i.trace_parent, '')", &p.traceParent),
		columns.Read("l.document_failures", &p.failures),
		columns.Read("l.discarded IS NOT NULL AND l.void_state = 'voided'", &p.unneeded),
		columns.Read(tooOld("$2"), &p.tooOld),
		columns.Read("i.priority", &p.class),
		columns.Read("i.caller_id", &p.caller),
		columns.Read("i.intent_id", &p.intentID),
		columns.Read("i.created_at", &p.orderedAt),
		columns.Read("l.pieces > 1", &multiPiece),
	}
	err := selected.Scan(f.store.Txn.ByKey().QueryRow(ctx, `
		SELECT `+selected.SQL()+`
		FROM labels AS l
		JOIN label_intents AS i ON `+bykey.Match("i.intent_id", "l.intent_id")+`
		-- Not "= 'due'", which would let the planner scan the index of all missing documents.
		WHERE l.label_id = $1 AND starts_with(l.document_state, 'due')`, labelID, labelid.UniqueFor.Seconds()))
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	if err == nil && multiPiece {
		p.pieces, err = f.loadPieces(ctx, labelID)
	}
	return &p, txn.ReadError("label", err)
}

// tooOld is SQL that is true once the carrier may have reused the id of label l, and could return another parcel's
// document. ShipEngine's links expire after the same time. The parameter is labelid.UniqueFor in seconds.
func tooOld(param string) string {
	return labelid.LatestSale + ` < now() - make_interval(secs => ` + param + `)`
}
