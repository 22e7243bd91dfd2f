package order

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"waybill/outbox/strictjson"
)

// meaning decodes a body without the request types, and fills in the constant defaults. It returns
// false if a required field is missing, because such a fingerprint is never stored.
func meaning(body []byte) (map[string]any, bool) {
	var members map[string]jsontext.Value
	if json.Unmarshal(body, &members) != nil {
		return nil, false
	}
	m := map[string]any{"label_version": int64(1), "label_format": "pdf"}
	for name, raw := range members {
		switch value := plain(raw); {
		case value == nil, (name == "label_format" || name == "shop") && value == "":
		case name == "order_id" && raw.Kind() == '"':
			m[name] = (&orderID{text: new(value.(string))}).canonical()
		case name == "label_format":
			m[name] = strings.ToLower(value.(string))
		default:
			m[name] = value
		}
	}
	for _, name := range []string{"order_id", "parcel_no", "service", "weight_g", "ship_to"} {
		if m[name] == nil {
			return nil, false
		}
	}
	if dimensions, ok := m["dimensions_mm"].(map[string]any); ok && len(dimensions) != 3 {
		return nil, false
	}
	return m, true
}

// plain converts a JSON value. Objects lose their empty fields, which count as omitted.
func plain(raw jsontext.Value) any {
	switch raw.Kind() {
	case '"':
		var s string
		_ = json.Unmarshal(raw, &s)
		return s
	case '{':
		var members map[string]jsontext.Value
		_ = json.Unmarshal(raw, &members)
		m := map[string]any{}
		for name, raw := range members {
			if value := plain(raw); value != "" && value != nil {
				m[name] = value
			}
		}
		return m
	case 'n', 'f':
		return nil
	case 't':
		return true
	default:
		n, _ := strictjson.ParseInteger(raw)
		return n
	}
}

// FuzzFingerprint holds that two requests have one fingerprint if and only if they mean the same, and
// that one request has the same in any spelling.
func FuzzFingerprint(f *testing.F) {
	const smallest = `{"order_id":1,"parcel_no":1,"service":"ground","weight_g":1,"ship_to":{"name":"B"}}`
	for _, pair := range [][2]string{
		{validBody, smallest},
		{smallest, `{"ship_to":{"name":"\u0042","city":""},"label_version":1,"label_format":"pdf","weight_g":1,"service":"ground","parcel_no":1,"order_id":1}`},
		{`{"order_id":9007199254740993,"parcel_no":1,"service":"s","weight_g":1,"ship_to":{}}`, `{"order_id":9007199254740992,"parcel_no":1,"service":"s","weight_g":1,"ship_to":{}}`},
		{`{"order_id":-0,"parcel_no":1,"service":"s","weight_g":1,"ship_to":{}}`, `{"order_id":0,"parcel_no":1,"service":"s","weight_g":1,"ship_to":{},"ship_from":{}}`},
		{`{"order_id":1,"parcel_no":1,"service":"s\u2028","weight_g":1,"ship_to":{"name":"a","company":"b"}}`, `{"order_id":1,"parcel_no":1,"service":"s","weight_g":1,"ship_to":{"name":"b","company":"a"}}`},
	} {
		f.Add([]byte(pair[0]), []byte(pair[1]), uint64(1))
	}
	f.Fuzz(func(t *testing.T, one, other []byte, seed uint64) {
		wire, meant, ok := understood(one)
		if !ok {
			return
		}
		random := rand.New(rand.NewPCG(seed, 0))
		respelled, _, ok := understood([]byte(write(random, meant)))
		if !ok || respelled.fingerprint() != wire.fingerprint() {
			t.Fatalf("%s in another spelling is another request", one)
		}
		otherWire, otherMeant, ok := understood(other)
		if !ok {
			return
		}
		if same := wire.fingerprint() == otherWire.fingerprint(); same != reflect.DeepEqual(meant, otherMeant) {
			t.Fatalf("fingerprints equal: %v\n%s\n%s", same, one, other)
		}
	})
}

// understood decodes a body both ways.
func understood(body []byte) (*labelRequest, map[string]any, bool) {
	var wire labelRequest
	if found, err := decoder.Decode(body, &wire); err != nil || len(found) > 0 {
		return nil, nil, false
	}
	meant, ok := meaning(body)
	return &wire, meant, ok
}
