package protocol_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/carrier/connector"
	"waybill/carrier/internal/protocol"
	"waybill/internal/httptap"
	"waybill/simulator"
)

// spec validates exchanges against the OpenAPI file, and remembers which operations and statuses it has seen.
type spec struct {
	t        *testing.T
	document map[string]any
	compiler *jsonschema.Compiler
	seen     map[string]bool
}

func readJSON(t *testing.T, text []byte) any {
	t.Helper()
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	require.NoError(t, err, "%.200s", text)
	return value
}

func readSpec(t *testing.T) map[string]any {
	t.Helper()
	text, err := os.ReadFile("../../../proto/connector/v1/openapi.yaml")
	require.NoError(t, err)
	text, err = yaml.YAMLToJSON(text)
	require.NoError(t, err)
	return readJSON(t, text).(map[string]any)
}

func newSpec(t *testing.T) *spec {
	t.Helper()
	s := &spec{t: t, document: readSpec(t), compiler: jsonschema.NewCompiler(), seen: map[string]bool{}}
	forbidUndocumented(s.document)
	s.compiler.AssertFormat()
	require.NoError(t, s.compiler.AddResource("spec.json", s.document))
	return s
}

// forbidUndocumented closes every object schema. The protocol allows further fields, but Waybill's own must all be specified.
func forbidUndocumented(node any) {
	if object, ok := node.(map[string]any); ok {
		for _, child := range object {
			forbidUndocumented(child)
		}
		if object["type"] == "object" {
			object["additionalProperties"] = false
		}
	}
}

// at returns the node at a JSON pointer, or nil.
func (s *spec) at(pointer string) any {
	var node any = s.document
	for _, step := range strings.Split(pointer, "/")[1:] {
		object, _ := node.(map[string]any)
		node = object[strings.ReplaceAll(step, "~1", "/")]
	}
	return node
}

// follow resolves the reference at a pointer, if there is one.
func (s *spec) follow(pointer string) string {
	if ref, ok := s.at(pointer + "/$ref").(string); ok {
		return ref
	}
	return pointer
}

func (s *spec) validate(pointer string, value any) error {
	return s.compiler.MustCompile("spec.json" + pointer).Validate(value)
}

var labelPath = regexp.MustCompile(`^/labels/([^/]+)/`)

// tap validates a request and its response.
func (s *spec) tap(req *http.Request, next http.RoundTripper) (*http.Response, error) {
	path := labelPath.ReplaceAllString(req.URL.Path, "/labels/{label_id}/")
	operation := "#/paths/" + strings.ReplaceAll(path, "/", "~1") + "/" + strings.ToLower(req.Method)
	require.NotNil(s.t, s.at(operation), operation)
	s.checkParameters(operation, req)
	require.Equal(s.t, s.at(operation+"/requestBody") != nil, req.Body != nil, operation)
	if req.Body != nil {
		s.checkBody(operation+"/requestBody", req.Header, &req.Body)
	}
	resp, err := next.RoundTrip(req)
	require.NoError(s.t, err)
	status := fmt.Sprint(resp.StatusCode)
	if s.at(operation+"/responses/"+status) == nil {
		require.GreaterOrEqual(s.t, resp.StatusCode, http.StatusBadRequest, operation)
		status = "default"
	}
	s.seen[req.Method+" "+path+" "+status] = true
	s.checkBody(s.follow(operation+"/responses/"+status), resp.Header, &resp.Body)
	return resp, nil
}

func (s *spec) checkParameters(operation string, req *http.Request) {
	query := req.URL.Query()
	parameters, _ := s.at(operation + "/parameters").([]any)
	for i, node := range parameters {
		pointer, parameter := fmt.Sprint(operation, "/parameters/", i), node.(map[string]any)
		if ref, ok := parameter["$ref"].(string); ok {
			pointer, parameter = ref, s.at(ref).(map[string]any)
		}
		name := parameter["name"].(string)
		value := req.Header.Get(name) + query.Get(name)
		if parameter["in"] == "path" {
			value = labelPath.FindStringSubmatch(req.URL.Path)[1]
		}
		require.NoError(s.t, s.validate(pointer+"/schema", value), name)
		query.Del(name)
	}
	require.Empty(s.t, query, "the query has parameters that %s does not specify", operation)
}

func (s *spec) checkBody(pointer string, header http.Header, body *io.ReadCloser) {
	text, err := io.ReadAll(*body)
	require.NoError(s.t, err)
	require.NoError(s.t, (*body).Close())
	*body = io.NopCloser(bytes.NewReader(text))
	require.Equal(s.t, "application/json", header.Get("Content-Type"), pointer)
	require.NoError(s.t, s.validate(pointer+"/content/application~1json/schema", readJSON(s.t, text)), pointer)
}

func TestSpecIsOpenAPI(t *testing.T) {
	t.Parallel()
	rules, err := os.ReadFile("../../../app/httpapi/testdata/openapi-3.1.schema.json")
	require.NoError(t, err)
	compiler := jsonschema.NewCompiler()
	require.NoError(t, compiler.AddResource("rules.json", readJSON(t, rules)))
	require.NoError(t, compiler.MustCompile("rules.json").Validate(readSpec(t)))
}

