package grpcapi

import (
	"cmp"
	"encoding/json/jsontext"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"

	"waybill/outbox/strictjson"
)

// checkJSON finds the fields at fault in a JSON request that could not be decoded, and describes them as the HTTP API
// does. The message gives only the type, and is not changed.
func checkJSON(object gjson.Result, m protoreflect.Message, at jsontext.Pointer, found *strictjson.Errors) {
	if !object.IsObject() {
		found.Add(string(at), "must be an object")
		return
	}
	fields := m.Descriptor().Fields()
	for name, value := range object.ForEach {
		if found.Full() {
			return
		}
		at := at.AppendToken(name.Str)
		switch field := cmp.Or(fields.ByJSONName(name.Str), fields.ByTextName(name.Str)); {
		case field == nil:
			found.Add(string(at), strictjson.UnknownField(name.Str, namesOf(fields.Len(), fields.Get)))
		case value.Type == gjson.Null:
		case field.IsList() && field.Message() != nil && value.IsArray():
			for i, item := range value.Array() {
				if found.Full() {
					return
				}
				checkJSON(item, m.NewField(field).List().NewElement().Message(), at.AppendToken(strconv.Itoa(i)), found)
			}
		case !field.IsList() && !field.IsMap() && field.Message() != nil && !isTimestamp(field):
			checkJSON(value, m.NewField(field).Message(), at, found)
		case protojson.Unmarshal([]byte("{"+name.Raw+":"+value.Raw+"}"), m.New().Interface()) != nil:
			found.Add(string(at), validForm(field, value.Str))
		}
	}
}

// validForm says what a field's value must be, without repeating the one that was sent.
func validForm(field protoreflect.FieldDescriptor, sent string) string {
	switch {
	case field.IsMap():
		return "must be an object whose values are strings"
	case field.IsList() && field.Message() != nil:
		return "must be an array of objects"
	case field.IsList():
		return "must be an array of strings"
	case isTimestamp(field):
		return "must be an RFC 3339 time with an offset, such as 2030-03-01T17:00:00-08:00"
	case field.Enum() != nil:
		values, prefix := field.Enum().Values(), enumPrefix(field.Enum())
		return strictjson.NotOneOf(prefix+strings.TrimPrefix(sent, prefix), namesOf(values.Len(), values.Get)[1:]...)
	case field.Kind() == protoreflect.StringKind:
		return "must be a string"
	case field.Kind() == protoreflect.BoolKind:
		return "must be true or false"
	case field.Kind() == protoreflect.DoubleKind:
		return "must be a number"
	}
	return "must be an integer within the field's range"
}

func isTimestamp(field protoreflect.FieldDescriptor) bool {
	return field.Message() != nil && field.Message().FullName() == "google.protobuf.Timestamp"
}

func namesOf[D protoreflect.Descriptor](n int, get func(int) D) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = string(get(i).Name())
	}
	return names
}
