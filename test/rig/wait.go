package rig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"waybill/internal/loop"
)

// Patience is how long a wait lasts without progress, by default.
const Patience = 2 * time.Minute

// ErrStalled ends a wait that has stopped making progress.
var ErrStalled = errors.New("no progress")

// Wait polls for the work of other processes. The zero value polls every 50 ms, with the default Patience.
type Wait struct{ Interval, Patience time.Duration }

// Drain waits until no work remains. Only a new minimum counts as progress, so work that is retried forever still
// ends the wait.
//
//nolint:forbidigo // Real processes run on the real clock.
func (w Wait) Drain(ctx context.Context, what string, remaining func() (int, error)) error {
	patience, least, progress := cmp.Or(w.Patience, Patience), math.MaxInt, time.Now()
	for {
		n, err := remaining()
		switch {
		case err != nil || n <= 0:
			return err
		case n < least:
			least, progress = n, time.Now()
		case time.Since(progress) > patience:
			return fmt.Errorf("waiting until %s: %w for %s, with %d remaining", what, ErrStalled, patience, n)
		}
		if err := loop.Sleep(ctx, cmp.Or(w.Interval, 50*time.Millisecond)); err != nil {
			return err
		}
	}
}

// Until waits for a single event. Use Drain for work that can be counted.
func (w Wait) Until(ctx context.Context, what string, holds func() (bool, error)) error {
	return w.Drain(ctx, what, func() (int, error) {
		if done, err := holds(); done || err != nil {
			return 0, err
		}
		return 1, nil
	})
}
