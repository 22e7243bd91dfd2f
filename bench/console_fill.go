package main

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/loop"
	"waybill/test/rig"
)

// historyRows numbers the orders from $1 to $2, of $3 that were bought recently at 100 per second. Its ids ascend with time, as real ones do.
const historyRows = `
	WITH h AS NOT MATERIALIZED (
		SELECT n, 1000000000 + n AS no, $3 - n AS age, (yesterday || lpad(to_hex(3 * n), 20, '0'))::uuid AS id,
			(yesterday || lpad(to_hex(3 * n + 1), 20, '0'))::uuid AS other, (yesterday || lpad(to_hex(3 * n + 2), 20, '0'))::uuid AS corrected,
			CASE WHEN n % 100 = 50 THEN 2 ELSE 1 END AS version,
			now() - interval '15 minutes' - ($3 - n) * interval '10 ms' AS at,
			'9400' || lpad(abs(hashint8extended(n, 0) % 1e18::bigint)::text, 18, '0') AS tracking,
			CASE WHEN n % 20000 = 0 THEN 'rare' ELSE 'sim' END AS carrier
		FROM generate_series($1::bigint, $2::bigint) AS n, lpad(to_hex(extract(epoch FROM current_date - 1)::bigint * 1000), 12, '0') AS yesterday
	) INSERT INTO `

// historyTables grow with the labels, except for open work: 60 intents in doubt and 100 open findings. Of the orders, 1% were
// refused and corrected, and 0.02% are still refused. All but the newest 1,000 labels are printed, and all but 20,000 are scanned.
var historyTables = []string{
	`label_intents (intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version, carrier,
		reference, request, state, label_id, created_at, finished_at)
	SELECT id, 'fulfilment', 'h' || no, sha256(''), '', no, 1, version, carrier, upper(left(md5(no::text), 20)), json_build_object('service', 'ground',
		'ship_to', json_build_object('name', 'Customer ' || translate(left(md5(n::text), 8), '0123456789', 'ghiklmnors'),
			'postal_code', lpad((n * 7919 % 99991)::text, 5, '0'), 'country', 'US', 'email', 'c' || n || '@example.com')), 'purchased', id, at, at
	FROM h`,

	`label_intents (intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version, carrier,
		reference, request, created_at, state, settled_by, end_reason, finished_at)
	SELECT other, 'fulfilment', 'g' || no, sha256(''), '', no, 2, 1, 'sim', 'Q' || no, '{"service":"ground"}', at,
		state, settler, reason, CASE WHEN settler IS NULL THEN at END
	FROM h JOIN (VALUES ('in_doubt', 'person', NULL), ('rejected', NULL, 'refused')) AS v (state, settler, reason) ON (n <= 60) = (reason IS NULL)
	WHERE n <= 120 OR n % 5000 = 0`,

	`label_intents (intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version, carrier,
		reference, request, created_at, state, end_reason, finished_at)
	SELECT corrected, 'fulfilment', 'c' || no, sha256(''), '', no, 1, 1, 'sim', 'C' || no, '{"service":"ground"}', at, 'rejected', 'refused', at
	FROM h WHERE version = 2`,

	`waves SELECT n / 500, n, 'pdf', 'staff', at FROM h WHERE (n = 1 OR n % 500 = 0) AND age >= 1000`,

	`label_prints SELECT id, n / 500, n % 500, at, 'staff' FROM h WHERE age >= 1000 AND n % 100 <> 1`,

	`label_tracking (label_id, intent_id, carrier, caller_id, ship_date, ships_at, bought_at, ordered_at, refund_by, rank,
		unused, state, scan_recorded_at, status, stalled)
	SELECT id, id, carrier, 'fulfilment', at, at, at, at, at + interval '28 days', 2,
		unused, CASE WHEN unused THEN 'not_scanned' ELSE 'scanned' END, CASE WHEN NOT unused THEN at END,
		CASE WHEN unused THEN 'pre_transit' WHEN n % 200 = 3 THEN 'exception' WHEN n % 1000 = 4 OR age < 200000 THEN 'in_transit' ELSE 'delivered' END,
		n % 1000 = 4
	FROM h, LATERAL (SELECT n % 1000 = 2) AS t (unused) WHERE age >= 20000 AND n % 100 <> 1 AND n % 2000 <> 5`,

	`labels (label_id, intent_id, caller_id, order_id, parcel_no, label_version, carrier, account, service, tracking_no, cost_cents,
		currency, label_format, created_by_key, carrier_key, reference, carrier_label_id, learned_by, bought_at, void_state, voided_at, held, replaced_at)
	SELECT id, id, 'fulfilment', no, 1, version, carrier, 'SIM-1', 'ground', tracking, 645, 'USD', 'pdf', '', '', 'R' || no, 'L' || no, 'call', at,
		CASE WHEN n % 100 = 1 THEN 'voided' ELSE 'none' END, CASE WHEN n % 100 = 1 THEN at END, n % 2000 = 5, CASE WHEN n % 1000 = 7 THEN at END
	FROM h`,

	`carrier_calls (intent_id, kind, outcome, reason, actor, recorded_at)
	SELECT id, 'settle', 'bought', 'settled_by_hand', 'staff', at FROM h WHERE n <= 60 OR n % 100 = 0`,

	`findings SELECT 'F-' || lpad(to_hex(n), 20, '0'), 'sim', 'billed_twice', 'error', '', 'SIM-1', 'I1', at, n, tracking, '', no, 1, 1, id, id,
		645, 0, 645, 'USD', '', at::date + 30, CASE WHEN n <= 100 THEN 'open' ELSE 'credited' END, at, at
	FROM h WHERE n <= 100 OR n % 100 = 0`,

	`invoice_files (carrier, sha256, name, format, lines, rejected, first_as_of)
	SELECT 'sim', repeat('0', 64), 'history.csv', 'neutral', 0, 0, at FROM h WHERE n = 1`,

	`invoices (carrier, account, invoice_no, currency, invoice_date, lines, cents, foots, digests, first_as_of, file_id)
	SELECT 'sim', 'SIM-1', 'I1', 'USD', at, 0, 0, true, '{}', at, 1 FROM h WHERE n = 1`,

	`invoice_lines SELECT 1, 1, n, n, 'freight', false, tracking, '', '', '', at, '', 645 FROM h`,

	`invoice_totals SELECT n, 'sim', 'SIM-1', 'I' || n, 'USD', at, 645, 1, 645, 0, true FROM h WHERE n <= 60 OR n % 1000 = 0`,

	`reconcile_log (carrier, as_of, exit_status, files, to_review, error) SELECT 'sim', at, 0, 1, 0, '' FROM h WHERE n <= 60 OR n % 1000 = 0`,

	`purchase_stats SELECT date_trunc('hour', now()) - n / 4 * interval '1 hour', 'sim', 'USD', -n, 100, 1, 64500, 50 FROM h WHERE n <= 4 * 720`,

	`webhook_endpoints (endpoint_id, caller_id, url, types, secret, disabled_at)
	SELECT lpad('2', 32, '0')::uuid, 'staff', 'http://127.0.0.1/', '{}', sha256(''), at FROM h WHERE n = 1`,

	`webhook_deliveries (endpoint_id, event_id, type, intent_id, state, ended_at)
	SELECT lpad('2', 32, '0')::uuid, id, 'intent.purchased', id, 'delivered', now() FROM h WHERE n % 10 = 0`,
}

