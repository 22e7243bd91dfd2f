package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
)

// Each spelling must be accepted, and must count as a retry of the plain order.
func TestOrdinaryJSONKeepsTheFingerprint(t *testing.T) {
	t.Parallel()
	b, ordered := setup(t), orderChecker(t)
	b.accepted(t, testOrder{key: "k", body: edit(someRequest())})
	for _, body := range []string{
		edit(someRequest(), "ship_to", edit(someAddress(), "street2", "null", "company", "null", "phone", "null")),
		edit(someRequest(), "dimensions_mm", "null", "max_cost_cents", "null", "ship_from", "null", "carrier", "null"),
		edit(someRequest(), "label_version", "null", "label_format", "null", "void_previous", "null"),
		edit(someRequest(), "weight_g", "1450.0", "order_id", "1.00", "parcel_no", "10E-1"),
		edit(someRequest(), "label_format", `""`),
		edit(someRequest(), "label_format", `"PDF"`),
	} {
		require.Empty(t, ordered(t, body), body)
		b.post(t, testOrder{key: "k", body: "\uFEFF" + body}, header("Content-Type", "application/json; charset=utf8")).
			requireProblem(t, problem.RequestInProgress)
	}
}
