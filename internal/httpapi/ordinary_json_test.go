package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/problem"
)

// Each spelling must be accepted, and must count as a retry of the plain order.
func TestOrdinaryJSONKeepsTheFingerprint(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.accepted(t, order{key: "k", body: edit(someRequest)})
	for _, body := range []string{
		edit(someRequest, "ship_to", edit(someAddress, "street2", "null", "company", "null", "phone", "null")),
		edit(someRequest, "dimensions_mm", "null", "max_cost_cents", "null", "ship_from", "null", "carrier", "null"),
		edit(someRequest, "label_version", "null", "label_format", "null", "void_previous", "null"),
		edit(someRequest, "weight_g", "1450.0", "order_id", "1.00", "parcel_no", "10E-1"),
		edit(someRequest, "label_format", `""`),
		edit(someRequest, "label_format", `"PDF"`),
	} {
		require.Empty(t, ordered(t, body), body)
		b.post(t, order{key: "k", body: "\uFEFF" + body}, header("Content-Type", "application/json; charset=utf8")).
			requireProblem(t, problem.RequestInProgress)
	}
}

func TestParseIntegerIsExact(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int64{"0.0": 0, "-20.0": -20, "1.45e3": 1450, "0.01e2": 1, "9007199254740991.0": 1<<53 - 1} {
		got, err := parseInteger([]byte(text))
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"0.1", "1.5", "1.00000000000000000001", "0.99999999999999999999", "1e-999999", "1.135550142765432e16"} {
		_, err := parseInteger([]byte(text))
		require.Error(t, err, text)
	}
}
