package grpcapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"waybill/app/caller"
	"waybill/app/grpcapi/waybillv1"
	"waybill/outbox/query"
	"waybill/test/accounts"
)

func TestAnOrderIsReadBack(t *testing.T) {
	t.Parallel()
	r := setup(t)
	sent := parseOrder(t, `{"order_id": "7", "parcel_no": 1, "service": "ground", "label_format": "LABEL_FORMAT_ZPL", "references": ["a"],
		"pieces": [{"weight_g": 900}, {"weight": {"value": 2.5, "unit": "UNIT_OZ"}}], "priority": "PRIORITY_LOW", "max_cost_cents": 2500,
		"failover": {"alternatives": [{"carrier": "sim", "service": "express"}], "strategy": "STRATEGY_IN_ORDER"},
		"metadata": {"wave": "7", "empty": ""}, `+recipient+`}`)
	id := r.accept(&waybillv1.CreateLabelRequest{RequestId: "k", Order: sent, ReturnImmediately: true})

	got, err := r.GetOrder(r.ctx(), &waybillv1.GetOrderRequest{IntentId: id})
	require.NoError(t, err)
	require.Equal(t, "1 Dock Road", got.GetOrder().GetShipFrom().GetStreet1())
	sent.Carrier, sent.LabelVersion, sent.ShipFrom, sent.ShipDate = "sim", 1, got.GetOrder().GetShipFrom(), got.GetOrder().GetShipDate()
	require.True(t, proto.Equal(&waybillv1.GetOrderResponse{IntentId: id, Order: sent, ServiceName: "ground"}, got), "%v", got)

	intent, err := r.GetIntent(r.ctx(), &waybillv1.GetIntentRequest{Key: &waybillv1.GetIntentRequest_IntentId{IntentId: id}})
	require.NoError(t, err)
	require.Equal(t, sent.GetMetadata(), intent.GetIntent().GetMetadata())

	_, err = r.GetOrder(r.as(r.newKey("returns", caller.LabelsRead)), &waybillv1.GetOrderRequest{IntentId: id})
	requireFailure(t, err, codes.NotFound, "NOT_FOUND")
}

func TestDeclarationsAndAReturnAddressAreReadBack(t *testing.T) {
	t.Parallel()
	r := setup(t)
	for id, field := range map[string]string{
		"1": `"dangerous_goods": "limited_quantity"`,
		"2": `"dry_ice": {"value": 2.5, "unit": "UNIT_OZ"}`,
		"3": `"alcohol": "licensee"`,
		"4": strings.Replace(recipient, "ship_to", "return_address", 1),
		"5": `"ship_to_confirmed": true`,
	} {
		sent := parseOrder(t, `{"order_id": "`+id+`", "parcel_no": 1, "service": "ground", "weight_g": 900, `+field+`, `+recipient+`}`)
		intentID := r.accept(&waybillv1.CreateLabelRequest{RequestId: id, Order: sent, ReturnImmediately: true})
		got, err := r.GetOrder(r.ctx(), &waybillv1.GetOrderRequest{IntentId: intentID})
		require.NoError(t, err)
		o := got.GetOrder()
		require.True(t, proto.Equal(parseOrder(t, "{"+field+"}"), &waybillv1.Order{
			DangerousGoods: o.GetDangerousGoods(), DryIce: o.GetDryIce(), Alcohol: o.GetAlcohol(), ReturnAddress: o.GetReturnAddress(),
			ShipToConfirmed: o.GetShipToConfirmed(),
		}), "%v", o)
	}
}

func TestAnotherCallersAccountIsUnknown(t *testing.T) {
	t.Parallel()
	r := setup(t)
	r.core.Orders.Carriers = accounts.Start(t, "name: sim,", "name: sim, callers: [acme],").Catalog
	order := func(callerID, account string) error {
		_, err := r.CreateLabel(r.as(r.newKey(callerID, caller.LabelsWrite)), &waybillv1.CreateLabelRequest{
			RequestId: "k", ReturnImmediately: true,
			Order: parseOrder(t, `{"order_id": "1", "parcel_no": 1, "carrier": "`+account+`", "service": "ground", "weight_g": 900, `+recipient+`}`),
		})
		return err
	}
	hidden := order("bolt", "sim")
	requireFailure(t, hidden, codes.InvalidArgument, "INVALID_REQUEST")
	require.EqualError(t, order("bolt", "nowhere"), hidden.Error())
	require.NoError(t, order("acme", "sim"))
}

func TestMistakesInJSONNameTheRemedy(t *testing.T) {
	t.Parallel()
	r := setup(t)
	for order, want := range map[string]string{
		`{"shipTo": {"zip": "secret"}}`:        `zip is not a known field. Did you mean "postal_code"?`,
		`{"pieces": [{"weightG": "secret"}]}`:  "must be a number",
		`{"label_format": "ZPL"}`:              `Did you mean "LABEL_FORMAT_ZPL"?`,
		`{"metadata": {"secret": 1}}`:          "metadata must be an object whose values are strings",
		`{"buy_by": "secret"}`:                 "buy_by must be an RFC 3339 time",
		`{"references": "secret"}`:             "references must be an array of strings",
		`{"shop": "secret", "shop": "secret"}`: "no field twice",
		`{"shop": secret}`:                     "Check its JSON syntax",
	} {
		_, res := r.post("http://"+r.grpcAddr+"/waybill.v1.LabelService/CreateLabel", `{"request_id": "k", "order": `+order+`}`)
		require.Equal(t, "invalid_argument", res["code"])
		require.Contains(t, res["message"], want)
		require.NotContains(t, res["message"], "secret")
	}
}

func TestLabelHasItsTrackingURL(t *testing.T) {
	t.Parallel()
	r := setup(t)
	const page = "https://www.fedex.com/fedextrack/?trknbr="
	label := query.Label{Service: "fedex_ground", TrackingNo: "T1"}
	require.Equal(t, page+"T1", fromJSON(r.core.LabelBody("", label), new(waybillv1.Label)).GetTrackingUrl())
	label.Pieces = "T1\nT2"
	require.Equal(t, page+"T2", fromJSON(r.core.LabelBody("", label), new(waybillv1.Label)).GetPieces()[1].GetTrackingUrl())
}
