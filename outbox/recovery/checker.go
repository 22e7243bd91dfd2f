package recovery

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/internal/fault"
	"waybill/internal/monitor"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/labeljob"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/query"
	"waybill/outbox/void"
)

// The results of a check.
const (
	foundNone   = "none"
	foundLive   = "live"
	foundVoided = "voided"
	unknown     = "unknown"
)

// Checker works the jobs that look up one version of a parcel at one account. Any number may run at once.
type Checker struct {
	river.WorkerDefaults[jobs.CheckLabel]

	txn   txn.Runner
	river *river.Client[pgx.Tx]
	cfg   labeljob.Config

	// unanswered reports the accounts whose questions fail.
	unanswered *monitor.Log
}

// NewChecker returns a Checker that enqueues webhook deliveries with client.
func NewChecker(runner txn.Runner, client *river.Client[pgx.Tx], cfg labeljob.Config) *Checker {
	return &Checker{txn: runner, river: client, cfg: cfg, unanswered: monitor.NewLog(cfg.Logger,
		"an account cannot be asked for lost labels, so orders are bought without that check; if a backup was restored, begin a recovery",
		"the account can be asked for lost labels again")}
}

// NextRetry backs off exponentially, up to ten minutes.
func (w *Checker) NextRetry(job *river.Job[jobs.CheckLabel]) time.Time {
	return w.cfg.RetryAt(labeljob.Attempt(job.JobRow, job.Args.Resumed), 10*time.Minute)
}

// openCheck is a check without a result.
type openCheck struct {
	id                       uuid.UUID
	carrier, account, caller string
	query                    carrier.Query
	dueAt                    time.Time
	left                     time.Duration

	// own is true if the check asks for the label of its own intent, whose shipment is then in the query.
	own bool

	// question is true if the check belongs to no recovery. It is then sent once.
	question bool

	// awaited is true if an unfinished intent waits for the result.
	awaited bool

	// yields is true for a brief check of an overlapping label, which must not use up the time of the likelier checks.
	yields bool

	// reach is how many parcels a label needs to share one with the intent.
	reach int
}

func (c *openCheck) class() policy.Class {
	switch {
	case !c.awaited:
		return policy.Background
	case c.yields:
		return policy.Low
	default:
		return policy.Normal
	}
}

// Work performs one lookup and stores its result. A failed lookup is repeated until the check expires, unless it is a question.
func (w *Checker) Work(ctx context.Context, job *river.Job[jobs.CheckLabel]) error {
	c, err := w.load(ctx, job.Args.CheckID)
	switch {
	case err != nil || c == nil:
		return err
	case c.left <= 0:
		return w.save(ctx, c, unknown, nil)
	}
	patience := min(c.left, labeljob.Recheck)
	if c.question {
		patience = c.left - (questionExpiry - questionPatience)
	}
	ctx, permit, err := w.cfg.Permit(ctx, labeljob.Request{
		Job: job.JobRow, Resumed: job.Args.Resumed, Kind: job.Args.Kind(), ID: c.id, Carrier: c.carrier, Account: c.account,
		Class: c.class(), Caller: c.caller, Since: c.dueAt, Patience: patience,
	})
	if errors.Is(err, labeljob.ErrBusy) {
		return w.save(ctx, c, unknown, nil)
	}
	if err != nil {
		return err
	}
	if err := fault.Point(ctx, "check", "before_send"); err != nil {
		return err
	}
	calling, cancel := context.WithTimeout(ctx, min(permit.Timeout, max(patience, lateTimeout)))
	defer cancel()
	miss, find := foundNone, permit.Carrier.Find
	if Searches(permit.Carrier) {
		miss, find = unknown, c.search(permit.Carrier)
	}
	found, err := find(calling, c.query)
	if miss == foundNone { // Searching is authorised and rationed separately from buying, so its errors say nothing about the account.
		permit.Observe(ctx, err)
	}
	if c.question {
		w.unanswered.ReportTask(c.carrier, err)
	}
	switch {
	case err == nil:
		return w.save(ctx, c, miss, found)
	case c.question, errors.Is(err, carrier.ErrInconclusive), errors.Is(err, carrier.ErrNoLookup), errors.Is(err, carrier.ErrSearchRefused):
		return w.save(ctx, c, unknown, nil)
	default:
		return fmt.Errorf("asking for reference %s: %s", c.query.Reference, carrier.Sanitise(err.Error()))
	}
}

