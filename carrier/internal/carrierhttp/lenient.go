package carrierhttp

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"reflect"
)

// Base64 is a document in a JSON response. It is decoded straight from the response's bytes. Any value
// that is not valid base64 leaves it empty, because a label with a broken document is still bought.
type Base64 []byte

// UnmarshalJSONFrom implements [json.UnmarshalerFrom].
func (b *Base64) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	raw, err := dec.ReadValue()
	if err != nil || raw.Kind() != '"' {
		return err
	}
	text := []byte(raw[1 : len(raw)-1])
	if bytes.IndexByte(text, '\\') >= 0 {
		text, _ = jsontext.AppendUnquote(nil, raw) // ReadValue has validated the string
	}
	if content, ok := DecodeBase64(text); ok {
		*b = content
	}
	return nil
}

// Lenient is a struct, slice or string around a [Base64]. A JSON value of another kind leaves it zero.
type Lenient[T any] struct{ Value T }

var jsonKinds = map[reflect.Kind]jsontext.Kind{reflect.Struct: '{', reflect.Slice: '[', reflect.String: '"'}

// UnmarshalJSONFrom implements [json.UnmarshalerFrom].
func (l *Lenient[T]) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	if dec.PeekKind() != jsonKinds[reflect.TypeFor[T]().Kind()] {
		return dec.SkipValue()
	}
	return json.UnmarshalDecode(dec, &l.Value)
}

// Optional is a field that a label can do without, such as its price. If any part of it has an unexpected type, Value
// is zero and Unreadable is true, and the rest of the response is still decoded.
type Optional[T any] struct {
	Value      T
	Unreadable bool
}

// UnmarshalJSON implements [json.Unmarshaler].
func (o *Optional[T]) UnmarshalJSON(data []byte) error {
	if o.Unreadable = json.Unmarshal(data, &o.Value) != nil; o.Unreadable {
		var zero T
		o.Value = zero
	}
	return nil
}
