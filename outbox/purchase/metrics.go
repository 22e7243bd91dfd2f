package purchase

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Metrics describe attempts and their results.
type Metrics struct {
	Takeovers, Fenced prometheus.Counter
	Ended, Warnings   *prometheus.CounterVec
	Unstored          *prometheus.CounterVec
	IntentToLabel     prometheus.Histogram
	CarrierCalls      *prometheus.HistogramVec
}

// NewMetrics registers the metrics.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	// The buckets reach from a local response to a carrier's timeout.
	buckets := []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 20, 30, 60}
	with := promauto.With(reg)
	return &Metrics{
		Takeovers: with.NewCounter(prometheus.CounterOpts{
			Name: "waybill_takeovers_total", Help: "Claims over an expired lease: an attempt died, or outlasted its lease.",
		}),
		Fenced: with.NewCounter(prometheus.CounterOpts{
			Name: "waybill_lost_leases_total", Help: "Attempts that finished after their lease had ended.",
		}),
		Ended: with.NewCounterVec(prometheus.CounterOpts{
			Name: "waybill_intents_ended_total", Help: "Intents that a worker's attempt ended, by carrier, state and end reason.",
		}, []string{"carrier", "state", "reason"}),
		Warnings: with.NewCounterVec(prometheus.CounterOpts{
			Name: "waybill_label_warnings_total", Help: "Labels that lack something that was ordered, by carrier and warning.",
		}, []string{"carrier", "warning"}),
		Unstored: with.NewCounterVec(prometheus.CounterOpts{
			Name: "waybill_unstored_labels_total", Help: "Labels that were bought and could not be stored, by carrier.",
		}, []string{"carrier"}),
		IntentToLabel: with.NewHistogram(prometheus.HistogramOpts{
			Name: "waybill_intent_to_label_seconds", Help: "From accepting an intent to its label.", Buckets: buckets,
		}),
		CarrierCalls: with.NewHistogramVec(prometheus.HistogramOpts{
			Name: "waybill_carrier_call_seconds", Help: "Time of one carrier call, by carrier and outcome.", Buckets: buckets,
		}, []string{"carrier", "outcome"}),
	}
}
