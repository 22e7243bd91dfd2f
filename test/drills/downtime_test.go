//go:build drills

package drills

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/simulator"
	"waybill/test/stack"
	"waybill/test/testfile"
)

// downtime is a site with work of every kind that is pending while no worker runs.
type downtime struct {
	*site

	ups, easypost *stack.CarrierSim
	filesDown     atomic.Bool

	// The orders whose label is voided, whose response is lost, that are cancelled, and whose document is missing.
	voided, lost, cancelled, undocumented []stack.Order
	manifest                              stack.Order

	// received holds the type and order id of each event that reached the receiver.
	received sync.Map
}

// drillDowntime leaves work pending, stops the workers for some days, and starts them with healthy carriers.
// Nothing may be given up, and nobody may be needed.
func drillDowntime(days int) func(*testing.T, *site) {
	return func(t *testing.T, s *site) {
		d := newDowntime(t, s)
		d.leaveWork()
		d.Stop()
		d.moveTimesBack(days)
		require.NoError(t, d.ups.SetFaults(simulator.Faults{Mode: simulator.Lookup})) // In its blind mode, every search misses.
		d.filesDown.Store(false)
		d.Restart(stack.Current)
		d.AwaitTrue(`NOT EXISTS (
			SELECT FROM labels WHERE void_state = 'requested' OR document_state = 'due'
			UNION ALL SELECT FROM intent_searches WHERE next_at IS NOT NULL
			UNION ALL SELECT FROM manifest_batches WHERE next_at IS NOT NULL
			UNION ALL SELECT FROM webhook_deliveries WHERE state = 'due')`)

		for name, check := range map[string]func(*testing.T){
			"Voids": d.requireVoids, "Searches": d.requireSearches, "Documents": d.requireFetches,
			"Manifests": d.requireManifest, "Events": d.requireEvents,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				check(t)
			})
		}
	}
}

// newDowntime adds a rate-limited UPS account, an EasyPost account whose files can fail, and a receiver.
func newDowntime(t *testing.T, s *site) *downtime {
	t.Helper()
	linking := stack.Kinds[slices.IndexFunc(stack.Kinds, func(k stack.Kind) bool { return k.Name == "easypost" })]
	d := &downtime{site: s, ups: stack.StartSimulator(t, stack.UPSKind), easypost: stack.StartSimulator(t, linking)}
	orders := func(k stack.Kind, account string, first, n int) (list []stack.Order) {
		for i := range n {
			list = append(list, k.Order(first+i).With("carrier", `"`+account+`"`))
		}
		return list
	}
	d.voided, d.lost = orders(stack.UPSKind, "ups", 100, 20), orders(stack.UPSKind, "ups", 200, 8)
	d.cancelled, d.undocumented = orders(stack.SimKind, "a", 300, 5), orders(linking, "easypost", 400, 3)

	files := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if d.filesDown.Load() && strings.HasPrefix(r.URL.Path, "/easypost/files/") {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		d.easypost.ServeHTTP(w, r)
	}))
	t.Cleanup(files.Close)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		d.received.Store(gjson.GetBytes(body, "type").Str+" "+gjson.GetBytes(body, "data.order_id").Raw, true)
	}))
	t.Cleanup(receiver.Close)

	const entry = "  - {name: %[1]s, kind: %[1]s, class: %s, base_url: %q, currency: USD, secret_env: CARRIER_SECRET, %s}\n"
	s.set("WAYBILL_CARRIERS", testfile.Temp(t, "carriers.yaml", testfile.Read(t, s.carriers("a", ""))+
		fmt.Sprintf(entry, stack.UPSKind.Name, stack.UPSKind.Class, d.ups.URL+stack.UPSKind.Path, stack.UPSKind.Entry+", requests_per_minute: 120, doubt_budget: 20")+
		fmt.Sprintf(entry, linking.Name, linking.Class, files.URL+linking.Path, linking.Entry)))
	s.Run(0, "api", "webhooks", "create", "--caller=shop", "--url", receiver.URL)
	s.Restart(stack.Current)
	return d
}

