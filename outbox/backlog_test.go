package outbox

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/fetch"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/test/testdb"
)

// A connection keeps its plans while the tables grow, until Postgres next analyses them. No plan may then read a backlog.
func TestNoStepReadsTheBacklog(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*planBundle){
		"NoStatistics": func(*planBundle) {},
		"Empty":        func(b *planBundle) { b.exec(`VACUUM ANALYZE`) },
		"Tiny": func(b *planBundle) {
			b.everyStep()
			b.exec(`VACUUM ANALYZE`)
		},
		"Large": func(b *planBundle) {
			b.everyStep()
			b.addHistory()
			b.exec(`VACUUM ANALYZE`)
		},
		"LargeWithExpiredKeys": func(b *planBundle) {
			b.everyStep()
			b.addHistory()
			b.exec(`DELETE FROM idempotency_keys`)
			b.exec(`VACUUM (ANALYZE, TRUNCATE false)`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupPlans(t)
			prepare(b)
			b.cachesWereReset()
			for range 3 { // Postgres may plan the first five executions of a statement separately.
				b.everyStep()
			}
			b.addHistory()
			b.addBacklog()
			plans := b.plansOfEveryStep()
			require.Greater(t, len(plans), 100)
			worst := slices.MaxFunc(plans, func(a, b testdb.Plan) int { return a.Buffers - b.Buffers })
			require.LessOrEqual(t, worst.Buffers, maxBuffers, worst.Text)
		})
	}
}

// Once a database has had a recovery, every claim also reads its parcel's other versions.
func TestANewOrderReadsNoHistoryAfterARestore(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*planBundle){
		"NoStatistics": func(*planBundle) {},
		"Tiny":         func(b *planBundle) { b.exec(`VACUUM ANALYZE`) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupPlans(t)
			b.everyStep()
			prepare(b)
			for range 4 {
				b.addHistory()
			}
			b.box.NewChecker(b.buyer.Accounts)
			b.recover(b.clock())
			require.NoError(t, recoveries(b.box).DeclareRepeated(t.Context(), recovery.Repeated{AllCallers: true, Actor: "ops", Why: "a test"}))
			testdb.Exec(t, b.explained, `DISCARD PLANS`)
			least := testdb.Plan{Buffers: math.MaxInt}
			for range 8 { // The cheapest round has met no reset of the catalog caches.
				b.plans()
				require.NoError(t, b.work(b.accept(submission()).IntentID))
				if most := slices.MaxFunc(b.plans(), func(a, b testdb.Plan) int { return a.Buffers - b.Buffers }); most.Buffers < least.Buffers {
					least = most
				}
			}
			require.LessOrEqual(t, least.Buffers, 2*maxBuffers, least.Text)
		})
	}
}

// A caller that orders one parcel again and again must not make its purchases time out.
func TestANewVersionCostsTimeInProportionToTheEarlierOnes(t *testing.T) {
	t.Parallel()
	const versions = 30
	b, first := setupPlans(t), submission()
	for n := range int32(versions) {
		b.plans()
		require.NoError(t, b.work(b.accept(version(first, n+1)).IntentID))
	}
	reads := slices.DeleteFunc(b.plans(), func(p testdb.Plan) bool { return !strings.Contains(p.Text, "WITH versions AS NOT MATERIALIZED") })
	require.NotEmpty(t, reads)
	require.Less(t, len(reads), versions, "reads of all versions")
}

// Each statement handles one order. Reading the copies in the smallest table would take more than maxBuffers.
const copies, maxBuffers = 3000, 45

// planBundle is an outbox whose plans are recorded. The test's own statements use another connection.
type planBundle struct {
	*testBundle

	// explained is the outbox's connection, and plans returns its plans since the last call.
	explained *pgxpool.Pool
	plans     func() []testdb.Plan

	fetcher *fetch.Fetcher
	copied  int
}

func setupPlans(t *testing.T) *planBundle {
	t.Helper()
	url := testdb.URL(t)
	explained, plans := testdb.Explained(t, url)
	b := &planBundle{testBundle: setupOn(t, explained, newFakeCarrier(t, byLookup)), explained: explained, plans: plans}
	b.db = testdb.Pool(t, url)
	accounts := map[string]purchase.Account{"sim": {Carrier: &twoStepCarrier{fakeCarrier: b.carrier}, Timeout: time.Second * 20}}
	b.use(accounts)
	b.fetcher = b.box.NewFetcher(accounts)
	b.listen("fulfilment")
	for _, table := range testdb.Column[string](t, b.db, `SELECT relname::text FROM pg_stat_user_tables`) {
		b.exec(`ALTER TABLE ` + table + ` SET (autovacuum_enabled = off)`)
	}
	return b
}

// cachesWereReset reports whether the session's catalog caches were reset since its last call, which much DDL in another test's
// database can cause. Statements then read the catalogs again, and those buffers are counted as theirs.
func (b *planBundle) cachesWereReset() bool {
	b.t.Helper()
	b.plans()
	testdb.Exec(b.t, b.explained, `SELECT to_regclass('pg_seclabel')`) // No step uses that table.
	return len(b.plans()) > 0
}

// plansOfEveryStep repeats the steps if the caches were reset while they ran, or since the steps that filled the caches.
func (b *planBundle) plansOfEveryStep() []testdb.Plan {
	b.t.Helper()
	for range 5 {
		b.plans()
		b.everyStep()
		if plans := b.plans(); !b.cachesWereReset() {
			return plans
		}
		b.everyStep() // It fills the caches again.
	}
	b.t.Fatal("the catalog caches were reset in every try")
	return nil
}

