package grpcapi

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"fmt"
	"strconv"

	"connectrpc.com/connect"
	"github.com/tidwall/gjson"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"waybill/internal/contract/problem"
	"waybill/internal/contract/strictjson"
)

// payload is a request that has not been decoded yet. Connect's own codecs would ignore unknown fields, and
// their errors would have no ErrorInfo.
type payload struct {
	data   []byte
	isJSON bool
}

// codec encodes messages, and leaves decoding to [payload.decode].
type codec struct {
	name   string
	isJSON bool
}

func withCodecs() connect.HandlerOption {
	return connect.WithHandlerOptions(
		connect.WithCodec(codec{"proto", false}), connect.WithCodec(codec{"json", true}), connect.WithCodec(codec{"json; charset=utf-8", true}))
}

func (c codec) Name() string { return c.name }

func (c codec) Marshal(v any) ([]byte, error) {
	m, ok := v.(proto.Message)
	switch {
	case !ok:
		return nil, fmt.Errorf("cannot encode a %T", v)
	case c.isJSON:
		return protojson.Marshal(m)
	default:
		return proto.Marshal(m)
	}
}

func (c codec) Unmarshal(data []byte, v any) error {
	p, ok := v.(*payload)
	if !ok {
		return fmt.Errorf("cannot decode a %T", v)
	}
	*p = payload{bytes.Clone(data), c.isJSON} // Connect reuses data.
	return nil
}

// bytesPerMessage relates a request's size limit to its number of nested messages. An empty message takes two
// bytes to send and a hundred to decode.
const bytesPerMessage = 16

// decode reads the request. It refuses unknown fields, because ignoring one would buy a label without an option
// that was ordered.
func (p *payload) decode(into proto.Message, maxBytes int) error {
	if len(p.data) == 0 {
		return nil
	}
	var count int
	unmarshal, found := proto.Unmarshal, strictjson.Errors{}
	if p.isJSON {
		count, unmarshal = bytes.Count(p.data, []byte("{")), protojson.Unmarshal
	} else {
		count = scan(p.data, into.ProtoReflect().Descriptor(), "", &found)
	}
	if most := maxBytes / bytesPerMessage; count > most {
		return problem.Refuse(problem.BodyTooLarge, fmt.Sprintf("The request exceeds the limit of %d nested messages.", most))
	}
	if err := unmarshal(p.data, into); err != nil {
		return p.describe(into, err)
	}
	return found.Err()
}

// describe words a decoding error. The library's own text for JSON is not used, because it quotes the request.
func (p *payload) describe(into proto.Message, err error) error {
	if !p.isJSON {
		return problem.Refuse(problem.InvalidRequest, fmt.Sprintf("The request is not a valid %s: %.200s", proto.MessageName(into), err))
	}
	var found strictjson.Errors
	if jsontext.Value(p.data).IsValid() {
		checkJSON(gjson.ParseBytes(p.data), into.ProtoReflect(), "", &found)
	}
	return cmp.Or[error](found.Err(), problem.Refuse(problem.InvalidRequest, fmt.Sprintf(
		"The request is not a valid %s. Check its JSON syntax, and that it has no field twice and only one field of each oneof.", proto.MessageName(into))))
}

// scan counts the messages in an encoded message, and records its unknown fields. It stops at malformed data.
func scan(data []byte, schema protoreflect.MessageDescriptor, at string, found *strictjson.Errors) (count int) {
	var seen map[protowire.Number]int // elements of each list
	for count = 1; len(data) > 0; {
		number, kind, size := protowire.ConsumeField(data)
		if size < 0 {
			break
		}
		switch field := schema.Fields().ByNumber(number); {
		case field == nil || kind != wireType(field.Kind()):
			if !found.Full() {
				found.Add(at, fmt.Sprintf("has a field number %d that this server does not know", number))
			}
		case field.Message() != nil:
			_, _, tagSize := protowire.ConsumeTag(data)
			nested, _ := protowire.ConsumeBytes(data[tagSize:])
			path := at + "/" + string(field.Name())
			if field.IsList() {
				if seen == nil {
					seen = map[protowire.Number]int{}
				}
				path += "/" + strconv.Itoa(seen[number])
				seen[number]++
			}
			count += scan(nested, field.Message(), path, found)
		}
		data = data[size:]
	}
	return count
}

// wireType covers the kinds of field that requests have.
func wireType(kind protoreflect.Kind) protowire.Type {
	switch kind {
	case protoreflect.StringKind, protoreflect.MessageKind:
		return protowire.BytesType
	case protoreflect.DoubleKind:
		return protowire.Fixed64Type
	default:
		return protowire.VarintType
	}
}
