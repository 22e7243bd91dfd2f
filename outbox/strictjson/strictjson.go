// Package strictjson decodes request bodies and reports all their field errors at once: unknown
// fields, wrong types, inexact integers and unprintable text. A null field counts as omitted.
package strictjson

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"reflect"
	"slices"
	"sync"
)

// Body is a pointer to a struct that embeds [Unknown].
type Body interface {
	unknownFields() jsontext.Value
}

// Validator is a body that checks its own values.
type Validator interface {
	Body
	Validate(found *Errors)
}

var flat = NewDecoder()

// Unmarshal decodes and validates a body that has no nested objects, and no arrays other than of strings.
func Unmarshal(body []byte, into Validator) error {
	found, err := flat.Decode(body, into)
	if err != nil {
		return err
	}
	into.Validate(&found)
	return found.Err()
}

// Decoder decodes bodies. It is safe for concurrent use.
type Decoder struct {
	// The library caches its type analysis per set of unmarshalers, and the analysis costs more than
	// decoding a body, so the sets are reused.
	states sync.Pool
}

type state struct {
	found        Errors
	unmarshalers *json.Unmarshalers
}

// NewDecoder returns a decoder for fields of type int64, string, []string, bool, time.Time and [Parser].
// Every other nested struct and slice type needs a hook.
func NewDecoder(hooks ...Hook) *Decoder {
	return &Decoder{states: sync.Pool{New: func() any {
		s := new(state)
		for _, hook := range slices.Concat(hooks, builtinHooks()) {
			s.unmarshalers = json.JoinUnmarshalers(s.unmarshalers, hook(&s.found))
		}
		return s
	}}}
}

// Decode returns the field errors of a body, or the malformed_json problem if it is not JSON.
func (d *Decoder) Decode(body []byte, into Body) (Errors, error) {
	if err := checkSyntax(body); err != nil {
		return nil, err
	}
	s := d.states.Get().(*state)
	defer func() {
		s.found = nil
		d.states.Put(s)
	}()
	// The hooks absorb all errors below the top level.
	err := json.Unmarshal(body, into, json.WithUnmarshalers(s.unmarshalers))
	if err != nil || jsontext.Value(body).Kind() != '{' {
		s.found.Add("", "must be a JSON object")
	}
	reportUnknown(&s.found, into)
	return s.found, nil
}

// Unknown collects the unknown fields of the body that embeds it.
type Unknown struct {
	Fields jsontext.Value `json:",embed"`
}

func (u *Unknown) unknownFields() jsontext.Value { return u.Fields }

// reportUnknown records an error for each unknown field at the top level of a body.
func reportUnknown(found *Errors, body Body) {
	if len(body.unknownFields()) == 0 {
		return
	}
	known, _ := fieldsOf(reflect.TypeOf(body).Elem())
	dec := jsontext.NewDecoder(bytes.NewReader(body.unknownFields()))
	_, err := dec.ReadToken() // the brace
	for err == nil && dec.PeekKind() == '"' && !found.Full() {
		var name jsontext.Token
		if name, err = dec.ReadToken(); err == nil {
			found.Add(string(dec.StackPointer()), UnknownField(name.String(), known))
			err = dec.SkipValue()
		}
	}
	if err != nil {
		found.Add("", "has unknown fields")
	}
}