// fullShipment sets every field that a parcel can have.
func fullShipment(s carrier.Shipment) carrier.Shipment {
	s.ShipTo.PhoneExtension, s.ShipTo.Residential, s.ShipTo.Company = "12", new(true), "Fable Ltd"
	s.Exact = carrier.Measures{Weight: 51 * carrier.Ounce, Length: 11 * carrier.Inch, Width: 7 * carrier.Inch, Height: 4 * carrier.Inch}
	s.References, s.ShipDate, s.TimeZone, s.PayOnUse = [2]string{"1001", "PO 7"}, "2027-01-04", "America/Los_Angeles", true
	s.ReturnAddress = new(s.ShipTo)
	s.Options = carrier.Options{
		Signature: "adult", InsuredValue: &carrier.Amount{Cents: 100, Currency: "USD"}, SaturdayDelivery: true, Packaging: "box",
		Billing:   &carrier.Billing{Payer: "third_party", Account: "A1", PostalCode: "89501", Country: "US"},
		LabelSize: "4x6", LabelDPI: 300, Return: true,
		DangerousGoods: carrier.LithiumUnmarked, DryIce: carrier.Pound, Alcohol: carrier.AlcoholToConsumer,
		Customs: &carrier.Customs{
			Contents: "other", Explanation: "Parts", Buyer: "business", Currency: "USD", DutiesPaidBy: "sender",
			Undeliverable: "abandon", Signer: "Dispatch", InvoiceNo: "1001",
			Items: []carrier.CustomsItem{{
				Description: "Bolts", Quantity: 1, UnitValueCents: 100, NetWeightG: 1, HSCode: "731815", Origin: "US",
				ProductIDs: carrier.ProductIDs{Merchant: "m", Manufacturer: "f", GTIN: "12345678"},
			}},
			TaxIDs:       []carrier.TaxID{{Party: "sender", Type: "eori", Number: "GB1", Country: "GB"}},
			ExportFiling: carrier.ExportFiling{ITN: "X20270104123456", Exemption: "30.36", B13A: "not_required", B13ANumber: "1"},
		},
	}
	return s
}

// unsetFields names the fields of v that have their zero value.
func unsetFields(v reflect.Value) (names []string) {
	if v = reflect.Indirect(v); v.Kind() == reflect.Slice {
		v = v.Index(0)
	}
	if v.Kind() != reflect.Struct {
		return nil
	}
	for field, value := range v.Fields() {
		if value.IsZero() {
			names = append(names, field.Name)
		} else if field.Name != "ShipFrom" {
			names = append(names, unsetFields(value)...)
		}
	}
	return names
}

// TestExchangesMatchTheSpec sends every request that the adapter has to the simulator, and provokes every specified response.
func TestExchangesMatchTheSpec(t *testing.T) {
	t.Parallel()
	s, b := newSpec(t), newBench(t, simulator.Keyed)
	repeat := connector.WithRepeat(t.Context()) // It is not checked, so it can combine options that exclude each other.
	ctx, cancel := context.WithTimeout(httptap.With(repeat, s.tap), time.Hour)
	defer cancel()
	c := b.Carrier.(*protocol.Connector)
	require.NoError(t, c.Probe(ctx))
	purchase := func(reference string, ship carrier.Shipment) carrier.Purchase {
		return carrier.Purchase{CarrierKey: "carrier:shop:" + reference, Reference: reference, Shipment: ship}
	}

	full := fullShipment(b.Shipment)
	require.Equal(t, []string{"ShipToConfirmed", "Pieces", "Revision", "QuoteOnly", "ReportPartialQuote", "LookupOnly", "CutCompany"}, unsetFields(reflect.ValueOf(full)), "a new field of a shipment must reach the connector")
	var sent []byte
	b.Intercept(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sent, _ = io.ReadAll(r.Body)
		w.WriteHeader(http.StatusBadGateway)
	}))
	c.Buy(repeat, purchase("FULL", full))
	fields := slices.Collect(maps.Keys(readJSON(t, sent).(map[string]any)))
	require.ElementsMatch(t, slices.Collect(maps.Keys(s.at("#/components/schemas/Order/properties").(map[string]any))), append(fields, "pieces"))

	piece := carrier.Piece{WeightG: 1446, Dimensions: full.Dimensions, Exact: full.Exact, InsuredValue: full.InsuredValue}
	var parcels []carrier.ParcelRef
	for reference, ship := range map[string]carrier.Shipment{"FULL": full, "PIECES": b.Shipment.WithPieces(carrier.Pieces{piece, piece})} {
		bought := c.Buy(ctx, purchase(reference, ship))
		require.Equal(t, carrier.Bought, bought.Outcome, bought.Message)
		_, err := c.Find(ctx, carrier.Query{Reference: reference})
		require.NoError(t, err)
		_, err = c.Document(ctx, carrier.DocumentRequest{LabelID: bought.Label.ID, Format: ship.Format})
		require.NoError(t, err)
		parcels = append(parcels, carrier.ParcelRef{LabelID: bought.Label.ID, TrackingNo: bought.Label.TrackingNo})
	}
	for fault, want := range map[carriertest.Fault]carrier.Outcome{
		carriertest.Refuse: carrier.Rejected, carriertest.RateLimited: carrier.NotBought, carriertest.AccountRefused: carrier.NotBought,
		"out_of_funds": carrier.NotBought, carriertest.ErrorBeforeCharge: carrier.Unknown, carriertest.ErrorAfterCharge: carrier.Unknown,
	} {
		b.Fail(fault)
		require.Equal(t, want, c.Buy(ctx, purchase(strings.ToUpper(strings.ReplaceAll(string(fault), "_", "")), b.Shipment)).Outcome, fault)
	}
	afterPurchase(ctx, t, b, parcels)

	for path, methods := range s.at("#/paths").(map[string]any) {
		for method, operation := range methods.(map[string]any) {
			for status := range operation.(map[string]any)["responses"].(map[string]any) {
				exchange := strings.ToUpper(method) + " " + path + " " + status
				require.True(t, s.seen[exchange] || status == "default", "%s was not validated", exchange)
			}
		}
	}
}

