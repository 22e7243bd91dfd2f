package main

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/test/load"
)

// backup is the workload of the parts that hold a snapshot. Its documents are small, so that an hour of them fits on the disk.
var backup = workload{
	size: light.size, latency: 300 * time.Millisecond, tls: true, service: usps.service, account: usps.account, announced: true,
}

const (
	// endWindow is the length of a window that is measured under the snapshot. It covers two of the worker's full scans.
	endWindow = 90 * time.Second

	// buffersAge is the age of the snapshot at which the target for buffers applies.
	buffersAge = 10 * time.Minute

	// limitHeadroom is the ratio of the limited account's request limit to the load.
	limitHeadroom = 1.1

	// limitedWave makes the limited account's orders arrive in waves. Evenly spaced orders below the limit would each
	// find a free slot, and none would be parked.
	limitedWave = 2 * time.Second
)

// snapshotWindows are the windows that a part compares.
type snapshotWindows struct {
	before window // without a snapshot
	aged   window // up to buffersAge, or the same as end in a shorter run
	end    window
}

// snapshot measures the average load while another session holds a snapshot, as pg_dump does.
func (r *run) snapshot() error {
	return r.holdSnapshotUnder(load.Source{PerSecond: sized[float64](r, averageRate, shortRate)}, nil, func(w snapshotWindows) {
		r.report.addSnapshotCosts(w, 2)
	})
}

// snapshotLimited does the same through an account with a request limit and a spend limit, and also publishes to Kafka.
func (r *run) snapshotLimited() error {
	source := load.Source{PerSecond: sized[float64](r, averageRate, shortRate), Wave: limitedWave}
	perMinute := 60 * limitHeadroom * (source.PerSecond + snapshotPackerRate)
	r.workload.account += fmt.Sprintf(", requests_per_minute: %.0f, daily_spend_limit_cents: 100000000000", perMinute)
	kafka, err := startBroker()
	if err != nil {
		return err
	}
	defer kafka.Close()
	return r.holdSnapshotUnder(source, kafka, func(w snapshotWindows) {
		r.report.addSnapshotCosts(w, 0)
		r.report.add(
			figure{What: "request limit", Value: perMinute, Unit: "/min"},
			figure{What: "orders parked per label, without a snapshot", Value: w.before.parkedPerLabel()},
			figure{What: "orders parked per label, at the end", Value: w.end.parkedPerLabel(), AtLeast: sized(r, .5, .01), Count: true},
			figure{What: "labels not yet in Kafka, without a snapshot", Value: w.before.kafkaLag()},
			figure{What: "labels not yet in Kafka, growth by the end", Value: w.end.kafkaLag() - w.before.kafkaLag(), Below: source.PerSecond},
		)
	})
}

// holdSnapshotUnder measures a load without and with a snapshot, then kills the worker, and finally checks the sales.
// It reports each result as soon as it is known, because a later step may fail. kafka may be nil.
func (r *run) holdSnapshotUnder(source load.Source, kafka *broker, report func(snapshotWindows)) error {
	lease := sized(r, 30*time.Second, 3*time.Second) // The full form has the default of WAYBILL_LEASE.
	r.workload.account += fmt.Sprintf(", lease: %s, timeout: %s", lease, lease*2/3)
	return r.on(r.report.part, nil, func(s *stack) error {
		if kafka != nil {
			s.env["WAYBILL_KAFKA_BROKERS"] = kafka.address()
		}
		if err := s.serve(nil); err != nil {
			return err
		}
		if kafka != nil {
			if _, err := s.operate("webhooks", "create", "--caller", "fulfilment", "--kafka-topic", brokerTopic); err != nil {
				return err
			}
		}
		t, err := s.startTraffic(source)
		if err != nil {
			return err
		}
		defer t.stopSending()
		m := &meter{stack: s, traffic: t, kafka: kafka}
		var w snapshotWindows
		if err := m.warmUp(min(r.settings.Snapshot, 30*time.Second)); err != nil {
			return err
		}
		if w.before, err = m.measure(min(r.settings.Snapshot, time.Minute), "no-snapshot-"); err != nil {
			return err
		}
		m.print("no snapshot", w.before)

		release, err := s.holdSnapshot()
		if err != nil {
			return err
		}
		defer func() { _ = release() }() // Only an earlier failure leaves the snapshot open.
		if w.aged, w.end, err = m.measureSnapshot(r.settings.Snapshot); err != nil {
			return err
		}
		r.report.addSnapshotRate(w, source.PerSecond)
		report(w)
		replaced, err := s.replaceWorker(lease)
		if err != nil {
			return err
		}
		r.report.add(replaced...)
		if err := release(); err != nil {
			return err
		}
		return s.checkTraffic(t, kafka)
	})
}

// holdSnapshot opens a snapshot in a session of its own. release fails if the session has lost the snapshot meanwhile.
func (s *stack) holdSnapshot() (release func() error, err error) {
	ctx := s.run.ctx
	conn, err := pgx.Connect(ctx, s.cluster.URL("postgres")+"&application_name=backup")
	if err != nil {
		return nil, fmt.Errorf("connecting for the snapshot: %w", err)
	}
	disconnect := func() { _ = conn.Close(context.WithoutCancel(ctx)) }
	if _, err := conn.Exec(ctx, `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT count(*) FROM callers`); err != nil {
		disconnect()
		return nil, fmt.Errorf("taking the snapshot: %w", err)
	}
	return func() error {
		defer disconnect()
		if _, err := conn.Exec(ctx, `COMMIT`); err != nil {
			return fmt.Errorf("releasing the snapshot: %w", err)
		}
		return nil
	}, nil
}

// addSnapshotRate reports whether the service keeps up. The targets allow for the orders that are in flight at the
// edges of a window: 1% of the rate, and a backlog of one second.
func (r *report) addSnapshotRate(w snapshotWindows, offered float64) {
	r.add(
		figure{What: "announced and downloaded, without a snapshot", Value: w.before.rate(), Unit: "/s"},
		figure{What: "announced and downloaded, at the end", Value: w.end.rate(), Unit: "/s", AtLeast: .99 * offered},
		figure{What: "backlog, without a snapshot", Value: w.before.backlog()},
		figure{What: "backlog, growth by the end", Value: w.end.backlog() - w.before.backlog(), Below: offered},
	)
}

// addSnapshotCosts reports what the snapshot adds to a label. limit is the target of each ratio, or 0 for none.
func (r *report) addSnapshotCosts(w snapshotWindows, limit float64) {
	compare := func(what, unit, when string, before, after float64) {
		r.add(
			figure{What: what + ", without a snapshot", Value: before, Unit: unit},
			figure{What: what + ", " + when, Value: after, Unit: unit},
			figure{What: what + ", ratio", Value: after / before, AtMost: limit},
		)
	}
	compare("buffers per label", "", "after "+w.aged.last().age.String(), w.before.buffersPerLabel(), w.aged.buffersPerLabel())
	compare("Postgres CPU per label", "ms", "at the end", w.before.postgresPerLabel(), w.end.postgresPerLabel())
	compare("packer's added latency, p50", "ms", "at the end", w.before.addedLatency(), w.end.addedLatency())
	r.add(
		figure{What: "database growth per label, without a snapshot", Value: w.before.growthPerLabel(), Unit: "KB"},
		figure{What: "database growth per label, at the end", Value: w.end.growthPerLabel(), Unit: "KB"},
	)
}
