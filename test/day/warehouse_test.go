package day

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
	"waybill/simulator"
	"waybill/test/day/record"
	"waybill/test/rig"
	"waybill/test/testdb"
)

// The accounts.
const (
	postal  = "postal"  // Rate-limited and busy all day. The order of service is judged here.
	budget  = "budget"  // Rate-limited, and the cheap choice. It has an outage.
	courier = "courier" // Unlimited, and the dear choice.
	prepaid = "prepaid" // Runs out of funds.
	capped  = "capped"  // Has a daily spend limit.
	freight = "freight" // Has neither keys nor lookups.
	rural   = "rural"   // Has neither, and loses every response for part of the day.
	hub     = "hub"     // Rate-limited, and tracked for unused labels and deliveries.
	acme    = "acme"    // Behind the example connector, which is killed several times.
	economy = "economy" // Uses the FedEx adapter, and is limited to one caller.
)

// account describes a carrier account. The spend limit is in cents per minute of the day.
type account struct {
	name              string
	class             simulator.Mode
	latency           time.Duration
	requestsPerMinute int
	spendLimit        int
	unusedAfter       int // In seconds. An automatic void follows after twice that time.
	behindConnector   bool
}

var accounts = []account{
	{name: postal, class: simulator.Keyed, latency: 100 * time.Millisecond, requestsPerMinute: 300},
	{name: budget, class: simulator.Lookup, latency: 100 * time.Millisecond, requestsPerMinute: 300},
	{name: courier, class: simulator.Keyed, latency: 50 * time.Millisecond},
	{name: prepaid, class: simulator.Keyed, latency: 50 * time.Millisecond},
	{name: capped, class: simulator.Keyed, latency: 500 * time.Millisecond, spendLimit: 8000},
	{name: freight, class: simulator.Blind, latency: 50 * time.Millisecond},
	{name: rural, class: simulator.Blind, latency: 50 * time.Millisecond},
	{name: hub, class: simulator.Keyed, latency: 50 * time.Millisecond, requestsPerMinute: 600, unusedAfter: 15},
	{name: acme, class: simulator.Lookup, latency: 50 * time.Millisecond, behindConnector: true},
	{name: economy, class: simulator.Blind, latency: 50 * time.Millisecond},
}

// The callers.
const (
	shop        = "shop"
	marketplace = "marketplace"
	station     = "station"
	operator    = "operator"
)

// warehouse is the running system, and the record of its day.
type warehouse struct {
	t        *testing.T
	dir      string
	build    rig.Launcher
	client   *http.Client
	apiURL   string
	keys     map[string]string // API keys by caller
	carriers map[string]*carrier
	workers  [2]*daemon.Program
	receiver receiver

	databaseURL string

	// handover is false for a release without pieces, waves, manifests and tracking.
	handover bool

	// delivery is false for a release that stops tracking at the first scan.
	delivery bool

	// goods is false for a release without declared goods, low-cost services and accounts for some callers.
	goods bool

	// mu guards day while the activities run.
	mu  sync.Mutex
	day *record.Day
}

