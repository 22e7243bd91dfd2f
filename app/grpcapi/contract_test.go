package grpcapi

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"waybill/app/grpcapi/waybillv1"
	"waybill/outbox/problem"
	"waybill/test/testfile"
)

// openAPI flattens a schema of the HTTP contract to the JSON type of each field's path.
type openAPI struct {
	doc    gjson.Result
	types  map[string]string
	values map[string][]string
}

func readOpenAPI(t *testing.T, name string) openAPI {
	t.Helper()
	text, err := os.ReadFile("../httpapi/openapi.json")
	require.NoError(t, err)
	o := openAPI{gjson.ParseBytes(text), map[string]string{}, map[string][]string{}}
	o.add("", o.doc.Get("components.schemas."+name))
	return o
}

func (o openAPI) add(path string, schema gjson.Result) {
	switch ref := schema.Get(`\$ref`).Str; {
	case ref != "":
		o.add(path, o.doc.Get(strings.ReplaceAll(ref[2:], "/", ".")))
	case schema.Get("properties").Exists():
		for name, field := range schema.Get("properties").ForEach {
			o.add(path+"/"+name.Str, field)
		}
	case schema.Get("items").Exists():
		o.add(path+"[]", schema.Get("items"))
	case schema.Get("format").Str == "date-time":
		o.types[path] = "time"
	case schema.Get("type").Exists():
		o.types[path] = schema.Get("type").Array()[0].Str
		for _, value := range schema.Get("enum").Array() {
			o.values[path] = append(o.values[path], value.Str)
		}
	default:
		o.add(path, schema.Get("[oneOf.0,anyOf.0].0")) // The second choice is null.
	}
}

// fieldsOf flattens a message in the same way.
func fieldsOf(path string, m protoreflect.MessageDescriptor, into map[string]protoreflect.FieldDescriptor) {
	for i := range m.Fields().Len() {
		field := m.Fields().Get(i)
		at := path + "/" + string(field.Name())
		if field.IsList() {
			at += "[]"
		}
		if field.IsMap() {
			into[at] = field
		} else if field.Message() != nil && field.Message().Name() != "Timestamp" {
			fieldsOf(at, field.Message(), into)
		} else {
			into[at] = field
		}
	}
}

var jsonTypes = map[protoreflect.Kind]string{
	protoreflect.StringKind: "string", protoreflect.EnumKind: "string", protoreflect.BoolKind: "boolean", protoreflect.DoubleKind: "number",
	protoreflect.Int32Kind: "integer", protoreflect.Int64Kind: "integer", protoreflect.MessageKind: "time",
}

func TestContractsHaveTheSameFields(t *testing.T) {
	t.Parallel()
	for schema, c := range map[string]struct {
		message            proto.Message
		httpOnly, grpcOnly string
	}{
		"LabelRequest": {message: &waybillv1.Order{}, grpcOnly: "/order_number"},
		"Check":        {message: &waybillv1.Check{}, httpOnly: "/state"},
		"Label":        {message: &waybillv1.Label{}, httpOnly: "/state /document /pieces[]/document /changed_at"}, // gRPC has no lists.
		"Intent": {message: &waybillv1.Intent{}, httpOnly: "/caller_id /timeline[]/carrier_message /timeline[]/actor /timeline[]/why " +
			"/timeline[]/carrier_label_id /timeline[]/tracking_no"}, // Only operators see these.
	} {
		t.Run(schema, func(t *testing.T) {
			t.Parallel()
			want, fields, got := readOpenAPI(t, schema), map[string]protoreflect.FieldDescriptor{}, map[string]string{}
			fieldsOf("", c.message.ProtoReflect().Descriptor(), fields)
			for path, field := range fields {
				if got[path] = jsonTypes[field.Kind()]; field.IsMap() {
					got[path] = "object"
				}
				for _, value := range want.values[path] {
					if enum := field.Enum(); enum != nil {
						require.NotNil(t, enum.Values().ByName(protoreflect.Name(enumPrefix(enum)+strings.ToUpper(value))), "%s: %s", path, value)
					}
				}
			}
			want.types["/order_id"] = "string" // or a number
			maps.DeleteFunc(want.types, func(path, _ string) bool { return slices.Contains(strings.Fields(c.httpOnly), path) })
			delete(got, c.grpcOnly)
			require.Equal(t, want.types, got)
		})
	}
}

func TestEveryMethodIsServedAndDeclaresItsIdempotency(t *testing.T) {
	t.Parallel()
	r := setup(t)
	methods := waybillv1.File_waybill_v1_label_service_proto.Services().Get(0).Methods()
	for i := range methods.Len() {
		name, want := string(methods.Get(i).Name()), descriptorpb.MethodOptions_IDEMPOTENT
		if strings.HasPrefix(name, "Get") {
			want = descriptorpb.MethodOptions_NO_SIDE_EFFECTS
		}
		require.Equal(t, want, methods.Get(i).Options().(*descriptorpb.MethodOptions).GetIdempotencyLevel(), name)
		_, res := r.post("http://"+r.grpcAddr+"/waybill.v1.LabelService/"+name, `{}`)
		require.Equal(t, "invalid_argument", res["code"], name)
	}
}

func serviceConfig(t *testing.T) string {
	t.Helper()
	return testfile.Read(t, "../../proto/waybill/v1/service_config.json")
}

func TestOnlyTransientErrorsAreRetried(t *testing.T) {
	t.Parallel()
	policy := gjson.Get(serviceConfig(t), "methodConfig.0.retryPolicy.retryableStatusCodes").Raw
	var retried []problem.Code
	for _, code := range problem.Codes() {
		status := statusCode(problem.New(code, ""))
		require.NotEqual(t, connect.CodeUnknown, status)
		if strings.Contains(policy, `"`+strings.ToUpper(status.String())+`"`) {
			retried = append(retried, code)
		}
	}
	require.ElementsMatch(t, []problem.Code{
		problem.RequestTimeout, problem.DocumentPending, problem.RateLimited, problem.Internal, problem.Overloaded, problem.Unavailable,
	}, retried)
}
