package grpcapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"waybill/app/grpcapi/waybillv1"
)

// storedRows counts the rows from which a worker could buy a label.
const storedRows = `SELECT (SELECT count(*) FROM label_intents) + (SELECT count(*) FROM river_job)`

func TestACheckStoresNothing(t *testing.T) {
	t.Parallel()
	r := setup(t)
	req := r.request("7")
	req.ReturnImmediately, req.Order.ValidateOnly, req.Order.ShipTo.State = false, true, "NV"
	res, err := r.CreateLabel(r.ctx(), req)
	require.NoError(t, err)
	require.False(t, res.GetReplayed())
	check := res.GetCheck()
	require.Len(t, check.GetWarnings(), 1)
	require.True(t, proto.Equal(&waybillv1.Check{
		OrderId: "7", ParcelNo: 1, LabelVersion: 1, Choices: []*waybillv1.Choice{{Carrier: "sim", Service: "ground"}},
		Warnings: []*waybillv1.Check_Warning{{Code: "postal_code_mismatch", Pointer: "/ship_to/postal_code", Detail: check.GetWarnings()[0].GetDetail()}},
	}, check), "%v", check)

	req.Order.ShipTo.City = ""
	_, err = r.CreateLabel(r.ctx(), req)
	require.Equal(t, []string{"order.ship_to.city"}, requireFailure(t, err, codes.InvalidArgument, "INVALID_REQUEST").fields)
	require.Zero(t, r.count(storedRows))

	// The key is still unused, and a later check finds the stored order.
	req = r.request("7")
	id := r.accept(req)
	req.Order.ValidateOnly = true
	res, err = r.CreateLabel(r.ctx(), req)
	require.NoError(t, err)
	require.Equal(t, id, res.GetCheck().GetIntentId())
}

func TestACheckOfABatchStoresNothing(t *testing.T) {
	t.Parallel()
	r := setup(t)
	req := &waybillv1.BatchCreateLabelsRequest{ValidateOnly: true, ReturnImmediately: true}
	for _, id := range []string{"1", "2", "1"} {
		req.Orders = append(req.Orders, &waybillv1.BatchOrder{RequestId: "label:" + id, Order: r.request(id).GetOrder()})
	}
	req.Orders[2].Order.WeightG++
	res, err := r.BatchCreateLabels(r.ctx(), req)
	require.NoError(t, err)
	require.Equal(t, "1", res.GetResults()[0].GetCheck().GetOrderId())
	require.Equal(t, "2", res.GetResults()[1].GetCheck().GetOrderId())
	require.Contains(t, res.GetResults()[2].GetError().GetMessage(), "Another order in this batch")
	require.Zero(t, r.count(storedRows))

	// An order's own field applies only to that order.
	req.ValidateOnly, req.Orders = false, req.GetOrders()[:2]
	req.Orders[0].Order.ValidateOnly = true
	res, err = r.BatchCreateLabels(r.ctx(), req)
	require.NoError(t, err)
	require.NotNil(t, res.GetResults()[0].GetCheck())
	require.NotNil(t, res.GetResults()[1].GetIntent())
	require.Equal(t, 1, r.count(`SELECT count(*) FROM label_intents`))
}

func TestAnOrderCanNameAMethod(t *testing.T) {
	t.Parallel()
	r := setup(t)
	req := r.request("7")
	req.Order.Method = "standard"
	_, err := r.CreateLabel(r.ctx(), req)
	requireFailure(t, err, codes.InvalidArgument, "INVALID_REQUEST") // It also has a service.

	req.Order.Service = ""
	stored, err := r.GetOrder(r.ctx(), &waybillv1.GetOrderRequest{IntentId: r.accept(req)})
	require.NoError(t, err)
	require.Equal(t, "express", stored.GetOrder().GetService())
}

func TestAStoppedOrderIsAFailedPrecondition(t *testing.T) {
	t.Parallel()
	r := setup(t)
	stop, err := http.NewRequestWithContext(t.Context(), http.MethodPut, r.httpURL+"/v1/shop-order/stop?shop=&order_id=7", strings.NewReader(`{"on": true}`))
	require.NoError(t, err)
	stop.Header = http.Header{"Authorization": {"Bearer " + r.key}, "Content-Type": {"application/json"}}
	res, err := r.client.Do(stop)
	require.NoError(t, err)
	require.NoError(t, res.Body.Close())
	require.Equal(t, http.StatusOK, res.StatusCode)

	_, err = r.CreateLabel(r.ctx(), r.request("7"))
	require.Nil(t, requireFailure(t, err, codes.FailedPrecondition, "ORDER_STOPPED").retry)
	require.Zero(t, r.count(storedRows))
}
