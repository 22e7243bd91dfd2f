package conformance

import (
	"bytes"
	"cmp"
	"encoding/json/v2"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/require"
)

type node = map[string]any

// upsShipping is the newest specification of UPS's Shipping API.
const upsShipping = "next/ups/Shipping-2026-12.yaml"

// spec is a vendor's OpenAPI document.
type spec struct {
	root    node
	ups     bool
	schemas map[string]*jsonschema.Schema
}

func loadSpec(t *testing.T, file string) *spec {
	t.Helper()
	content, s := vendorFile(t, file), &spec{schemas: map[string]*jsonschema.Schema{}}
	if filepath.Ext(file) == ".yaml" {
		var err error
		content, err = yaml.YAMLToJSON(bytes.ReplaceAll(content, []byte("\t"), []byte("        ")))
		require.NoError(t, err, file)
	}
	require.NoError(t, json.Unmarshal(content, &s.root))
	s.ups = vendorOf(file) == "ups"
	for schema, field := range undeclaredFields[file] {
		s.at(s.root, "components", "schemas", schema, "properties")[field] = node{}
	}
	return s
}

func vendorOf(file string) string { return filepath.Base(filepath.Dir(file)) }

// undeclaredFields lists, by file and schema, the fields that a vendor takes but our copy of its
// specification lacks or deprecates. Other tests check their contents.
var undeclaredFields = map[string]map[string]string{
	upsShipping:                      {"Shipment_ShipFrom": "TaxIdentificationNumber"}, // It is deprecated, but still required with an EEI form.
	"ups/Rating.yaml":                {"RateRequest_Request": "RequestOption"},
	"fedex/ship-api.json":            {"Commodity": "regulatoryDetails"},
	"usps/international-labels.yaml": {"CustomsForm": "incoterm", "ShippingContents": "europeanUnionProductID"},
}

// at follows a path of keys, and every $ref on the way.
func (s *spec) at(v any, keys ...string) node {
	n, _ := v.(node)
	if ref, ok := n["$ref"].(string); ok {
		n = s.at(s.root, strings.Split(ref, "/")[1:]...)
	}
	if len(keys) == 0 {
		return n
	}
	return s.at(n[keys[0]], keys[1:]...)
}

// convert rewrites an OpenAPI schema as JSON Schema, with its references inlined. It is stricter in
// that no request may have an undeclared or deprecated field, and no response of UPS an undeclared one.
// It is laxer in that oneOf becomes anyOf, because the vendors' alternatives overlap, and in that a
// response may omit fields or set them to null.
func (s *spec) convert(v any, request bool) node {
	in, out := s.at(v), node{}
	for _, keyword := range []string{"type", "enum", "format", "minLength", "maxLength", "minItems", "maxItems", "minimum", "maximum"} {
		if value, ok := in[keyword]; ok {
			out[keyword] = value
		}
	}
	if s.ups {
		delete(out, "minLength") // UPS often repeats maxLength here, which its own codes do not satisfy
		if in["type"] == "array" && in["maximum"] != nil {
			out["maxItems"] = in["maximum"]
		}
	}
	if pattern, ok := in["pattern"].(string); ok {
		if _, err := regexp.Compile(pattern); err == nil { // Go has no lookahead
			out["pattern"] = pattern
		}
	}
	properties := node{}
	for name, property := range s.at(in, "properties") {
		if !request || s.at(property)["deprecated"] != true {
			properties[name] = s.closed(property, request)
		}
	}
	out["properties"] = properties
	if in["items"] != nil {
		items := s.closed(in["items"], request)
		if limit := in["maxLength"]; s.ups && limit != nil { // UPS states the length of a line on the list of lines.
			items["maxLength"] = limit
		}
		out["items"] = items
	}
	if required, ok := in["required"].([]any); ok && request {
		out["required"] = slices.DeleteFunc(slices.Clone(required), func(name any) bool { return slices.Contains(wronglyRequired, name) })
	}
	for from, to := range map[string]string{"allOf": "allOf", "anyOf": "anyOf", "oneOf": "anyOf"} {
		parts, _ := in[from].([]any)
		for _, part := range parts {
			if p := s.at(part); p["example"] != nil && len(p) == 1 {
				continue // FedEx lists examples as alternatives, which would match anything
			}
			list, _ := out[to].([]any)
			out[to] = append(list, s.convert(part, request))
		}
	}
	return out
}

func (s *spec) closed(v any, request bool) node {
	out := s.convert(v, request)
	out["unevaluatedProperties"] = !request && !s.ups
	if !request || s.at(v)["nullable"] == true {
		return node{"if": node{"type": "null"}, "else": out}
	}
	return out
}

// wronglyRequired lists ShipEngine's read-only shipment id, its service when shopping for rates, and
// two alternatives of which UPS's Label Recovery requires both.
var wronglyRequired = []any{"shipment_id", "service_code", "TrackingNumbers", "ReferenceValues"}

// validate checks a body against an operation. The part is "requestBody", or "responses" and a status.
func (s *spec) validate(t *testing.T, body []byte, route, method string, part ...string) error {
	t.Helper()
	keys := append([]string{"paths", route, strings.ToLower(method)}, part...)
	key := fmt.Sprint(keys)
	if s.schemas[key] == nil {
		content := s.at(s.at(s.root, keys...), "content")
		media := cmp.Or(content["application/vnd.usps.labels+json"], content["application/json"])
		require.NotNil(t, media, key)
		compiler := jsonschema.NewCompiler()
		compiler.AssertFormat()
		require.NoError(t, compiler.AddResource("schema.json", s.closed(s.at(media, "schema"), len(part) == 1)))
		var err error
		s.schemas[key], err = compiler.Compile("schema.json")
		require.NoError(t, err, key)
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(body))
	require.NoError(t, err)
	return s.schemas[key].Validate(value)
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

// route returns the operation's path that matches a request, or "".
func (s *spec) route(method, path string) string {
	var match string
	for route := range s.at(s.root, "paths") {
		pattern := regexp.MustCompile("^" + placeholder.ReplaceAllString(route, "[^/]+") + "$")
		if pattern.MatchString(path) && s.at(s.root, "paths", route, strings.ToLower(method)) != nil && !strings.Contains(route, "deprecated") {
			match = min(cmp.Or(match, route), route) // a literal segment sorts before a placeholder
		}
	}
	return match
}
