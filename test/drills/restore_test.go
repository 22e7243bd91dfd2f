//go:build drills

package drills

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/simulator"
	"waybill/test/pgrig"
	"waybill/test/stack"
	"waybill/test/testfile"
)

func drillRestoreDump(t *testing.T, s *site) {
	var dump string
	loseAndRecover(t, s, func() { dump = pgrig.Dump(t, s.cluster, "postgres") }, func(time.Time) string {
		return pgrig.Load(t, s.cluster, "restored", dump)
	})
}

func drillPointInTime(t *testing.T, s *site) {
	backup := pgrig.BaseBackup(t, s.cluster)
	loseAndRecover(t, s, func() {}, func(target time.Time) string {
		return pgrig.RestoreTo(t, s.cluster, backup, target).URL("postgres")
	})
}

// loseAndRecover orders parcels of every kind after a backup, restores it, and repeats the orders in an
// awkward order. The carriers' ledgers must not change.
func loseAndRecover(t *testing.T, s *site, backUp func(), restore func(time.Time) (url string)) {
	kept, voided, replaced, skipped := stack.SimKind.Order(1), stack.SimKind.Order(2), stack.SimKind.Order(3), stack.SimKind.Order(4)
	s.buy(kept)
	voidedLabel := s.buy(voided)
	s.buy(skipped)
	s.awaitUploads()
	backUp()
	lostSince := time.Now()

	s.Void(voidedLabel)
	replacement := stack.Reprint(replaced, 2).With("void_previous", "true").With("carrier", `"b"`)
	s.buy(replaced)
	s.buy(replacement)
	latest := stack.Reprint(skipped, 3).With("void_previous", "true")
	s.buy(stack.Reprint(skipped, 2).With("void_previous", "true"))
	s.buy(latest)
	failed, retried := stack.SimKind.Order(5), stack.Reprint(stack.SimKind.Order(5), 2).With("carrier", `"b"`)
	s.a.FailNext(t, simulator.Refuse)
	s.Finish(failed, http.StatusUnprocessableEntity)
	s.buy(retried)
	failover := stack.SimKind.Order(6).With("failover", `{"alternatives": [{"carrier": "b", "service": "express"}]}`)
	s.a.FailNext(t, simulator.Refuse)
	s.buy(failover)
	deadline := time.Now().Add(10 * time.Second)
	lapsed := stack.SimKind.Order(7).With("buy_by", strconv.Quote(deadline.Format(time.RFC3339)))
	s.buy(lapsed)
	s.AwaitTrue(`(SELECT count(*) FROM labels WHERE void_state = 'voided') = 4`)
	ledger, objects := s.ledger(), s.objects(s.prefix)

	s.Stop()
	s.moveTo(restore(lostSince))
	s.Restart(stack.Current)
	require.Equal(t, http.StatusAccepted, s.Post(failed).Status)
	s.AwaitWaiting(failed, "lost_commits")
	require.Contains(t, s.Run(0, "api", "recovery", "status"), "Purchases are stopped")
	s.operate(0, "api", "recovery", "begin", "--lost-since", lostSince.Format(time.RFC3339))

	require.Equal(t, "superseded", s.Finish(failed, http.StatusUnprocessableEntity).Field("reason"))
	require.Contains(t, s.Run(0, "api", "recovery", "status"), "unclaimed_label")
	s.Await("the deadline passes", func() bool { return time.Now().After(deadline) })
	for _, o := range []stack.Order{latest, replacement, lapsed, failover, retried, replaced} {
		s.Finish(o, http.StatusCreated)
	}
	s.Await("nothing remains", func() bool { return strings.Contains(s.Run(0, "api", "recovery", "status"), "Nothing remains") })
	require.Equal(t, ledger, s.ledger())
	require.ElementsMatch(t, []string{"1/1", "3/2", "4/3", "5/2", "6/1", "7/1"},
		s.Query(`SELECT order_id || '/' || label_version FROM labels WHERE void_state = 'none'`))
	s.requireDocuments(kept, voided, skipped, latest, replacement, lapsed, failover, retried)

	s.buy(stack.SimKind.Order(8).With("failover", `{"alternatives": [{"carrier": "b", "service": "express"}]}`))
	require.Len(t, s.ledger(), len(ledger)+1)
	require.Len(t, s.b.Entries(), 3, "the new order is bought at its first choice")
	require.Subset(t, s.objects(s.prefix), objects, "the lost labels' documents are kept")
	s.operate(0, "api", "recovery", "end")
	takeOverStorage(t, s, kept)
}