// everyStep takes a few orders through the statements of an ordinary day, and leaves none unfinished.
func (b *planBundle) everyStep() {
	b.t.Helper()
	ctx := b.t.Context()
	s, id := b.accepted()
	require.NoError(b.t, b.work(id))
	answer, err := b.box.Waiter.Wait(ctx, b.accept(s))
	require.NoError(b.t, err)
	require.Equal(b.t, accept.Final, answer.Kind)
	label := testdb.Value[uuid.UUID](b.t, b.db, `SELECT label_id FROM labels WHERE intent_id = $1`, id)
	require.NoError(b.t, b.fetcher.Work(ctx, &river.Job[jobs.FetchDocument]{
		JobRow: &rivertype.JobRow{Attempt: 1}, Args: jobs.FetchDocument{LabelID: label, Carrier: "sim"},
	}))
	_, _, err = b.box.Documents.Label(ctx, s.CallerID, label, 1)
	require.NoError(b.t, err)

	_, err = b.box.Label(ctx, s.CallerID, label)
	require.NoError(b.t, err)
	_, err = b.box.Intent(ctx, s.CallerID, id)
	require.NoError(b.t, err)
	_, err = b.box.IntentByKey(ctx, s.CallerID, s.Key)
	require.NoError(b.t, err)
	next := s
	next.Parcel.LabelVersion++
	require.NoError(b.t, b.box.Orders.MayOrder(ctx, next))

	s.Key += "-again"
	require.NotEqual(b.t, accept.Accepted, b.accept(s).Kind, "the parcel is taken")

	b.carrier.will(soldButLost())
	_, id = b.accepted()
	b.workUntilSettled(id)

	b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Rejected, Code: "bad_address"}})
	require.Equal(b.t, machine.Rejected, b.row(b.attempted()).State)

	_, id = b.accepted()
	_, err = b.box.Cancel(ctx, s.CallerID, id, "test")
	require.NoError(b.t, err)

	id = b.parkOne()
	require.NoError(b.t, b.work(id))
	require.Equal(b.t, machine.Purchased, b.row(id).State)
}

// parkOne returns an order that stays parked until the dispatcher's next round.
func (b *planBundle) parkOne() uuid.UUID {
	b.t.Helper()
	b.pause("sim")
	defer b.resume("sim")
	return b.parked()
}

// addHistory adds copies of a purchased order.
func (b *planBundle) addHistory() {
	b.t.Helper()
	b.copyRows(`'label_id', md5('label' || n)`, map[string]string{
		"label_intents": `state = 'purchased'`, "labels": `document_state = 'due'`, "label_documents": `true`,
		"idempotency_keys": `state = 'completed'`, "carrier_calls": `true`, "webhook_deliveries": `true`,
	})
}

// addBacklog adds copies of an order that has a job, and of one that is parked for another account.
func (b *planBundle) addBacklog() {
	b.t.Helper()
	parked := b.parkOne()
	b.accepted()
	b.copyRows(`'carrier', 'other'`, map[string]string{
		"label_intents": `state = 'pending'`, "idempotency_keys": `state = 'started'`, "river_job": `kind = 'buy_label'`, "dispatch_tickets": `true`,
	})
	require.NoError(b.t, b.work(parked))
}

// copyRows copies one row of each table, chosen by its condition. The copies get new keys, and the values in more.
func (b *planBundle) copyRows(more string, tables map[string]string) {
	b.t.Helper()
	b.copied += copies
	sql := `WITH numbers AS (
		SELECT jsonb_build_object(
			'intent_id', md5('intent' || n), 'work_id', md5('intent' || n), 'event_id', md5('event' || n), 'idem_key', 'copy:' || n,
			'id', -n, 'call_id', -n, 'order_id', 1e12::bigint + n, 'reference', 'WB' || upper(lpad(to_hex(n), 26, 'F')),
			'tracking_no', 'T' || n, 'carrier_label_id', 'L' || n, 'unique_key', sha256(int4send(n)), ` + more + `
		) AS changes
		FROM generate_series($1::integer + 1, $1::integer + $2::integer) AS n
	)`
	for table, condition := range tables {
		sql += `, into_` + table + ` AS (
			INSERT INTO ` + table + ` OVERRIDING SYSTEM VALUE
			SELECT copy.* FROM numbers, (SELECT t AS model FROM ` + table + ` AS t WHERE ` + condition + ` LIMIT 1) AS m,
				jsonb_populate_record(model, changes) AS copy
		)`
	}
	b.exec(sql+` SELECT`, b.copied, copies)
	for table := range tables {
		require.GreaterOrEqual(b.t, b.count(`SELECT count(*) FROM `+table), copies, table)
	}
}

// A rare value costs what it returns, even beside a common one, and even if the statistics say that both are common.
func TestRareFiltersReadNoHistory(t *testing.T) {
	t.Parallel()
	b, ctx, page := setupPlans(t), t.Context(), query.Page{Limit: 1}
	b.buyWith()
	b.exec(`VACUUM ANALYZE`)
	b.copyRows(`'label_id', md5('label' || n), 'carrier', 'other', 'shop', 'large'`, map[string]string{"label_intents": `true`, "labels": `true`})
	b.plans()
	for _, f := range []query.LabelFilter{{Carrier: "sim"}, {Shop: "rare"}, {Shop: "large", Carrier: "sim"}, {Shop: "rare", Carrier: "other"}, {Shop: "large"}} {
		b.page("fulfilment", f, page)
		_, _, err := b.box.Intents(ctx, "fulfilment", query.IntentFilter{Shop: f.Shop, Carrier: f.Carrier}, page)
		require.NoError(t, err)
		for _, plan := range b.plans() {
			require.Less(t, plan.Buffers, copies/10, plan.Text)
		}
	}
}
