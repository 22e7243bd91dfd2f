// Package monitor makes failures of background work visible. A gauge disappears when it is not refreshed, a periodic task
// exports how overdue it is, and the log reports changes of state instead of every failure. A different cause is logged at once.
// Tasks that fail together share a reminder, which lists them in failing_tasks.
//
// A timestamp beside a stale gauge would protect only the queries that read the timestamp, and NaN would spoil a sum over processes.
package monitor

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// maxAge covers the longest pause between two refreshes of a gauge, which is 45 seconds, and a failover.
const maxAge = 90 * time.Second

// now uses the real clock, as Prometheus and the log do.
func now() time.Time { return time.Now() } //nolint:forbidigo // Tests use package synctest.

// Gauge holds values that are measured periodically. It exports nothing before the first measurement, or once the
// latest is older than maxAge, because an old value would look healthy.
type Gauge struct {
	*prometheus.GaugeVec

	refreshed atomic.Pointer[time.Time]
}

// NewGauge returns a gauge, and registers it unless the registry is nil.
func NewGauge(registry prometheus.Registerer, name, help string, labels ...string) *Gauge {
	g := &Gauge{GaugeVec: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)} //nolint:forbidigo // This is the wrapper.
	if registry != nil {
		registry.MustRegister(g)
	}
	return g
}

// Set records a measurement. It refreshes all of the gauge's series, so measure them together.
func (g *Gauge) Set(value float64, labels ...string) {
	g.WithLabelValues(labels...).Set(value)
	g.refreshed.Store(new(now()))
}

// SetBool records 1 for true, and 0 for false.
func (g *Gauge) SetBool(value bool, labels ...string) {
	if value {
		g.Set(1, labels...)
	} else {
		g.Set(0, labels...)
	}
}

// Collect implements [prometheus.Collector].
func (g *Gauge) Collect(out chan<- prometheus.Metric) {
	if at := g.refreshed.Load(); at != nil && now().Sub(*at) <= maxAge {
		g.GaugeVec.Collect(out)
	}
}
