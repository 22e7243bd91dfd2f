package grpcapi

import (
	"context"
	"encoding/json/v2"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"

	"waybill/app/apicore"
	"waybill/app/caller"
	"waybill/app/grpcapi/waybillv1"
	"waybill/app/httpapi"
	"waybill/carrier/catalog"
	"waybill/internal/service"
	"waybill/order"
	"waybill/order/records"
	"waybill/order/wave"
	"waybill/outbox"
	"waybill/test"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

func TestMain(m *testing.M) { test.Main(testdb.Lending{M: m}) }

const carriersYAML = `
default_carrier: sim
default_ship_from: {name: Dispatch, street1: 1 Dock Road, city: Reno, state: NV, postal_code: "89501", country: US}
carriers:
  - {name: sim, kind: sim, base_url: "http://127.0.0.1:1", account: A-1, currency: USD, class: keyed}
methods:
  standard: {choices: [{carrier: sim, service: express}, {carrier: sim, service: ground}]}
`

// testTimeout ends a test that hangs.
const testTimeout = 2 * time.Minute

// rig is both APIs of one process, without a worker.
type rig struct {
	waybillv1.LabelServiceClient

	t                 *testing.T
	core              *apicore.Core
	db                *pgxpool.Pool
	logs              *observer.ObservedLogs
	conn              *grpc.ClientConn
	client            *http.Client
	grpcAddr, httpURL string
	key               string
	stop              context.CancelFunc
}

func setup(t *testing.T, changes ...func(*apicore.Core)) *rig {
	t.Helper()
	observed, logs := observer.New(zap.InfoLevel)
	r := &rig{t: t, db: testdb.New(t), logs: logs, client: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
	logger, registry, started := zap.New(observed), prometheus.NewRegistry(), time.Now()
	box, err := outbox.New(context.Background(), r.db, outbox.Config{
		Listen: true, Poll: 20 * time.Millisecond, AcceptWait: testTimeout, Patience: testTimeout,
		Logger: logger, Metrics: outbox.NewMetrics(registry), Now: time.Now,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, box.Close(context.Background())) })
	path := testfile.Temp(t, "carriers.yaml", carriersYAML)
	carriers, err := catalog.Load(path, func(string) string { return "" })
	require.NoError(t, err)
	var stopping context.Context
	stopping, r.stop = context.WithCancel(t.Context())
	r.core = apicore.New(stopping, apicore.Config{
		Outbox: records.ReadOnly(box), Keys: caller.New(r.db, func() time.Time { return started }), Carriers: carriers, CallerRate: 1e6, MaxWaiting: 1000,
		Ready: service.NewReadiness(r.db.Ping, time.Now), Registry: registry, Logger: logger, Now: time.Now, Fetches: wave.NewFetches(r.db, logger),
		Orders: &order.Service{Outbox: box, Carriers: carriers, Logger: logger, Now: time.Now},
	})
	r.core.BodyTimeout = testTimeout
	for _, change := range changes {
		change(r.core)
	}
	public, _ := httpapi.NewServers(httpapi.Config{Core: r.core})
	r.httpURL, r.grpcAddr = "http://"+r.serve(public), r.serve(NewServer(r.core))
	r.key = r.newKey("fulfilment", caller.LabelsWrite, caller.LabelsRead)
	r.conn = r.dial()
	r.LabelServiceClient = waybillv1.NewLabelServiceClient(r.conn)
	return r
}

func (r *rig) serve(server *http.Server) string {
	listener, err := new(net.ListenConfig).Listen(r.t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(r.t, err)
	go func() { _ = server.Serve(listener) }()
	r.t.Cleanup(func() { require.NoError(r.t, server.Shutdown(context.Background())) })
	return listener.Addr().String()
}

func (r *rig) dial(options ...grpc.DialOption) *grpc.ClientConn {
	conn, err := grpc.NewClient("passthrough:///"+r.grpcAddr, append(options, grpc.WithTransportCredentials(insecure.NewCredentials()))...)
	require.NoError(r.t, err)
	r.t.Cleanup(func() { require.NoError(r.t, conn.Close()) })
	return conn
}

func (r *rig) newKey(callerID string, scopes ...caller.Scope) string {
	key, err := r.core.Keys.Create(r.t.Context(), callerID, scopes, 0)
	require.NoError(r.t, err)
	return key.Reveal()
}

// ctx returns a context with the rig's API key.
func (r *rig) ctx() context.Context { return r.as(r.key) }

func (r *rig) as(key string) context.Context {
	return metadata.AppendToOutgoingContext(r.t.Context(), "authorization", "Bearer "+key)
}

const recipient = `"ship_to": {"name": "Ada Jones", "street1": "12 Elm Street", "city": "Portland", "state": "OR", "postal_code": "97205", "country": "US"}`

// parseOrder reads ProtoJSON.
func parseOrder(t *testing.T, text string) *waybillv1.Order {
	t.Helper()
	o := new(waybillv1.Order)
	require.NoError(t, protojson.Unmarshal([]byte(text), o))
	return o
}

// request returns a valid request that does not wait.
func (r *rig) request(id string) *waybillv1.CreateLabelRequest {
	return &waybillv1.CreateLabelRequest{
		RequestId: "label:" + id, ReturnImmediately: true,
		Order: parseOrder(r.t, `{"order_id": "`+id+`", "parcel_no": 1, "service": "ground", "weight_g": 900, `+recipient+`}`),
	}
}

// accept sends an order that must be stored, and returns its intent's id.
func (r *rig) accept(req *waybillv1.CreateLabelRequest) string {
	r.t.Helper()
	res, err := r.CreateLabel(r.ctx(), req)
	require.NoError(r.t, err)
	require.Equal(r.t, waybillv1.IntentState_INTENT_STATE_PENDING, res.GetIntent().GetState())
	return res.GetIntent().GetIntentId()
}

// post sends JSON over HTTP/1.1, and returns the status and the response's fields.
func (r *rig) post(url, body string, header ...string) (int, map[string]any) {
	r.t.Helper()
	req, err := http.NewRequestWithContext(r.t.Context(), http.MethodPost, url, strings.NewReader(body))
	require.NoError(r.t, err)
	req.Header.Set("Authorization", "Bearer "+r.key)
	req.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	res, err := r.client.Do(req)
	require.NoError(r.t, err)
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	require.NoError(r.t, err)
	var fields map[string]any
	require.NoError(r.t, json.Unmarshal(text, &fields), "%s", text)
	return res.StatusCode, fields
}

func (r *rig) count(query string) int {
	r.t.Helper()
	return testdb.Value[int](r.t, r.db, query)
}

// failure is an error with its standard details.
type failure struct {
	info   *errdetails.ErrorInfo
	fields []string
	retry  *errdetails.RetryInfo
}

func requireFailure(t *testing.T, err error, code codes.Code, reason string) (f failure) {
	t.Helper()
	require.Equal(t, code, status.Code(err), "%v", err)
	for _, detail := range status.Convert(err).Details() {
		switch d := detail.(type) {
		case *errdetails.ErrorInfo:
			f.info = d
		case *errdetails.RetryInfo:
			f.retry = d
		case *errdetails.BadRequest:
			for _, v := range d.GetFieldViolations() {
				f.fields = append(f.fields, v.GetField())
			}
		}
	}
	require.Equal(t, reason, f.info.GetReason(), "%v", err)
	require.Equal(t, "waybill", f.info.GetDomain())
	return f
}
