package grpcapi

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/encoding/gzip"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	reflectionv1 "google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"waybill/app/grpcapi/waybillv1"
	"waybill/carrier"
	"waybill/order"
)

// eachField visits the fields of a message and of its nested messages. It fails for a recursive message.
func eachField(t *testing.T, m protoreflect.MessageDescriptor, visit func(protoreflect.FieldDescriptor), within ...protoreflect.FullName) {
	t.Helper()
	require.NotContains(t, within, m.FullName(), "a recursive message, such as a Struct, needs a limit on its depth")
	for i := range m.Fields().Len() {
		field := m.Fields().Get(i)
		if visit(field); field.Message() != nil {
			eachField(t, field.Message(), visit, append(within, m.FullName())...)
		}
	}
}

func TestTheCensusCoversEveryRequest(t *testing.T) {
	t.Parallel()
	methods := waybillv1.File_waybill_v1_label_service_proto.Services().Get(0).Methods()
	for i := range methods.Len() {
		require.False(t, methods.Get(i).IsStreamingClient())
		eachField(t, methods.Get(i).Input(), func(f protoreflect.FieldDescriptor) {
			require.False(t, f.IsList() && f.Message() == nil && f.Kind() != protoreflect.StringKind, "%s can be packed", f.FullName())
		})
	}
	// These are decoded without a census.
	for _, request := range []proto.Message{new(healthv1.HealthCheckRequest), new(reflectionv1.ServerReflectionRequest)} {
		eachField(t, request.ProtoReflect().Descriptor(), func(f protoreflect.FieldDescriptor) {
			require.NotEqual(t, protoreflect.Repeated, f.Cardinality(), f.FullName())
		})
	}
}

// encodings returns a message in both codecs.
func encodings(t *testing.T, m proto.Message) []*payload {
	t.Helper()
	binary, err := proto.Marshal(m)
	require.NoError(t, err)
	text, err := protojson.Marshal(m)
	require.NoError(t, err)
	return []*payload{{binary, false}, {text, true}}
}

func entries(n int) map[string]string {
	m := map[string]string{}
	for i := range n {
		m[fmt.Sprint(i)] = "x"
	}
	return m
}

func TestBothCodecsCountEveryElement(t *testing.T) {
	t.Parallel()
	const n = 100
	for name, o := range map[string]*waybillv1.Order{
		"Strings":  {References: make([]string, n)},
		"Messages": {Pieces: make([]*waybillv1.Piece, n)},
		"Entries":  {Metadata: entries(n)},
		"Nested":   {Customs: &waybillv1.Customs{TaxIds: make([]*waybillv1.TaxId, n-1), Signer: "{[,"}},
	} {
		for _, p := range encodings(t, o) {
			elements, err := p.check(o, (n+2)*bytesPerElement)
			require.NoError(t, err, name)
			require.InDelta(t, n+1, elements, 1, name) // In JSON, a map itself counts too.
			_, err = p.check(o, n*bytesPerElement)
			require.ErrorContains(t, err, "exceeds the limit of 100 nested messages, list elements and map entries", name)
		}
	}
}

func TestMalformedRequestsAreNotDecoded(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		payload
		want string
	}{
		"UnknownFields":     {payload{[]byte(strings.Repeat("\xf8\x07\x00", 200)), false}, "exceeds the limit"},
		"PackedStrings":     {payload{[]byte("\xc0\x01\x00"), false}, "invalid_request"},
		"NestedGroups":      {payload{[]byte(strings.Repeat("\x0b", 1000)), false}, "invalid_request"},
		"UnknownJSONFields": {payload{[]byte(`{"a": {` + strings.Repeat(`"b": 1,`, 200) + `"b": 1}}`), true}, "exceeds the limit"},
		"DeepJSON":          {payload{[]byte(strings.Repeat("[", 40) + strings.Repeat("]", 40)), true}, "Check its JSON syntax"},
		"IncompleteJSON":    {payload{[]byte(`{"references": ["a"`), true}, "Check its JSON syntax"},
		"TwoJSONValues":     {payload{[]byte(`{} {}`), true}, "Check its JSON syntax"},
	} {
		_, err := c.check(new(waybillv1.Order), 100*bytesPerElement)
		require.ErrorContains(t, err, c.want, name)
	}
}

// No valid order has all of these at once.
func TestOrdersWithEveryListFullAreWithinTheLimits(t *testing.T) {
	t.Parallel()
	piece := &waybillv1.Piece{Weight: &waybillv1.Weight{}, Dimensions: &waybillv1.Size{}, InsuredValue: &waybillv1.Amount{}}
	o := &waybillv1.Order{
		Pieces: slices.Repeat([]*waybillv1.Piece{piece}, carrier.MaxPieces), References: make([]string, 2), Metadata: entries(50),
		ShipFrom: &waybillv1.Address{}, ShipTo: &waybillv1.Address{}, Billing: &waybillv1.Billing{},
		Failover: &waybillv1.Failover{Alternatives: make([]*waybillv1.Choice, 4)},
		Customs: &waybillv1.Customs{
			Items:  slices.Repeat([]*waybillv1.CustomsItem{{ProductIds: &waybillv1.ProductIds{}}}, 99),
			TaxIds: make([]*waybillv1.TaxId, 6), ExportFiling: &waybillv1.ExportFiling{},
		},
	}
	batch := &waybillv1.BatchCreateLabelsRequest{Orders: slices.Repeat([]*waybillv1.BatchOrder{{Order: o}}, order.MaxBatchOrders)}
	for _, p := range encodings(t, batch) {
		elements, err := p.check(batch, order.MaxBatchBody)
		require.NoError(t, err)
		require.Less(t, elements/order.MaxBatchOrders, freeElements)
	}
}

func TestTheLargestBatchIsAccepted(t *testing.T) {
	t.Parallel()
	r := setup(t)
	batch := &waybillv1.BatchCreateLabelsRequest{ReturnImmediately: true}
	for i := range order.MaxBatchOrders {
		req := r.request(fmt.Sprint(i))
		req.Order.Metadata = entries(50)
		for key := range req.GetOrder().GetMetadata() {
			req.Order.Metadata[key] = strings.Repeat("x", 78)
		}
		batch.Orders = append(batch.Orders, &waybillv1.BatchOrder{RequestId: req.GetRequestId(), Order: req.GetOrder()})
	}
	for _, options := range [][]grpc.CallOption{nil, {grpc.UseCompressor(gzip.Name)}} {
		res, err := r.BatchCreateLabels(r.ctx(), batch, options...)
		require.NoError(t, err)
		for _, result := range res.GetResults() {
			require.NotNil(t, result.GetIntent(), "%v", result.GetError())
		}
	}
	require.Equal(t, order.MaxBatchOrders, r.count(`SELECT count(*) FROM label_intents`))

	batch.Orders[0].Order.References = make([]string, 300_000)
	_, err := r.BatchCreateLabels(r.ctx(), batch, grpc.UseCompressor(gzip.Name))
	requireFailure(t, err, codes.InvalidArgument, "BODY_TOO_LARGE")
}
