package grpcapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json/jsontext"
	"fmt"
	"io"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"
	"github.com/tidwall/gjson"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"waybill/outbox/problem"
	"waybill/outbox/strictjson"
)

// payload is a request that has not been decoded yet. Connect's own codecs would ignore unknown fields, and
// their errors would have no ErrorInfo.
type payload struct {
	data   []byte
	isJSON bool
}

// codec encodes messages, and leaves decoding to [payload.decode].
type codec struct{ connect.Codec }

func withCodecs() connecthttp.Option {
	return connecthttp.WithCodecs(codec{connectproto.NewBinaryCodec()}, codec{connectproto.NewJSONCodec()})
}

func (c codec) UnmarshalRead(_ context.Context, src io.Reader, v any) error {
	p, ok := v.(*payload)
	if !ok {
		return fmt.Errorf("cannot decode a %T", v)
	}
	var data bytes.Buffer
	_, err := io.Copy(&data, src) // Connect passes a buffer, so this allocates once.
	*p = payload{data.Bytes(), c.Name() == connect.CodecNameJSON}
	return err
}

// check returns the number of the request's elements, or an error if the request must not be decoded. It refuses
// unknown fields, because ignoring one would buy a label without an option that was ordered.
func (p *payload) check(request proto.Message, maxBytes int) (elements int, err error) {
	c, schema, wellFormed := census{limit: maxBytes / bytesPerElement}, request.ProtoReflect().Descriptor(), true
	if p.isJSON && len(p.data) > 0 {
		wellFormed = c.json(p.data, schema)
	} else {
		c.binary(p.data, schema, "")
	}
	switch {
	case c.exceeded():
		return 0, problem.Refuse(problem.BodyTooLarge, fmt.Sprintf(
			"The request exceeds the limit of %d nested messages, list elements and map entries.", c.limit))
	case !wellFormed:
		return 0, invalidJSON(request)
	}
	return c.count, c.unknown.Err()
}

// decode reads a request that has passed [payload.check].
func (p *payload) decode(into proto.Message) error {
	data := p.data
	p.data = nil // Connect keeps p until the call ends.
	if p.isJSON && len(data) > 0 {
		return decodeJSON(data, into)
	}
	if err := proto.Unmarshal(data, into); err != nil {
		return problem.Refuse(problem.InvalidRequest, fmt.Sprintf("The request is not a valid %s: %.200s", proto.MessageName(into), err))
	}
	return nil
}

// decodeJSON words its errors itself, because the library's text quotes the request.
func decodeJSON(data []byte, into proto.Message) error {
	if protojson.Unmarshal(data, into) == nil {
		return nil
	}
	var found strictjson.Errors
	if jsontext.Value(data).IsValid() {
		checkJSON(gjson.ParseBytes(data), into.ProtoReflect(), "", &found)
	}
	return cmp.Or(found.Err(), invalidJSON(into))
}

func invalidJSON(request proto.Message) error {
	return problem.Refuse(problem.InvalidRequest, fmt.Sprintf(
		"The request is not a valid %s. Check its JSON syntax, and that it has no field twice and only one field of each oneof.", proto.MessageName(request)))
}
