package grpcapi

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/encoding/gzip"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	reflectionv1 "google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/grpc/status"

	"waybill/app/apicore"
	"waybill/app/caller"
	"waybill/app/grpcapi/waybillv1"
)

// orders returns the number of CreateLabel calls that were counted with a status.
func (r *rig) orders(status string) int {
	return int(testutil.ToFloat64(r.core.Metrics.Requests.WithLabelValues(status, "POST /waybill.v1.LabelService/CreateLabel")))
}

func TestScopes(t *testing.T) {
	t.Parallel()
	r := setup(t)
	intent := r.accept(r.request("1"))
	reader, writer := r.newKey("fulfilment", caller.LabelsRead), r.newKey("fulfilment", caller.LabelsWrite)
	for _, m := range waybillv1.LabelService_ServiceDesc.Methods {
		invoke := func(key string) error {
			return r.conn.Invoke(r.as(key), "/waybill.v1.LabelService/"+m.MethodName, new(waybillv1.GetLabelRequest), new(waybillv1.GetLabelResponse))
		}
		requireFailure(t, invoke("wb_live_unknown"), codes.Unauthenticated, "UNAUTHENTICATED")
		allowed, refused := writer, reader
		if strings.HasPrefix(m.MethodName, "Get") {
			allowed, refused = reader, writer
		}
		requireFailure(t, invoke(refused), codes.PermissionDenied, "FORBIDDEN")
		require.Equal(t, codes.InvalidArgument, status.Code(invoke(allowed)))
	}
	other := r.as(r.newKey("returns", caller.LabelsRead, caller.LabelsWrite))
	for _, id := range []string{intent, uuid.New().String(), "no id"} {
		_, err := r.CancelIntent(other, &waybillv1.CancelIntentRequest{IntentId: id})
		requireFailure(t, err, codes.NotFound, "NOT_FOUND")
		_, err = r.GetIntent(other, &waybillv1.GetIntentRequest{Key: &waybillv1.GetIntentRequest_IntentId{IntentId: id}})
		requireFailure(t, err, codes.NotFound, "NOT_FOUND")
	}
}

func TestBothAPIsShareTheRateLimit(t *testing.T) {
	t.Parallel()
	now := time.Now()
	r := setup(t, func(c *apicore.Core) { c.Limits = apicore.NewLimiter(1, func() time.Time { return now }) })
	r.accept(r.request("1"))
	code, _ := r.post(r.httpURL+"/v1/labels", `{}`)
	require.Equal(t, http.StatusBadRequest, code)
	var trailer metadata.MD
	_, err := r.CreateLabel(r.ctx(), r.request("2"), grpc.Trailer(&trailer))
	require.GreaterOrEqual(t, requireFailure(t, err, codes.ResourceExhausted, "RATE_LIMITED").retry.GetRetryDelay().AsDuration(), time.Second)
	require.Len(t, trailer.Get("grpc-retry-pushback-ms"), 1)
	_, err = r.VoidLabel(r.ctx(), &waybillv1.VoidLabelRequest{})
	requireFailure(t, err, codes.ResourceExhausted, "RATE_LIMITED")
	_, err = r.CancelIntent(r.ctx(), &waybillv1.CancelIntentRequest{})
	requireFailure(t, err, codes.ResourceExhausted, "RATE_LIMITED")
}

// gRPC retries only errors that arrive without response headers.
func TestThePublishedPolicyRetries(t *testing.T) {
	t.Parallel()
	t.Run("BeforeTheHandler", func(t *testing.T) {
		t.Parallel()
		var calls atomic.Int64
		start := time.Now()
		r := setup(t, func(c *apicore.Core) {
			// The clock moves only at the third call.
			c.Limits = apicore.NewLimiter(0.5, func() time.Time { return start.Add(time.Duration(calls.Add(1)/3) * time.Hour) })
		})
		r.LabelServiceClient = waybillv1.NewLabelServiceClient(r.dial(grpc.WithDefaultServiceConfig(serviceConfig(t))))
		r.accept(r.request("1"))
		r.accept(r.request("2"))
		require.Equal(t, 1, r.orders("429"))
	})
	t.Run("InTheHandler", func(t *testing.T) {
		t.Parallel()
		r := setup(t, func(c *apicore.Core) { c.Orders.Carriers = nil })
		_, err := waybillv1.NewLabelServiceClient(r.dial(grpc.WithDefaultServiceConfig(serviceConfig(t)))).CreateLabel(r.ctx(), r.request("1"))
		requireFailure(t, err, codes.Internal, "INTERNAL")
		require.NotContains(t, err.Error(), "panic")
		require.Equal(t, 5, r.orders("500"))
	})
}

func TestACallIsLoggedWithoutItsData(t *testing.T) {
	t.Parallel()
	r := setup(t)
	var header metadata.MD
	res, err := r.CreateLabel(metadata.AppendToOutgoingContext(r.ctx(), "x-request-id", "r-1"), r.request("1"), grpc.Header(&header))
	require.NoError(t, err)
	require.Equal(t, []string{"r-1"}, header.Get("x-request-id"))
	lines := r.logs.FilterField(zap.String("request_id", "r-1")).All()
	require.Len(t, lines, 1)
	fields := lines[0].ContextMap()
	delete(fields, "duration")
	delete(fields, "key_id")
	require.Equal(t, map[string]any{
		"request_id": "r-1", "route": "POST /waybill.v1.LabelService/CreateLabel", "status": int64(202), "caller_id": "fulfilment",
		"intent_id": res.GetIntent().GetIntentId(),
	}, fields)
	require.Equal(t, 1, r.orders("202"))
}

