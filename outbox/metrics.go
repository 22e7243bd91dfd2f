package outbox

import (
	"github.com/prometheus/client_golang/prometheus"

	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/maintenance"
)

// Metrics are the signs an operator reads; see docs/reference.md for what each one means.
type Metrics struct {
	reg prometheus.Registerer

	batchSize        *prometheus.HistogramVec
	replays          prometheus.Counter
	parcelConflicts  prometheus.Counter
	lateRepeats      prometheus.Counter
	callerMismatches prometheus.Counter
	takeovers        prometheus.Counter
	lostLeases       prometheus.Counter
	sweptKeys        prometheus.Counter
	rungJobs         prometheus.Counter
	intentToLabel    prometheus.Histogram
	carrierCalls     *prometheus.HistogramVec
	ended            *prometheus.CounterVec
	warnings         *prometheus.CounterVec
	fallbacks        prometheus.Counter
	gauges           *maintenance.Gauges
}

// NewMetrics registers the outbox's metrics.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	m := &Metrics{
		reg: reg,
		batchSize: histogramVec("waybill_batch_size", "Items in one group commit, by step.",
			prometheus.ExponentialBuckets(1, 2, 9), "step"),
		replays: counter("waybill_replays_total",
			"Saved responses that were sent again."),
		parcelConflicts: counter("waybill_parcel_conflicts_total",
			"Orders for a parcel that has an intent under another key. A caller may be generating a new key per retry."),
		lateRepeats: counter("waybill_late_repeats_total",
			"Requests whose idempotency key had been purged, with the same or a different body."),
		callerMismatches: counter("waybill_replay_caller_mismatch_total",
			"Keys that led to another caller's intent. Must stay 0."),
		takeovers: counter("waybill_takeovers_total",
			"Claims over an expired lease: an attempt died, or outlasted its lease."),
		lostLeases: counter("waybill_lost_leases_total",
			"Attempts that finished after their lease had ended."),
		sweptKeys: counter("waybill_swept_keys_total", "Expired idempotency keys deleted."),
		rungJobs: counter("waybill_rung_jobs_total",
			"Jobs inserted or revived for work that had no live job."),
		intentToLabel: histogram("waybill_intent_to_label_seconds",
			"From accepting an intent to its label."),
		carrierCalls: histogramVec("waybill_carrier_call_seconds",
			"Time of one carrier call, by carrier and outcome.",
			latencyBuckets, "carrier", "outcome"),
		ended: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "waybill_intents_ended_total", Help: "Intents that a worker's attempt ended, by carrier, state and end reason.",
		}, []string{"carrier", "state", "reason"}),
		warnings: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "waybill_label_warnings_total", Help: "Labels that lack something that was ordered, by carrier and warning.",
		}, []string{"carrier", "warning"}),
		fallbacks: counter("waybill_document_fallbacks_total", "Labels whose documents went to Postgres because object storage failed."),
		gauges:    maintenance.NewGauges(reg),
	}
	reg.MustRegister(m.batchSize, m.replays, m.parcelConflicts, m.lateRepeats, m.callerMismatches,
		m.takeovers, m.lostLeases, m.sweptKeys, m.rungJobs, m.intentToLabel, m.carrierCalls, m.ended, m.warnings, m.fallbacks)
	return m
}

// latencyBuckets reach from a local answer to a carrier's timeout.
var latencyBuckets = []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 20, 30, 60}

func counter(name, help string) prometheus.Counter {
	return prometheus.NewCounter(prometheus.CounterOpts{Name: name, Help: help})
}

func histogram(name, help string) prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{Name: name, Help: help, Buckets: latencyBuckets})
}

func histogramVec(name, help string, buckets []float64, labels ...string) *prometheus.HistogramVec {
	return prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets}, labels)
}

// watchAdmission shows how many submissions are under way, and how many may be.
func (m *Metrics) watchAdmission(a *admission.Controller) {
	m.reg.MustRegister(
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "waybill_accepts_under_way",
			Help: "Submissions that wait for their commit.",
		}, func() float64 { n, _ := a.Occupancy(); return float64(n) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "waybill_accepts_room",
			Help: "Submissions that may wait for their commit; one caller alone may have half as many.",
		}, func() float64 { _, room := a.Occupancy(); return float64(room) }),
	)
}

// watchQueues shows how many items wait for each group commit.
func (m *Metrics) watchQueues(depths map[string]func() int) {
	for step, depth := range depths {
		m.reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name:        "waybill_queue_depth",
			Help:        "Items waiting for a group commit, by step.",
			ConstLabels: prometheus.Labels{"step": step},
		}, func() float64 { return float64(depth()) }))
	}
}
