package worker

import (
	"context"
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"waybill/internal/loop"
	"waybill/internal/monitor"
	"waybill/storage/archive"
	"waybill/storage/archive/archiver"
)

// archiveEvery is the time between runs. Each leaves a file that is not full.
const archiveEvery = time.Hour

// archiving runs the archiver in the background.
type archiving struct {
	archiver *archiver.Archiver
	yielding func() bool
	now      func() time.Time

	archived *prometheus.CounterVec
	failing  *monitor.Gauge
}

// newArchiving returns nil if archiving is off.
func (w *worker) newArchiving(getenv func(string) string) (*archiving, error) {
	if w.settings.History.Period() == 0 {
		return nil, nil
	}
	a := &archiving{
		yielding: func() bool { return w.outbox.Yielding() }, now: w.now,
		archived: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "waybill_archived_rows_total", Help: "Rows that this worker moved to the archive, by dataset.",
		}, []string{"dataset"}),
		failing: monitor.NewGauge(w.registry, "waybill_archive_failing", "1 if this worker's latest attempt to archive failed."),
	}
	a.archived.WithLabelValues(string(archive.Orders))
	a.archived.WithLabelValues(string(archive.InvoiceLines))
	w.registry.MustRegister(a.archived)
	var err error
	a.archiver, err = archiver.New(w.pool, w.settings.History, getenv)
	return a, err
}

func (a *archiving) run(ctx context.Context) error {
	due, err := a.archiver.Due(ctx, archiveEvery)
	if due {
		runBegan := a.now()
		began := runBegan
		err = a.archiver.Run(ctx, func(p archiver.Progress) error {
			a.failing.Set(0)
			a.archived.WithLabelValues(string(p.Dataset)).Add(float64(p.Archived))
			defer func() { began = a.now() }()
			rest := archiveRest(a.now().Sub(began), began.Sub(runBegan), a.yielding())
			monitor.Progress(ctx, rest)
			return loop.Sleep(ctx, rest)
		})
	}
	if err == nil || errors.Is(err, archiver.ErrSuspended) {
		a.failing.Set(0)
		return nil
	}
	a.failing.Set(1)
	return err
}

// archiveRest returns the pause after a transaction. A run begins with half of one connection's time. The longer it has been
// running, the further it is behind, so its pauses shrink to nothing by the time that the next run would be due.
// While accepting is slow, it gets 10% of the time.
func archiveRest(took, running time.Duration, yielding bool) time.Duration {
	factor := max(0, 1-running.Seconds()/archiveEvery.Seconds())
	if yielding {
		factor = 9
	}
	return min(time.Duration(factor*float64(took)), time.Minute)
}
