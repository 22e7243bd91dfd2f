package webhook

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"

	"waybill/carrier"
	"waybill/outbox"
	"waybill/outbox/accept"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/void"
	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(testdb.Lending{M: m}) }

// shop is a carrier that sells everything it is asked for, and voids it too.
type shop struct{}

func (shop) Name() string                                { return "sim" }
func (shop) Account() string                             { return "SIM-1" }
func (shop) Capabilities() carrier.Capabilities          { return carrier.Capabilities{Key: &carrier.Key{}} }
func (shop) Check(carrier.Shipment) []carrier.FieldError { return nil }

func (shop) Find(context.Context, carrier.Query) ([]carrier.Label, error) {
	return nil, carrier.ErrNoLookup
}

func (shop) Void(context.Context, carrier.VoidRequest) carrier.VoidResult {
	return carrier.VoidResult{State: carrier.Voided}
}

func (shop) Buy(_ context.Context, p carrier.Purchase) carrier.Result {
	return carrier.Result{Outcome: carrier.Bought, Label: &carrier.Label{
		ID: "L" + p.Reference, TrackingNo: "TRK" + p.Reference, Reference: p.Reference, Service: p.Shipment.Service,
		Cost:     carrier.Money{Cents: 612, Currency: "USD"},
		Document: carrier.Document{Format: p.Shipment.Format, Content: []byte("%PDF-1.7")},
	}}
}

// world is a database in which labels are bought, and a sender.
type world struct {
	t         *testing.T
	db        *pgxpool.Pool
	box       *outbox.Outbox
	buyer     *purchase.Worker
	voider    *void.Voider
	endpoints *Endpoints
	sender    *Sender
	orders    int64
	shop      string // of the next orders

	// The senders' clock is began plus skipped. See [world.now].
	began   time.Time
	skipped atomic.Int64
}

// loopback is where the endpoints of tests are.
var loopback = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}

func newWorld(t *testing.T) *world {
	t.Helper()
	db := testdb.New(t)
	ctx := context.WithoutCancel(t.Context())
	box, err := outbox.New(ctx, db, outbox.Config{
		Logger: zaptest.NewLogger(t), Metrics: outbox.NewMetrics(prometheus.NewRegistry()), Now: time.Now,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, box.Close(ctx)) })
	accounts := map[string]purchase.Account{"sim": {Carrier: shop{}, Timeout: time.Second}}
	buyer, err := box.Purchases.NewWorker(accounts)
	require.NoError(t, err)
	w := &world{t: t, db: db, box: box, buyer: buyer, voider: box.NewVoider(accounts), endpoints: NewEndpoints(db, nil), began: time.Now()}
	w.sender = w.newSender(zaptest.NewLogger(t), loopback...)
	w.exec(`INSERT INTO callers (caller_id) VALUES ('fulfilment'), ('returns')`)
	return w
}

func (w *world) newSender(logger *zap.Logger, networks ...netip.Prefix) *Sender {
	s := NewSender(w.db, Config{
		Networks: networks, Tracker: w.box.Maintenance.Events, Logger: logger, Registry: prometheus.NewRegistry(), Now: w.now,
	})
	w.t.Cleanup(func() { require.NoError(w.t, s.Close(context.WithoutCancel(w.t.Context()))) })
	return s
}

// now advances a microsecond with each reading. With real time, a pause of the machine would look like a receiver that hangs.
func (w *world) now() time.Time {
	return w.began.Add(time.Duration(w.skipped.Add(int64(time.Microsecond))))
}

func (w *world) exec(sql string, args ...any) {
	w.t.Helper()
	testdb.Exec(w.t, w.db, sql, args...)
}

func (w *world) count(sql string, args ...any) int {
	w.t.Helper()
	return testdb.Value[int](w.t, w.db, sql, args...)
}

