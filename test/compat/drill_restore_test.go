//go:build compat

package compat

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
	kept, voided, replaced, skipped := simKind.order(1), simKind.order(2), simKind.order(3), simKind.order(4)
	s.buy(kept)
	voidedLabel := s.buy(voided)
	s.buy(skipped)
	s.awaitUploads()
	backUp()
	lostSince := time.Now()

	s.void(voidedLabel)
	replacement := reprint(replaced, 2).with("void_previous", "true").with("carrier", `"b"`)
	s.buy(replaced)
	s.buy(replacement)
	latest := reprint(skipped, 3).with("void_previous", "true")
	s.buy(reprint(skipped, 2).with("void_previous", "true"))
	s.buy(latest)
	failed, retried := simKind.order(5), reprint(simKind.order(5), 2).with("carrier", `"b"`)
	s.a.failNext(t, simulator.Refuse)
	s.finish(failed, http.StatusUnprocessableEntity)
	s.buy(retried)
	failover := simKind.order(6).with("failover", `{"alternatives": [{"carrier": "b", "service": "express"}]}`)
	s.a.failNext(t, simulator.Refuse)
	s.buy(failover)
	deadline := time.Now().Add(10 * time.Second)
	lapsed := simKind.order(7).with("buy_by", strconv.Quote(deadline.Format(time.RFC3339)))
	s.buy(lapsed)
	s.awaitTrue(`(SELECT count(*) FROM labels WHERE void_state = 'voided') = 4`)
	ledger, objects := s.ledger(), s.objects(s.prefix)

	s.stop()
	s.moveTo(restore(lostSince))
	s.restart(current)
	require.Equal(t, http.StatusAccepted, s.post(failed).status)
	s.awaitWaiting(failed, "lost_commits")
	require.Contains(t, s.run(0, "api", "recovery", "status"), "Purchases are stopped")
	s.operate(0, "api", "recovery", "begin", "--lost-since", lostSince.Format(time.RFC3339))

	require.Equal(t, "superseded", s.finish(failed, http.StatusUnprocessableEntity).field("reason"))
	require.Contains(t, s.run(0, "api", "recovery", "status"), "unclaimed_label")
	s.await("the deadline passes", func() bool { return time.Now().After(deadline) })
	for _, o := range []order{latest, replacement, lapsed, failover, retried, replaced} {
		s.finish(o, http.StatusCreated)
	}
	s.await("nothing remains", func() bool { return strings.Contains(s.run(0, "api", "recovery", "status"), "Nothing remains") })
	require.Equal(t, ledger, s.ledger())
	require.ElementsMatch(t, []string{"1/1", "3/2", "4/3", "5/2", "6/1", "7/1"},
		s.query(`SELECT order_id || '/' || label_version FROM labels WHERE void_state = 'none'`))
	s.requireDocuments(kept, voided, skipped, latest, replacement, lapsed, failover, retried)

	s.buy(simKind.order(8).with("failover", `{"alternatives": [{"carrier": "b", "service": "express"}]}`))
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
		w.void(w.post(o).location)
	}
	lost := sentNow(w.orders(50))
	lost = append(lost, w.orders(50)...)
	w.buyAll(lost)
	charges := w.charges()
	require.Len(t, charges, 303)

	w.moveTo(pgrig.Load(t, w.cluster, "restored", dump))
	w.operate(0, "api", "recovery", "begin", "--lost-since", lostSince.Format(time.RFC3339))
	w.restart(current)
	w.buyAll(lost)
	require.ElementsMatch(t, charges, w.charges())
	require.ElementsMatch(t, charges, w.query(`SELECT carrier || ' ' || tracking_no FROM labels`))
	w.awaitTrue(`(SELECT count(*) FROM label_documents) = 303`)

	// USPS cannot be asked about a void without using up a reprint, so its label is reported instead.
	w.awaitTrue(`NOT EXISTS (SELECT FROM recovery_checks WHERE result IS NULL)`)
	require.ElementsMatch(t, []string{"ups", "easypost"}, w.query(`SELECT carrier FROM labels WHERE void_state = 'voided'`))
	status := w.run(0, "api", "recovery", "status")
	require.Regexp(t, `(?m)^usps +1 +`+w.query(`SELECT tracking_no FROM labels WHERE created_by_key = $1`, voided[0].key)[0], status)
	require.NotContains(t, status, "Nothing remains")
	require.Contains(t, status, "recovery repeated")
	require.Contains(t, status, "have not finished repeating: shop")
	w.void(w.post(voided[0]).location)
	require.Contains(t, w.run(0, "api", "recovery", "status"), "Nothing remains")

	w.awaitTrue(`(SELECT began_at + interval '1 minute' < now() FROM recoveries)`)
	w.buyAtOnce(sentNow(w.orders(10)))
	w.operate(0, "api", "recovery", "repeated", "--caller=shop")
	w.buyAtOnce(w.orders(10))
	require.Len(t, w.charges(), 363)
	require.ElementsMatch(t, w.charges(), w.query(`SELECT carrier || ' ' || tracking_no FROM labels`))
	t.Log("\n" + w.run(0, "api", "recovery", "status"))
}

