package worker

import (
	"context"
	"time"

	"go.uber.org/zap"

	"waybill/internal/connlimit"
	"waybill/internal/loop"
	"waybill/internal/position"
)

// maxSlowRest limits the pause after a slow run, because that run may only have waited for the database to return.
const maxSlowRest = 15 * time.Second

// pace sets the pause between two runs of a task.
type pace struct {
	every   time.Duration // the shortest pause
	backoff time.Duration // see [monitor.Tasks]

	// class is Short for a task that orders wait for, so that it does not queue behind gauges and sweeps.
	class connlimit.Class

	// A slow task pauses for rest times as long as it took.
	rest int

	// rows is set for a task that reads all waiting work, or past all that has finished since an old snapshot began. The task
	// rests as long as any scan of so many rows: see [position.Rest]. They are counted again throughout the rest, so that
	// a task does not run into a backlog that has built up since its last run.
	rows func() int
}

// after returns the pause after a run that took the given time.
func (p pace) after(took time.Duration) time.Duration {
	return max(p.every, min(time.Duration(p.rest)*took, maxSlowRest))
}

// rested reports whether a rest of the given length is enough for the rows that the task would read now.
func (p pace) rested(rest time.Duration) bool {
	return p.rows == nil || rest >= position.Rest(p.rows())
}

// paced returns a step that runs a task once it has rested. The jitter keeps workers that start together from staying in step.
func (w *worker) paced(logger *zap.Logger, p pace, task func(context.Context) error) func(context.Context) (time.Duration, error) {
	jitter := loop.Jitter{Below: 0.125, Above: 0.125}
	var succeeded time.Time
	return func(ctx context.Context) (time.Duration, error) {
		began := w.now()
		if !p.rested(began.Sub(succeeded)) {
			return time.Second, nil
		}
		if err := task(ctx); err != nil {
			succeeded = time.Time{} // A rest would be reported as a success.
			return jitter.Apply(p.every), err
		}
		succeeded = w.now()
		logger.Debug("housekeeping has run", zap.Duration("took", succeeded.Sub(began)))
		return jitter.Apply(p.after(succeeded.Sub(began))), nil
	}
}
