package parcels

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"

	"waybill/order"
	"waybill/order/printing"
	"waybill/order/records"
	"waybill/order/wave"
	"waybill/outbox"
	"waybill/outbox/machine"
	"waybill/outbox/manifest"
	"waybill/outbox/purchase"
	"waybill/outbox/void"
	"waybill/storage/document"
	"waybill/test"
	"waybill/test/testdb"
)

var (
	firstSeed = flag.Uint64("parcels.seed", 1, "the first seed")
	seedCount = flag.Uint64("parcels.seeds", 1, "the number of seeds, each of which plays 40 sequences")
)

// The sequences of a seed advance together, because they share waves and manifests.
const sequences, rounds = 40, 14

func TestMain(m *testing.M) { test.Main(m) }

func TestEveryReaderAgreesWithTheModel(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			w := newWarehouse(t, seed)
			for i := range int32(sequences) { // Orders have two parcels, and three shops use the same numbers.
				w.parcels = append(w.parcels, &parcel{shop: []string{"", "a", "b"}[i/2%3], order: fmt.Sprint(1 + i/6), no: 1 + i%2*maxPieces})
			}
			for round := range rounds {
				for _, p := range w.parcels {
					w.step(p)
				}
				w.check()
				if w.chance(3) {
					w.takeWave(w.chance(4))
				}
				for _, s := range where(w.stacks, func(*stack) bool { return w.chance(2) }) {
					w.work(s, s.Fetched, true)
				}
				w.manifest(where(w.versions(bought), func(*version) bool { return w.chance(6) || round == rounds-1 }))
			}
			for _, v := range w.versions((*version).unconfirmed) {
				w.confirm(v)
			}
			w.finishPrinting(true)
			w.finishPrinting(false)
			w.check()
			w.checkErasure()
		})
	}
}

// warehouse is an installation, and the model of its parcels.
type warehouse struct {
	t       *testing.T
	rng     *rand.Rand
	parcels []*parcel
	stacks  []*stack
	account *account

	db         *pgxpool.Pool
	box        *outbox.Outbox
	orders     *order.Service
	waves      wave.Service
	fetches    *wave.Fetches
	records    records.Store
	buyer      *purchase.Worker
	voider     *void.Voider
	manifester *manifest.Sender

	// mirror is built only from changed_from, up to polledAt. reads has each label's previous read.
	mirror   map[uuid.UUID]labelRead
	reads    map[uuid.UUID]labelRead
	polledAt time.Time
}

func newWarehouse(t *testing.T, seed uint64) *warehouse {
	t.Helper()
	db, ctx := testdb.New(t), context.WithoutCancel(t.Context())
	box, err := outbox.New(ctx, db, outbox.Config{
		Lease: time.Minute, Policy: machine.Policy{MinSpacing: time.Nanosecond}, AcceptWait: time.Minute, Patience: time.Minute, ManualDispatch: true,
		Logger: zap.NewNop(), Metrics: outbox.NewMetrics(prometheus.NewRegistry()), Now: time.Now,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, box.Close(ctx)) })
	w := &warehouse{
		t: t, rng: rand.New(rand.NewPCG(seed, 0)), db: db, box: box, orders: &order.Service{Outbox: box}, records: records.Store{DB: db},
		waves:   wave.Service{DB: db, Printer: printing.New(db, document.NewStore(db, nil, time.Now))},
		fetches: wave.NewFetches(db, zap.NewNop()),
		account: &account{voided: map[string]bool{}, forms: map[string]int{}},
		mirror:  map[uuid.UUID]labelRead{}, reads: map[uuid.UUID]labelRead{}, polledAt: time.Unix(0, 0),
	}
	accounts := map[string]purchase.Account{"sim": {Carrier: w.account, Timeout: 20 * time.Second}}
	w.voider, w.manifester = box.NewVoider(accounts), box.NewManifester(accounts)
	w.buyer, err = box.Purchases.NewWorker(accounts)
	require.NoError(t, err)
	// An account with a record of readable responses buys without a dispatcher.
	testdb.Exec(t, db, `INSERT INTO dispatch_accounts (carrier, memory) VALUES ('sim', jsonb_build_object('trust', 2000, 'trust_at', now() + interval '1 day'))`)
	testdb.Exec(t, db, `INSERT INTO callers (caller_id) VALUES ($1)`, callerID)
	// An endpoint without types gets the events that every release knows.
	testdb.Exec(t, db, `INSERT INTO webhook_endpoints (endpoint_id, caller_id, url, types, secret) VALUES ($1, $2, 'https://example.com', '{}', $3)`,
		uuid.New(), callerID, make([]byte, 32))
	return w
}

func (w *warehouse) chance(oneIn int) bool { return w.rng.IntN(oneIn) == 0 }

func (w *warehouse) versions(keep func(*version) bool) (all []*version) {
	for _, p := range w.parcels {
		all = append(all, where(p.versions, keep)...)
	}
	return all
}

func (w *warehouse) ok(_ any, err error) {
	w.t.Helper()
	require.NoError(w.t, err)
}

func (v *version) String() string {
	return fmt.Sprintf("version %d of %s/%s/%d after %q", v.number, v.shop, v.order, v.no, v.steps)
}