// TestDrillsOfARestoreAfterFailover loses orders that had moved between UPS and USPS. Neither account can be ruled out,
// so only a search at each of them finds the labels without a person.
func TestDrillsOfARestoreAfterFailover(t *testing.T) {
	t.Parallel()
	w := newWarehouse(t)
	dump, lostSince := pgrig.Dump(t, w.cluster, "postgres"), time.Now()
	var lost []order
	for i, first := range w.kinds[:2] {
		second := w.kinds[1-i]
		o := first.order(i+1).with("carrier", strconv.Quote(first.name)).with("failover",
			fmt.Sprintf(`{"alternatives": [{"carrier": %q, "service": %q}]}`, second.name, second.service))
		w.operate(0, "api", "accounts", "pause", first.name)
		w.buyAll([]order{o})
		w.operate(0, "api", "accounts", "resume", first.name)
		require.Equal(t, []string{second.name}, w.query(`SELECT carrier FROM labels WHERE created_by_key = $1`, o.key))
		lost = append(lost, o)
	}
	charges := w.charges()

	w.moveTo(pgrig.Load(t, w.cluster, "restored", dump))
	w.operate(0, "api", "recovery", "begin", "--lost-since", lostSince.Format(time.RFC3339))
	w.restart(current)
	w.buyAll(lost)
	require.ElementsMatch(t, charges, w.charges())
	require.ElementsMatch(t, charges, w.query(`SELECT carrier || ' ' || tracking_no FROM labels`))
}

// warehouse is an installation with one account each at USPS, UPS and EasyPost.
type warehouse struct {
	*site

	kinds      []kind
	simulators []*carrierSim
	lastOrder  int
}

func newWarehouse(t *testing.T) *warehouse {
	t.Helper()
	usps := uspsKind
	usps.class, usps.entry = simulator.Lookup, `lookup_processing: 2m, account: "1000405525", `+
		`options: {client_id: us, crid: "12345678", mid: "123456789", manifest_mid: "987654321"}`
	w := &warehouse{site: &site{cluster: pgrig.Archiving(t)}, kinds: []kind{usps, upsKind, kinds[2]}}
	var config string
	for _, k := range w.kinds {
		sim := startSimulator(t, k)
		// A blind simulator would hide its labels from searches too. The account at UPS stays of class blind.
		require.NoError(t, sim.SetFaults(simulator.Faults{Mode: simulator.Lookup}))
		w.simulators = append(w.simulators, sim)
		header, entry, _ := strings.Cut(testfile.Read(t, sim.carriersFile), "carriers:\n")
		if config == "" {
			config = header + "carriers:\n"
		}
		config += entry
	}
	w.stack = newStackOn(t, w.cluster.URL("postgres"), current, testfile.Temp(t, "carriers.yaml", config))
	w.shortenLease()
	w.restart(current)
	return w
}

// orders returns n new orders for each account.
func (w *warehouse) orders(n int) (orders []order) {
	for range n {
		for _, k := range w.kinds {
			w.lastOrder++
			orders = append(orders, k.order(w.lastOrder).with("carrier", strconv.Quote(k.name)))
		}
	}
	return orders
}

// sentNow marks orders as first sent at the current time.
func sentNow(orders []order) []order {
	for i, o := range orders {
		orders[i] = o.with("first_sent_at", strconv.Quote(time.Now().Format(time.RFC3339Nano)))
	}
	return orders
}

// buyAll sends the orders, and requires that each ends with a label and without manual review.
func (w *warehouse) buyAll(orders []order) {
	w.t.Helper()
	began := time.Now()
	for _, o := range orders {
		got := w.post(o)
		require.Equal(w.t, http.StatusAccepted, got.status, got.body)
	}
	w.awaitTrue(`NOT EXISTS (SELECT FROM label_intents WHERE finished_at IS NULL AND settled_by IS DISTINCT FROM 'person')`)
	require.Empty(w.t, w.query(`SELECT concat_ws(' ', count(*), state, 'at', carrier) FROM label_intents WHERE state <> 'purchased' GROUP BY state, carrier`))
	w.t.Logf("%d orders had their labels after %s", len(orders), time.Since(began).Round(time.Millisecond))
}

