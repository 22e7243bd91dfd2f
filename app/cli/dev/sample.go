package dev

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5"
)

// sampleAccounts continues the list in demoCarriers.
const sampleAccounts = `  - {name: ups, kind: ups, base_url: "%[1]s/ups", account: ` + upsAccount + `, currency: USD, class: blind,
     secret_env: SAMPLE_SECRET, options: {client_id: demo}}
  - {name: usps, kind: usps, base_url: "%[1]s/usps", account: "1000405525", currency: USD, class: keyed, key_window: 24h, key_margin: 1h,
     secret_env: SAMPLE_SECRET, options: {client_id: demo, honours_key: true, crid: "12345678", mid: "012345", manifest_mid: "012345"}}
`

const (
	upsAccount  = "A12345"
	uspsService = "USPS_GROUND_ADVANTAGE"

	// manifestKey is the idempotency key of the sample's last step.
	manifestKey = "sample:manifest"
)

// sample fills a new database through the API and the simulator, so that the console has data to show.
type sample struct {
	stack  *stack
	client client
	db     *pgx.Conn
	now    time.Time
	// sent counts the orders.
	sent int
	// history holds the labels of the everyday orders.
	history []pastLabel
}

type fields map[string]any

func customer(n int) fields {
	return fields{
		"name": fmt.Sprint("Sample Customer ", n), "street1": "12 Elm Street", "city": "Portland",
		"state": "OR", "postal_code": "97205", "country": "US", "phone": "5035550100", "email": fmt.Sprintf("customer%d@example.com", n),
	}
}

// configureSample writes a configuration with simulated accounts only. It reports whether the database
// is empty, and refuses one that holds other orders.
func configureSample(ctx context.Context, s *stack, simulator string) (path string, empty bool, err error) {
	db := database{url: s.env["DATABASE_URL"]}
	used, err := db.count(ctx, `SELECT count(*) FROM (SELECT FROM label_intents LIMIT 1) AS i`)
	if err != nil {
		return "", false, err
	}
	ours, err := db.count(ctx, `SELECT count(*) FROM label_intents WHERE caller_id = '`+caller+`' AND idem_key = 'sample:1'`)
	if err != nil {
		return "", false, err
	}
	if used > ours {
		return "", false, errors.New("--sample needs a database without orders: unset DATABASE_URL to use a private one")
	}
	finished, err := db.count(ctx, `SELECT count(*) FROM manifests WHERE idem_key = '`+manifestKey+`'`)
	if err != nil {
		return "", false, err
	}
	if used > finished {
		fmt.Fprintf(os.Stderr, "Warning: the sample is incomplete. To create it again, stop Waybill, delete %s and unset DATABASE_URL.\n", s.dir)
	}
	s.env["FEDEX_SECRET"], s.env["SAMPLE_SECRET"], s.env["WAYBILL_WEBHOOK_NETWORKS"] = "simulated", "simulated", "127.0.0.1/32"
	path = filepath.Join(s.dir, "carriers.generated.yaml")
	return path, used == 0, os.WriteFile(path, fmt.Appendf(nil, demoCarriers+sampleAccounts, simulator, simulator), 0o600)
}

func (s *sample) fill(ctx context.Context) (err error) {
	s.now = time.Now().UTC()
	if s.db, err = connect(ctx, s.stack.env["DATABASE_URL"]); err != nil {
		return fmt.Errorf("creating the sample data: %w", err)
	}
	defer func() { err = errors.Join(err, s.db.Close(context.WithoutCancel(ctx))) }()
	// The manual names orders by number, so steps that order with the default numbers come first.
	for _, step := range []func(context.Context) error{
		s.pause, s.buy, s.void, s.configureNightly, s.checkInvoice, s.shipHistory, s.subscribe, s.disrupt, s.keepBooks,
		s.leaveUnused, s.follow, s.recount, s.handOver,
	} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("creating the sample data: %w", err)
		}
	}
	return nil
}

