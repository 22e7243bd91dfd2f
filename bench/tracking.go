package main

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"waybill/internal/loop"
)

const (
	parcelsInTransit = 100_000

	// trackingBudget suits that many parcels. Their checks need 5,715 requests a day, and more as they near delivery.
	trackingBudget = 15_000

	// scarceBudget is so small that a short run uses it up.
	scarceBudget = 30
)

// parcels is the number of parcels in transit. In the short form, they still need more requests than scarceBudget allows.
func (r *run) parcels() int64 { return sized[int64](r, parcelsInTransit, 1400) }

// trackingCase is one side of the comparison, with the sums of its rounds.
type trackingCase struct {
	name   string
	budget int // 0 turns tracking off.

	// gap is the time between the moments at which one request's worth of parcels becomes due.
	gap time.Duration

	rounds, bought, cpu float64
	accept, purchase    *hdrhistogram.Histogram

	// The parcels that were checked during the bursts and at the fixed rate, and the seconds that those loads took.
	checked, seconds [2]float64
}

// tracking compares purchases without tracking, with parcels that become due at their average rate, and with all due at once.
func (r *run) tracking() error {
	const uspsBatch = 35
	gap := 12 * time.Hour * uspsBatch / parcelsInTransit
	off := &trackingCase{name: "off", gap: gap, accept: newHistogram(), purchase: newHistogram()}
	steady := &trackingCase{name: "steady", budget: trackingBudget, gap: gap, accept: newHistogram(), purchase: newHistogram()}
	allDue := &trackingCase{name: "all due", budget: trackingBudget, accept: newHistogram(), purchase: newHistogram()}
	r.workload.announced = false // Webhooks and downloads would make tracking's share look smaller.
	return r.on("tracking", nil, func(s *stack) error {
		if err := s.serve(nil); err != nil {
			return err
		}
		if err := s.fillTransit(r.parcels()); err != nil {
			return err
		}
		for _, c := range []*trackingCase{off, allDue} {
			if err := s.restWhileTracking(c); err != nil {
				return fmt.Errorf("%s: %w", c.name, err)
			}
		}
		// In this order, a machine that gets steadily slower or faster favours no case.
		for _, c := range turns(r, 3, off, steady, allDue, steady, allDue, off, allDue, off, steady) {
			if err := s.trackingRound(c); err != nil {
				return fmt.Errorf("%s: %w", c.name, err)
			}
		}
		r.report.add(
			figure{What: "parcels in transit", Value: float64(r.parcels())},
			figure{What: "off: bought in a burst", Value: off.bought / off.rounds, Unit: "/s"},
			figure{What: "off: time to accept, p99", Value: ms(off.accept, 99), Unit: "ms"},
			figure{What: "off: time to buy, p99", Value: ms(off.purchase, 99), Unit: "ms"},
		)
		r.report.add(steady.against(off)...)
		r.report.add(allDue.against(off)...)
		return s.checkBudgets()
	})
}

func (c *trackingCase) against(off *trackingCase) []figure {
	figures := []figure{
		{What: "bought in a burst, ratio", Value: c.bought / off.bought, AtLeast: .95},
		{What: "CPU per label in a burst, ratio", Value: c.cpu / off.cpu, Below: 1.05},
		{What: "time to accept, p50, ratio", Value: ms(c.accept, 50) / ms(off.accept, 50)},
		{What: "time to accept, p99, ratio", Value: ms(c.accept, 99) / ms(off.accept, 99)},
		{What: "time to buy, p50, ratio", Value: ms(c.purchase, 50) / ms(off.purchase, 50), Below: 1.05},
		{What: "time to buy, p99, ratio", Value: ms(c.purchase, 99) / ms(off.purchase, 99), Below: 1.05},
		{What: "parcels checked during the bursts", Value: c.checked[0] / c.seconds[0], Unit: "/s", MayBeZero: true},
		{What: "parcels checked at the fixed rate", Value: c.checked[1] / c.seconds[1], Unit: "/s", MayBeZero: true},
	}
	for i := range figures {
		figures[i].What = c.name + ": " + figures[i].What
	}
	return figures
}

