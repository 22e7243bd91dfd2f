package strictjson

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"slices"
)

// lenient leaves duplicate fields and invalid UTF-8 to the decoder of each part, so that they fail only that part.
var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// SplitObject returns the raw fields of a JSON object. It refuses unknown and duplicate names.
func SplitObject(object jsontext.Value, known ...string) (map[string]jsontext.Value, error) {
	dec := jsontext.NewDecoder(bytes.NewBuffer(object), lenient)
	if open, err := dec.ReadToken(); err != nil || open.Kind() != '{' {
		return nil, Invalid("", "must be a JSON object")
	}
	fields := make(map[string]jsontext.Value, len(known))
	for dec.PeekKind() != '}' {
		token, nameErr := dec.ReadToken()
		name := token.String()
		value, err := dec.ReadValue()
		switch err = errors.Join(nameErr, err); {
		case err != nil:
			return nil, describeSyntax(object, err)
		case !slices.Contains(known, name):
			return nil, Invalid(string(jsontext.Pointer("").AppendToken(name)), UnknownField(name, known))
		case fields[name] != nil:
			return nil, malformed("The field " + name + " appears twice.")
		}
		fields[name] = value.Clone()
	}
	return fields, nil
}

// SplitArray returns the raw elements of a JSON array. It returns nil for any other value, and for
// an array with more than limit elements.
func SplitArray(array jsontext.Value, limit int) []jsontext.Value {
	dec := jsontext.NewDecoder(bytes.NewBuffer(array), lenient)
	if open, err := dec.ReadToken(); err != nil || open.Kind() != '[' {
		return nil
	}
	var elements []jsontext.Value
	for dec.PeekKind() != ']' {
		element, err := dec.ReadValue()
		if err != nil || len(elements) == limit {
			return nil
		}
		elements = append(elements, element.Clone())
	}
	return elements
}

// Envelope is [SplitObject] for a body whose syntax has not been checked.
func Envelope(body []byte, known ...string) (map[string]jsontext.Value, error) {
	var object jsontext.Value
	if err := json.Unmarshal(body, &object, lenient); err != nil {
		return nil, describeSyntax(body, err)
	}
	return SplitObject(object, known...)
}
