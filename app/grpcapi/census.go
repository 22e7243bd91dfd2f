package grpcapi

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"fmt"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"waybill/outbox/strictjson"
)

// bytesPerElement relates a request's size limit to its number of elements. An empty element takes two bytes to
// send and up to a hundred to decode. A batch of 500 orders with every list full stays below the result.
const bytesPerElement = 16

// maxJSONDepth is far above the nesting of any valid request.
const maxJSONDepth = 32

// census examines an encoded request without decoding it. It counts the elements that decoding would allocate:
// messages, list elements, map entries and unknown fields. It stops as soon as there are too many.
//
// It relies on what TestTheCensusCoversEveryRequest checks: no request is recursive or has a packed list.
type census struct {
	count, limit int

	// unknown describes the unknown fields of a binary request.
	unknown strictjson.Errors
}

func (c *census) exceeded() bool { return c.count > c.limit }

// binary counts a message in the wire format. It stops at malformed data, as decoding does.
func (c *census) binary(data []byte, schema protoreflect.MessageDescriptor, at string) {
	var seen map[protowire.Number]int // elements of each list
	for c.count++; len(data) > 0 && !c.exceeded(); {
		number, kind, tagSize := protowire.ConsumeTag(data)
		if tagSize < 0 {
			return
		}
		if kind == protowire.StartGroupType {
			// No request has a group, and finding a group's end takes stack space for each nested one.
			c.addUnknown(at, number)
			return
		}
		size := protowire.ConsumeFieldValue(number, kind, data[tagSize:])
		if size < 0 {
			return
		}
		switch field := schema.Fields().ByNumber(number); {
		case field == nil || kind != wireType(field.Kind()):
			c.addUnknown(at, number)
		case field.Message() != nil:
			nested, _ := protowire.ConsumeBytes(data[tagSize:])
			path := at + "/" + string(field.Name())
			if field.IsList() {
				if seen == nil {
					seen = map[protowire.Number]int{}
				}
				path += "/" + strconv.Itoa(seen[number])
				seen[number]++
			}
			c.binary(nested, field.Message(), path)
		case field.IsList():
			c.count++
		}
		data = data[tagSize+size:]
	}
}

func (c *census) addUnknown(at string, number protowire.Number) {
	if c.count++; !c.unknown.Full() {
		c.unknown.Add(at, fmt.Sprintf("has a field number %d that this server does not know", number))
	}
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

// json counts a message in ProtoJSON. It returns false if it stopped early: at too many elements, at too deep
// nesting, or at a syntax error.
func (c *census) json(data []byte, schema protoreflect.MessageDescriptor) bool {
	// Detecting duplicate names would allocate for each name. Decoding detects them.
	dec := jsontext.NewDecoder(bytes.NewBuffer(data), jsontext.AllowDuplicateNames(true))
	if !c.jsonValue(dec, schema, true) {
		return false
	}
	return len(bytes.TrimLeft(data[dec.InputOffset():], " \t\r\n")) == 0
}

// jsonValue counts the next value. schema is that of the value or of its elements, and nil if they are not messages.
// A scalar counts only if it is an element, because the scalar fields of a message are allocated with it.
func (c *census) jsonValue(dec *jsontext.Decoder, schema protoreflect.MessageDescriptor, isElement bool) bool {
	token, err := dec.ReadToken()
	kind := token.Kind()
	if isElement || kind == '{' {
		c.count++
	}
	if err != nil || c.exceeded() || dec.StackDepth() > maxJSONDepth {
		return false
	}
	if kind != '{' && kind != '[' {
		return true
	}
	for next := dec.PeekKind(); next != '}' && next != ']'; next = dec.PeekKind() {
		if kind == '[' && !c.jsonValue(dec, schema, true) || kind == '{' && !c.jsonField(dec, schema) {
			return false
		}
	}
	_, err = dec.ReadToken()
	return err == nil
}

// jsonField counts the next name and value of an object.
func (c *census) jsonField(dec *jsontext.Decoder, schema protoreflect.MessageDescriptor) bool {
	token, err := dec.ReadToken()
	if err != nil {
		return false
	}
	var field protoreflect.FieldDescriptor
	if schema != nil {
		name := token.String()
		field = cmp.Or(schema.Fields().ByJSONName(name), schema.Fields().ByTextName(name))
	}
	switch {
	case field == nil: // a map entry or an unknown field
		return c.jsonValue(dec, nil, true)
	case field.IsMap():
		return c.jsonValue(dec, nil, false)
	default:
		return c.jsonValue(dec, field.Message(), false)
	}
}