// TestDrillsOfABusyRestore loses 100 orders each at USPS, UPS and EasyPost, and the void of one label at each. No
// repeated or new order may need manual review, and the ledgers must gain only the new orders.
//
//nolint:paralleltest // Its load would starve the drills that depend on timely heartbeats.
func TestDrillsOfABusyRestore(t *testing.T) {
	w := newWarehouse(t)
	voided := w.orders(1)
	w.buyAll(voided)
	dump, lostSince := pgrig.Dump(t, w.cluster, "postgres"), time.Now()
	for _, o := range voided {
		w.Void(w.Post(o).Location)
	}
	lost := sentNow(w.orders(50))
	lost = append(lost, w.orders(50)...)
	w.buyAll(lost)
	charges := w.charges()
	require.Len(t, charges, 303)

	w.moveTo(pgrig.Load(t, w.cluster, "restored", dump))
	w.operate(0, "api", "recovery", "begin", "--lost-since", lostSince.Format(time.RFC3339))
	w.Restart(stack.Current)
	w.buyAll(lost)
	require.ElementsMatch(t, charges, w.charges())
	require.ElementsMatch(t, charges, w.Query(`SELECT carrier || ' ' || tracking_no FROM labels`))
	w.AwaitTrue(`(SELECT count(*) FROM label_documents) = 303`)

	// USPS cannot be asked about a void without using up a reprint, so its label is reported instead.
	w.AwaitTrue(`NOT EXISTS (SELECT FROM recovery_checks WHERE result IS NULL)`)
	require.ElementsMatch(t, []string{"ups", "easypost"}, w.Query(`SELECT carrier FROM labels WHERE void_state = 'voided'`))
	status := w.Run(0, "api", "recovery", "status")
	require.Regexp(t, `(?m)^usps +1 +`+w.Query(`SELECT tracking_no FROM labels WHERE created_by_key = $1`, voided[0].Key)[0], status)
	require.NotContains(t, status, "Nothing remains")
	require.Contains(t, status, "recovery repeated")
	require.Contains(t, status, "have not finished repeating: shop")
	w.Void(w.Post(voided[0]).Location)
	require.Contains(t, w.Run(0, "api", "recovery", "status"), "Nothing remains")

	w.AwaitTrue(`(SELECT began_at + interval '1 minute' < now() FROM recoveries)`)
	w.buyAtOnce(sentNow(w.orders(10)))
	w.operate(0, "api", "recovery", "repeated", "--caller=shop")
	w.buyAtOnce(w.orders(10))
	require.Len(t, w.charges(), 363)
	require.ElementsMatch(t, w.charges(), w.Query(`SELECT carrier || ' ' || tracking_no FROM labels`))
	t.Log("\n" + w.Run(0, "api", "recovery", "status"))
}

// TestDrillsOfARestoreAfterFailover loses orders that had moved between UPS and USPS. Neither account can be ruled out,
// so only a search at each of them finds the labels without a person.
func TestDrillsOfARestoreAfterFailover(t *testing.T) {
	t.Parallel()
	w := newWarehouse(t)
	dump, lostSince := pgrig.Dump(t, w.cluster, "postgres"), time.Now()
	var lost []stack.Order
	for i, first := range w.kinds[:2] {
		second := w.kinds[1-i]
		o := first.Order(i+1).With("carrier", strconv.Quote(first.Name)).With("failover",
			fmt.Sprintf(`{"alternatives": [{"carrier": %q, "service": %q}]}`, second.Name, second.Service))
		w.operate(0, "api", "accounts", "pause", first.Name)
		w.buyAll([]stack.Order{o})
		w.operate(0, "api", "accounts", "resume", first.Name)
		require.Equal(t, []string{second.Name}, w.Query(`SELECT carrier FROM labels WHERE created_by_key = $1`, o.Key))
		lost = append(lost, o)
	}
	charges := w.charges()

	w.moveTo(pgrig.Load(t, w.cluster, "restored", dump))
	w.operate(0, "api", "recovery", "begin", "--lost-since", lostSince.Format(time.RFC3339))
	w.Restart(stack.Current)
	w.buyAll(lost)
	require.ElementsMatch(t, charges, w.charges())
	require.ElementsMatch(t, charges, w.Query(`SELECT carrier || ' ' || tracking_no FROM labels`))
}

