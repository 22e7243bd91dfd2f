package accountstate

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/internal/txn"
)

// The request limit is a shared schedule of evenly spaced slots. A job starts only if its first slot
// is near. Its further requests always get a slot, so that a purchase is never abandoned half-way.

const (
	// noHorizon accepts a slot however far ahead it is.
	noHorizon = 24 * time.Hour

	// maxRequestWait bounds the delay of a request within a job. A request that is sent before its slot
	// still uses the slot, which delays later jobs and keeps the average rate.
	maxRequestWait = 5 * time.Second
)

// Admit waits for a request slot if one is free within the horizon. The returned context lets the
// job's first request use that slot and paces the others. Without a slot, postpone is positive.
func (t *Tracker) Admit(ctx context.Context, horizon time.Duration) (limited context.Context, postpone time.Duration, err error) {
	if t.cfg.RequestsPerMinute <= 0 {
		return ctx, 0, nil
	}
	wait, ok, err := t.reserve(ctx, horizon)
	if !ok {
		return ctx, t.ratePacer.Delay(horizon), err
	}
	var used atomic.Bool
	return carrier.WithRequestLimiter(ctx, func(ctx context.Context) error {
		if !used.Swap(true) {
			return nil
		}
		return t.pace(ctx)
	}), 0, sleep(ctx, wait)
}

func (t *Tracker) pace(ctx context.Context) error {
	limit := maxRequestWait
	if deadline, ok := ctx.Deadline(); ok {
		// Waiting must not use up the call's timeout, which would leave its outcome unknown.
		limit = min(limit, time.Until(deadline)/4) //nolint:forbidigo // Context deadlines use the real clock.
	}
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	wait, ok, _ := t.reserve(waiting, noHorizon)
	if !ok {
		wait = limit
	}
	_ = sleep(waiting, wait) // Reaching the limit is not an error.
	return ctx.Err()
}

// reserve takes the next slot and returns the time until it begins.
func (t *Tracker) reserve(ctx context.Context, horizon time.Duration) (wait time.Duration, ok bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	err = t.store.DB.QueryRow(ctx, `
		INSERT INTO carrier_request_slots AS s (carrier, last_at) VALUES ($1, clock_timestamp())
		ON CONFLICT (carrier) DO UPDATE SET last_at = greatest(s.last_at + make_interval(secs => $2), clock_timestamp())
		WHERE s.last_at + make_interval(secs => $2) <= clock_timestamp() + make_interval(secs => $3)
		RETURNING last_at - clock_timestamp()`, t.cfg.Name, 60/t.cfg.RequestsPerMinute, horizon.Seconds()).Scan(&wait)
	if errors.Is(err, pgx.ErrNoRows) {
		return 0, false, nil
	}
	return wait, err == nil, txn.ReadError("request slot", err)
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