func afterPurchase(ctx context.Context, t *testing.T, b carriertest.Bench, parcels []carrier.ParcelRef) {
	t.Helper()
	c, anyService := b.Carrier.(*protocol.Connector), b.Shipment
	anyService.Service = ""
	rates, err := c.Rates(ctx, anyService)
	require.NoError(t, err)
	require.Len(t, rates, 3)

	manifest := carrier.ManifestRequest{Shipment: fullShipment(b.Shipment), Parcels: parcels}
	b.Handover.FailManifest(carriertest.Refuse)
	require.Equal(t, carrier.ManifestRejected, c.Manifest(ctx, manifest).Outcome)
	b.Handover.FailManifest(carriertest.Pending)
	require.Equal(t, carrier.ManifestPending, c.Manifest(ctx, manifest).Outcome)
	require.Equal(t, carrier.ManifestCreated, c.Manifest(ctx, manifest).Outcome)
	require.Equal(t, carrier.ManifestCreated, c.FindManifest(ctx, manifest).Outcome)

	b.Handover.Track(parcels[0].TrackingNo, carrier.EventDelivered)
	_, err = c.Histories(ctx, append(parcels, carrier.ParcelRef{TrackingNo: "NOSUCH"}))
	require.NoError(t, err)

	for i, id := range []string{parcels[1].LabelID, parcels[1].LabelID, "nosuch"} {
		want := []carrier.VoidState{carrier.Voided, carrier.Voided, carrier.VoidRefused}[i]
		require.Equal(t, want, c.Void(ctx, carrier.VoidRequest{LabelID: id, CarrierKey: fmt.Sprint("carrier:shop:void", i)}).State)
	}
}

// TestDeclarationMatchesTheSpec requires that Waybill and the OpenAPI file accept the same declarations, with the same defaults.
func TestDeclarationMatchesTheSpec(t *testing.T) {
	t.Parallel()
	const schema = "#/components/schemas/Declaration"
	s := newSpec(t)
	agree := func(fields string) {
		source := []byte(`{"protocol_version": 1, "services": ["ground"], "label_formats": ["pdf"]` + fields + `}`)
		d, err := connector.Parse(source)
		require.Equal(t, s.validate(schema, readJSON(t, source)) == nil, err == nil && len(d.Ignored) == 0, "%s: %v", fields, err)
	}
	for _, fields := range []string{
		``, `, "class": "keyed"`, `, "class": "keyed", "key_window_seconds": 0`, `, "class": "keyed", "key_window_seconds": -1`, `, "class": "best"`,
		`, "class": "lookup", "operations": ["lookup"]`, `, "packaging": ["a b"]`, `, "sandbox": "yes"`, `, "optoins": []`, `, "options": ["cod"]`,
		`, "limits": {"max_weight": 1}`, `, "void_window_days": 0`, `, "void_window_days": 365`, `, "void_window_days": 366`,
	} {
		agree(fields)
	}
	for _, list := range []string{"label_sizes", "operations", "options"} {
		for _, value := range s.at(schema + "/properties/" + list + "/items/enum").([]any) {
			agree(fmt.Sprintf(`, %q: [%q]`, list, value))
		}
	}
	var defaults []string
	for name, node := range s.at("#/components/schemas/Limits/properties").(map[string]any) {
		limit := node.(map[string]any)
		defaults = append(defaults, fmt.Sprintf(`%q: %v`, name, limit["default"]))
		if limit["type"] == "integer" {
			var least, most int
			_, err := fmt.Sscan(fmt.Sprint(limit["minimum"], " ", limit["maximum"]), &least, &most)
			require.NoError(t, err)
			for _, value := range []int{least - 1, least, most, most + 1} {
				agree(fmt.Sprintf(`, "limits": {%q: %d}`, name, value))
			}
		}
	}
	require.Equal(t, declaration(t, ``).Limits, declaration(t, `, "limits": {`+strings.Join(defaults, ",")+`}`).Limits)
}
