package outbox

import (
	"context"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/machine"
	"waybill/test/testdb"
)

// idleWindow is the number of calls that an idle blind account may have in flight.
const idleWindow = policy.DefaultDoubtBudget / 2

// refuse makes every insert into the tables fail with the given SQLSTATE, until [testBundle.stopRefusing].
func (b *testBundle) refuse(code string, tables ...string) {
	b.t.Helper()
	b.exec(`CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'refused' USING ERRCODE = '` + code + `'; END$$`)
	for _, table := range tables {
		b.exec(`CREATE TRIGGER refuse BEFORE INSERT ON ` + table + ` FOR EACH ROW EXECUTE FUNCTION refuse()`)
	}
}

func (b *testBundle) stopRefusing() {
	b.t.Helper()
	b.exec(`CREATE OR REPLACE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RETURN NEW; END$$`)
}

func (b *testBundle) unstored() float64 {
	return value(b.box.cfg.Metrics.purchase.Unstored.WithLabelValues("sim"))
}

func TestRefusedLabelsUseTheDoubtBudget(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		caps   carrier.Capabilities
		busy   bool
		code   string
		tables []string
	}{
		"TheLabelIsRefused":       {blind, false, "23514", []string{"labels"}},
		"AtABusyAccount":          {blind, true, "P0001", []string{"labels"}},
		"TheReviewIsRefusedToo":   {blind, false, "54000", []string{"labels", "carrier_calls"}},
		"AKeyedOrderNeedsAReview": {keyed, true, "23514", []string{"labels"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			core, logs := observer.New(zap.WarnLevel)
			b := setupOn(t, testdb.Pool(t, testdb.URL(t)), newFakeCarrier(t, c.caps), func(c *Config) { c.Logger = zap.New(core) })
			if c.busy {
				b.warm()
			}
			b.attempted()
			b.refuse(c.code, c.tables...)
			for range 2 * policy.DefaultDoubtBudget {
				_, id := b.accepted()
				_ = b.work(id) // The job ends, fails or is parked.
				// The backoff of a long outage lets no trial become due on a slow machine.
				if b.carrier.charges() == 1+idleWindow {
					b.exec(`UPDATE dispatch_accounts SET memory = memory || jsonb_build_object('down_at', now() - interval '1 hour')`)
				}
			}
			require.Equal(t, 1+idleWindow, b.carrier.charges())
			require.Equal(t, "carrier_down", b.waiting(b.parked()).Reason)
			require.InDelta(t, idleWindow, b.unstored(), 0)
			require.Equal(t, idleWindow, logs.FilterMessageSnippet("could not be stored").FilterFieldKey("carrier_label_id").Len())
			b.dispatch()
			require.Contains(t, logs.FilterMessage("the account is not selling").All()[0].ContextMap()["error"], "label_not_stored")

			b.stopRefusing()
			b.resume("sim")
			trial := b.released()[0]
			require.NoError(t, b.work(trial))
			require.Equal(t, machine.Purchased, b.row(trial).State)
			require.NotEmpty(t, b.released())
		})
	}
}

func TestAKeyedAccountKeepsSellingIfItsLabelsCanBeRecovered(t *testing.T) {
	t.Parallel()
	b := setupOn(t, testdb.Pool(t, testdb.URL(t)), newFakeCarrier(t, keyed))
	b.refuse("54000", "labels", "carrier_calls")
	var ids []uuid.UUID
	for range policy.DefaultDoubtBudget + 1 {
		_, id := b.accepted()
		require.Error(t, b.work(id))
		ids = append(ids, id)
	}
	require.InDelta(t, len(ids), b.unstored(), 0)
	b.stopRefusing()
	for _, id := range ids {
		b.expireLease(id)
		require.NoError(t, b.work(id))
		require.Equal(t, machine.Purchased, b.row(id).State)
	}
	require.Equal(t, len(ids), b.carrier.charges())
}

