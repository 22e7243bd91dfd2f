//go:build compat

package compat

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"math/rand/v2"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/stack"
)

func testFingerprints(t *testing.T, released string) {
	compareFingerprints(t, released, randomOrder)
}

func testFingerprintsWithOptions(t *testing.T, released string) {
	compareFingerprints(t, released, randomOrderWithOptions)
}

// compareFingerprints sends the same random orders to both builds, and compares fingerprints and references.
func compareFingerprints(t *testing.T, released string, draw func(*rand.Rand) map[string]any) {
	carriers := stack.StartSimulator(t, stack.SimKind).CarriersFile
	old, fresh := newInstallation(t, released, carriers), newUpgraded(t, released, carriers)
	old.Start("api", "serve")
	fresh.Start("api", "serve")
	random := rand.New(rand.NewPCG(1, 2))
	var accepted []stack.Order
	for n := range 400 {
		body, err := json.Marshal(draw(random))
		require.NoError(t, err)
		if o := (stack.Order{Key: fmt.Sprint("key-", n), Body: string(body)}); old.Post(o).Status == http.StatusAccepted {
			accepted = append(accepted, o)
			fresh.Post(o)
		}
	}
	const identities = `SELECT concat_ws(' ', idem_key, request_hash, reference) FROM label_intents`
	require.Greater(t, len(fresh.Query(identities)), 100)
	require.Subset(t, old.Query(identities), fresh.Query(identities))

	// A retry is recognised even if this build would refuse the order as a new one.
	old.migrate()
	old.Start("api", "serve")
	for _, o := range accepted {
		require.Equal(t, "request_in_progress", old.Post(o).Field("code"), o.Body)
	}
}

// randomOrder favours values that normalisation or validation may treat differently in a later build.
func randomOrder(random *rand.Rand) map[string]any {
	object := func(choices ...[]any) map[string]any {
		fields := map[string]any{}
		for _, choice := range choices {
			if value := choice[1+random.IntN(len(choice)-1)]; value != nil {
				fields[choice[0].(string)] = value
			}
		}
		return fields
	}
	address := func() any {
		return object(
			[]any{"name", "Ada Jones", " Ada  Jones ", "José Muñoz", "Ada\u00a0Jones", `A "B" <C> & \D`, "O´Neill\u00ad"},
			[]any{"company", nil, "", " ", "Müller & Söhne"},
			[]any{"street1", "12 Elm Street", "12½ elm st.", "PO Box 142"},
			[]any{"street2", nil, "", "Apt  4"},
			[]any{"city", "Portland", "PORTLAND "},
			[]any{"state", "OR", "OR", "OR", "or", "Oregon", "US-OR", "ZZ", nil},
			[]any{"postal_code", "97205", "97205", "972051234", "97205-1234", "97205 1234", "2134"},
			[]any{"country", "US", "US", "US", "US", "US", "US", "PR", "CA"},
			[]any{"phone", nil, "", "-", "(503) 555-0142", "+1 503-555-0142", "503-555-0142 x12"},
			[]any{"email", nil, "", "Ada@Example.org"},
		)
	}
	return object(
		[]any{"order_id", 1 + random.Int64N(1e6), 1 + random.Int64N(1<<63-1)},
		[]any{"parcel_no", 1, 1 + random.Int32N(1<<31-1)},
		[]any{"label_version", nil, 1},
		[]any{"carrier", nil, "sim"},
		[]any{"service", "ground", "express"},
		[]any{"weight_g", 454, 1000, 1 + random.IntN(20_000)},
		[]any{"dimensions_mm", nil, map[string]int{"length": 305, "width": 1 + random.IntN(500), "height": 100}},
		[]any{"ship_from", nil, nil, address()},
		[]any{"ship_to", address()},
		[]any{"label_format", nil, "pdf", "png", "zpl"},
		[]any{"max_cost_cents", nil, 1 + random.IntN(1e7)},
		[]any{"void_previous", nil, false},
	)
}

// randomOrderWithOptions adds one of the fields that the first release did not have.
func randomOrderWithOptions(random *rand.Rand) map[string]any {
	fields := randomOrder(random)
	options := [][3]string{ // name, value, and the field that it replaces
		{"order_id", fmt.Sprintf(`"#%d"`, fields["order_id"])},
		{"order_id", fmt.Sprintf(`"%d"`, fields["order_id"])},
		{"shop", `"eu"`},
		{"buy_by", `"2100-01-01T00:00:00.5-08:00"`},
		{"failover", `{"alternatives": [{"carrier": "sim", "service": "express"}], "strategy": "IN_ORDER"}`},
		{"failover", `{"alternatives": [{"carrier": "sim", "service": "ground"}], "strategy": "cheapest"}`},
		{"weight_g", `453.592`},
		{"weight", `{"value": 1.50, "unit": "LB"}`, "weight_g"},
		{"dimensions", `{"length": 12, "width": 8.25, "height": 4, "unit": "in"}`, "dimensions_mm"},
		{"references", `["PO\t7", "é"]`},
		{"signature", `"adult"`},
		{"customs", stack.Customs},
	}
	option := options[random.IntN(len(options))]
	fields[option[0]] = jsontext.Value(option[1])
	delete(fields, option[2])
	return fields
}
