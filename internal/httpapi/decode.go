package httpapi

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"waybill/carrier"
	"waybill/internal/problem"
)

const (
	// maxDepth is far above what any request needs and far below what costs anything.
	maxDepth = 32

	// maxFaults bounds the answer to a body that is wrong in thousands of places.
	maxFaults = 50

	// maxPointer bounds what is echoed of member names the caller made up.
	maxPointer = 200
)

// faults gathers everything that is wrong with a request, so that the caller hears it at once.
type faults []carrier.FieldError

// add notes a fault, unless one is known of the same member or of an object around it: that is the
// cause, this is a consequence.
func (f *faults) add(pointer, detail string) {
	if len(pointer) > maxPointer {
		pointer = strings.ToValidUTF8(pointer[:maxPointer], "")
	}
	for _, known := range *f {
		if strings.HasPrefix(pointer+"/", known.Pointer+"/") {
			return
		}
	}
	if !f.full() {
		*f = append(*f, carrier.FieldError{Pointer: pointer, Detail: detail})
	}
}

// full is true once nothing more is noted.
func (f *faults) full() bool { return len(*f) >= maxFaults }

// wireBody is a request type that notices the members it does not know.
type wireBody interface {
	addUnknown(found *faults)
}

// decodeStrict reads a body into a request type. What is no JSON is an error (malformed_json); what
// is JSON of another shape ends in faults, all of them: unknown fields, wrong types,
// numbers that are not exact integers, text that cannot be printed. A null field counts as omitted.
func decodeStrict(body []byte, into wireBody) (faults, error) {
	hooks := allHooks.Get().(*hooks)
	defer hooks.release()
	found := &hooks.found
	if err := checkSyntax(body); err != nil {
		return nil, err
	}
	err := json.Unmarshal(body, into, json.WithUnmarshalers(hooks.unmarshalers))
	if err != nil || jsontext.Value(body).Kind() != '{' {
		// The hooks take every type that can be wrong; what is left is a body that is no object.
		found.add("", "must be a JSON object")
	}
	into.addUnknown(found)
	return *found, nil
}

// hooks note the faults of one body at a time. They are used again for others: the library remembers of
// each set of them what it has to do with which type, and finding that out takes longer than a body.
type hooks struct {
	found        faults
	unmarshalers *json.Unmarshalers
}

var allHooks = sync.Pool{New: func() any {
	h := &hooks{}
	h.unmarshalers = h.found.unmarshalers()
	return h
}}

// release gives the hooks back. The faults remain their reader's.
func (h *hooks) release() {
	h.found = nil
	allHooks.Put(h)
}

// checkSyntax walks over the whole body before anything of it is believed.
func checkSyntax(body []byte) error {
	if len(bytes.TrimLeft(body, " \t\r\n")) == 0 {
		return malformed("The body is empty; send one JSON object.")
	}
	if !utf8.Valid(body) {
		return malformed("The body is not valid UTF-8.")
	}
	if isPlain(body) {
		return nil
	}
	dec := jsontext.NewDecoder(bytes.NewReader(body))
	for done := false; ; {
		_, err := dec.ReadToken()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return describeSyntax(err)
		case done:
			return malformed("Unexpected data after the end of the JSON object.")
		case dec.StackDepth() > maxDepth:
			return malformed(fmt.Sprintf("The body is nested more than %d levels deep.", maxDepth))
		}
		done = dec.StackDepth() == 0
	}
}

// isPlain tells, for a fraction of the price of a walk, that a walk would find nothing: nearly all bodies
// are valid and could not nest too deeply if all their braces did.
func isPlain(body []byte) bool {
	return bytes.Count(body, []byte("{"))+bytes.Count(body, []byte("[")) <= maxDepth &&
		jsontext.Value(body).IsValid()
}

// describeSyntax says where the JSON ends to be JSON, in our own words: the library's may change.
func describeSyntax(err error) error {
	var at *jsontext.SyntacticError
	switch {
	case !errors.As(err, &at):
		return malformed("The body is not valid JSON.")
	case errors.Is(err, jsontext.ErrDuplicateName):
		return malformed(fmt.Sprintf("An object has a duplicate field, at byte %d.", at.ByteOffset))
	case errors.Is(err, io.ErrUnexpectedEOF):
		return malformed("The JSON is incomplete.")
	default:
		return malformed(fmt.Sprintf("The body is not valid JSON at byte %d.", at.ByteOffset))
	}
}