// order submits an order with changes to the defaults, and waits until it reaches a state.
func (s *sample) order(ctx context.Context, state string, changes fields) (found intent, err error) {
	s.sent++
	order := fields{
		"order_id": 50_000 + s.sent, "parcel_no": 1, "weight_g": 300 + s.sent*731%9000,
		"service": []string{"ground", "ground", "express", "overnight"}[s.sent%4],
		"ship_to": customer(s.sent),
	}
	maps.Copy(order, changes)
	body, err := json.Marshal(order)
	if err != nil {
		return found, err
	}
	a, err := s.client.submit(ctx, fmt.Sprint("sample:", s.sent), string(body), 0)
	if err != nil {
		return found, err
	}
	if a.status != http.StatusAccepted {
		return found, fmt.Errorf("order %d: status %d: %s", s.sent, a.status, a.body)
	}
	err = await(ctx, "a sample order is "+state, func(ctx context.Context) (bool, error) {
		now, err := s.client.read(ctx, "/v1/intents/"+decode[intent](a).IntentID)
		found = decode[intent](now)
		return found.State == state, err
	})
	return found, err
}

func (s *sample) pause(ctx context.Context) error {
	_, err := s.stack.waybill(ctx, "accounts", "pause", "primary", "--actor", "sample", "--why", "Contract under review")
	return err
}

func (s *sample) buy(ctx context.Context) error {
	special := []fields{
		{
			"label_format": "png", "signature": "adult", "insured_value": fields{"amount_cents": 25_000, "currency": "USD"},
			"metadata": fields{"channel": "web", "packing_station": "7"},
		},
		{"order_id": 50_001, "parcel_no": 2, "return": true, "ship_from": customer(1), "ship_to": fields{
			"name": "Returns", "street1": "1 Dock Road", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US",
		}},
		{
			"carrier": "primary", "failover": fields{"alternatives": []fields{{"carrier": "sim", "service": "express"}}},
			"ship_to": fields{
				"name": "Sample Importer", "street1": "40 King Street", "city": "Toronto",
				"state": "ON", "postal_code": "M5H 1H1", "country": "CA", "phone": "4165550100",
			},
			"customs": fields{
				"contents": "merchandise", "currency": "USD", "export_filing": fields{"exemption": "30.36"},
				"items": []fields{{
					"description": "Cotton jumper", "quantity": 2, "unit_value_cents": 4000, "net_weight_g": 560, "hs_code": "6110.20", "origin": "PT",
				}},
			},
		},
		{"order_id": "#1042", "shop": "outlet", "label_format": "zpl"},
	}
	for _, changes := range append(special, make([]fields, 10)...) {
		if _, err := s.order(ctx, "purchased", changes); err != nil {
			return err
		}
	}
	return nil
}

func (s *sample) void(ctx context.Context) error {
	bought, err := s.order(ctx, "purchased", nil)
	if err != nil {
		return err
	}
	if _, err := s.client.void(ctx, bought.LabelID); err != nil {
		return err
	}
	return await(ctx, "a sample label is void", func(ctx context.Context) (bool, error) {
		a, err := s.client.read(ctx, "/v1/labels/"+bought.LabelID)
		return decode[label](a).VoidState == "voided", err
	})
}

// subscribe adds a webhook endpoint whose deliveries fail, because the simulator has no such route.
func (s *sample) subscribe(ctx context.Context) error {
	_, err := s.stack.waybill(ctx, "webhooks", "create", "--caller", caller, "--url", s.client.carrier+"/webhooks")
	return err
}

// disrupt leaves orders rejected, in doubt and waiting.
func (s *sample) disrupt(ctx context.Context) error {
	blind, paused := fields{"carrier": "fedex", "service": "FEDEX_GROUND"}, fields{"carrier": "primary"}
	for _, o := range []struct {
		fault, state string
		changes      fields
	}{
		{"refuse", "rejected", nil},
		{"reset_after_charge", "in_doubt", blind},
		{"reset_before_charge", "in_doubt", blind},
		{"reset_before_charge", "in_doubt", blind},
		{"", "purchased", blind},
		{"", "pending", paused},
		{"", "pending", paused},
	} {
		if o.fault != "" {
			if err := s.client.fail(ctx, o.fault); err != nil {
				return err
			}
		}
		if _, err := s.order(ctx, o.state, o.changes); err != nil {
			return err
		}
	}
	return nil
}
