//go:build compat

package compat

import (
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/sim/simserver"
	"waybill/test/pgrig"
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
	s.a.failNext(t, simserver.Refuse)
	s.finish(failed, http.StatusUnprocessableEntity)
	s.buy(retried)
	failover := simKind.order(6).with("failover", `{"alternatives": [{"carrier": "b", "service": "express"}]}`)
	s.a.failNext(t, simserver.Refuse)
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
	s.running[len(s.running)-1].kill()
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
