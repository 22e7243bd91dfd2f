package outbox

import (
	"maps"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"waybill/internal/monitor"
	"waybill/outbox/accept"
	"waybill/outbox/maintenance"
	"waybill/outbox/purchase"
)

// Metrics are the outbox's Prometheus metrics. docs/reference.md describes them.
type Metrics struct {
	with promauto.Factory

	accept      *accept.Metrics
	purchase    *purchase.Metrics
	maintenance *maintenance.Metrics
	batchSize   *prometheus.HistogramVec

	documentFallbacks                        prometheus.Counter
	lostCommits, breakerOpen, serviceRefused *monitor.Gauge
}

// NewMetrics registers the outbox's metrics.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	with := promauto.With(reg)
	return &Metrics{
		with: with, accept: accept.NewMetrics(reg), purchase: purchase.NewMetrics(reg), maintenance: maintenance.NewMetrics(reg),
		batchSize: with.NewHistogramVec(prometheus.HistogramOpts{
			Name: "waybill_batch_size", Help: "Items in one group commit, by step.", Buckets: prometheus.ExponentialBuckets(1, 2, 9),
		}, []string{"step"}),
		documentFallbacks: with.NewCounter(prometheus.CounterOpts{
			Name: "waybill_document_fallbacks_total", Help: "Labels whose documents went to Postgres because object storage failed.",
		}),
		lostCommits: monitor.NewGauge(reg, "waybill_lost_commits", "1 while purchases wait because the database may have lost commits."),
		breakerOpen: monitor.NewGauge(reg, "waybill_breaker_open",
			"1 while the carrier is down: its purchases keep failing or it is over its doubt budget.", "carrier"),
		serviceRefused: monitor.NewGauge(reg, "waybill_service_refused", "1 while the carrier refuses the account for one of its services.", "carrier"),
	}
}

// watch registers the gauges that are read from an Outbox at each scrape.
func (m *Metrics) watch(o *Outbox) {
	gauge := func(name, help string, labels prometheus.Labels, read func() int) {
		m.with.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: labels}, func() float64 { return float64(read()) })
	}
	gauge("waybill_accepts_under_way", "Submissions that wait for their commit.", nil,
		func() int { waiting, _ := o.Orders.Admission.Occupancy(); return waiting })
	gauge("waybill_accepts_room", "Submissions that may wait for their commit; one caller alone may have half as many.", nil,
		func() int { _, room := o.Orders.Admission.Occupancy(); return room })
	depths := map[string]func() int{"accept": o.Orders.QueueDepth, routeStep: o.Purchases.QueueDepth, "answer": o.Waiter.QueueDepth}
	maps.Copy(depths, o.intents.QueueDepths())
	for step, depth := range depths {
		gauge("waybill_queue_depth", "Items waiting for a group commit, by step.", prometheus.Labels{"step": step}, depth)
	}
}

// routeStep is the released name, in metrics, of the step in which jobs ask the dispatcher.
const routeStep = "admit"
