package cost

import (
	"fmt"
	"net/http"

	"github.com/stretchr/testify/require"

	"waybill/test/rig"
	"waybill/test/testdb"
)

// measureShopOrder adds the statements of a check, and of a stop that finds one label and one waiting order. A tenth of the history
// is stopped too.
func (in *installation) measureShopOrder(measured map[string][]statement) {
	in.exec(`
		INSERT INTO order_stops (order_name, shop, caller_id, numeric_id, stopped, revision, changed_at)
		SELECT reference, shop, caller_id, 0, true, 2, created_at FROM label_intents WHERE right(intent_id::text, 1) < '2' ON CONFLICT DO NOTHING`)
	id := 300_000 + testdb.Value[int](in.t, in.db, `SELECT count(*) FROM order_stops`)
	require.Equal(in.t, http.StatusAccepted, in.order(id, "sim").status)
	worker := in.runTasks()
	rig.Drain(in.t, "the order", func() int {
		return testdb.Value[int](in.t, in.db, `SELECT count(*) FROM label_intents WHERE order_id = $1 AND label_id IS NULL`, id)
	})
	require.NoError(in.t, worker.Terminate())
	in.log.skip(in.t)

	parcel := fmt.Sprintf(`"order_id": %d, "parcel_no": 2, "carrier": "sim", "service": "ground", "weight_g": 500,
		"ship_to": {"name": "Customer", "street1": "2 Low St", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US"}}`, id)
	name := fmt.Sprint("?shop=&order_id=", id)
	for _, r := range []struct{ name, method, path, body string }{
		{"a check", http.MethodPost, "/v1/labels", `{"validate_only": true, ` + parcel},
		{"an order", http.MethodPost, "/v1/labels", `{` + parcel},
		{"a read", http.MethodGet, "/v1/shop-order" + name, ""},
		{"a stop", http.MethodPut, "/v1/shop-order/stop" + name, `{"on": true}`},
	} {
		got := in.send(r.method, in.api.URL+r.path, r.body, "Content-Type", "application/json", "Idempotency-Key", fmt.Sprint("second:", id))
		require.Less(in.t, got.status, http.StatusMultipleChoices, got.body)
		measured[r.name] = in.log.take(in.t)
	}
}
