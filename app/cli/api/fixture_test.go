package api

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
	"waybill/test/testdb"
)

const carriersYAML = `
default_carrier: sim
default_ship_from: {name: Mill, street1: 1 High St, city: Reno, state: NV, postal_code: "89501", country: US}
carriers:
  - {name: sim, kind: sim, base_url: "http://127.0.0.1:1", account: A-1, currency: USD, class: keyed}
`

func orderBody(id int) string {
	return fmt.Sprintf(`{"order_id": %d, "parcel_no": 1, "service": "ground", "weight_g": 1450, "ship_to":
		{"name": "Bob", "street1": "2 Low St", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US"}}`, id)
}

// testBundle is a running "api serve" that keeps keys for 48 hours, without a worker.
type testBundle struct {
	pool      *pgxpool.Pool
	env       map[string]string // for further commands
	addr, key string
}

func setup(t *testing.T) *testBundle {
	t.Helper()
	url, carriers := testdb.URL(t), carriersFile(t)
	b := &testBundle{pool: testdb.Pool(t, url), env: map[string]string{"DATABASE_URL": url, "WAYBILL_CARRIERS": carriers}}
	_, b.key, _ = execute(t.Context(), b.env, "keys", "create", "--caller", "shop", "--scopes", "labels:write,operator")
	b.addr, _, _ = serve(t, map[string]string{
		"DATABASE_URL": url, "WAYBILL_CARRIERS": carriers, "WAYBILL_KEY_TTL": "48h",
		"WAYBILL_API_ADDR": "127.0.0.1:0", "WAYBILL_ADMIN_ADDR": "127.0.0.1:0",
	})
	return b
}

type response struct {
	status int
	body   string
}

func (r response) requireProblem(t *testing.T, code problem.Code) {
	t.Helper()
	require.Equal(t, problem.New(code, "").Status, r.status)
	require.Contains(t, r.body, fmt.Sprintf(`"code":%q`, code))
}

func (b *testBundle) send(t *testing.T, path, key, body string) response {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+b.addr+path, strings.NewReader(body))
	require.NoError(t, err)
	r.Header = http.Header{
		"Authorization": {"Bearer " + strings.TrimSpace(b.key)}, "Content-Type": {"application/json"}, "Idempotency-Key": {key},
	}
	got, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer got.Body.Close()
	text, err := io.ReadAll(got.Body)
	require.NoError(t, err)
	return response{got.StatusCode, string(text)}
}

func (b *testBundle) post(t *testing.T, order int) response {
	t.Helper()
	return b.send(t, "/v1/labels", fmt.Sprint("label:", order), orderBody(order))
}

// inDoubt places an order and marks it as needing manual review.
func (b *testBundle) inDoubt(t *testing.T, order int) (intentID string) {
	t.Helper()
	require.Equal(t, http.StatusAccepted, b.post(t, order).status)
	require.NoError(t, b.pool.QueryRow(t.Context(), `
		UPDATE label_intents
		SET state = 'in_doubt', settled_by = 'person', attempts = 1, calls = 1, open_calls = 1, first_called_at = now()
		WHERE order_id = $1
		RETURNING intent_id::text`, order).Scan(&intentID))
	b.post(t, order).requireProblem(t, problem.PurchaseInDoubt)
	return intentID
}