// warehouse is an installation with one account each at USPS, UPS and EasyPost.
type warehouse struct {
	*site

	kinds      []stack.Kind
	simulators []*stack.CarrierSim
	lastOrder  int
}

func newWarehouse(t *testing.T) *warehouse {
	t.Helper()
	usps := stack.USPSKind
	usps.Class, usps.Entry = simulator.Lookup, `lookup_processing: 2m, account: "1000405525", `+
		`options: {client_id: us, crid: "12345678", mid: "123456789", manifest_mid: "987654321"}`
	w := &warehouse{site: &site{cluster: pgrig.Archiving(t)}, kinds: []stack.Kind{usps, stack.UPSKind, stack.Kinds[2]}}
	var config string
	for _, k := range w.kinds {
		sim := stack.StartSimulator(t, k)
		// A blind simulator would hide its labels from searches too. The account at UPS stays of class blind.
		require.NoError(t, sim.SetFaults(simulator.Faults{Mode: simulator.Lookup}))
		w.simulators = append(w.simulators, sim)
		header, entry, _ := strings.Cut(testfile.Read(t, sim.CarriersFile), "carriers:\n")
		if config == "" {
			config = header + "carriers:\n"
		}
		config += entry
	}
	w.Stack = stack.New(t, w.cluster.URL("postgres"), stack.Current, testfile.Temp(t, "carriers.yaml", config))
	w.ShortenLease()
	w.Restart(stack.Current)
	return w
}

// orders returns n new orders for each account.
func (w *warehouse) orders(n int) (orders []stack.Order) {
	for range n {
		for _, k := range w.kinds {
			w.lastOrder++
			orders = append(orders, k.Order(w.lastOrder).With("carrier", strconv.Quote(k.Name)))
		}
	}
	return orders
}

// sentNow marks orders as first sent at the current time.
func sentNow(orders []stack.Order) []stack.Order {
	for i, o := range orders {
		orders[i] = o.With("first_sent_at", strconv.Quote(time.Now().Format(time.RFC3339Nano)))
	}
	return orders
}

// buyAll sends the orders, and requires that each ends with a label and without manual review.
func (w *warehouse) buyAll(orders []stack.Order) {
	w.T.Helper()
	began := time.Now()
	for _, o := range orders {
		got := w.Post(o)
		require.Equal(w.T, http.StatusAccepted, got.Status, got.Body)
	}
	w.AwaitTrue(`NOT EXISTS (SELECT FROM label_intents WHERE finished_at IS NULL AND settled_by IS DISTINCT FROM 'person')`)
	require.Empty(w.T, w.Query(`SELECT concat_ws(' ', count(*), state, 'at', carrier) FROM label_intents WHERE state <> 'purchased' GROUP BY state, carrier`))
	w.T.Logf("%d orders had their labels after %s", len(orders), time.Since(began).Round(time.Millisecond))
}

// buyAtOnce is buyAll for orders whose timeline must show the purchase and nothing else.
func (w *warehouse) buyAtOnce(orders []stack.Order) {
	w.T.Helper()
	w.buyAll(orders)
	for _, o := range orders {
		require.Equal(w.T, `["buy"]`, gjson.Get(w.Get(w.URL+"/v1/intents?idempotency_key="+o.Key).Body, "timeline.#.kind").Raw)
	}
}

// charges returns the account and the tracking number of every charge in the carriers' ledgers.
func (w *warehouse) charges() (charges []string) {
	for i, sim := range w.simulators {
		for _, e := range sim.Entries() {
			if e.Kind == "charge" {
				charges = append(charges, fmt.Sprint(w.kinds[i].Name, " ", e.TrackingNo))
			}
		}
	}
	return charges
}

// takeOverStorage checks that an erasure reaches the bucket once the database has taken it over.
func takeOverStorage(t *testing.T, s *site, bought stack.Order) {
	t.Helper()
	key := s.prefix + "/" + s.Query(`SELECT object_key FROM label_documents JOIN labels USING (label_id) WHERE created_by_key = $1`, bought.Key)[0]
	s.operate(0, "api", "erase", strings.Split(bought.Key, ":")[1])
	delete(s.sums, bought)
	require.Contains(t, s.objects(s.prefix), key)
	s.operate(0, "worker", "documents", "take-over")
	s.Await("the object is deleted", func() bool { return !slices.Contains(s.objects(s.prefix), key) })
	s.awaitUploads()
}

