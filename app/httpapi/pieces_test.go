package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/outbox/problem"
	"waybill/test/testdb"
)

const threePieces = `[{"weight_g": 1000}, {"weight": {"value": 2, "unit": "lb"}, "dimensions": {"length": 12, "width": 8, "height": 4, "unit": "in"}},
	{"weight_g": 500.5}]`

// shipment returns an order with the given fields, which must include the weight or the pieces.
func shipment(id int64, parcelNo int, fields string) testOrder {
	return testOrder{id: id, key: fmt.Sprintf("label:%d:%d:v1", id, parcelNo), body: fmt.Sprintf(`{"order_id": %d, "parcel_no": %d, "service": "ground", %s,
		"ship_to": {"name": "Bob", "street1": "2 Low St", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US"}}`, id, parcelNo, fields)}
}

func TestOrderingPieces(t *testing.T) {
	t.Parallel()
	b := setup(t)
	o := shipment(b.order().id, 1, `"pieces": `+threePieces)
	id := b.accepted(t, o)
	require.EqualValues(t, 3, gjson.Get(b.get(t, intentsPath+"/"+id.String()).body, "pieces").Int())
	request := testdb.Value[string](t, b.pool, `SELECT request::text FROM label_intents WHERE intent_id = $1`, id)
	require.Equal(t, "[2408,[1000,908,501],305]", gjson.Get(request, "[weight_g,pieces.#.weight_g,pieces.1.dimensions_mm.length]").Raw)

	b.post(t, shipment(o.id, 1, `"pieces": `+strings.Replace(threePieces, "500.5", "501", 1))).requireProblem(t, problem.IdempotencyKeyReused)
	taken := b.post(t, shipment(o.id, 3, `"weight_g": 500`)).requireProblem(t, problem.ParcelAlreadyLabelled)
	require.Equal(t, id.String(), taken.IntentID)
	require.Contains(t, taken.Detail, "other pieces")

	single := b.accepted(t, shipment(o.id, 4, `"pieces": [{"weight_g": 500}]`))
	require.False(t, gjson.Get(b.get(t, intentsPath+"/"+single.String()).body, "pieces").Exists())
}

func TestInvalidPieces(t *testing.T) {
	t.Parallel()
	b := setup(t)
	many := func(n int) string {
		return `"pieces": [` + strings.Repeat(`{"weight_g": 1},`, n-1) + `{"weight_g": 1}]`
	}
	for fields, pointer := range map[string]string{
		`"pieces": []`:              "/pieces",
		`"pieces": {}`:              "/pieces",
		many(41):                    "/pieces",
		many(2) + `, "weight_g": 2`: "/weight_g",
		many(2) + `, "insured_value": {"amount_cents": 1, "currency": "USD"}`:   "/insured_value",
		`"pieces": [{"weight_g": 1}, {}]`:                                       "/pieces/1/weight_g",
		`"pieces": [{"weight_g": 1}, null]`:                                     "/pieces/1/weight_g",
		`"pieces": [{"weight_g": 1}, {"weight_g": 1, "parcel_no": 7}]`:          "/pieces/1/parcel_no",
		`"pieces": [{"weight_g": 1}, {"weight": {"value": 999, "unit": "kg"}}]`: "/pieces/1/weight/value",
		`"pieces": [{"weight": {"value": 999, "unit": "kg"}}]`:                  "/pieces/0/weight/value",
	} {
		got := b.post(t, shipment(1, 1, fields)).requireProblem(t, problem.InvalidRequest)
		require.Equal(t, pointer, got.Errors[0].Pointer, fields)
	}
	got := b.post(t, shipment(1, 1<<31-2, many(3))).requireProblem(t, problem.InvalidRequest)
	require.Equal(t, "/parcel_no", got.Errors[0].Pointer)
	b.requireNothingStored(t)
	b.accepted(t, shipment(1, 1<<31-40, many(40)))
}

func TestSettlingAndDownloadingPieces(t *testing.T) {
	t.Parallel()
	b := setup(t)
	id := b.accepted(t, shipment(1, 1, `"pieces": `+threePieces))
	b.doubt(t, id)
	settle := func(others string) answer {
		return b.settle(t, id, "ticket-7", `{"verdict": "bought", "actor": "ops", "why": "portal", "account": "A-1", "carrier_label_id": "L1",
			"tracking_no": "T1", "service": "ground", "cost_cents": 3000, "currency": "USD", "other_tracking_nos": `+others+`}`)
	}
	for others, pointer := range map[string]string{`null`: "", `["T2"]`: "", `["T2", "T2"]`: "", `["T2 T3"]`: "/0"} {
		require.Equal(t, "/other_tracking_nos"+pointer, settle(others).requireProblem(t, problem.InvalidRequest).Errors[0].Pointer)
	}
	label := labelsPath + "/" + gjson.Get(settle(`["T2", "T3"]`).body, "label_id").String()
	pieces := gjson.Get(b.get(t, label).body, "pieces").Array()
	require.Len(t, pieces, 3)
	last := pieces[2].Get("document").String()
	b.get(t, last).requireProblem(t, problem.DocumentPending)

	b.sql(t, `
		UPDATE labels SET document_state = 'stored';
		INSERT INTO label_documents (label_id, format, content) SELECT label_id, 'pdf', '%PDF 1' FROM labels;
		INSERT INTO label_forms (label_id, file_no, kind, format, content) SELECT label_id, 1003, 'piece', 'pdf', '%PDF 3' FROM labels`)
	require.Equal(t, "%PDF 1", b.get(t, pieces[0].Get("document").String()).body)
	got := b.get(t, last)
	require.Equal(t, http.StatusOK, got.status)
	require.Equal(t, "%PDF 3", got.body)
	b.get(t, last, as(b.other)).requireProblem(t, problem.NotFound)
	for _, no := range []string{"0", "4", "x", "-999", "99999999999999999999"} {
		b.get(t, label+"/pieces/"+no+"/document").requireProblem(t, problem.NotFound)
	}
	b.get(t, label+"/forms/1003").requireProblem(t, problem.NotFound)

	b.sql(t, `DELETE FROM label_forms; DELETE FROM label_documents`)
	b.get(t, last).requireProblem(t, problem.DocumentExpired)
}