func TestCompressedRequestsHaveTheSameLimit(t *testing.T) {
	t.Parallel()
	r := setup(t)
	req := r.request("1")
	_, err := r.CreateLabel(r.ctx(), req, grpc.UseCompressor(gzip.Name))
	require.NoError(t, err)
	req.Order.Shop = strings.Repeat("x", 1<<20)
	_, err = r.CreateLabel(r.ctx(), req, grpc.UseCompressor(gzip.Name))
	require.Equal(t, codes.ResourceExhausted, status.Code(err))
	require.Equal(t, 1, r.orders("400"))
}

func TestConnectAndGRPCWeb(t *testing.T) {
	t.Parallel()
	r := setup(t)
	id := r.accept(r.request("1"))
	url := "http://" + r.grpcAddr + waybillv1.LabelService_GetIntent_FullMethodName
	spec := connect.Spec{Procedure: waybillv1.LabelService_GetIntent_FullMethodName, IdempotencyLevel: connect.IdempotencyNoSideEffects}
	for name, options := range map[string][]connecthttp.Option{
		"Connect": nil, "JSON": {connecthttp.WithProtoJSON()}, "GRPCWeb": {connecthttp.WithGRPCWeb()}, "GET": {connecthttp.WithHTTPGet()},
	} {
		client := connect.NewClient(connecthttp.NewTransport(r.client, "http://"+r.grpcAddr, options...))
		ctx, info := connect.NewClientContext(t.Context())
		get := func(apiKey, requestID string) (*waybillv1.GetIntentResponse, error) {
			info.RequestHeader().Set("Authorization", "Bearer "+apiKey)
			res := new(waybillv1.GetIntentResponse)
			return res, client.CallUnary(ctx, spec, &waybillv1.GetIntentRequest{Key: &waybillv1.GetIntentRequest_RequestId{RequestId: requestID}}, res)
		}
		res, err := get(r.key, "label:1")
		require.NoError(t, err, name)
		require.Equal(t, id, res.GetIntent().GetIntentId())
		require.Equal(t, "no-store", info.ResponseHeader().Get("Cache-Control"))
		for apiKey, want := range map[string]connect.Code{r.key: connect.CodeNotFound, "": connect.CodeUnauthenticated} {
			_, err = get(apiKey, "label:2")
			var refused *connect.Error
			require.ErrorAs(t, err, &refused, name)
			require.Equal(t, want, refused.Code(), name)
			require.Equal(t, "google.rpc.ErrorInfo", refused.Details()[0].Type, name)
		}
	}
	code, _ := r.post(url, `{"request_id": "label:1"}`, "Content-Type", "application/json; charset=utf-8")
	require.Equal(t, http.StatusOK, code)
	code, res := r.post(url, `{"request_id": "label:1", "colour": "red"}`)
	require.Equal(t, http.StatusBadRequest, code)
	require.Contains(t, res["message"], "colour is not a known field. The fields are: intent_id, request_id.")
}

func TestHealth(t *testing.T) {
	t.Parallel()
	r := setup(t)
	client := healthv1.NewHealthClient(r.conn)
	_, err := client.Check(t.Context(), &healthv1.HealthCheckRequest{Service: "other"})
	require.Equal(t, codes.NotFound, status.Code(err))
	watch, err := client.Watch(t.Context(), &healthv1.HealthCheckRequest{})
	require.NoError(t, err)
	for _, want := range []healthv1.HealthCheckResponse_ServingStatus{healthv1.HealthCheckResponse_SERVING, healthv1.HealthCheckResponse_NOT_SERVING} {
		checked, err := client.Check(t.Context(), &healthv1.HealthCheckRequest{Service: "waybill.v1.LabelService"})
		require.NoError(t, err)
		watched, err := watch.Recv()
		require.NoError(t, err)
		require.Equal(t, want, checked.GetStatus())
		require.Equal(t, want, watched.GetStatus())
		r.stop()
	}
	_, err = watch.Recv()
	require.Error(t, err, "the stream ends with the process")
}

func TestReflection(t *testing.T) {
	t.Parallel()
	stream, err := reflectionv1.NewServerReflectionClient(setup(t).conn).ServerReflectionInfo(t.Context())
	require.NoError(t, err)
	for _, symbol := range []string{"waybill.v1.LabelService", "grpc.health.v1.Health", "google.rpc.ErrorInfo"} {
		require.NoError(t, stream.Send(&reflectionv1.ServerReflectionRequest{
			MessageRequest: &reflectionv1.ServerReflectionRequest_FileContainingSymbol{FileContainingSymbol: symbol},
		}))
		res, err := stream.Recv()
		require.NoError(t, err)
		require.NotEmpty(t, res.GetFileDescriptorResponse().GetFileDescriptorProto(), symbol)
	}
}