// load returns nil if the check has a result or has been deleted.
func (w *Checker) load(ctx context.Context, id uuid.UUID) (*openCheck, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	c := openCheck{id: id}
	var key, reference string
	var generation int
	var request []byte
	selected := columns.List{
		columns.Read("i.reference", &reference),
		columns.Read("i.idem_key", &key),
		columns.Read("i.key_generation", &generation),
		columns.Read("c.carrier", &c.carrier),
		columns.Read("c.account", &c.account),
		columns.Read("i.caller_id", &c.caller),
		columns.Read("c.reference", &c.query.Reference),
		columns.Read(`CASE WHEN c.reference = i.reference AND c.carrier = i.carrier AND r.recovery_id IS NOT NULL
			THEN coalesce(i.remote_id, '') ELSE '' END`, &c.query.RemoteID),
		columns.Read("least(i.created_at, i.first_called_at, coalesce("+sinceSQL+", "+questionSinceSQL+"))", &c.query.Since),
		columns.Read("CASE WHEN c.reference = i.reference THEN coalesce("+failover.RequestSQL("c.carrier")+", i.request::text) END", &request),
		columns.Read("c.recovery_id IS NULL", &c.question),
		columns.Read("c.due_at", &c.dueAt),
		columns.Read("c.expires_at - now()", &c.left),
		columns.Read("(c.label_version >= i.label_version OR c.parcel_no IS NOT NULL) AND i.finished_at IS NULL", &c.awaited),
		columns.Read("c.parcel_no IS NOT NULL AND c.brief", &c.yields),
		columns.Read("greatest(1, i.parcel_no - c.parcel_no + 1)", &c.reach),
	}
	err := selected.Scan(w.txn.DB.QueryRow(ctx, `
		SELECT `+selected.SQL()+`
		FROM recovery_checks AS c
		LEFT JOIN recoveries AS r USING (recovery_id)
		JOIN label_intents AS i USING (intent_id)
		WHERE c.check_id = $1 AND c.result IS NULL`, id))
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	if c.own = err == nil && c.query.Reference == reference; c.own {
		if err := json.Unmarshal(request, &c.query.Shipment); err != nil {
			return nil, fmt.Errorf("decoding the request of reference %s: %w", reference, err)
		}
		c.query.CarrierKey = query.InstallationOf(reference).PurchaseKey(c.caller, key, generation)
	}
	return &c, txn.ReadError("check", err)
}

// save stores the result, which is the given one unless a label was found. A stored label that the
// carrier shows as void becomes void.
func (w *Checker) save(ctx context.Context, c *openCheck, result string, found []carrier.Label) error {
	var trackingNo string
	var voided []carrier.Label
	for _, l := range found {
		switch {
		case l.Reference != c.query.Reference, max(1, len(l.Pieces)) < c.reach, c.own && carrier.OtherRecipient(l, c.query.Shipment):
		case !l.Voided:
			result, trackingNo = foundLive, l.TrackingNo
		case result != foundLive:
			result, trackingNo = foundVoided, l.TrackingNo
			fallthrough
		default:
			voided = append(voided, l)
		}
	}
	err := w.txn.InPlainTx(context.WithoutCancel(ctx), func(ctx context.Context, tx pgx.Tx) error {
		// Once a question has expired, its order may have bought the label that was found.
		var matched bool
		if err := tx.QueryRow(ctx, `
			UPDATE recovery_checks SET tracking_no = $3, result = CASE WHEN $4 AND expires_at <= clock_timestamp() THEN 'unknown' ELSE $2 END
			WHERE check_id = $1 AND result IS NULL
			RETURNING $4 AND result IN ('live', 'voided')`, c.id, result, carrier.Sanitise(trackingNo), c.question,
		).Scan(&matched); err != nil && !errors.Is(err, pgx.ErrNoRows) {
			return err
		}
		if matched {
			if err := recoverMatch(ctx, tx, c.id); err != nil {
				return err
			}
		}
		if err := fault.Point(ctx, "check", "result_written"); err != nil {
			return err
		}
		return void.Adopt(ctx, tx, w.river, c.carrier, voided)
	})
	if err != nil {
		return fmt.Errorf("storing the check of reference %s: %w", c.query.Reference, err)
	}
	return nil
}
