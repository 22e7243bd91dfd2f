package query

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"io"
)

// Metadata is a caller's own keys and values for an order, as a JSON object of strings. It is empty if the order has
// none, or has been erased. Unlike a map, it leaves a Label comparable.
type Metadata string

// NewMetadata encodes keys and values, sorted by key.
func NewMetadata(values map[string]string) Metadata {
	if len(values) == 0 {
		return ""
	}
	encoded, _ := json.Marshal(values, json.Deterministic(true), jsontext.AllowInvalidUTF8(true)) // Strings always encode.
	return Metadata(encoded)
}

// JSON returns the object, or nil if there is none.
func (m Metadata) JSON() jsontext.Value {
	if m == "" {
		return nil
	}
	return jsontext.Value(m)
}

// Format keeps metadata, which may be personal data, out of logs and errors when it is printed by mistake.
func (Metadata) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, "(metadata)") }

// metadataColumn selects the Metadata of a row, which is an intent or a label.
func metadataColumn(row string) string {
	return `coalesce((SELECT m.metadata::text FROM intent_metadata AS m WHERE m.intent_id = ` + row + `.intent_id), '')`
}