// buy has a label bought for the caller fulfilment, and returns its intent.
func (w *world) buy() query.Intent {
	w.t.Helper()
	w.orders++
	address := carrier.Address{Name: "Ada Jones", Street1: "12 Elm Street", City: "Portland", PostalCode: "97205", Country: "US"}
	a, err := w.box.Orders.Accept(w.t.Context(), accept.Submission{
		CallerID: "fulfilment", Key: fmt.Sprintf("label:%d:1:v1", w.orders), RequestID: "r", Carrier: "sim",
		Parcel:   query.Parcel{ParcelNo: 1, LabelVersion: 1}.WithOrder(w.shop, strconv.FormatInt(w.orders, 10), false),
		Shipment: carrier.Shipment{Service: "ground", WeightG: 1450, ShipFrom: address, ShipTo: address, Format: carrier.PDF},
	})
	require.NoError(w.t, err)
	require.NoError(w.t, w.buyer.Work(w.t.Context(), job(jobs.BuyLabel{IntentID: a.IntentID, Carrier: "sim"})))
	i, err := w.box.Intent(w.t.Context(), "fulfilment", a.IntentID)
	require.NoError(w.t, err)
	require.Equal(w.t, machine.Purchased, i.State)
	return i
}

func job[T river.JobArgs](args T) *river.Job[T] {
	return &river.Job[T]{JobRow: &rivertype.JobRow{ID: 1, Attempt: 1}, Args: args}
}

// endpoint makes an endpoint of fulfilment's and returns its id and its secret.
func (w *world) endpoint(url string) (uuid.UUID, string) {
	w.t.Helper()
	id, secret, err := w.endpoints.Create(w.t.Context(), "fulfilment", url, nil)
	require.NoError(w.t, err)
	return id, secret
}

// ring wakes an endpoint's courier. If the courier was idle, ring runs it until it has nothing more to do.
// [Sender.Work] would return after a fixed time, which a slow machine can reach.
func (w *world) ring(id uuid.UUID) {
	if c := w.sender.courier(id); c.wake() {
		c.run(w.t.Context())
	}
}

// later lets all that is waited for come.
func (w *world) later() {
	w.t.Helper()
	// As in their schedule, the events that have failed least are due first.
	w.exec(`UPDATE webhook_deliveries SET next_at = now() - interval '1 millisecond' / (failures + 1) WHERE state = 'due'`)
	w.exec(`UPDATE webhook_endpoints SET rests_until = now()`)
	w.skipped.Add(int64(longestRest))
}

// receiver is an endpoint that answers as it is told, and keeps what it heard.
type receiver struct {
	t   *testing.T
	url string

	mu     sync.Mutex
	heard  []heard
	answer func(w http.ResponseWriter, r *http.Request) // nil: 204
}

type heard struct {
	header http.Header
	body   []byte
}

func newReceiver(t *testing.T) *receiver {
	t.Helper()
	r := &receiver{t: t}
	server := httptest.NewServer(r)
	t.Cleanup(server.Close)
	r.url = server.URL + "/events"
	return r
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		r.t.Errorf("reading an event: %v", err)
	}
	req.Body = io.NopCloser(bytes.NewReader(body))
	r.mu.Lock()
	r.heard = append(r.heard, heard{req.Header, body})
	answer := r.answer
	r.mu.Unlock()
	if answer == nil {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	answer(w, req)
}

// will changes how it answers.
func (r *receiver) will(answer func(http.ResponseWriter, *http.Request)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answer = answer
}

func status(code int, header ...string) func(http.ResponseWriter, *http.Request) {
	return func(w http.ResponseWriter, _ *http.Request) {
		for i := 0; i < len(header); i += 2 {
			w.Header().Set(header[i], header[i+1])
		}
		w.WriteHeader(code)
	}
}

func (r *receiver) all() []heard {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]heard(nil), r.heard...)
}

// verify is what a receiver does, by the standard's own library.
func (h heard) verify(secret string) error {
	wh, err := standardwebhooks.NewWebhook(secret)
	if err != nil {
		return err
	}
	return wh.Verify(h.body, h.header)
}

func (h heard) id() string { return h.header.Get("webhook-id") }
