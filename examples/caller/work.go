package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"

	"waybill/client"
)

const (
	// buyTimeout is short, so that orders which wait for a carrier do not occupy all workers.
	buyTimeout = 5 * time.Second

	// snooze is the time until an unfinished order is sent again.
	snooze = 10 * time.Second
)

// orderLabelArgs holds only an id, because job arguments show up in dashboards and outlive an erased address.
type orderLabelArgs struct {
	RequestID int64 `json:"request_id"`
}

func (orderLabelArgs) Kind() string { return "order_label" }

// InsertOpts sets the highest limit that River can store, because a discarded job would leave a paid label unrecorded.
func (orderLabelArgs) InsertOpts() river.InsertOpts {
	return river.InsertOpts{MaxAttempts: math.MaxInt16}
}

// work runs the jobs until ctx ends. Any number of processes may run it.
func work(ctx context.Context, db *pgxpool.Pool) error {
	waybill, err := client.New(client.Config{URL: os.Getenv("WAYBILL_URL"), APIKey: os.Getenv("WAYBILL_API_KEY")})
	if err != nil {
		return err
	}
	workers := river.NewWorkers()
	river.AddWorker(workers, &labelWorker{db: db, waybill: waybill})
	jobs, err := river.NewClient(riverpgxv5.New(db), &river.Config{
		Schema:               jobSchema,
		Workers:              workers,
		Queues:               map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: 50}},
		JobTimeout:           30 * time.Second,
		RescueStuckJobsAfter: time.Minute, // By default, the jobs of a killed process wait for an hour.
		SoftStopTimeout:      2 * buyTimeout,
	})
	if err != nil {
		return err
	}
	if err := jobs.Start(ctx); err != nil {
		return err
	}
	<-jobs.Stopped()
	return nil
}

type labelWorker struct {
	river.WorkerDefaults[orderLabelArgs]

	db      *pgxpool.Pool
	waybill *client.Client
}

// Work sends the stored order and records its result. It may run any number of times, even concurrently.
func (w *labelWorker) Work(ctx context.Context, job *river.Job[orderLabelArgs]) error {
	id := job.Args.RequestID
	var order client.LabelRequest
	err := w.db.QueryRow(ctx, `SELECT body FROM label_requests WHERE request_id = $1 AND state = 'pending'`, id).Scan(&order)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil // An earlier attempt has stored the result.
	} else if err != nil {
		return fmt.Errorf("reading label request %d: %w", id, err)
	}

	buyCtx, cancel := context.WithTimeout(ctx, buyTimeout)
	defer cancel()
	label, err := w.waybill.Buy(buyCtx, order)
	switch {
	case err == nil:
		return w.store(ctx, id, result{state: "purchased", labelID: &label.LabelID, trackingNo: &label.TrackingNo})
	case errors.Is(err, client.ErrRefused):
		return w.store(ctx, id, result{state: refusedState(err), problem: new(err.Error())})
	default:
		// Waybill may have bought the label, or may still buy it. Snoozing does not use up an attempt.
		slog.InfoContext(ctx, "no result yet", "request_id", id, "reason", err)
		return river.JobSnooze(snooze)
	}
}

// refusedState classifies a refusal by what the warehouse can do next.
func refusedState(err error) string {
	switch {
	case errors.Is(err, client.CarrierRejected), errors.Is(err, client.CarrierUnavailable):
		return "rejected" // The order ended without a label. Request the next version.
	case errors.Is(err, client.InvalidRequest), errors.Is(err, client.BodyTooLarge):
		return "invalid" // Waybill stored nothing. Correct the order, and request the same version.
	default:
		return "needs_review" // The parcel may already have a label, for example from another program.
	}
}

type result struct {
	state                        string
	labelID, trackingNo, problem *string
}

// store records the result of a pending request. If another worker has already done so, it changes nothing.
func (w *labelWorker) store(ctx context.Context, id int64, r result) error {
	_, err := w.db.Exec(ctx, `
		UPDATE label_requests SET state = $2, label_id = $3, tracking_no = $4, problem = $5
		WHERE request_id = $1 AND state = 'pending'`, id, r.state, r.labelID, r.trackingNo, r.problem)
	return err
}
