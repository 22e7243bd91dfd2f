package grpcapi

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	spb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"waybill/app/apicore"
	"waybill/app/grpcapi/waybillv1"
)

func TestAnOrderIsOneOnBothProtocols(t *testing.T) {
	t.Parallel()
	r := setup(t)
	deadline := time.Now().Add(time.Hour)
	const plain = `"weight_g": 900, ` + recipient
	const abroad = `"weight_g": 900, "ship_to": {"name": "Zoë Müller", "street1": "1 King St", "city": "Toronto", "state": "ON",
		"postal_code": "M5H 1A1", "country": "Canada", "phone": "4165550100", "residential": false},
		"customs": {"contents": "Gift", "currency": "USD", "export_filing": {"exemption": "30.36"},
			"items": [{"description": "Mug", "quantity": 2, "unit_value_cents": 500, "net_weight_g": 700, "origin": "US"`
	// ID stands for the order's number.
	for name, c := range map[string]struct{ json, protoJSON string }{
		"ANumberAndAString": {`"order_id": ID, ` + plain, `"order_id": "ID", ` + plain},
		"AStringAndANumber": {`"order_id": "ID", ` + plain, `"order_number": ID, ` + plain},
		"DefaultsOverHTTP": {
			`"order_id": ID, "label_version": 1, "label_format": "PDF", "void_previous": false, "references": [], "billing": null, ` + plain,
			`"order_number": ID, ` + plain,
		},
		"DefaultsOverGRPC": {
			`"order_id": ID, ` + plain,
			`"order_number": ID, "label_version": 1, "label_format": "LABEL_FORMAT_PDF", "priority": "PRIORITY_UNSPECIFIED", "carrier": "", ` + plain,
		},
		"EmptyMessages": {
			`"order_id": ID, ` + plain,
			`"order_number": ID, "ship_from": {}, "failover": {}, "billing": {}, "insured_value": {}, "weight": {}, "dimensions_mm": {},
			"dimensions": {}, "customs": {"export_filing": {}}, "buy_by": "1970-01-01T00:00:00Z", ` + plain,
		},
		"Metadata": {
			`"order_id": ID, "metadata": {"b": "é \"2\"", "a": ""}, ` + plain,
			`"order_number": ID, "metadata": {"a": "", "b": "é \"2\""}, ` + plain,
		},
		"Keywords": {
			`"order_id": ID, "priority": "LOW", "label_format": "zpl", "label_dpi": 300, "signature": "Adult", "max_cost_cents": 2500,
			"failover": {"alternatives": [{"carrier": "sim", "service": "express"}], "strategy": "cheapest"}, ` + plain,
			`"order_number": ID, "priority": "PRIORITY_LOW", "label_format": "LABEL_FORMAT_ZPL", "label_dpi": 300, "signature": "Adult",
			"max_cost_cents": 2500, "failover": {"alternatives": [{"carrier": "sim", "service": "express"}], "strategy": "STRATEGY_CHEAPEST"}, ` + plain,
		},
		"Measures": {
			`"order_id": ID, "pieces": [{"weight_g": 0.3}, {"weight": {"value": 2.1, "unit": "lb"},
			"dimensions": {"length": 12.25, "width": 8, "height": 1e0, "unit": "in"}}], ` + recipient,
			`"order_number": ID, "pieces": [{"weight_g": 0.30000000000000004}, {"weight": {"value": 2.1, "unit": "UNIT_LB"},
			"dimensions": {"length": 12.25, "width": 8, "height": 1, "unit": "UNIT_IN"}}], ` + recipient,
		},
		"ADeadline": {
			`"order_id": ID, "buy_by": "` + deadline.In(time.FixedZone("", -8*3600)).Format(time.RFC3339Nano) + `", ` + plain,
			`"order_number": ID, "buy_by": "` + deadline.UTC().Format(time.RFC3339Nano) + `", ` + plain,
		},
		"FirstSentAtIsNotCompared": {`"order_id": ID, ` + plain, `"order_number": ID, "first_sent_at": "2015-03-01T09:30:00Z", ` + plain},
		"Customs":                  {`"order_id": ID, ` + abroad + `}]}`, `"order_number": ID, ` + abroad + `, "product_ids": {}}]}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for i, httpFirst := range []bool{true, false} {
				id := fmt.Sprint(math.MaxInt64 - i)
				whole := func(fields string) string {
					return `{"parcel_no": 1, "service": "ground", ` + strings.Replace(fields, "ID", id, 1) +
						`, "shop": "` + name + `"}`
				}
				key := name + ":" + id
				overHTTP := func() (int, map[string]any) {
					return r.post(r.httpURL+"/v1/labels", whole(c.json), "Idempotency-Key", key)
				}
				if httpFirst {
					code, res := overHTTP()
					require.Equal(t, http.StatusAccepted, code, res)
				}
				got, err := r.CreateLabel(r.ctx(), &waybillv1.CreateLabelRequest{RequestId: key, Order: parseOrder(t, whole(c.protoJSON)), ReturnImmediately: true})
				require.NoError(t, err)
				require.Equal(t, httpFirst, got.GetReplayed())
				_, res := overHTTP()
				require.Equal(t, "request_in_progress", res["code"])
				require.Equal(t, got.GetIntent().GetIntentId(), res["intent_id"])
			}
		})
	}
}

func TestRefusedOrders(t *testing.T) {
	t.Parallel()
	r := setup(t)
	first := r.accept(r.request("first"))
	unknown := protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1)
	type request = waybillv1.CreateLabelRequest
	for name, c := range map[string]struct {
		change         func(*request)
		code           codes.Code
		reason, fields string
	}{
		"NoKey":          {func(q *request) { q.RequestId = "" }, codes.InvalidArgument, "IDEMPOTENCY_KEY_MISSING", "request_id"},
		"BadKey":         {func(q *request) { q.RequestId = "a b" }, codes.InvalidArgument, "IDEMPOTENCY_KEY_INVALID", "request_id"},
		"NoOrder":        {func(q *request) { q.Order = nil }, codes.InvalidArgument, "INVALID_REQUEST", "order"},
		"NoID":           {func(q *request) { q.Order.Id = nil }, codes.InvalidArgument, "INVALID_REQUEST", "order.order_id"},
		"PaddedShop":     {func(q *request) { q.Order.Shop = "web\u00a0" }, codes.InvalidArgument, "INVALID_REQUEST", "order.shop"},
		"ZeroLimit":      {func(q *request) { q.Order.MaxCostCents = new(int64) }, codes.InvalidArgument, "INVALID_REQUEST", "order.max_cost_cents"},
		"NaN":            {func(q *request) { q.Order.WeightG = math.NaN() }, codes.InvalidArgument, "INVALID_REQUEST", "order.weight_g"},
		"UnknownKeyword": {func(q *request) { q.Order.LabelFormat = 9 }, codes.InvalidArgument, "INVALID_REQUEST", "order.label_format"},
		"BadTime": {
			func(q *request) { q.Order.BuyBy = &timestamppb.Timestamp{Seconds: time.Now().Unix() + 3600, Nanos: -1} },
			codes.InvalidArgument, "INVALID_REQUEST", "order.buy_by",
		},
		"AnEmptyPiece": {
			func(q *request) { q.Order.WeightG, q.Order.Pieces = 0, []*waybillv1.Piece{{WeightG: 1}, {}} },
			codes.InvalidArgument, "INVALID_REQUEST", "order.pieces[1].weight_g",
		},
		"UnknownField": {
			func(q *request) { q.Order.ShipTo.ProtoReflect().SetUnknown(unknown) }, codes.InvalidArgument, "INVALID_REQUEST", "order.ship_to",
		},
		"TooLarge": {func(q *request) { q.Order.Shop = strings.Repeat("x", 70_000) }, codes.InvalidArgument, "BODY_TOO_LARGE", ""},
		"TooManyMessages": {
			func(q *request) { q.Order.Pieces = make([]*waybillv1.Piece, 5000) }, codes.InvalidArgument, "BODY_TOO_LARGE", "",
		},
		"AReusedKey": {func(q *request) { q.RequestId = "label:first" }, codes.FailedPrecondition, "IDEMPOTENCY_KEY_REUSED", ""},
		"ALabelledParcel": {
			func(q *request) { q.Order.Id, q.Order.WeightG = &waybillv1.Order_OrderId{OrderId: "first"}, 1 },
			codes.AlreadyExists, "PARCEL_ALREADY_LABELLED", "",
		},
		"AMissingVersion": {func(q *request) { q.Order.LabelVersion = 2 }, codes.FailedPrecondition, "LABEL_VERSION_CONFLICT", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			req := r.request(name)
			c.change(req)
			_, err := r.CreateLabel(r.ctx(), req)
			f := requireFailure(t, err, c.code, c.reason)
			require.Equal(t, c.fields, strings.Join(f.fields, " "))
			require.Nil(t, f.retry)
			if c.reason == "IDEMPOTENCY_KEY_REUSED" || c.code == codes.AlreadyExists {
				require.Equal(t, first, f.info.GetMetadata()["intent_id"])
			}
			require.Equal(t, 1, r.count(`SELECT count(*) FROM label_intents`))
		})
	}
}

func TestTheWaitEndsBeforeTheDeadline(t *testing.T) {
	t.Parallel()
	now := time.Now()
	s := &server{Core: &apicore.Core{Config: apicore.Config{Now: func() time.Time { return now }}}}
	const ms = time.Millisecond
	for left, want := range map[time.Duration]time.Duration{
		20 * ms: -30 * ms, 250 * ms: 200 * ms, time.Second: 800 * ms, 20 * time.Second: 19 * time.Second, time.Hour: 30 * time.Second,
	} {
		ctx, cancel := context.WithDeadline(t.Context(), now.Add(left))
		require.Equal(t, want, s.waitUntil(ctx, false).Sub(now))
		require.Equal(t, now, s.waitUntil(ctx, true))
		cancel()
	}
	require.Equal(t, apicore.MaxWait, s.waitUntil(t.Context(), false).Sub(now))
}

// createLater starts a call that waits, and returns once it does.
func (r *rig) createLater() func() (*waybillv1.CreateLabelResponse, error) {
	req, done := r.request("1"), make(chan error, 1)
	req.ReturnImmediately = false
	var res *waybillv1.CreateLabelResponse
	go func() {
		var err error
		res, err = r.CreateLabel(r.ctx(), req)
		done <- err
	}()
	require.Eventually(r.t, func() bool { return len(r.core.Waiting) == 1 }, testTimeout, time.Millisecond)
	return func() (*waybillv1.CreateLabelResponse, error) {
		err := <-done
		return res, err
	}
}

func TestAWaitingCallGetsItsIntentWhenTheProcessStops(t *testing.T) {
	t.Parallel()
	r := setup(t)
	result := r.createLater()
	r.stop()
	res, err := result()
	require.NoError(t, err)
	found, err := r.GetIntent(r.ctx(), &waybillv1.GetIntentRequest{Key: &waybillv1.GetIntentRequest_IntentId{IntentId: res.GetIntent().GetIntentId()}})
	require.NoError(t, err)
	require.Equal(t, waybillv1.Priority_PRIORITY_HIGH, found.GetIntent().GetPriority())
}

func TestAWaitingCallLearnsOfItsCancellation(t *testing.T) {
	t.Parallel()
	r := setup(t)
	result := r.createLater()
	found, err := r.GetIntent(r.ctx(), &waybillv1.GetIntentRequest{Key: &waybillv1.GetIntentRequest_RequestId{RequestId: "label:1"}})
	require.NoError(t, err)
	cancelled, err := r.CancelIntent(r.ctx(), &waybillv1.CancelIntentRequest{IntentId: found.GetIntent().GetIntentId()})
	require.NoError(t, err)
	require.Equal(t, waybillv1.IntentState_INTENT_STATE_REJECTED, cancelled.GetIntent().GetState())
	require.WithinDuration(t, time.Now(), cancelled.GetIntent().GetFinishedAt().AsTime(), time.Hour)
	_, err = result()
	f := requireFailure(t, err, codes.FailedPrecondition, "CARRIER_REJECTED")
	require.Equal(t, "cancelled", f.info.GetMetadata()["reason"])
	require.Equal(t, 1, r.count(`SELECT count(*) FROM audit_log WHERE action = 'intent.cancel' AND actor LIKE '%fulfilment%'`))
}

func TestAnOrderIsStoredAfterItsCallHasEnded(t *testing.T) {
	t.Parallel()
	r := setup(t)
	s := &server{Core: r.core}
	ended, cancel := context.WithDeadline(t.Context(), time.Now())
	defer cancel()
	c, single, batched := &call{}, r.request("1"), r.request("2")
	c.Caller.ID, c.RequestID, single.ReturnImmediately = "fulfilment", "r-1", false
	_, err := s.createLabel(ended, c, single)
	require.NoError(t, err)
	_, err = s.batchCreateLabels(ended, c, &waybillv1.BatchCreateLabelsRequest{Orders: []*waybillv1.BatchOrder{{RequestId: "2", Order: batched.GetOrder()}}})
	require.NoError(t, err)
	require.Equal(t, 2, r.count(`SELECT count(*) FROM label_intents WHERE state = 'pending'`))
}

func TestBatch(t *testing.T) {
	t.Parallel()
	now := time.Now()
	r := setup(t, func(c *apicore.Core) { c.Limits = apicore.NewLimiter(3, func() time.Time { return now }) })
	earlier := r.accept(r.request("0"))
	batch := &waybillv1.BatchCreateLabelsRequest{ReturnImmediately: true}
	for _, id := range []string{"0", "1", "2", "3", "4", "5"} {
		batch.Orders = append(batch.Orders, &waybillv1.BatchOrder{RequestId: "label:" + id, Order: r.request(id).GetOrder()})
	}
	batch.Orders[2].Order.Service, batch.Orders[3].RequestId, batch.Orders[4].RequestId = "", "", "label:1"
	res, err := r.BatchCreateLabels(r.ctx(), batch)
	require.NoError(t, err)
	results := res.GetResults()
	require.Len(t, results, len(batch.GetOrders()))
	errorOf := func(i int) error {
		require.Equal(t, batch.GetOrders()[i].GetRequestId(), results[i].GetRequestId())
		encoded, err := proto.Marshal(results[i].GetError())
		require.NoError(t, err)
		var standard spb.Status
		require.NoError(t, proto.Unmarshal(encoded, &standard))
		return status.ErrorProto(&standard)
	}
	require.Equal(t, earlier, results[0].GetIntent().GetIntentId())
	require.True(t, results[0].GetReplayed())
	require.NotEmpty(t, results[1].GetIntent().GetIntentId())
	require.False(t, results[1].GetReplayed())
	require.Equal(t, []string{"order.service"}, requireFailure(t, errorOf(2), codes.InvalidArgument, "INVALID_REQUEST").fields)
	require.Equal(t, []string{"request_id"}, requireFailure(t, errorOf(3), codes.InvalidArgument, "IDEMPOTENCY_KEY_MISSING").fields)
	requireFailure(t, errorOf(4), codes.FailedPrecondition, "IDEMPOTENCY_KEY_REUSED")
	require.NotNil(t, requireFailure(t, errorOf(5), codes.ResourceExhausted, "RATE_LIMITED").retry)
	require.Equal(t, 2, r.count(`SELECT count(*) FROM label_intents`))
}

func TestBatchSize(t *testing.T) {
	t.Parallel()
	r := setup(t)
	for _, n := range []int{0, 501} {
		_, err := r.BatchCreateLabels(r.ctx(), &waybillv1.BatchCreateLabelsRequest{Orders: make([]*waybillv1.BatchOrder, n)})
		require.Equal(t, []string{"orders"}, requireFailure(t, err, codes.InvalidArgument, "INVALID_REQUEST").fields)
	}
}

func TestAnUnknownFieldRefusesItsBatch(t *testing.T) {
	t.Parallel()
	r := setup(t)
	orders := []*waybillv1.BatchOrder{{RequestId: "1", Order: r.request("1").GetOrder()}, {RequestId: "2", Order: r.request("2").GetOrder()}}
	orders[1].GetOrder().ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1))
	_, err := r.BatchCreateLabels(r.ctx(), &waybillv1.BatchCreateLabelsRequest{Orders: orders})
	require.Equal(t, []string{"orders[1].order"}, requireFailure(t, err, codes.InvalidArgument, "INVALID_REQUEST").fields)
	require.Zero(t, r.count(`SELECT count(*) FROM label_intents`))
}

func TestAPendingIntentNamesItsPausedAccount(t *testing.T) {
	t.Parallel()
	r := setup(t)
	require.NoError(t, r.core.Orders.Outbox.Accounts.Pause(t.Context(), "sim", "ada", "a test"))
	result := r.createLater()
	r.stop()
	res, err := result()
	require.NoError(t, err)
	require.Equal(t, "paused", res.GetIntent().GetAccountState())
}

func TestAPendingIntentHasTheCarriersLastMessage(t *testing.T) {
	t.Parallel()
	r := setup(t)
	result := r.createLater()
	_, err := r.db.Exec(t.Context(), `
		UPDATE label_intents SET calls = 1, first_called_at = now();
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code, carrier_message)
		SELECT intent_id, 'buy', 'not_bought', 'proved_not_bought', 'E1', 'No phone' FROM label_intents`)
	require.NoError(t, err)
	r.stop()
	res, err := result()
	require.NoError(t, err)
	w := res.GetIntent().GetWaiting()
	require.Equal(t, []string{"retrying", "sim", "E1", "No phone"}, []string{w.GetReason(), w.GetCarrier(), w.GetCarrierCode(), w.GetCarrierMessage()})
}
