package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"waybill/internal/platform/loop"
)

const (
	// statisticsLag is longer than the 10 s for which an idle Postgres backend keeps its row counts to itself.
	statisticsLag = 12 * time.Second

	scrapeInterval = 15 * time.Second
)

// writes compares the rows written per label behind a request limit at two sizes of backlog.
func (r *run) writes() error {
	var perLabel [2]float64
	for i, backlog := range sized(r, []int{waveSize / 10, waveSize}, []int{waveSize / 10, waveSize / 8}) {
		accounts := []simulatedAccount{{name: "sim", settings: limitedAccount}}
		if err := r.inWarehouse(fmt.Sprint("dispatch-writes-", backlog), accounts, func(w *warehouse) (err error) {
			perLabel[i], err = w.writesPerLabel(backlog)
			return err
		}); err != nil {
			return err
		}
		r.report.add(figure{What: fmt.Sprintf("rows written per label with a backlog of %d", backlog), Value: perLabel[i]})
	}
	r.report.add(figure{What: "rows written per label, ratio", Value: perLabel[1] / perLabel[0], Below: 1.2})
	return nil
}

// writesPerLabel measures while the backlog drains. Accepting and parking an order happen once, and are left out.
func (w *warehouse) writesPerLabel(backlog int) (float64, error) {
	if err := w.orderBatches(backlog, groundOrder); err != nil {
		return 0, err
	}
	if err := w.awaitIntake(); err != nil {
		return 0, err
	}
	var rows [2]int64
	var labels [2]int
	for i, wait := range []time.Duration{sized(w.run, statisticsLag, 0), min(6*w.run.settings.Duration, time.Minute)} {
		if err := loop.Sleep(w.run.ctx, wait); err != nil {
			return 0, err
		}
		if err := w.await("a label is bought and its rows are counted", func() (bool, error) {
			labels[i], _ = w.carriers["sim"].charged()
			err := w.db.QueryRow(w.run.ctx, `SELECT sum(n_tup_ins + n_tup_upd + n_tup_del)::bigint FROM pg_stat_user_tables`).Scan(&rows[i])
			return i == 0 || labels[1] > labels[0] && rows[1] > rows[0], err
		}); err != nil {
			return 0, fmt.Errorf("counting written rows: %w", err)
		}
	}
	if labels[1] >= backlog {
		return 0, fmt.Errorf("the backlog of %d must drain throughout, but the labels went from %d to %d", backlog, labels[0], labels[1])
	}
	return float64(rows[1]-rows[0]) / float64(labels[1]-labels[0]), nil
}

// held measures the CPU time of the workers and Postgres on a paused account, without orders and with many.
func (r *run) held() error {
	return r.inWarehouse("dispatch-held", []simulatedAccount{{name: "sim", settings: limitedAccount}}, func(w *warehouse) error {
		if _, err := w.operate("accounts", "pause", "sim", "--actor=bench", "--why=benchmark"); err != nil {
			return err
		}
		idle, err := w.restingCPU(r.settings.Duration, 6*r.settings.Duration)
		if err != nil {
			return err
		}
		if err := w.orderBatches(r.settings.Held, groundOrder); err != nil {
			return err
		}
		if err := w.awaitIntake(); err != nil {
			return err
		}
		// Autovacuum starts within a minute of the intake, and is no cost of waiting. The window must include
		// the search for lost jobs, which rests for up to 125 s with 100,000 parked orders.
		holding, err := w.restingCPU(7*r.settings.Duration, 15*r.settings.Duration)
		if err != nil {
			return err
		}
		if labels, _ := w.carriers["sim"].charged(); labels > 0 {
			return fmt.Errorf("the paused account bought %d labels", labels)
		}
		r.report.add(
			figure{What: "CPU of workers and Postgres, idle", Value: idle, Unit: "% core"},
			figure{What: fmt.Sprintf("CPU of workers and Postgres, %d orders held", r.settings.Held), Value: holding, Unit: "% core"},
			figure{What: "CPU of the held orders, above idle", Value: holding - idle, Unit: "% core", Below: 2},
		)
		return nil
	})
}

// restingCPU lets the stack settle, then returns the percentage of a core that the workers and Postgres use.
// The workers' metrics are scraped meanwhile, as in production.
func (w *warehouse) restingCPU(settle, window time.Duration) (float64, error) {
	if err := loop.Sleep(w.run.ctx, settle); err != nil {
		return 0, err
	}
	err := w.awaitQuery("autovacuum has finished", `SELECT NOT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'autovacuum worker')`)
	before, beforeErr := w.serverCPU()
	if err := errors.Join(err, beforeErr); err != nil {
		return 0, err
	}
	began := time.Now()
	for left := window; left > 0; left -= scrapeInterval {
		for _, worker := range w.workers {
			if _, err := worker.metric(w.run.ctx, "waybill_document_fallbacks_total"); err != nil {
				return 0, err
			}
		}
		if err := loop.Sleep(w.run.ctx, min(left, scrapeInterval)); err != nil {
			return 0, err
		}
	}
	after, err := w.serverCPU()
	return 100 * (after - before).Seconds() / time.Since(began).Seconds(), err
}

// serverCPU is the CPU time of the workers and of all Postgres processes so far.
func (w *warehouse) serverCPU() (sum time.Duration, err error) {
	spent, err := w.spent()
	for name, t := range spent.processor {
		if name == "worker" || strings.HasPrefix(name, "postgres") {
			sum += t
		}
	}
	return sum, err
}