// fillTransit adds the scanned labels, which were bought three days ago.
func (s *stack) fillTransit(parcels int64) error {
	const age = 3 * 24 * time.Hour
	if err := s.warm(); err != nil {
		return err
	}
	// A clone's id begins with its number. Tracking reads that as the time of a UUIDv7, and would skip older labels.
	s.cloned = time.Now().Add(-age).UnixMilli() - firstPastOrder
	if err := s.clone(parcels, age, "label_intents", "labels"); err != nil {
		return err
	}
	return errors.Join(s.exec(`
		INSERT INTO label_tracking (label_id, carrier, caller_id, ship_date, ships_at, bought_at, refund_by, state, scanned_at, scan_recorded_at, rank, status)
		SELECT label_id, carrier, caller_id, (bought_at AT TIME ZONE 'UTC')::date, bought_at, bought_at, bought_at + interval '28 days',
			'scanned', bought_at, bought_at, 4, 'in_transit'
		FROM labels WHERE bought_at < now() - interval '1 day'`), s.tidy())
}

// rewindTransit gives each parcel the first seven of the stand-in's eight events, and makes 35 parcels due every $1.
const rewindTransit = `
	WITH history AS MATERIALIZED (
		SELECT day, jsonb_build_array(jsonb_build_object('events', jsonb_agg(jsonb_build_object(
			'at', to_char(day + n * interval '6 hours', 'YYYY-MM-DD"T"HH24:MI:SS"Z"'), 'location', 'SALT LAKE CITY, UT',
			'kind', CASE n WHEN 0 THEN 'label_created' ELSE 'in_transit' END, 'code', CASE n WHEN 0 THEN 'GX' ELSE '10' END,
			'description', CASE n WHEN 0 THEN 'Shipping Label Created, USPS Awaiting Item' ELSE 'Arrived at USPS Regional Facility' END
		) ORDER BY n))) AS histories
		FROM (SELECT DISTINCT ship_date FROM label_tracking) AS d (day), generate_series(0, 6) AS n
		GROUP BY day
	), parcel AS (
		SELECT label_id, (row_number() OVER (ORDER BY md5(label_id::text)) - 1) / 35 AS batch FROM label_tracking WHERE state = 'scanned'
	)
	UPDATE label_tracking AS lt SET histories = history.histories, checked_at = now() - interval '12 hours', next_at = now() + batch * $1::interval
	FROM parcel, history WHERE parcel.label_id = lt.label_id AND history.day = lt.ship_date`

// restartTracking replaces the worker with one that has a budget. Every case rewinds the parcels, so that each round
// starts from the same state of the table and after a checkpoint.
func (s *stack) restartTracking(budget int, gap time.Duration) error {
	s.forget(s.worker)
	if err := s.worker.stop(); err != nil {
		return err
	}
	if _, err := s.db.Exec(s.run.ctx, rewindTransit, gap); err != nil {
		return fmt.Errorf("scheduling the parcels' checks: %w", err)
	}
	account := s.run.workload.account
	if budget > 0 {
		account += fmt.Sprintf(", tracking: {daily_requests: %d, delivery: true}", budget)
	}
	if err := errors.Join(s.exec(`VACUUM (ANALYZE) label_tracking`, `CHECKPOINT`), s.writeCarriers(account)); err != nil {
		return err
	}
	return s.startWorker(nil)
}

// restWhileTracking reports the CPU time that a case takes without any orders. Unlike the ratios, that shows a cost of a
// few percent on a machine whose speed varies.
func (s *stack) restWhileTracking(c *trackingCase) error {
	if err := s.restartTracking(c.budget, c.gap); err != nil {
		return err
	}
	cpu, err := s.restingCPU(s.run.settings.Duration/2, s.run.settings.Duration)
	s.run.report.add(figure{What: c.name + ": CPU of the worker and Postgres without orders", Value: cpu, Unit: "% core"})
	return err
}

