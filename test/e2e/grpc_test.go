package e2e

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"golang.org/x/sync/errgroup"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"

	"waybill/app/grpcapi/waybillv1"
	"waybill/simulator"
	"waybill/test/rig"
	"waybill/test/testfile"
)

// buyLabel retries as docs/integrators/clients.md#grpc tells a client to.
func buyLabel(ctx context.Context, labels waybillv1.LabelServiceClient, req *waybillv1.CreateLabelRequest) (*waybillv1.Label, error) {
	for {
		call, cancel := context.WithTimeout(ctx, 250*time.Millisecond)
		res, err := labels.CreateLabel(call, req) // Always the same request_id and order.
		cancel()
		switch status.Code(err) {
		case codes.OK:
			if label := res.GetLabel(); label != nil {
				return label, nil
			}
		case codes.DeadlineExceeded, codes.Unavailable, codes.ResourceExhausted, codes.Internal:
		default:
			return nil, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err() // The purchase may continue. Repeat the request later.
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// grpcClient is a stock client with the published service config. Its resolver stands in for DNS.
type grpcClient struct {
	waybillv1.LabelServiceClient

	stack *stack
	dns   *manual.Resolver
	ctx   context.Context //nolint:containedctx // It carries the API key.
}

func newGRPCStack(t *testing.T, faults simulator.Faults, h hooks) (*stack, *grpcClient, *process) {
	t.Helper()
	s := newStack(t, startCarrier(t, faults, h), settings{env: []string{"WAYBILL_GRPC_ADDR=127.0.0.1:0"}})
	config := testfile.Read(t, "../../proto/waybill/v1/service_config.json")
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	c := &grpcClient{stack: s, dns: manual.NewBuilderWithScheme("test"), ctx: metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+s.key)}
	api := c.startAPI()
	conn, err := grpc.NewClient("test:///waybill",
		grpc.WithResolvers(c.dns), grpc.WithDefaultServiceConfig(config), grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close()) })
	c.LabelServiceClient = waybillv1.NewLabelServiceClient(conn)
	s.startWorker()
	return s, c, api
}

// startAPI starts an API, and makes it the client's only one.
func (c *grpcClient) startAPI() *process {
	api := c.stack.startAPI()
	c.dns.UpdateState(resolver.State{Addresses: []resolver.Address{{Addr: api.GRPCAddr}}})
	return api
}

// grpcOrder returns an HTTP order as a gRPC request.
func grpcOrder(t *testing.T, o order) *waybillv1.CreateLabelRequest {
	t.Helper()
	req := &waybillv1.CreateLabelRequest{RequestId: o.key, Order: new(waybillv1.Order)}
	require.NoError(t, protojson.Unmarshal([]byte(strings.Replace(o.body, "order_id", "order_number", 1)), req.GetOrder()))
	return req
}

func TestGRPCRetriesBuyOnceWhileTheAPIIsKilled(t *testing.T) {
	t.Parallel()
	const orders, kills = 10, 3
	var charges atomic.Int64
	s, client, api := newGRPCStack(t, simulator.Faults{LatencyMS: 1000}, hooks{charged: func(simulator.Entry) { charges.Add(1) }})
	labels := make([]*waybillv1.Label, orders*kills)
	var callers errgroup.Group
	for round := range kills {
		for i := round * orders; i < (round+1)*orders; i++ {
			req := grpcOrder(t, orderOf(i+1))
			callers.Go(func() (err error) {
				labels[i], err = buyLabel(client.ctx, client, req)
				return err
			})
		}
		// The kills come at once, after the first commit, and after the first charge.
		rig.Await(t, "the round's moment has come", func() bool {
			return round == 0 || round == 1 && s.count(`SELECT count(*) FROM label_intents`) > orders || charges.Load() > 2*orders
		})
		api.Kill()
		api = client.startAPI()
	}
	require.NoError(t, callers.Wait())
	for i, label := range labels {
		replay, err := s.submit(t.Context(), orderOf(i+1))
		require.NoError(t, err)
		require.Equal(t, label.GetTrackingNo(), gjson.GetBytes(replay.body, "tracking_no").Str)
		require.Equal(t, gjson.Number, gjson.GetBytes(replay.body, "order_id").Type)
	}
	require.Equal(t, ended{purchased: len(labels)}, requireTruth(s))
	require.EqualValues(t, len(labels), charges.Load())
}

func TestGRPCWithoutFaults(t *testing.T) {
	t.Parallel()
	s, client, _ := newGRPCStack(t, simulator.Faults{}, hooks{})
	checkBatchWaitsForEachResult(t, s, client)
	followLabelToItsVoid(t, s, client)
}

