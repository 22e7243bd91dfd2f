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
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/labeljob"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/query"
	"waybill/outbox/void"
)

// Checker works the jobs that look up one version of a parcel at one account. Any number may run at once.
type Checker struct {
	river.WorkerDefaults[jobs.CheckLabel]

	txn   txn.Runner
	river *river.Client[pgx.Tx]
	cfg   labeljob.Config
}

// NewChecker returns a Checker that enqueues webhook deliveries with client.
func NewChecker(runner txn.Runner, client *river.Client[pgx.Tx], cfg labeljob.Config) *Checker {
	return &Checker{txn: runner, river: client, cfg: cfg}
}

// NextRetry backs off exponentially, up to ten minutes.
func (w *Checker) NextRetry(job *river.Job[jobs.CheckLabel]) time.Time {
	return w.cfg.RetryAt(labeljob.Attempt(job.JobRow, job.Args.Resumed), 10*time.Minute)
}

// openCheck is a check without a result.
type openCheck struct {
	sought

	id                       uuid.UUID
	carrier, account, caller string
	dueAt                    time.Time
	left                     time.Duration

	// yields is true for a brief check of an overlapping label, which must not use up the time of the likelier checks.
	yields bool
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

// Work performs one lookup and stores its result. A failed lookup is repeated until the check expires.
func (w *Checker) Work(ctx context.Context, job *river.Job[jobs.CheckLabel]) error {
	c, err := w.load(ctx, job.Args.CheckID)
	switch {
	case err != nil || c == nil:
		return err
	case c.left <= 0:
		return w.save(ctx, c, Answer{result: unknown})
	}
	ctx, permit, err := w.cfg.Permit(ctx, labeljob.Request{
		Job: job.JobRow, Resumed: job.Args.Resumed, Kind: job.Args.Kind(), ID: c.id, Carrier: c.carrier, Account: c.account,
		Class: c.class(), Caller: c.caller, Since: c.dueAt, Patience: min(c.left, labeljob.Recheck),
	})
	if errors.Is(err, labeljob.ErrBusy) {
		return w.save(ctx, c, Answer{result: unknown})
	}
	if err != nil {
		return err
	}
	calling, cancel := context.WithTimeout(ctx, permit.Timeout)
	defer cancel()
	answer, err := c.ask(calling, permit.Carrier, permit.Observe)
	if err != nil && !errors.Is(err, carrier.ErrInconclusive) && !errors.Is(err, carrier.ErrNoLookup) && !errors.Is(err, carrier.ErrSearchRefused) {
		return fmt.Errorf("asking for reference %s: %s", c.query.Reference, carrier.Sanitise(err.Error()))
	}
	return w.save(ctx, c, answer)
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
		columns.Read("CASE WHEN c.reference = i.reference AND c.carrier = i.carrier THEN coalesce(i.remote_id, '') ELSE '' END", &c.query.RemoteID),
		columns.Read("least(i.created_at, i.first_called_at, "+sinceSQL+")", &c.query.Since),
		columns.Read("CASE WHEN c.reference = i.reference THEN coalesce("+failover.RequestSQL("c.carrier")+", i.request::text) END", &request),
		columns.Read("c.due_at", &c.dueAt),
		columns.Read("c.expires_at - now()", &c.left),
		columns.Read("(c.label_version >= i.label_version OR c.parcel_no IS NOT NULL) AND i.finished_at IS NULL", &c.awaited),
		columns.Read("c.parcel_no IS NOT NULL AND c.brief", &c.yields),
		columns.Read("greatest(1, i.parcel_no - c.parcel_no + 1)", &c.reach),
	}
	err := selected.Scan(w.txn.DB.QueryRow(ctx, `
		SELECT `+selected.SQL()+`
		FROM recovery_checks AS c
		JOIN recoveries AS r USING (recovery_id)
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

// save stores the answer. A stored label that the carrier shows as void becomes void.
func (w *Checker) save(ctx context.Context, c *openCheck, answer Answer) error {
	err := w.txn.InPlainTx(context.WithoutCancel(ctx), func(ctx context.Context, tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `UPDATE recovery_checks SET result = $2, tracking_no = $3 WHERE check_id = $1 AND result IS NULL`,
			c.id, answer.result, answer.trackingNo); err != nil {
			return err
		}
		return void.Adopt(ctx, tx, w.river, c.carrier, answer.voided)
	})
	if err != nil {
		return fmt.Errorf("storing the check of reference %s: %w", c.query.Reference, err)
	}
	return nil
}
