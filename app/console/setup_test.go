package console

import (
	"context"
	"crypto/rand"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/app/caller"
	"waybill/app/console/session"
	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/migrations"
	"waybill/order"
	"waybill/order/printing"
	"waybill/order/records"
	"waybill/order/settlement"
	"waybill/order/wave"
	"waybill/outbox"
	"waybill/outbox/accept"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
	"waybill/reconcile/books"
	"waybill/reconcile/evaluate"
	"waybill/test/testdb"
	"waybill/webhook"
)

const (
	markup  = `"><i>text</i>`
	escaped = `&#34;&gt;&lt;i&gt;text&lt;/i&gt;`
	// personal marks what only operators may see.
	personal = "PERSONAL"
)

type fixture struct {
	Config
	t *testing.T
	// owner has all privileges, unlike the console.
	owner *pgxpool.Pool
	// replicas share only the database. Consecutive requests go to different ones.
	replicas [2]http.Handler
	consoles [2]*Console
	requests atomic.Int64
}

func setup(t *testing.T, settings Settings) *fixture {
	t.Helper()
	return setupAs(t, settings, func(role string) migrations.Roles { return migrations.Roles{ConsoleAdmin: role} })
}

// setupAs runs the console with a database role that has the given privileges.
func setupAs(t *testing.T, settings Settings, grant func(role string) migrations.Roles) *fixture {
	t.Helper()
	database := testdb.URL(t)
	owner := testdb.Pool(t, database)
	role := testdb.Role(t, owner)
	require.NoError(t, migrations.Grant(t.Context(), owner, grant(role)))
	pool, logger, alive := testdb.Pool(t, testdb.As(database, role)), zaptest.NewLogger(t), context.WithoutCancel(t.Context())
	box, err := outbox.New(alive, pool, outbox.Config{Logger: logger, Metrics: outbox.NewMetrics(prometheus.NewRegistry()), Now: time.Now})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, box.Close(alive)) })
	carriers, err := catalog.Load("../../carriers.yaml", func(string) string { return "" })
	require.NoError(t, err)
	f := &fixture{t: t, owner: owner, Config: Config{
		Settings: settings, Outbox: records.ReadOnly(box), Keys: caller.New(pool, time.Now), Carriers: carriers, Webhooks: webhook.NewEndpoints(pool, nil),
		Sessions: session.Store{DB: pool}, Records: records.Store{DB: pool}, Lookups: records.Store{DB: pool}, Logger: logger, Now: time.Now,
		Waves: wave.Service{DB: pool, Printer: printing.New(pool, box.Documents.Files)}, KeyTTL: time.Hour, Recovery: recovery.Store{DB: pool},
	}}
	f.Orders, f.Settler = &order.Service{Outbox: box, Carriers: carriers}, settlement.Settler{Outbox: box, Records: f.Records, Carriers: carriers}
	f.Books = books.Books{DB: pool, Evaluator: &evaluate.Service{Config: pool.Config().ConnConfig}, Turns: books.NewTurns(pool), Now: time.Now}
	for i := range f.replicas {
		f.consoles[i] = New(f.Config)
		f.replicas[i] = f.consoles[i].Mount(http.NotFoundHandler())
	}
	// The replicas keep the restricted role. Fixtures are written as the owner.
	f.Keys, f.Webhooks, f.Records = caller.New(owner, time.Now), webhook.NewEndpoints(owner, nil), records.Store{DB: owner}
	f.exec(`INSERT INTO callers VALUES ('shop')`)
	return f
}

// breakEvaluations makes the consoles' evaluations fail to connect.
func (f *fixture) breakEvaluations() {
	broken := &evaluate.Service{Config: f.Books.Evaluator.Config.Copy()}
	broken.Config.Database = "missing"
	for _, c := range f.consoles {
		c.Books.Evaluator = broken
	}
}

func (f *fixture) exec(sql string, args ...any) {
	f.t.Helper()
	testdb.Exec(f.t, f.Records.DB, sql, args...)
}

func (f *fixture) value(sql string, args ...any) string {
	f.t.Helper()
	return testdb.Value[string](f.t, f.Records.DB, `SELECT (`+sql+`)::text`, args...)
}

// doubtful stores an intent after one unresolved call, which showed a label unless tracking is empty.
func (f *fixture) doubtful(order, tracking string) string {
	f.t.Helper()
	address := carrier.Address{Name: personal + markup, Street1: personal, Country: "US"}
	shipment := carrier.Shipment{Service: "ground", WeightG: 100, ShipTo: address, ShipFrom: address, Format: carrier.PDF}
	shipment.Customs = &carrier.Customs{Signer: personal, TaxIDs: []carrier.TaxID{{Number: personal}}, Items: []carrier.CustomsItem{{Description: markup}}}
	_, err := f.Orders.Outbox.Orders.Accept(f.t.Context(), accept.Submission{
		CallerID: "shop", Key: "key:" + order, RequestID: "test", Carrier: "sim", Shipment: shipment,
		Metadata:  query.NewMetadata(map[string]string{"note" + markup: personal + markup}),
		Parcel:    query.Parcel{ParcelNo: 1, LabelVersion: 1}.WithOrder("", order, true),
		Fallbacks: &accept.Fallbacks{Choices: []accept.Choice{{Carrier: "backup", Shipment: shipment}}},
	})
	require.NoError(f.t, err)
	id := f.value(`SELECT intent_id FROM label_intents WHERE idem_key = $1`, "key:"+order)
	f.loseResponse(id, tracking)
	return id
}