func followLabelToItsVoid(t *testing.T, s *stack, client *grpcClient) {
	t.Helper()
	ctx, req := client.ctx, grpcOrder(t, orderOf(21))
	req.Order.Id = &waybillv1.Order_OrderId{OrderId: "SO-1"}
	req.Order.WeightG, req.Order.Pieces = 0, []*waybillv1.Piece{{WeightG: 500}, {WeightG: 700}}
	label, err := buyLabel(ctx, client, req)
	require.NoError(t, err)
	id := label.GetLabelId()
	require.Equal(t, "SO-1", label.GetOrderId())
	require.Equal(t, waybillv1.LabelFormat_LABEL_FORMAT_PDF, label.GetLabelFormat())
	require.WithinDuration(t, time.Now(), label.GetBoughtAt().AsTime(), time.Hour)
	require.Len(t, label.GetPieces(), 2)

	for piece, path := range map[int32]string{0: "/document", 2: "/pieces/2/document"} {
		want, err := s.do(t.Context(), "GET", s.api().URL+"/v1/labels/"+id+path, "")
		require.NoError(t, err)
		got, err := client.GetDocument(ctx, &waybillv1.GetDocumentRequest{LabelId: id, PieceNo: piece, WithForms: true})
		require.NoError(t, err)
		require.Equal(t, want.body, got.GetDocument().GetContent())
		require.Equal(t, "application/pdf", got.GetDocument().GetContentType())
		require.Empty(t, got.GetForms())
	}
	_, err = client.GetDocument(ctx, &waybillv1.GetDocumentRequest{LabelId: id, PieceNo: 3})
	require.Equal(t, codes.NotFound, status.Code(err))
	s.exec(`
		INSERT INTO label_forms (label_id, file_no, kind, format, content, copies)
		VALUES ($1, 1, 'commercial_invoice', 'pdf', '%PDF invoice', 3), ($1, 2, 'receipt', 'html', '<html>', 1)`, id)
	printed, err := client.GetDocument(ctx, &waybillv1.GetDocumentRequest{LabelId: id, WithForms: true})
	require.NoError(t, err)
	require.Len(t, printed.GetForms(), 1)
	require.Equal(t, "commercial_invoice %PDF invoice", printed.GetForms()[0].GetKind()+" "+string(printed.GetForms()[0].GetContent()))
	require.EqualValues(t, 3, printed.GetForms()[0].GetCopies())
	require.Len(t, printed.GetOtherForms(), 1)

	found, err := client.GetIntent(ctx, &waybillv1.GetIntentRequest{Key: &waybillv1.GetIntentRequest_RequestId{RequestId: req.GetRequestId()}})
	require.NoError(t, err)
	require.Equal(t, waybillv1.IntentState_INTENT_STATE_PURCHASED, found.GetIntent().GetState())
	require.Equal(t, s.carrier.charges()[found.GetIntent().GetReference()][0].AmountCents, label.GetCostCents())
	require.Equal(t, "buy", found.GetIntent().GetTimeline()[0].GetKind())

	voiding, err := client.VoidLabel(ctx, &waybillv1.VoidLabelRequest{LabelId: id})
	require.NoError(t, err)
	require.Equal(t, waybillv1.VoidState_VOID_STATE_REQUESTED, voiding.GetLabel().GetVoidState())
	rig.Await(t, "the label is void", func() bool {
		current, _ := client.GetLabel(ctx, &waybillv1.GetLabelRequest{LabelId: id})
		return current.GetLabel().GetVoidState() == waybillv1.VoidState_VOID_STATE_VOIDED
	})
	require.Len(t, s.carrier.voids(), 1)
}

func checkBatchWaitsForEachResult(t *testing.T, s *stack, client *grpcClient) {
	t.Helper()
	batch := new(waybillv1.BatchCreateLabelsRequest)
	for n := range 20 {
		req := grpcOrder(t, orderOf(n+1))
		batch.Orders = append(batch.Orders, &waybillv1.BatchOrder{RequestId: req.GetRequestId(), Order: req.GetOrder()})
	}
	batch.Orders[0].Order.MaxCostCents = new(int64(1))
	res, err := client.BatchCreateLabels(client.ctx, batch)
	require.NoError(t, err)
	for n, result := range res.GetResults()[1:] {
		require.Equal(t, fmt.Sprint(n+2), result.GetLabel().GetOrderId())
	}
	var info errdetails.ErrorInfo
	require.NoError(t, res.GetResults()[0].GetError().GetDetails()[0].UnmarshalTo(&info))
	require.Equal(t, "CARRIER_REJECTED over_price", info.GetReason()+" "+info.GetMetadata()["reason"])
	require.Equal(t, ended{purchased: 19, rejected: 1}, requireTruth(s))
}