// openWarehouse starts a simulator for each account, the API and the workers, on a new database.
func openWarehouse(t *testing.T, seed uint64, dir string) *warehouse {
	t.Helper()
	ctx := t.Context()
	transport := &http.Transport{MaxIdleConnsPerHost: 64}
	t.Cleanup(transport.CloseIdleConnections)
	databaseURL := testdb.Empty(t)
	w := &warehouse{
		t: t, dir: dir, databaseURL: databaseURL, client: &http.Client{Transport: transport, Timeout: time.Minute},
		keys: map[string]string{}, carriers: map[string]*carrier{}, day: &record.Day{Seed: seed},
		build: rig.Launcher{Bin: *programs, Env: rig.Settings(databaseURL, filepath.Join(dir, "carriers.yaml"),
			"WAYBILL_WEBHOOK_NETWORKS=127.0.0.0/8",
			"WAYBILL_LEASE=6s", // Calls hang and a worker is killed, and the day must outlast their leases.
			"WAYBILL_CARRIER_TIMEOUT=3s",
			"WAYBILL_ACCEPT_WAIT=30s", // A busy machine must not shed orders.
			"CONNECTOR_SECRET="+connectorSecret,
		)},
	}
	_, err := w.build.Run(ctx, "api", "migrate")
	require.NoError(t, err)
	// A production account voids a label only after five days, so tracking takes each label to be that much older.
	testdb.Exec(t, testdb.Pool(t, databaseURL), `
		CREATE FUNCTION backdate() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.ships_at := NEW.ships_at - interval '120 hours'; RETURN NEW; END $$;
		CREATE TRIGGER backdate BEFORE INSERT ON label_tracking FOR EACH ROW EXECUTE FUNCTION backdate()`)
	connectors, err := w.supportsConnectors(ctx)
	require.NoError(t, err)
	w.goods = supportsGoods(t)
	for _, a := range accounts {
		if a.behindConnector && !connectors || a.name == economy && !w.goods {
			continue
		}
		c, err := w.startCarrier(ctx, a)
		require.NoError(t, err)
		w.carriers[a.name], w.day.Accounts = c, append(w.day.Accounts, c.Account)
	}
	require.NoError(t, w.writeCarriers())
	for _, name := range []string{shop, marketplace, station, operator} {
		scopes := rig.CallerScopes
		if name == operator {
			scopes = "operator"
		}
		w.keys[name], err = w.build.CreateKey(ctx, name, scopes)
		require.NoError(t, err)
	}
	require.NoError(t, w.subscribe(ctx))
	api, err := w.start(ctx, "api", filepath.Join(*programs, "api"), "serve")
	require.NoError(t, err)
	w.apiURL = api.URL
	w.handover = w.call(ctx, shop, http.MethodGet, "/v1/manifests", nil).status != http.StatusNotFound
	w.delivery = w.call(ctx, shop, http.MethodGet, "/v1/labels?delivery_status=in_transit", nil).status != http.StatusBadRequest
	require.NoError(t, w.writeCarriers()) // The workers need the tracking settings.
	for n := range w.workers {
		require.NoError(t, w.startWorker(ctx, n))
	}
	return w
}

func (w *warehouse) startWorker(ctx context.Context, n int) (err error) {
	w.workers[n], err = w.start(ctx, fmt.Sprint("worker-", n+1), filepath.Join(*programs, "worker"))
	return err
}

func (w *warehouse) writeCarriers() error {
	var b strings.Builder
	b.WriteString("default_carrier: " + postal + `
default_ship_from: {name: Dispatch, street1: 1 Dock Road, city: Reno, state: NV, postal_code: "89501", country: US}
carriers:
`)
	for _, a := range accounts {
		c := w.carriers[a.name]
		if c == nil {
			continue
		}
		fmt.Fprintf(&b, "  - {name: %s, account: %s, currency: USD, class: %s", a.name, c.number(), a.class)
		switch {
		case a.name == economy:
			fmt.Fprintf(&b, ", kind: fedex, base_url: %q, secret_env: CONNECTOR_SECRET, callers: [%s]", c.url+"/fedex", shop)
			b.WriteString(", fallback_phone: 775-555-0100, options: {client_id: id, ground_economy_hub: 5531}")
		case c.connector != nil:
			fmt.Fprintf(&b, ", kind: http, base_url: %q, secret_env: CONNECTOR_SECRET, timeout: 3s, lease: 6s", "http://"+c.connector.addr)
		default:
			fmt.Fprintf(&b, ", kind: http, base_url: %q, secret_env: CONNECTOR_SECRET, timeout: 3s, lease: 6s", c.url) // Kind sim would sell test labels.
		}
		if a.class != simulator.Blind {
			b.WriteString(", lookup_processing: 3s")
		}
		if a.requestsPerMinute > 0 {
			fmt.Fprintf(&b, ", requests_per_minute: %d", a.requestsPerMinute)
		}
		if limit := c.SpendLimit; limit > 0 {
			if !c.LimitRaised.IsZero() {
				limit *= 100
			}
			fmt.Fprintf(&b, ", daily_spend_limit_cents: %d", limit)
		}
		if a.unusedAfter > 0 && w.handover {
			fmt.Fprintf(&b, ", tracking: {daily_requests: 10000, first_check_after: 5s, unused_after: 120h%ds, auto_void_after: 120h%ds", a.unusedAfter, 2*a.unusedAfter)
			if w.delivery {
				b.WriteString(", delivery: true")
			}
			b.WriteString("}")
		}
		b.WriteString("}\n")
	}
	return os.WriteFile(filepath.Join(w.dir, "carriers.yaml"), []byte(b.String()), 0o600)
}

// record changes the day's record from an activity.
func (w *warehouse) record(change func(*record.Day)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(w.day)
}

// note adds a line to the summary.
func (w *warehouse) note(format string, args ...any) {
	w.record(func(d *record.Day) { d.Notes = append(d.Notes, fmt.Sprintf(format, args...)) })
}
