package store

import (
	"context"
	"math"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/client_golang/prometheus"

	"waybill/carrier"
	"waybill/internal/connlimit"
)

var (
	lastSuccess = prometheus.NewDesc("waybill_reconcile_last_success_timestamp_seconds",
		"When reconciliation last finished with all inputs read; 0 if it never has.", []string{"carrier"}, nil)
	openFindings = prometheus.NewDesc("waybill_reconcile_open_findings",
		"Findings that need review.", []string{"carrier", "currency"}, nil)
	openAmount = prometheus.NewDesc("waybill_reconcile_open_amount",
		"Amount overbilled in findings that need review, in major units.", []string{"carrier", "currency"}, nil)
	nextDeadline = prometheus.NewDesc("waybill_reconcile_dispute_deadline_timestamp_seconds",
		"Earliest dispute deadline of the findings that need review.", []string{"carrier", "currency"}, nil)
	metricsUp = prometheus.NewDesc("waybill_reconcile_metrics_up",
		"1 if the reconciliation metrics could be read from the database.", nil, nil)
)

// Collector returns reconciliation's metrics, read from the database on each scrape. A long-running
// service exports them, so that they also show a timer that has stopped.
func (s *Store) Collector() prometheus.Collector { return collector{s} }

type collector struct{ store *Store }

// Describe implements [prometheus.Collector].
func (collector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{lastSuccess, openFindings, openAmount, nextDeadline, metricsUp} {
		out <- d
	}
}

// Collect implements [prometheus.Collector]. A failure must not hide the service's other metrics.
func (c collector) Collect(out chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(connlimit.With(context.Background(), connlimit.Slow, "metrics"), 2*time.Second) //nolint:forbidigo // A scrape has no context.
	defer cancel()
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	var name string
	var at float64
	rows, _ := c.store.db.Query(ctx, `
		SELECT carrier, coalesce(extract(epoch FROM max(finished_at) FILTER (WHERE exit_status <= 1)), 0)::float8
		FROM reconcile_log GROUP BY 1`)
	_, logErr := pgx.ForEachRow(rows, []any{&name, &at}, func() error {
		gauge(lastSuccess, at, name)
		return nil
	})
	exposures, err := c.store.Exposures(ctx)
	for _, e := range exposures {
		gauge(openFindings, float64(e.Findings), e.Carrier, e.Currency)
		gauge(openAmount, float64(e.Cents)/math.Pow10(carrier.Decimals(e.Currency)), e.Carrier, e.Currency)
		if e.Deadline != 0 {
			gauge(nextDeadline, float64(e.Deadline.Start(time.UTC).Unix()), e.Carrier, e.Currency)
		}
	}
	if err != nil || logErr != nil {
		gauge(metricsUp, 0)
		return
	}
	gauge(metricsUp, 1)
}
