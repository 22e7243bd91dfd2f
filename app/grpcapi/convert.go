package grpcapi

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/timestamppb"

	"waybill/app/grpcapi/waybillv1"
	"waybill/order"
)

// Messages have the field names of the HTTP API's JSON, so one conversion serves them all. It differs from
// ProtoJSON in that integers are numbers, enum values are lower-case keywords, and empty messages are omitted.

// orderJSON returns an order as the HTTP API would have received it, or nil if there is none. A value that JSON
// cannot express becomes one that validation refuses.
func orderJSON(o *waybillv1.Order) []byte {
	if o == nil {
		return nil
	}
	return appendObject(make([]byte, 0, 512), o.ProtoReflect())
}

func appendObject(b []byte, m protoreflect.Message) []byte {
	b = append(b, '{')
	for field, value := range m.Range {
		name, before := field.Name(), len(b)
		if name == "order_number" {
			name = "order_id"
		}
		b = append(appendString(b, string(name)), ':')
		if field.IsMap() {
			b = append(b, '{')
			for key, text := range value.Map().Range {
				b = append(appendString(append(appendString(b, key.String()), ':'), text.String()), ',')
			}
			b = closeWith(b, '}')
		} else if field.IsList() {
			b = append(b, '[')
			for i := range value.List().Len() {
				b = append(appendValue(b, field, value.List().Get(i)), ',')
			}
			b = closeWith(b, ']')
		} else if b = appendValue(b, field, value); bytes.HasSuffix(b, []byte("{}")) {
			b = b[:before]
			continue
		}
		b = append(b, ',')
	}
	return closeWith(b, '}')
}

// closeWith ends an object or an array, each of whose elements is followed by a comma.
func closeWith(b []byte, end byte) []byte { return append(bytes.TrimSuffix(b, []byte(",")), end) }

func appendValue(b []byte, field protoreflect.FieldDescriptor, value protoreflect.Value) []byte {
	switch field.Kind() {
	case protoreflect.MessageKind:
		t, isTime := value.Message().Interface().(*timestamppb.Timestamp)
		switch {
		case !isTime || t.GetSeconds() == 0 && t.GetNanos() == 0:
			return appendObject(b, value.Message())
		case t.IsValid():
			return appendString(b, t.AsTime().Format(time.RFC3339Nano))
		}
	case protoreflect.EnumKind:
		if known := field.Enum().Values().ByNumber(value.Enum()); known != nil {
			return appendString(b, strings.ToLower(strings.TrimPrefix(string(known.Name()), enumPrefix(field.Enum()))))
		}
	case protoreflect.DoubleKind:
		if f := value.Float(); !math.IsNaN(f) && !math.IsInf(f, 0) {
			return strconv.AppendFloat(b, f, 'g', -1, 64)
		}
	case protoreflect.StringKind:
		return appendString(b, value.String())
	case protoreflect.BoolKind:
		return strconv.AppendBool(b, value.Bool())
	default:
		return strconv.AppendInt(b, value.Int(), 10)
	}
	return appendString(b, "invalid")
}

func appendString(b []byte, text string) []byte {
	// Escaping can make a text six times as long, so an order that is already too large is left incomplete.
	room := max(order.MaxBody+1-len(b), 0)
	b, _ = jsontext.AppendQuote(b, text[:min(len(text), room)]) // Decoding the message has refused invalid UTF-8.
	return b
}

// enumPrefix returns what the names of an enum's values begin with, such as "VOID_STATE_".
func enumPrefix(enum protoreflect.EnumDescriptor) string {
	return strings.TrimSuffix(string(enum.Values().Get(0).Name()), "UNSPECIFIED")
}

// fromJSON fills a message from a response of the HTTP API. It skips the fields that the message does not have.
func fromJSON[M proto.Message](body []byte, into M) M {
	fill(into.ProtoReflect(), gjson.ParseBytes(body))
	return into
}

// fromBody is fromJSON for a response that has not been encoded yet.
func fromBody[M proto.Message](body any, into M) (M, error) {
	encoded, err := json.Marshal(body)
	if err != nil {
		return into, fmt.Errorf("encoding a response: %w", err)
	}
	return fromJSON(encoded, into), nil
}

func fill(m protoreflect.Message, from gjson.Result) {
	for name, value := range from.ForEach {
		switch field := m.Descriptor().Fields().ByName(protoreflect.Name(name.Str)); {
		case field == nil || value.Type == gjson.Null:
		case field.IsMap(): // Every map has strings as its keys and values.
			entries := m.Mutable(field).Map()
			for key, text := range value.ForEach {
				entries.Set(protoreflect.ValueOfString(key.Str).MapKey(), protoreflect.ValueOfString(text.Str))
			}
		case field.IsList():
			list := m.Mutable(field).List()
			for _, item := range value.Array() {
				list.Append(protoValue(field, list.NewElement(), item))
			}
		default:
			m.Set(field, protoValue(field, m.NewField(field), value))
		}
	}
}

// protoValue converts a JSON value to the type of zero.
func protoValue(field protoreflect.FieldDescriptor, zero protoreflect.Value, from gjson.Result) protoreflect.Value {
	switch v := zero.Interface().(type) {
	case protoreflect.Message:
		if _, isTime := v.Interface().(*timestamppb.Timestamp); isTime {
			return protoreflect.ValueOfMessage(timestamppb.New(from.Time()).ProtoReflect())
		}
		fill(v, from)
	case protoreflect.EnumNumber:
		name := enumPrefix(field.Enum()) + strings.ToUpper(from.Str)
		if known := field.Enum().Values().ByName(protoreflect.Name(name)); known != nil {
			return protoreflect.ValueOfEnum(known.Number())
		}
	case string:
		return protoreflect.ValueOfString(from.String()) // An order id may be a number.
	case bool:
		return protoreflect.ValueOfBool(from.Bool())
	case int32:
		return protoreflect.ValueOfInt32(int32(from.Int())) //nolint:gosec // G115: the contracts agree on the size.
	case int64:
		return protoreflect.ValueOfInt64(from.Int())
	case float64:
		return protoreflect.ValueOfFloat64(from.Float())
	}
	return zero
}
