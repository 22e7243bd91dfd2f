package worker

import (
	"context"
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"waybill/internal/operations/archive"
	"waybill/internal/operations/archive/archiver"
	"waybill/internal/platform/loop"
)

// archiveEvery is the time between runs. Each leaves a file that is not full.
const archiveEvery = time.Hour

// archiving runs the archiver in the background.
type archiving struct {
	archiver *archiver.Archiver
	yielding func() bool
	now      func() time.Time

	archived *prometheus.CounterVec
	failing  prometheus.Gauge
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
		failing: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "waybill_archive_failing", Help: "1 if this worker's latest attempt to archive failed.",
		}),
	}
	a.archived.WithLabelValues(string(archive.Orders))
	a.archived.WithLabelValues(string(archive.InvoiceLines))
	w.registry.MustRegister(a.archived, a.failing)
	var err error
	a.archiver, err = archiver.New(w.pool, w.settings.History, getenv)
	return a, err
}

func (a *archiving) run(ctx context.Context) error {
	due, err := a.archiver.Due(ctx, archiveEvery)
	if due {
		began := a.now()
		err = a.archiver.Run(ctx, func(p archiver.Progress) error {
			a.failing.Set(0)
			a.archived.WithLabelValues(string(p.Dataset)).Add(float64(p.Archived))
			defer func() { began = a.now() }()
			return a.rest(ctx, a.now().Sub(began))
		})
	}
	if err == nil || errors.Is(err, archiver.ErrSuspended) {
		a.failing.Set(0)
		return nil
	}
	a.failing.Set(1)
	return err
}

// rest keeps archiving to half of one connection's time, and to a tenth while accepting is slow.
func (a *archiving) rest(ctx context.Context, took time.Duration) error {
	if a.yielding() {
		took *= 9
	}
	return loop.Sleep(ctx, min(took, time.Minute))
}
