package carriertest

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
)

// Members decodes a JSON object without using an adapter's types. It returns nil for any other value.
func Members(raw []byte) map[string]jsontext.Value {
	var m map[string]jsontext.Value
	if json.Unmarshal(raw, &m) != nil {
		return nil
	}
	return m
}

// Text decodes a JSON string. It returns "" for any other value.
func Text(raw jsontext.Value) string {
	var s string
	if raw.Kind() != '"' || json.Unmarshal(raw, &s) != nil {
		return ""
	}
	return s
}