func drillPgUpgrade(t *testing.T, s *site) {
	bin := os.Getenv("UPGRADE_BIN")
	require.NotEmpty(t, bin, "UPGRADE_BIN is not set: run make drills")
	first, pending := stack.SimKind.Order(1), stack.SimKind.Order(3)
	s.buy(first)
	s.buy(stack.SimKind.Order(2))
	s.awaitUploads()
	s.Running[len(s.Running)-1].Kill()
	require.Equal(t, http.StatusAccepted, s.Post(pending).Status)

	s.Stop()
	s.moveTo(pgrig.Upgrade(t, s.cluster, bin).URL("postgres"))
	s.Restart(stack.Current)
	s.AwaitWaiting(pending, "lost_commits")
	s.requireDocuments()
	s.operate(0, "api", "recovery", "dismiss")
	s.buy(pending)
	takeOverStorage(t, s, first)
	s.requireDocuments()
	s.requireOnce()
}

func drillLogicalCopy(t *testing.T, s *site) {
	runCopy(t, s, func() string { return pgrig.Load(t, s.cluster, "staging", pgrig.Dump(t, s.cluster, "postgres")) })
}

func drillPhysicalCopy(t *testing.T, s *site) {
	runCopy(t, s, func() string { return pgrig.Copy(t, s.cluster).URL("postgres") })
}

// runCopy starts a copy with the original's settings, and gives it a purchase, a void, a webhook and a
// deletion to make. It must make none, while the original goes on.
func runCopy(t *testing.T, s *site, makeCopy func() (url string)) {
	erased, toVoid, unbought := stack.SimKind.Order(1), stack.SimKind.Order(2), stack.SimKind.Order(9)
	s.buy(erased)
	label := s.buy(toVoid)
	s.awaitUploads()
	s.AwaitTrue(`(SELECT count(*) FROM webhook_deliveries WHERE state = 'delivered') = 2`)
	staging := s.copyAt(makeCopy())
	s.buy(stack.SimKind.Order(3))
	s.awaitUploads()
	s.AwaitTrue(`(SELECT count(*) FROM webhook_deliveries WHERE state = 'delivered') = 3`)
	ledger, objects, events := s.ledger(), s.objects(s.prefix), s.events.Load()

	// The work is there before the copy's first worker starts.
	staging.Start("api", "serve")
	staging.operate(0, "api", "erase", "1")
	require.Equal(t, http.StatusAccepted, staging.Send(http.MethodDelete, staging.URL+label, stack.Order{}).Status)
	require.Equal(t, http.StatusAccepted, staging.Post(unbought).Status)
	require.NotEmpty(t, staging.Query(`UPDATE webhook_deliveries SET state = 'due', ended_at = NULL RETURNING ''`))
	staging.Start("worker")
	staging.AwaitWaiting(unbought, "lost_commits")
	// Every periodic task runs several times in twenty heartbeats.
	staging.AwaitTrue(`EXISTS (SELECT FROM worker_heartbeats WHERE beats >= 20 AND seen_at > now() - interval '5 seconds')`)
	staging.operate(1, "worker", "documents", "take-over")
	require.Equal(t, ledger, s.ledger())
	require.Equal(t, events, s.events.Load())
	require.Equal(t, objects, s.objects(s.prefix))

	// Once an operator has released it, the copy still cannot touch the original's documents.
	staging.Send(http.MethodDelete, staging.URL+"/v1/intents/"+staging.Get(staging.URL+"/v1/intents?idempotency_key="+unbought.Key).Field("intent_id"), stack.Order{})
	staging.Query(`DELETE FROM webhook_deliveries RETURNING ''`)
	staging.Query(`UPDATE labels SET void_state = 'none' RETURNING ''`)
	staging.operate(0, "api", "accounts", "pause", "a")
	staging.operate(0, "api", "recovery", "dismiss")
	staging.operate(1, "worker", "documents", "take-over")
	staging.AwaitTrue(`EXISTS (SELECT FROM worker_heartbeats WHERE beats >= 45 AND seen_at > now() - interval '5 seconds')`)
	require.Equal(t, objects, s.objects(s.prefix))

	s.buy(stack.SimKind.Order(4))
	s.awaitUploads()
	s.requireDocuments()
	s.requireOnce()
}