func (f *fixture) loseResponse(id, tracking string) {
	f.t.Helper()
	f.exec(`
		UPDATE label_intents SET state = 'in_doubt', settled_by = 'person', attempts = attempts + 1, calls = calls + 1,
			open_calls = 1, first_called_at = now(), called_account = 'SIM-1'
		WHERE intent_id = $1`, id)
	f.exec(`
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_message, tracking_no, carrier_label_id, cost_cents, currency)
		VALUES ($1, 'buy', 'unknown', 'outcome_unknown', $2, nullif($3, ''), nullif($3, ''), 1240, 'USD')`, id, personal+markup, tracking)
}

func (f *fixture) bought(order, tracking string) (intent, label string) {
	f.t.Helper()
	intent = f.doubtful(order, "")
	_, err := f.Orders.Outbox.Settlements.Settle(f.t.Context(), settle.Key{}, settle.Settlement{
		IntentID: uuid.MustParse(intent), Verdict: settle.Bought, Account: "SIM-1", Actor: markup, Why: personal + markup,
		Label: &carrier.Label{ID: tracking, TrackingNo: tracking, Cost: carrier.Money{Cents: 645, Currency: "USD"}},
	}, nil)
	require.NoError(f.t, err)
	label = f.value(`SELECT label_id FROM labels WHERE intent_id = $1`, intent)
	f.exec(`INSERT INTO label_documents (label_id, format, content) VALUES ($1, 'pdf', $2)`, label, []byte(personal))
	f.exec(`UPDATE labels SET document_state = 'stored', note = $2 WHERE label_id = $1`, label, personal+markup)
	return intent, label
}

func (f *fixture) finding(intent string) string {
	f.t.Helper()
	id := "F-0123456789abcdef0123"
	f.exec(`
		INSERT INTO findings VALUES ($1, 'sim', 'billed_twice', 'error', '', 'SIM-1', $2, current_date, '1', 'BILLED1', '', 1, 1, 1, '', $3,
			700, 0, 700, 'USD', $2, current_date + 5, 'new', current_date, current_date)`, id, markup, intent)
	return id
}

// delivery stores a delivered event, and returns its path and the fields that redeliver it.
func (f *fixture) delivery() (endpoint, event string, form []string) {
	f.t.Helper()
	const since = "2026-01-01T00:00:00Z"
	id, _, err := f.Webhooks.Create(f.t.Context(), "shop", "http://127.0.0.1/"+personal, nil)
	require.NoError(f.t, err)
	event = uuid.New().String()
	f.exec(`
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, state, due_since, ended_at)
		VALUES ($1, $2, 'test', 'delivered', $3, now())`, id, event, since)
	return "/webhooks/" + id.String(), "/events/" + event, []string{"seen", since}
}

// visitor is a browser with at most one cookie.
type visitor struct {
	*fixture
	cookie *http.Cookie
	header http.Header
	keyID  string
}

type response struct {
	status  int
	body    string
	header  http.Header
	cookies []*http.Cookie
}

func (f *fixture) visitor() *visitor {
	return &visitor{fixture: f, cookie: &http.Cookie{Name: sessionCookie}} //nolint:gosec // G124: a request cookie has no attributes.
}

// signIn returns a signed-out visitor if the key is refused.
func (f *fixture) signIn(scopes ...caller.Scope) *visitor {
	f.t.Helper()
	key, err := f.Keys.Create(f.t.Context(), "staff", scopes, 0)
	require.NoError(f.t, err)
	v := f.visitor()
	for _, cookie := range v.post("/sign-in", "key", key.Reveal()).cookies {
		v.cookie, v.keyID = cookie, key.ID()
	}
	return v
}

func (v *visitor) get(path string) response { return v.send(http.MethodGet, path, nil) }

// post submits name and value pairs, with a valid CSRF token and a new nonce unless they are among them.
func (v *visitor) post(path string, pairs ...string) response {
	form := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		form.Add(pairs[i], pairs[i+1])
	}
	for name, value := range map[string]string{"csrf": derive("csrf", v.cookie.Value), "nonce": rand.Text()} {
		if !form.Has(name) {
			form.Set(name, value)
		}
	}
	return v.send(http.MethodPost, path, strings.NewReader(form.Encode()))
}

func (v *visitor) send(method, path string, body io.Reader) response {
	r, w := httptest.NewRequestWithContext(v.t.Context(), method, root+path, body), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	maps.Copy(r.Header, v.header)
	r.AddCookie(v.cookie)
	v.replicas[v.requests.Add(1)%2].ServeHTTP(w, r)
	return response{w.Code, w.Body.String(), w.Header(), (&http.Response{Header: w.Header()}).Cookies()}
}

func (r response) requireStatus(t *testing.T, status int) response {
	t.Helper()
	_, content, _ := strings.Cut(r.body, "<h1>")
	require.Equalf(t, status, r.status, "%.300s", content)
	return r
}
