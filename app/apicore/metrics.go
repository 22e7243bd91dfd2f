package apicore

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Metrics are those of requests; what happens to intents is counted where it happens, in outbox.
type Metrics struct {
	Requests *prometheus.CounterVec
	Accept   prometheus.Histogram

	VoidDownloads prometheus.Counter
}

func newMetrics(reg prometheus.Registerer) *Metrics {
	with := promauto.With(reg)
	return &Metrics{
		Requests: with.NewCounterVec(prometheus.CounterOpts{
			Name: "waybill_requests_total",
			Help: "HTTP requests and gRPC calls, by HTTP status code and route; 499 is a client that hung up.",
		}, []string{"code", "route"}),
		Accept: with.NewHistogram(prometheus.HistogramOpts{
			Name: "waybill_accept_seconds",
			Help: "Time to commit an order or find its existing intent.",
			// Fine around a group commit, coarse up to the patience of a client.
			Buckets: []float64{.001, .002, .005, .01, .02, .05, .1, .2, .5, 1, 2, 5, 10},
		}),
		VoidDownloads: with.NewCounter(prometheus.CounterOpts{
			Name: "waybill_void_label_downloads_total",
			Help: "Downloads of labels that are void or being voided.",
		}),
	}
}
