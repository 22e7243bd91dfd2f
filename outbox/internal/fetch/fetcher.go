package fetch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/document"
	"waybill/internal/platform/columns"
	"waybill/internal/platform/fault"
	"waybill/internal/platform/tracing"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/labelid"
	"waybill/outbox/internal/labeljob"
	"waybill/outbox/internal/txn"
)

// RetryFor is how long a download is retried after the label is stored. By then the parcel has been
// labelled in another way.
const RetryFor = 7 * 24 * time.Hour

// Fetcher works the jobs that fetch documents. Any number may run at once.
type Fetcher struct {
	river.WorkerDefaults[jobs.FetchDocument]

	store *Store
	cfg   labeljob.Config
}

// NewFetcher returns a Fetcher that saves to store.
func NewFetcher(store *Store, cfg labeljob.Config) *Fetcher { return &Fetcher{store: store, cfg: cfg} }

// NextRetry backs off exponentially, but only up to a minute, because a parcel is waiting.
func (f *Fetcher) NextRetry(job *river.Job[jobs.FetchDocument]) time.Time {
	return f.cfg.RetryAt(labeljob.Attempt(job.JobRow, job.Args.Resumed), time.Minute)
}

// Work fetches and stores the label's document or, once that is stored, its forms.
func (f *Fetcher) Work(ctx context.Context, job *river.Job[jobs.FetchDocument]) error {
	id := job.Args.LabelID
	p, err := f.load(ctx, id)
	if err != nil || p == nil {
		return err
	}
	if p.obsolete { // Checked before asking for a permit, because a removed account may never return.
		return f.giveUp(ctx, job.Args, p)
	}
	ctx, permit, err := f.cfg.Permit(ctx, labeljob.Request{
		Job: job.JobRow, Resumed: job.Args.Resumed, Kind: job.Args.Kind(), ID: id, Carrier: job.Args.Carrier, Account: p.account,
		Class: p.class, Caller: p.caller, Since: dispatch.OrderedAt(p.intentID, p.orderedAt), Patience: labeljob.Recheck,
	})
	if err != nil {
		return err
	}
	defer permit.Release()
	_, span := tracing.Call(tracing.Resume(ctx, p.traceParent), "carrier document")
	files, err := download(ctx, permit, id, p)
	span.Failed(err != nil).End()
	permit.Observe(ctx, err)
	switch {
	case errors.Is(err, carrier.ErrNoDocument):
		f.cfg.Logger.Warn("the carrier returned no usable document", zap.Error(err))
		return f.giveUp(ctx, job.Args, p)
	case err != nil:
		return fmt.Errorf("fetching the document of label %s: %w", id, err)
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

func (f *Fetcher) giveUp(ctx context.Context, args jobs.FetchDocument, p *pending) error {
	f.cfg.Logger.Warn("no document is available; print the label from the carrier's portal",
		zap.Stringer("label_id", args.LabelID), zap.String("carrier", args.Carrier))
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

	obsolete  bool // The download should be abandoned.
	printable bool // The label's own document is stored.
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
		columns.Read("l.carrier_label_id", &p.request.LabelID),
		columns.Read("l.tracking_no", &p.request.TrackingNo),
		columns.Read("l.carrier_key", &p.request.CarrierKey),
		columns.Read("l.label_format", &p.request.Format),
		columns.Read("EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = l.label_id)", &p.printable),
		columns.Read("l.forms_due", &p.formsDue),
		columns.Read("coalesce(i.trace_parent, '')", &p.traceParent),
		// The age is not counted from bought_at, because an invoice may settle the intent weeks after the sale.
		// Once the carrier may have reused the id, it could return another parcel's document.
		columns.Read(`i.finished_at < now() - make_interval(secs => $2)
				OR `+labelid.LatestSale+` < now() - make_interval(secs => $3)
				OR l.discarded IS NOT NULL AND l.void_state = 'voided'`, &p.obsolete),
		columns.Read("i.priority", &p.class),
		columns.Read("i.caller_id", &p.caller),
		columns.Read("i.intent_id", &p.intentID),
		columns.Read("i.created_at", &p.orderedAt),
		columns.Read("l.pieces > 1", &multiPiece),
	}
	err := selected.Scan(f.store.Txn.DB.QueryRow(ctx, `
		SELECT `+selected.SQL()+`
		FROM labels AS l
		JOIN label_intents AS i USING (intent_id)
		WHERE l.label_id = $1 AND l.document_state = 'due'`, labelID, RetryFor.Seconds(), labelid.UniqueFor.Seconds()))
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	if err == nil && multiPiece {
		p.pieces, err = f.loadPieces(ctx, labelID)
	}
	return &p, txn.ReadError("label", err)
}
