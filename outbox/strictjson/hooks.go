package strictjson

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"reflect"
	"slices"
	"strings"
	"unicode"
)

// Hook decodes one type. It records a wrong value and continues, where the library would stop.
type Hook func(*Errors) *json.Unmarshalers

// MaxObjects is the number of objects that are decoded from one array. The others are skipped, because an empty
// object takes three bytes to send and hundreds to decode. Validation must refuse an array of this length.
const MaxObjects = 128

// Container is the hook for a slice. For a struct, it checks only that the value is an object.
func Container[T any](found *Errors) *json.Unmarshalers { return container[T](found, MaxObjects) }

// LongContainer is [Container] for a slice of small objects, with a limit in place of [MaxObjects].
func LongContainer[T any](limit int) Hook {
	return func(found *Errors) *json.Unmarshalers { return container[T](found, limit) }
}

func container[T any](found *Errors, limit int) *json.Unmarshalers {
	want, detail, ofObjects := jsontext.Kind('{'), "must be an object", false
	if t := reflect.TypeFor[T](); t.Kind() == reflect.Slice {
		want, detail, ofObjects = '[', "must be an array", t.Elem().Kind() == reflect.Struct
	}
	return json.UnmarshalFromFunc(func(dec *jsontext.Decoder, into *T) error {
		if kind := dec.PeekKind(); kind == want && ofObjects {
			return decodeObjects(dec, reflect.ValueOf(into).Elem(), limit)
		} else if kind == want || kind == 'n' {
			return errors.ErrUnsupported
		}
		err := dec.SkipValue()
		found.Add(string(dec.StackPointer()), detail)
		return err
	})
}

// decodeObjects decodes up to limit elements of an array into a slice.
func decodeObjects(dec *jsontext.Decoder, slice reflect.Value, limit int) error {
	slice.Set(reflect.MakeSlice(slice.Type(), 0, 0))
	_, err := dec.ReadToken()
	for n := 0; err == nil && dec.PeekKind() != ']'; n++ {
		if n >= limit {
			err = dec.SkipValue()
			continue
		}
		slice.Grow(1)
		slice.SetLen(n + 1)
		err = json.UnmarshalDecode(dec, slice.Index(n).Addr().Interface())
	}
	if err == nil {
		_, err = dec.ReadToken()
	}
	return err
}

// Object is the hook for a nested struct. It records unknown fields as it reads them.
func Object[T any](found *Errors) *json.Unmarshalers {
	names, fields := fieldsOf(reflect.TypeFor[T]())
	return json.JoinUnmarshalers(Container[T](found), json.UnmarshalFromFunc(func(dec *jsontext.Decoder, into *T) error {
		token, err := dec.ReadToken()
		if token.Kind() == 'n' {
			return err
		}
		for err == nil {
			if token, err = dec.ReadToken(); err != nil || token.Kind() == '}' {
				break
			}
			if index, known := fields[token.String()]; known {
				err = json.UnmarshalDecode(dec, reflect.ValueOf(into).Elem().FieldByIndex(index).Addr().Interface())
			} else if err = dec.SkipValue(); !found.Full() {
				at := dec.StackPointer()
				found.Add(string(at), UnknownField(at.LastToken(), names))
			}
		}
		return err
	}))
}

// FreeText allows tabs, line breaks and bidirectional overrides in the strings at or below the given fields.
func FreeText(fields ...jsontext.Pointer) Hook {
	forbidden := func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\t\r\n", r) }
	return leaf(func(dec *jsontext.Decoder, value jsontext.Value, into *string) (err error) {
		*into, err = ParseText(value)
		if errors.Is(err, errControl) && slices.ContainsFunc(fields, func(p jsontext.Pointer) bool { return p.Contains(dec.StackPointer()) }) {
			*into, err = parseString(value, forbidden)
		}
		return err
	})
}

// Enum is the hook for a string type of another package. It decodes the value like a [Keyword].
func Enum[T ~string](found *Errors) *json.Unmarshalers {
	return scalar(func(value jsontext.Value) (T, error) {
		text, err := ParseText(value)
		return T(strings.ToLower(text)), err
	})(found)
}

func builtinHooks() []Hook {
	return []Hook{
		scalar(ParseInteger), scalar(ParseText), scalar(parseBool), scalar(parseTime), Container[[]string],
		leaf(func(_ *jsontext.Decoder, value jsontext.Value, into Parser) error { return into.ParseJSON(value) }),
	}
}

func scalar[T any](parse func(jsontext.Value) (T, error)) Hook {
	return leaf(func(_ *jsontext.Decoder, value jsontext.Value, into *T) (err error) {
		*into, err = parse(value)
		return err
	})
}

// leaf returns a hook that reads one value, skips null, and records the error of parse.
func leaf[T any](parse func(*jsontext.Decoder, jsontext.Value, T) error) Hook {
	return func(found *Errors) *json.Unmarshalers {
		return json.UnmarshalFromFunc(func(dec *jsontext.Decoder, into T) error {
			value, err := dec.ReadValue()
			if err != nil || value.Kind() == 'n' {
				return err
			}
			if err := parse(dec, value, into); err != nil {
				found.Add(string(dec.StackPointer()), err.Error())
			}
			return nil
		})
	}
}