// leaveWork starts searches and downloads that fail. It then kills the worker, and requests the rest.
func (d *downtime) leaveWork() {
	d.filesDown.Store(true)
	bought := slices.Concat(d.voided, d.undocumented)
	for _, o := range bought {
		d.Post(o)
	}
	for _, o := range bought {
		d.Finish(o, http.StatusCreated)
	}
	shipped := d.Finish(stack.SimKind.Order(1), http.StatusCreated).Field("label_id")
	require.NoError(d.T, d.ups.SetFaults(simulator.Faults{
		SearchRefused: true, Rules: []simulator.Rule{{Fault: simulator.ResetAfterCharge, Count: len(d.lost)}},
	}))
	for _, o := range d.lost {
		d.Post(o)
	}
	d.AwaitTrue(fmt.Sprintf(`(SELECT count(*) FROM intent_searches WHERE next_at IS NOT NULL) = %d`, len(d.lost)))
	d.Running[len(d.Running)-1].Kill()

	accepted := func(r stack.Response, status int) { require.Equal(d.T, status, r.Status, r.Body) }
	for _, o := range d.voided {
		accepted(d.Send(http.MethodDelete, d.URL+d.Post(o).Location, stack.Order{}), http.StatusAccepted)
	}
	for _, o := range d.cancelled {
		accepted(d.Send(http.MethodDelete, d.URL+"/v1/intents/"+d.Post(o).Field("intent_id"), stack.Order{}), http.StatusOK)
	}
	d.manifest = stack.Order{Key: "manifest", Body: fmt.Sprintf(`{"label_ids": [%q]}`, shipped)}
	accepted(d.Send(http.MethodPost, d.URL+"/v1/manifests", d.manifest), http.StatusAccepted)
	require.Len(d.T, d.Query(`SELECT '' FROM labels WHERE document_state = 'due'`), len(d.undocumented))
}

// moveTimesBack imitates downtime by moving every stored time into the past.
func (d *downtime) moveTimesBack(days int) {
	updates := d.Query(`
		SELECT format('UPDATE %I SET %s', table_name, string_agg(format('%1$I = %1$I - make_interval(days => $1)', column_name), ', '))
		FROM information_schema.columns JOIN information_schema.tables USING (table_schema, table_name)
		WHERE table_schema = 'public' AND table_type = 'BASE TABLE' AND data_type = 'timestamp with time zone' AND is_generated = 'NEVER'
		GROUP BY table_name`)
	batch := &pgx.Batch{}
	batch.Queue(`SET LOCAL session_replication_role = replica`) // Skips triggers.
	for _, update := range updates {
		batch.Queue(update, days)
	}
	require.NoError(d.T, d.DB.SendBatch(d.T.Context(), batch).Close())
}

func (d *downtime) requireVoids(t *testing.T) {
	voids := slices.DeleteFunc(d.ups.Entries(), func(e simulator.Entry) bool { return e.Kind != simulator.Void })
	require.Len(t, voids, len(d.voided), "voids in the carrier's ledger")
	require.Equal(t, slices.Repeat([]string{"voided"}, len(d.voided)), d.Query(`SELECT void_state FROM labels WHERE void_state <> 'none'`))
	d.requireReceived(t, "label.voided", d.voided)
}

func (d *downtime) requireSearches(t *testing.T) {
	require.Empty(t, d.Query(`SELECT idem_key FROM label_intents WHERE state = 'in_doubt'`), "orders that need review")
	require.ElementsMatch(t, d.ups.Charged(), d.Query(`SELECT reference FROM labels WHERE carrier = 'ups'`))
	require.Len(t, d.ups.Charged(), len(d.voided)+len(d.lost))
	require.Empty(t, d.Query(`SELECT '' FROM webhook_deliveries WHERE type = 'intent.in_doubt'`), "somebody was asked to review an order")
	d.requireReceived(t, "intent.purchased", d.lost)
}

func (d *downtime) requireFetches(t *testing.T) {
	for _, o := range d.undocumented {
		document := d.Get(d.URL + d.Post(o).Location + "/document")
		require.Equal(t, http.StatusOK, document.Status, document.Body)
	}
	require.Len(t, d.easypost.Charged(), len(d.undocumented))
}

func (d *downtime) requireManifest(t *testing.T) {
	require.Len(t, d.a.Manifests(), 1, "forms in the carrier's ledger")
	require.Equal(t, "created", d.Send(http.MethodPost, d.URL+"/v1/manifests", d.manifest).Field("state"))
}

func (d *downtime) requireEvents(t *testing.T) {
	d.requireReceived(t, "intent.rejected", d.cancelled)
	require.Empty(t, d.Query(`SELECT type FROM webhook_deliveries WHERE state <> 'delivered'`))
}

func (d *downtime) requireReceived(t *testing.T, event string, orders []stack.Order) {
	t.Helper()
	for _, o := range orders {
		_, ok := d.received.Load(event + " " + gjson.Get(o.Body, "order_id").Raw)
		require.True(t, ok, "the receiver has no %s for %s", event, o.Key)
	}
}
