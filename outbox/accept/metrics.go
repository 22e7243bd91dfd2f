package accept

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Metrics count repeats and conflicts.
type Metrics struct {
	Replays, ParcelConflicts, LateRepeats, CallerMismatches, FirstSentConflicts prometheus.Counter
}

// NewMetrics registers the metrics.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	counter := func(name, help string) prometheus.Counter {
		return promauto.With(reg).NewCounter(prometheus.CounterOpts{Name: name, Help: help})
	}
	return &Metrics{
		Replays: counter("waybill_replays_total", "Saved responses that were sent again."),
		ParcelConflicts: counter("waybill_parcel_conflicts_total",
			"Orders for a parcel that has an intent under another key. A caller may be generating a new key per retry."),
		LateRepeats: counter("waybill_late_repeats_total",
			"Requests whose idempotency key had been purged, with the same or a different body."),
		CallerMismatches: counter("waybill_replay_caller_mismatch_total", "Keys that led to another caller's intent. Must stay 0."),
		FirstSentConflicts: counter("waybill_first_sent_conflicts_total",
			"Requests whose first_sent_at was proved wrong. A caller may be sending the current time with every retry."),
	}
}

func (m *Metrics) count(a Answer) {
	if a.Kind == Final {
		m.Replays.Inc()
	}
	if a.Late || a.lateReuse {
		m.LateRepeats.Inc()
	}
	if a.Kind == ParcelLabelled || a.OtherKey {
		m.ParcelConflicts.Inc()
	}
	if a.mismatch {
		m.CallerMismatches.Inc()
	}
}