// buyAtOnce is buyAll for orders whose timeline must show the purchase and nothing else.
func (w *warehouse) buyAtOnce(orders []order) {
	w.t.Helper()
	w.buyAll(orders)
	for _, o := range orders {
		require.Equal(w.t, `["buy"]`, gjson.Get(w.get(w.url+"/v1/intents?idempotency_key="+o.key).body, "timeline.#.kind").Raw)
	}
}

// charges returns the account and the tracking number of every charge in the carriers' ledgers.
func (w *warehouse) charges() (charges []string) {
	for i, sim := range w.simulators {
		for _, e := range sim.Entries() {
			if e.Kind == "charge" {
				charges = append(charges, fmt.Sprint(w.kinds[i].name, " ", e.TrackingNo))
			}
		}
	}
	return charges
}

// takeOverStorage checks that an erasure reaches the bucket once the database has taken it over.
func takeOverStorage(t *testing.T, s *site, bought order) {
	t.Helper()
	key := s.prefix + "/" + s.query(`SELECT object_key FROM label_documents JOIN labels USING (label_id) WHERE created_by_key = $1`, bought.key)[0]
	s.operate(0, "api", "erase", strings.Split(bought.key, ":")[1])
	delete(s.sums, bought)
	require.Contains(t, s.objects(s.prefix), key)
	s.operate(0, "worker", "documents", "take-over")
	s.await("the object is deleted", func() bool { return !slices.Contains(s.objects(s.prefix), key) })
	s.awaitUploads()
}

func drillPgUpgrade(t *testing.T, s *site) {
	bin := os.Getenv("UPGRADE_BIN")
	require.NotEmpty(t, bin, "UPGRADE_BIN is not set: run make drills")
	first, pending := simKind.order(1), simKind.order(3)
	s.buy(first)
	s.buy(simKind.order(2))
	s.awaitUploads()
	s.running[len(s.running)-1].Kill()
	require.Equal(t, http.StatusAccepted, s.post(pending).status)

	s.stop()
	s.moveTo(pgrig.Upgrade(t, s.cluster, bin).URL("postgres"))
	s.restart(current)
	s.awaitWaiting(pending, "lost_commits")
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
	erased, toVoid, unbought := simKind.order(1), simKind.order(2), simKind.order(9)
	s.buy(erased)
	label := s.buy(toVoid)
	s.awaitUploads()
	s.awaitTrue(`(SELECT count(*) FROM webhook_deliveries WHERE state = 'delivered') = 2`)
	staging := s.copyAt(makeCopy())
	s.buy(simKind.order(3))
	s.awaitUploads()
	s.awaitTrue(`(SELECT count(*) FROM webhook_deliveries WHERE state = 'delivered') = 3`)
	ledger, objects, events := s.ledger(), s.objects(s.prefix), s.events.Load()

	// The work is there before the copy's first worker starts.
	staging.start("api", "serve")
	staging.operate(0, "api", "erase", "1")
	require.Equal(t, http.StatusAccepted, staging.send(http.MethodDelete, staging.url+label, order{}).status)
	require.Equal(t, http.StatusAccepted, staging.post(unbought).status)
	require.NotEmpty(t, staging.query(`UPDATE webhook_deliveries SET state = 'due', ended_at = NULL RETURNING ''`))
	staging.start("worker")
	staging.awaitWaiting(unbought, "lost_commits")
	// Every periodic task runs several times in twenty heartbeats.
	staging.awaitTrue(`EXISTS (SELECT FROM worker_heartbeats WHERE beats >= 20 AND seen_at > now() - interval '5 seconds')`)
	staging.operate(1, "worker", "documents", "take-over")
	require.Equal(t, ledger, s.ledger())
	require.Equal(t, events, s.events.Load())
	require.Equal(t, objects, s.objects(s.prefix))

	// Once an operator has released it, the copy still cannot touch the original's documents.
	staging.send(http.MethodDelete, staging.url+"/v1/intents/"+staging.get(staging.url+"/v1/intents?idempotency_key="+unbought.key).field("intent_id"), order{})
	staging.query(`DELETE FROM webhook_deliveries RETURNING ''`)
	staging.query(`UPDATE labels SET void_state = 'none' RETURNING ''`)
	staging.operate(0, "api", "accounts", "pause", "a")
	staging.operate(0, "api", "recovery", "dismiss")
	staging.operate(1, "worker", "documents", "take-over")
	staging.awaitTrue(`EXISTS (SELECT FROM worker_heartbeats WHERE beats >= 45 AND seen_at > now() - interval '5 seconds')`)
	require.Equal(t, objects, s.objects(s.prefix))

	s.buy(simKind.order(4))
	s.awaitUploads()
	s.requireDocuments()
	s.requireOnce()
}