func malformed(detail string) error {
	return refuse(problem.MalformedJSON, detail)
}

// unmarshalers note a wrong value and go on, where the library would stop at the first.
func (f *faults) unmarshalers() *json.Unmarshalers {
	return json.JoinUnmarshalers(
		json.UnmarshalFromFunc(f.integer),
		json.UnmarshalFromFunc(f.text),
		json.UnmarshalFromFunc(f.keyword),
		json.UnmarshalFromFunc(f.boolean),
		json.UnmarshalFromFunc(f.orderID),
		json.UnmarshalFromFunc(f.timestamp),
		f.shipmentUnmarshalers(),
		container[wireFailover](f),
		container[wireChoice](f),
		container[[]wireChoice](f),
	)
}

// integer accepts any number whose value is an exact integer, such as 1450, 1450.0 or 1.45e3.
func (f *faults) integer(dec *jsontext.Decoder, into *int64) error {
	value, err := dec.ReadValue()
	if err != nil || value.Kind() == 'n' {
		return err
	}
	if *into, err = parseInteger(value); err != nil {
		f.add(string(dec.StackPointer()), err.Error())
	}
	return nil
}

func parseInteger(value jsontext.Value) (int64, error) {
	text := string(value)
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err == nil:
		return n, nil
	case value.Kind() != '0':
		return 0, errors.New("must be an integer")
	case errors.Is(err, strconv.ErrRange):
		return 0, errors.New("must be an integer that fits in 64 bits")
	}
	// From 2^53 on, the sender's floating-point type may already have rounded the number.
	float, err := strconv.ParseFloat(text, 64)
	if err != nil || math.Abs(float) >= 1<<53 {
		return 0, errors.New("must be an integer, written without fraction or exponent")
	}
	// Compare the significant digits, because ParseFloat rounds a tiny fraction away.
	n = int64(float)
	mantissa, _, _ := strings.Cut(strings.ToLower(text), "e")
	digits := strings.Trim(strings.Replace(mantissa, ".", "", 1), "-0")
	if digits != strings.Trim(strconv.FormatInt(n, 10), "-0") {
		return 0, errors.New("must be an integer")
	}
	return n, nil
}

// keyword is an enum value. Any case is accepted, and decoded as lower case.
type keyword string

func (f *faults) keyword(dec *jsontext.Decoder, into *keyword) error {
	var text string
	err := f.text(dec, &text)
	*into = keyword(strings.ToLower(text))
	return err
}

func (f *faults) text(dec *jsontext.Decoder, into *string) error {
	value, err := dec.ReadValue()
	if err != nil || value.Kind() == 'n' {
		return err
	}
	if value.Kind() != '"' {
		f.add(string(dec.StackPointer()), "must be a string")
		return nil
	}
	s, err := jsontext.AppendUnquote(nil, value)
	if err != nil {
		return err
	}
	if strings.ContainsFunc(string(s), unprintable) && !isFreeText(dec.StackPointer(), string(s)) {
		f.add(string(dec.StackPointer()), "must not contain control characters")
		return nil
	}
	*into = string(s)
	return nil
}

func (f *faults) boolean(dec *jsontext.Decoder, into *bool) error {
	value, err := dec.ReadValue()
	if err != nil {
		return err
	}
	switch value.Kind() {
	case 't', 'f', 'n':
		*into = value.Kind() == 't'
	default:
		f.add(string(dec.StackPointer()), "must be true or false")
	}
	return nil
}

// unprintable finds characters that have no place on a label: controls (NUL among them, which the
// database cannot store) and those that reverse the direction of writing, which make an address
// read otherwise than it is.
func unprintable(r rune) bool {
	return r < ' ' || r >= 0x7f && r < 0xa0 || r >= 0x202a && r <= 0x202e || r >= 0x2066 && r <= 0x2069
}

// container leaves a struct or slice to the library, and notes a JSON value of any other kind.
func container[T any](f *faults) *json.Unmarshalers {
	want, detail := jsontext.Kind('{'), "must be an object"
	if reflect.TypeFor[T]().Kind() == reflect.Slice {
		want, detail = '[', "must be an array"
	}
	return json.UnmarshalFromFunc(func(dec *jsontext.Decoder, _ *T) error {
		if kind := dec.PeekKind(); kind == want || kind == 'n' {
			return errors.ErrUnsupported
		}
		err := dec.SkipValue()
		f.add(string(dec.StackPointer()), detail)
		return err
	})
}