// trackingRound measures throughput in a burst, and then latency at a fixed rate.
func (s *stack) trackingRound(c *trackingCase) error {
	if err := s.restartTracking(c.budget, c.gap); err != nil {
		return err
	}
	fmt.Fprintf(s.run.out, "tracking: %s\n", c.name)
	burst, err := s.loadWhileTracking(c, 0, 0, s.run.settings.Duration/5)
	if err != nil {
		return err
	}
	paced, err := s.loadWhileTracking(c, 1, averageRate, s.run.settings.Duration/2)
	if err != nil {
		return err
	}
	c.rounds, c.bought, c.cpu = c.rounds+1, c.bought+burst.bought, c.cpu+burst.processor()
	c.accept.Merge(paced.answers.took)
	var micros []int64
	if err := s.db.QueryRow(s.run.ctx, `
		SELECT array_agg((extract(epoch FROM finished_at - created_at) * 1e6)::bigint) FROM label_intents WHERE order_id > $1 AND order_id <= $2`,
		s.orders.Load()-paced.answers.all(), s.orders.Load()).Scan(&micros); err != nil {
		return fmt.Errorf("reading the times of the purchases: %w", err)
	}
	for _, took := range micros {
		_ = c.purchase.RecordValue(min(took, c.purchase.HighestTrackableValue())) // It is in range.
	}
	if c.budget > 0 && s.run.settings.Short { // The loads may end before the first check.
		return s.awaitQuery("a parcel has its new event", `SELECT EXISTS (SELECT FROM label_tracking WHERE jsonb_array_length(histories -> 0 -> 'events') = 8)`)
	}
	if c.budget > 0 && c.checked[0]+c.checked[1] == 0 {
		return fmt.Errorf("no parcel was checked; see %s", s.worker.LogPath)
	}
	return nil
}

// loadWhileTracking runs a round's nth load, and counts the parcels whose new event was stored meanwhile.
func (s *stack) loadWhileTracking(c *trackingCase, n int, rate float64, duration time.Duration) (work, error) {
	s.rate = rate
	began := time.Now()
	w, err := s.burst(duration)
	if err != nil {
		return w, err
	}
	c.seconds[n] += time.Since(began).Seconds()
	var checked, merged float64
	if err := s.db.QueryRow(s.run.ctx, `
		SELECT count(*), count(*) FILTER (WHERE status = 'in_transit' AND jsonb_array_length(histories -> 0 -> 'events') = 8)
		FROM label_tracking WHERE checked_at >= $1`, began).Scan(&checked, &merged); err != nil {
		return w, fmt.Errorf("counting the checked parcels: %w", err)
	}
	if c.checked[n] += checked; merged != checked {
		return w, fmt.Errorf("%.0f parcels were checked, but only %.0f are in transit with eight events", checked, merged)
	}
	return w, nil
}

// checkBudgets fails if the carrier has received more requests than the budget allows. The rounds are too short to use
// that budget up, so two workers then start a new day with a scarce one, while every parcel is due.
func (s *stack) checkBudgets() error {
	s.forget(s.worker)
	if err := errors.Join(s.worker.stop(), s.exec(`UPDATE tracking_accounts SET requests = 0, retry_at = DEFAULT`)); err != nil {
		return err
	}
	rounds, err := s.askCaller(http.MethodGet, "")
	if err != nil {
		return err
	}
	if err := s.restartTracking(scarceBudget, 0); err != nil {
		return err
	}
	if err := s.startWorker(nil); err != nil {
		return err
	}
	if err := s.await("the carrier receives a tracking request", func() (bool, error) {
		now, err := s.askCaller(http.MethodGet, "")
		return now.TrackingRequests > rounds.TrackingRequests, err
	}); err != nil {
		return err
	}
	scarce := 0
	for before := -1; scarce > before && scarce <= scarceBudget; { // The requests have ended when 15 seconds bring none.
		if err := loop.Sleep(s.run.ctx, sized(s.run, 15*time.Second, time.Second)); err != nil {
			return err
		}
		now, err := s.askCaller(http.MethodGet, "")
		if err != nil {
			return err
		}
		before, scarce = scarce, now.TrackingRequests-rounds.TrackingRequests
	}
	s.run.report.add(
		figure{What: "tracking requests received in all rounds", Value: float64(rounds.TrackingRequests), AtMost: trackingBudget, Count: true},
		figure{What: "tracking requests received with a scarce budget", Value: float64(scarce), AtMost: scarceBudget, Count: true},
	)
	if rounds.TrackingRequests > trackingBudget || scarce > scarceBudget {
		return fmt.Errorf("the carrier received %d tracking requests with a budget of %d, and %d with a budget of %d",
			rounds.TrackingRequests, trackingBudget, scarce, scarceBudget)
	}
	return nil
}