// A worker retries a label for ten minutes, which is much longer than the lease of its permit.
func TestALabelThatWaitsToBeStoredKeepsItsPlaceInFlight(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		code string
		busy bool
	}{
		"MissingPrivilege": {code: "42501"},
		"Lock":             {code: "55P03"},
		"FullDisk":         {code: "53100", busy: true}, // The first purchase has a credit instead of a stored permit.
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			core, logs := observer.New(zap.WarnLevel)
			b := setupOn(t, testdb.Pool(t, testdb.URL(t)), newFakeCarrier(t, blind), frozen, func(c *Config) {
				c.Lease, c.Patience, c.Logger = 15*time.Second, time.Millisecond, zap.New(core)
			})
			if c.busy {
				b.warm()
			}
			b.attempted()
			b.exec(`UPDATE dispatch_accounts SET memory = memory - 'earned'`)
			b.refuse(c.code, "labels")
			results := make(chan error, idleWindow)
			for range idleWindow {
				_, id := b.accepted()
				go func() { results <- b.work(id) }()
			}
			t.Cleanup(func() { require.NoError(t, b.box.intents.Close(context.WithoutCancel(t.Context()))) })
			require.Eventually(t, func() bool { return b.carrier.charges() == 1+idleWindow }, time.Minute, time.Millisecond)

			b.exec(`UPDATE dispatch_permits SET expires_at = now()`)
			require.Eventually(t, func() bool {
				return b.count(`SELECT count(*) FROM dispatch_permits WHERE expires_at > now()`) == idleWindow
			}, 10*time.Second, 10*time.Millisecond)
			next := b.parked()
			require.Empty(t, b.released())
			require.Eventually(t, func() bool { return logs.FilterMessageSnippet("orders cannot be updated").Len() > 0 }, time.Minute, time.Millisecond)

			b.stopRefusing()
			for range idleWindow {
				require.NoError(t, <-results)
			}
			require.Equal(t, []uuid.UUID{next}, b.released())
			require.NoError(t, b.work(next))
			require.Equal(t, b.carrier.charges(), b.count(`SELECT count(*) FROM labels`))
			require.Zero(t, b.unstored())
			require.Zero(t, b.count(`SELECT count(*) FROM dispatch_accounts WHERE memory ? 'doubt' OR memory ? 'health'`))
			b.requireNothingHeld()
		})
	}
}

func TestALabelThatIsRefusedBeyondItsLeaseIsKeptForReview(t *testing.T) {
	t.Parallel()
	for name, stops := range map[string]bool{"TheWorkerStops": true, "TheCauseIsRemoved": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			core, logs := observer.New(zap.InfoLevel)
			clock := newTestClock()
			b := setupOn(t, testdb.Pool(t, testdb.URL(t)), newFakeCarrier(t, blind), func(c *Config) { c.Now, c.Logger = clock.now, zap.New(core) })
			stop := func() { require.NoError(t, b.box.intents.Close(context.WithoutCancel(t.Context()))) }
			t.Cleanup(stop)
			other := setupOn(t, b.db, b.carrier)
			b.refuse("42501", "labels")
			_, id := b.accepted()
			result := make(chan error, 1)
			go func() { result <- b.work(id) }()
			require.Eventually(t, func() bool {
				return logs.FilterMessageSnippet("waiting to be stored").FilterFieldKey("carrier_label_id").Len() == 1
			}, time.Minute, time.Millisecond)
			require.Zero(t, b.unstored())

			b.expireLease(id)
			require.NoError(t, other.work(id))
			clock.pass(2 * time.Minute)
			require.Eventually(t, func() bool { return b.unstored() == 1 }, time.Minute, time.Millisecond)
			require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
			require.Equal(t, 1, b.count(`
				SELECT count(*) FROM carrier_calls AS c JOIN kept_documents AS k USING (intent_id, tracking_no) WHERE c.outcome = 'bought'`))

			if stops {
				stop()
				require.Error(t, <-result)
			} else {
				b.stopRefusing()
				require.NoError(t, <-result)
				require.Equal(t, machine.Purchased, b.row(id).State)
				require.Equal(t, 1, b.count(`SELECT count(*) FROM label_documents`))
			}
			require.InDelta(t, 1, b.unstored(), 0)
			require.Equal(t, 1, b.carrier.charges())
		})
	}
}
