// Package dbwatch exports metrics about conditions of the Postgres server that endanger purchases. They can
// arise at any time after "waybill doctor" has passed.
package dbwatch

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
)

var (
	unsafeSetting = prometheus.NewDesc("waybill_db_unsafe_setting",
		"1 if fsync, full_page_writes or synchronous_commit is off for this process, and the storage does not make up for it.", []string{"setting"}, nil)
	asyncStandby = prometheus.NewDesc("waybill_db_asynchronous_standby",
		"1 if the database has a standby and commits wait for none.", nil, nil)
	clockSteps = prometheus.NewDesc("waybill_db_clock_steps_total",
		"Jumps of the database server's clock between two scrapes.", nil, nil)
	oldestTransaction = prometheus.NewDesc("waybill_db_oldest_transaction_age",
		"Transactions begun since the oldest snapshot that a session, a prepared transaction, a replication slot or a standby holds.", nil, nil)
	invalidIndexes = prometheus.NewDesc("waybill_db_invalid_indexes",
		"Invalid indexes that interrupted builds have left on Waybill's tables.", nil, nil)
)

// timeout keeps a slow database from delaying the process's other metrics.
const timeout = time.Second

// AsynchronousStandby is an SQL condition that is true if the server has a standby and commits wait for none.
// A physical standby's sender has no database, unlike a logical subscriber's.
const AsynchronousStandby = `(
	EXISTS (SELECT FROM pg_stat_replication JOIN pg_stat_activity USING (pid) WHERE datid IS NULL) AND NOT (
		current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') IN ('on', 'remote_apply')
	))`

// stateSQL needs no special privileges. Storage that is declared synchronous does the work of fsync, full_page_writes
// and a synchronous standby.
const stateSQL = `
	SELECT clock_timestamp(),
		(
			SELECT jsonb_object_agg(name, current_setting(name) = 'off' AND (name = 'synchronous_commit' OR NOT declared))
			FROM unnest('{fsync,full_page_writes,synchronous_commit}'::text[]) AS name
		),
		NOT declared AND ` + AsynchronousStandby + `,
		(SELECT age FROM (` + oldestSnapshotSQL + `) AS oldest),
		cardinality(` + invalidIndexesSQL + `)
	FROM (SELECT EXISTS (SELECT FROM database_lineage WHERE synchronous_storage)) AS storage (declared)`

// Collector reads the server's state on each scrape, through the pool that the process works with.
type Collector struct {
	db    *pgxpool.Pool
	now   func() time.Time
	clock clockWatch
}

// New returns a collector. The times that now returns should have a monotonic reading, as those of time.Now do.
func New(db *pgxpool.Pool, now func() time.Time) *Collector { return &Collector{db: db, now: now} }

// Describe implements [prometheus.Collector].
func (*Collector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{unsafeSetting, asyncStandby, clockSteps, oldestTransaction, invalidIndexes} {
		out <- d
	}
}

// Collect implements [prometheus.Collector]. While the database is unreachable, it omits the gauges.
func (c *Collector) Collect(out chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout) //nolint:forbidigo // A scrape has no context.
	defer cancel()
	var off map[string]bool
	var async bool
	var age, invalid int64
	read := reading{sent: c.now()}
	if err := c.db.QueryRow(ctx, stateSQL).Scan(&read.server, &off, &async, &age, &invalid); err == nil {
		read.received = c.now()
		c.clock.observe(read)
		for name, isOff := range off {
			out <- flag(unsafeSetting, isOff, name)
		}
		out <- flag(asyncStandby, async)
		out <- prometheus.MustNewConstMetric(oldestTransaction, prometheus.GaugeValue, float64(age))
		out <- prometheus.MustNewConstMetric(invalidIndexes, prometheus.GaugeValue, float64(invalid))
	}
	out <- prometheus.MustNewConstMetric(clockSteps, prometheus.CounterValue, float64(c.clock.steps.Load()))
}

func flag(d *prometheus.Desc, set bool, labels ...string) prometheus.Metric {
	value := 0.0
	if set {
		value = 1
	}
	return prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
}
