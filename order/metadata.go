package order

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"unicode/utf8"

	"waybill/outbox/strictjson"
)

// Limits of an order's metadata. Every read of a label and every event repeats it.
const (
	maxMetadataKeys  = 50
	maxMetadataKey   = 40      // characters
	maxMetadataValue = 500     // characters
	maxMetadataBytes = 4 << 10 // of all keys and values together, in UTF-8
)

// wireMetadata is the caller's own keys and values. A key whose value is null counts as omitted.
type wireMetadata map[string]string

// ParseJSON stops at the first problem. Its errors name a key only after that has been checked, and never a value.
func (m *wireMetadata) ParseJSON(value jsontext.Value) error {
	dec := jsontext.NewDecoder(bytes.NewReader(value))
	if open, err := dec.ReadToken(); err != nil || open.Kind() != '{' {
		return errors.New(`must be an object whose values are strings, such as {"customer": "c_17"}`)
	}
	values, size := wireMetadata{}, 0
	for dec.PeekKind() == '"' {
		key, text, given, err := readMetadataEntry(dec)
		if err != nil {
			return err
		}
		if given {
			values[key], size = text, size+len(key)+len(text)
		}
		switch {
		case len(values) > maxMetadataKeys:
			return fmt.Errorf("must have at most %d keys", maxMetadataKeys)
		case size > maxMetadataBytes:
			return fmt.Errorf("must have at most %d bytes of keys and values in total", maxMetadataBytes)
		}
	}
	*m = values
	return nil
}

func readMetadataEntry(dec *jsontext.Decoder) (key, text string, given bool, err error) {
	raw, _ := dec.ReadValue() // The syntax has been checked, and ParseText refuses a missing value.
	if key, err = strictjson.ParseText(raw); err != nil || key == "" || utf8.RuneCountInString(key) > maxMetadataKey {
		return "", "", false, fmt.Errorf("must have keys of 1 to %d characters, without control characters", maxMetadataKey)
	}
	if raw, _ = dec.ReadValue(); raw.Kind() == 'n' {
		return key, "", false, nil
	}
	if text, err = strictjson.ParseText(raw); err == nil && utf8.RuneCountInString(text) > maxMetadataValue {
		err = fmt.Errorf("must be at most %d characters", maxMetadataValue)
	}
	if err != nil {
		return "", "", false, fmt.Errorf("has a value for %q that %w", key, err)
	}
	return key, text, true, nil
}
