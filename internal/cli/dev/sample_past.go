package dev

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
)

// The sample cannot wait for days to pass. It buys these labels now, and then moves their records into the past.

// pastLabel is a label that the sample has backdated.
type pastLabel struct {
	TrackingNo string
	CostCents  int64
	BoughtAt   time.Time
}

// backdate buys a label for each of the times, with order ids from firstOrder on, and moves it to that time.
func (s *sample) backdate(ctx context.Context, account, service string, firstOrder int, times []time.Time) ([]pastLabel, error) {
	labels := make([]pastLabel, len(times))
	for i, at := range times {
		bought, err := s.order(ctx, "purchased", boxed(fields{"order_id": firstOrder + i, "carrier": account, "service": service}))
		if err != nil {
			return nil, err
		}
		if err := s.db.QueryRow(ctx, `
			WITH intent AS (
				UPDATE label_intents
				SET created_at = $2, first_called_at = $2::timestamptz + (first_called_at - created_at), finished_at = $2::timestamptz + (finished_at - created_at),
					request = jsonb_set(request::jsonb, '{ship_date}', to_jsonb($2::timestamptz::date))::json
				WHERE label_id = $1
				RETURNING finished_at
			)
			UPDATE labels SET bought_at = intent.finished_at FROM intent WHERE label_id = $1
			RETURNING tracking_no, cost_cents, bought_at`,
			bought.LabelID, at).Scan(&labels[i].TrackingNo, &labels[i].CostCents, &labels[i].BoughtAt); err != nil {
			return nil, fmt.Errorf("backdating a label: %w", err)
		}
	}
	// These labels no longer count towards today's spend. The search index is ordered by time, so the console
	// must build it again; the lock is that of its indexer.
	var batch pgx.Batch
	batch.Queue(`DELETE FROM purchase_stats WHERE carrier = $1`, account)
	batch.Queue(`SELECT pg_advisory_xact_lock('order_search'::regclass::oid::integer, 0)`)
	batch.Queue(`DELETE FROM order_search`)
	batch.Queue(`DELETE FROM order_search_progress`)
	return labels, s.db.SendBatch(ctx, &batch).Close()
}

// boxed adds the dimensions that some carriers require.
func boxed(order fields) fields {
	order["dimensions_mm"] = fields{"length": 300, "width": 200, "height": 100}
	return order
}

// leaveUnused leaves prepaid labels that were never scanned, as the tracking of their account would record them.
func (s *sample) leaveUnused(ctx context.Context) error {
	var times []time.Time
	for _, days := range []int{23, 12, 5} {
		times = append(times, s.now.AddDate(0, 0, -days))
	}
	if _, err := s.backdate(ctx, "usps", uspsService, 49_101, times); err != nil {
		return err
	}
	_, err := s.db.Exec(ctx, `
		INSERT INTO label_tracking (label_id, carrier, caller_id, ship_date, ships_at, refund_by, state, checked_at, unused, rank)
		SELECT label_id, carrier, caller_id, bought_at::date, bought_at, bought_at + interval '28 days', 'not_scanned', now() - interval '2 hours', true, 2
		FROM labels WHERE carrier = 'usps'`)
	return err
}

// follow leaves a delivered parcel, a failed delivery and a stalled parcel, as delivery tracking would record them.
func (s *sample) follow(ctx context.Context) error {
	bought := s.now.AddDate(0, 0, -6)
	labels, err := s.backdate(ctx, "usps", uspsService, 49_201, []time.Time{bought, bought, bought})
	if err != nil {
		return err
	}
	event := func(hours int, kind, code, description, location string) fields {
		return fields{"kind": kind, "at": bought.Add(time.Duration(hours) * time.Hour).UTC(), "code": code, "description": description, "location": location}
	}
	accepted := []fields{event(0, "label_created", "GX", "Shipping Label Created", ""), event(7, "in_transit", "03", "USPS picked up item", "RENO, NV")}
	out := event(115, "out_for_delivery", "OF", "Out for Delivery", "PORTLAND, OR")
	for i, parcel := range []struct {
		status string
		later  []fields
	}{
		{"delivered", []fields{out, event(120, "delivered", "01", "Delivered, In/At Mailbox", "PORTLAND, OR")}},
		{"exception", []fields{out, event(120, "delivery_failed", "02", "Notice Left", "PORTLAND, OR")}},
		{"in_transit", nil},
	} {
		if _, err := s.db.Exec(ctx, `
			INSERT INTO label_tracking (
				label_id, carrier, caller_id, ship_date, ships_at, bought_at, state, checked_at, scanned_at, scan_recorded_at, rank, histories, status, stalled,
				ordered_at, intent_id
			)
			SELECT label_id, carrier, caller_id, bought_at::date, bought_at, bought_at, 'scanned', now() - interval '2 hours', $2, $2, 4, $3, $4, $5,
				(SELECT created_at FROM label_intents AS i WHERE i.intent_id = labels.intent_id), intent_id
			FROM labels WHERE carrier = 'usps' AND tracking_no = $1`,
			labels[i].TrackingNo, accepted[1]["at"], []fields{{"events": slices.Concat(accepted, parcel.later)}}, parcel.status, parcel.later == nil); err != nil {
			return fmt.Errorf("storing a parcel's history: %w", err)
		}
	}
	return nil
}

// handOver buys two labels and puts them on a manifest.
func (s *sample) handOver(ctx context.Context) error {
	var labelIDs []string
	for i := range 2 {
		bought, err := s.order(ctx, "purchased", boxed(fields{"order_id": 50_101 + i, "carrier": "usps", "service": uspsService}))
		if err != nil {
			return err
		}
		labelIDs = append(labelIDs, bought.LabelID)
	}
	a, err := send(ctx, http.MethodPost, s.client.api+"/v1/manifests", map[string]string{
		"Authorization": "Bearer " + s.client.key, "Content-Type": "application/json", "Idempotency-Key": "sample:manifest", "Prefer": "wait=20",
	}, fmt.Sprintf(`{"label_ids": [%q, %q]}`, labelIDs[0], labelIDs[1]))
	if err == nil && a.status/100 != 2 {
		err = fmt.Errorf("creating a manifest: status %d: %s", a.status, a.body)
	}
	return err
}

// drawActivity invents 30 days of hourly totals for the overview's charts. No orders stand behind them, because
// buying that many labels would take minutes.
func (s *sample) drawActivity(ctx context.Context) error {
	_, err := s.db.Exec(ctx, `
		INSERT INTO purchase_stats (hour, carrier, currency, backend, purchased, unsuccessful, cost_cents, seconds_to_label)
		SELECT hour, 'sim', 'USD', 0, n, n / 90 + ago % 2 + (ago % 101 = 9)::int * 11, n * (780 + ago * 53 % 190), n * (0.5 + ago * 7 % 5 / 20.0)
		FROM generate_series(1, 30 * 24) AS ago,
			LATERAL (SELECT date_trunc('hour', now()) - ago * interval '1 hour') AS h (hour),
			-- Each day has one peak, and two days in seven are quiet.
			LATERAL (SELECT CASE WHEN ago / 24 % 7 IN (3, 4) THEN 0.35 ELSE 1 - ago / 24 * 13 % 20 / 100.0 END) AS d (busy),
			LATERAL (SELECT (busy * (40 + 420 * sin(ago * pi() / 24) ^ 4 + ago * 37 % 60))::int) AS l (n)`)
	return err
}