// fillHistory stores the given range of orders by SQL, all tables in parallel.
func (s *stack) fillHistory(first, last int64) error {
	ctx, began := s.run.ctx, time.Now()
	errs := make([]error, len(historyTables))
	var filling sync.WaitGroup
	for i, insert := range historyTables {
		filling.Go(func() {
			var batch pgx.Batch
			batch.Queue(`SELECT set_config('session_replication_role', 'replica', true)`) // Skips foreign keys.
			batch.Queue(historyRows+insert, first, last, s.run.settings.Labels)
			errs[i] = s.db.SendBatch(ctx, &batch).Close()
		})
	}
	filling.Wait()
	if err := errors.Join(errors.Join(errs...), s.deriveHistory(), s.tidy()); err != nil {
		return err
	}
	fmt.Fprintf(s.run.out, "%d labels stored in %s\n", last-first+1, time.Since(began).Round(time.Second))
	return nil
}

// deriveHistory fills the derived tables as an upgrade does, because the history is stored without triggers.
func (s *stack) deriveHistory() error {
	mark, err := os.ReadFile("migrations/0085_mark_history.sql")
	if err := errors.Join(err, s.exec(`ANALYZE`, string(mark)), s.startWorker(nil)); err != nil {
		return err
	}
	err = rig.Wait{Interval: sized(s.run, 5*time.Second, 0)}.Drain(s.run.ctx, "the derived tables", func() (marks int, err error) {
		err = s.db.QueryRow(s.run.ctx, `SELECT count(*) FROM stale_marks`).Scan(&marks)
		return marks, err
	})
	s.forget(s.worker)
	return errors.Join(err, s.worker.stop())
}

// indexHistory starts the console and waits until it has indexed all orders. It returns the CPU time that took.
func (s *stack) indexHistory() (time.Duration, error) {
	if err := s.restartAPI(true); err != nil {
		return 0, err
	}
	before, err := s.spent()
	began := time.Now()
	for done := false; err == nil && !done; {
		_ = loop.Sleep(s.run.ctx, time.Second) // The query reports an interruption.
		err = s.db.QueryRow(s.run.ctx, `
			SELECT EXISTS (SELECT FROM order_search_progress WHERE verified_at >= (
				SELECT max(created_at) FROM label_intents WHERE created_at < now() - interval '10 minutes'
			))`).Scan(&done)
	}
	if err != nil {
		return 0, err
	}
	fmt.Fprintf(s.run.out, "indexed in %s\n", time.Since(began).Round(time.Second))
	after, err := s.spent()
	return after.ours() - before.ours(), errors.Join(err, s.tidy())
}

func (s *stack) tidy() error { return s.exec(`VACUUM (ANALYZE)`, `CHECKPOINT`) }
