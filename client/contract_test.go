package client

import (
	"cmp"
	"encoding/json/v2"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// contract is what these tests read of the OpenAPI document.
type contract struct {
	Paths map[string]map[string]struct {
		Parameters []parameter
		Responses  map[string]struct {
			Content map[string]any
		}
	}
	Components struct {
		Schemas    map[string]schema
		Parameters map[string]parameter
	}
}

type parameter struct {
	Ref      string `json:"$ref"`
	Name, In string
}

type schema struct {
	Ref        string `json:"$ref"`
	Type       any    // a name, or a list of names
	OneOf      []schema
	AnyOf      []schema
	Format     string
	Enum       []string
	Properties map[string]schema
	Required   []string
}

func readContract(t *testing.T) contract {
	t.Helper()
	text, err := os.ReadFile("../app/httpapi/openapi.json")
	require.NoError(t, err)
	var c contract
	require.NoError(t, json.Unmarshal(text, &c, json.MatchCaseInsensitiveNames(true)))
	return c
}

// lastOf is the name that a reference ends in.
func lastOf(ref string) string { return ref[strings.LastIndex(ref, "/")+1:] }

// resolve follows a reference, if the schema is one.
func (c contract) resolve(s schema) schema {
	// Of a union, such as a nullable field, the first alternative is the Go field's type.
	if len(s.OneOf) > 0 {
		return c.resolve(s.OneOf[0])
	}
	// An order id's format is on its last alternative, which has the largest integers.
	if len(s.AnyOf) > 0 {
		s.Format = s.AnyOf[len(s.AnyOf)-1].Format
	}
	if names, ok := s.Type.([]any); ok {
		s.Type = names[0]
	}
	if s.Ref == "" {
		return s
	}
	return c.resolve(c.Components.Schemas[lastOf(s.Ref)])
}

// TestMembers: every type has the members of its schema, of the same kind, and leaves out what may be left out.
func TestMembers(t *testing.T) {
	t.Parallel()
	c := readContract(t)
	for name, value := range map[string]any{
		"LabelRequest": LabelRequest{},
		"Failover":     Failover{},
		"Weight":       Weight{},
		"Piece":        Piece{},
		"LabelPiece":   LabelPiece{},
		"PrintRequest": PrintRequest{},
		"Unprintable":  Unprintable{},
		"StoppedLabel": StoppedLabel{},
		"Size":         Size{},
		"Amount":       Amount{},
		"Billing":      Billing{},
		"Customs":      Customs{},
		"CustomsItem":  CustomsItem{},
		"ProductIds":   ProductIDs{},
		"TaxId":        TaxID{},
		"ExportFiling": ExportFiling{},
		"RatesRequest": RatesRequest{},
		"StoredOrder":  StoredOrder{},
		"Quote":        Quote{},
		"Rate":         Rate{},
		"RateError":    RateError{},
		"Carrier":      Carrier{},
		"Choice":       Choice{},
		"Address":      Address{},
		"Dimensions":   Dimensions{},
		"HoldRequest":  holdRequest{},
		"PatchRequest": Change{},
		"BoughtLabel":  BoughtLabel{},
		"Label":        Label{},
		"LabelPage":    labelPage{},
		"Intent":       Intent{},
		"Waiting":      Waiting{},
		"Event":        Event{},
		"IntentPage":   intentPage{},
		"Problem":      Problem{},
		"FieldError":   FieldError{},

		"Capabilities":      Capabilities{},
		"ManifestRequest":   ManifestRequest{},
		"Manifest":          Manifest{},
		"ManifestBatch":     ManifestBatch{},
		"ManifestForm":      ManifestForm{},
		"LeftOffLabel":      LeftOffLabel{},
		"ManifestPage":      manifestPage{},
		"ManifestGroup":     ManifestGroup{},
		"ManifestGroupList": ManifestGroups{},
		"Tracking":          Tracking{},
		"TrackedPiece":      TrackedPiece{},
		"TrackingEvent":     TrackingEvent{},
		"Scan":              Scan{},
		"UnusedLabel":       UnusedLabel{},
		"UnusedTotal":       UnusedTotal{},
		"UnusedLabelPage":   unusedPage{},
		"VoidsRequest":      voidsRequest{},
		"VoidResult":        VoidResult{},
		"VoidResultList":    voidResults{},

		"ShopOrder":     ShopOrder{},
		"Parcel":        Parcel{},
		"Return":        ParcelStatus{},
		"NextOrder":     NextOrder{},
		"StopRequest":   holdRequest{},
		"BatchRequest":  batchRequest{},
		"Check":         Check{},
		"SkippedChoice": SkippedChoice{},
		"CheckWarning":  CheckWarning{},
		"Method":        Method{},
		"CarrierList":   carrierList{},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			described := c.Components.Schemas[name]
			require.NotEmpty(t, described.Properties)
			want := map[string]string{}
			for member, s := range described.Properties {
				want[member] = kindOf(c.resolve(s))
				if name == "Dimensions" || member == "weight_g" && want[member] == "number" {
					want[member] = "int32" // Go callers give decimals in Weight and Size.
				}
				if !slices.Contains(described.Required, member) {
					want[member] += ", may be left out"
				}
			}
			own, fromOrder := membersOf(reflect.TypeOf(value)), membersOf(reflect.TypeFor[LabelRequest]())
			fromOrder["validate_only"] = membersOf(reflect.TypeFor[wireOrder]())["validate_only"] // Check adds it.
			switch name {
			case "LabelRequest":
				own = fromOrder
			case "RatesRequest": // RatesFor sends the fields that only an order has.
				maps.DeleteFunc(want, func(member, _ string) bool { return fromOrder[member] != "" && own[member] == "" })
			}
			require.Equal(t, want, own)
		})
	}
}

func kindOf(s schema) string {
	switch {
	case s.Type == "integer":
		return cmp.Or(s.Format, "int32")
	case s.Format == "date-time":
		return s.Format
	default:
		return s.Type.(string)
	}
}

// membersOf are the JSON members of a struct, described as kindOf describes them.
func membersOf(of reflect.Type) map[string]string {
	members := map[string]string{}
	for _, field := range reflect.VisibleFields(of) {
		name, option, _ := strings.Cut(field.Tag.Get("json"), ",")
		if field.Anonymous {
			continue // Its own members are visible too.
		}
		if name == "order_text" {
			continue // Sent as order_id.
		}
		members[name] = goKind(field.Type)
		if option == "omitzero" {
			members[name] += ", may be left out"
		}
	}
	return members
}

func goKind(of reflect.Type) string {
	switch of.Kind() {
	case reflect.Pointer:
		return goKind(of.Elem())
	case reflect.Int:
		return "int32"
	case reflect.Bool:
		return "boolean"
	case reflect.Float64:
		return "number"
	case reflect.Slice, reflect.Array:
		return "array"
	case reflect.Map:
		return "object"
	case reflect.Struct:
		if of == reflect.TypeFor[time.Time]() {
			return "date-time"
		}
		return "object"
	default:
		return of.Kind().String()
	}
}

// TestNames: the constants of each type are the values that the contract knows.
func TestNames(t *testing.T) {
	t.Parallel()
	c, declared := readContract(t), constants(t)
	for of, name := range map[string]string{
		"Code": "ProblemCode", "Format": "LabelFormat", "VoidState": "VoidState", "IntentState": "IntentState", "Priority": "Priority",
		"ManifestState": "ManifestState", "AccountHealth": "AccountHealth",
	} {
		require.NotEmpty(t, declared[of])
		require.ElementsMatch(t, c.Components.Schemas[name].Enum, declared[of], of)
	}
}

// constants are the values of the package's string constants, by type.
func constants(t *testing.T) map[string][]string {
	t.Helper()
	files, err := filepath.Glob("*.go")
	require.NoError(t, err)
	found := map[string][]string{}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		ast.Inspect(file, func(n ast.Node) bool {
			spec, ok := n.(*ast.ValueSpec)
			if !ok || len(spec.Values) != 1 {
				return true
			}
			of, named := spec.Type.(*ast.Ident)
			value, literal := spec.Values[0].(*ast.BasicLit)
			if named && literal && value.Kind == token.STRING {
				text, err := strconv.Unquote(value.Value)
				require.NoError(t, err)
				found[of.Name] = append(found[of.Name], text)
			}
			return true
		})
	}
	return found
}

// TestEveryCodeHasAMeaning: what a caller may do next is decided for every code there is.
func TestEveryCodeHasAMeaning(t *testing.T) {
	t.Parallel()
	for _, code := range readContract(t).Components.Schemas["ProblemCode"].Enum {
		require.Contains(t, meanings, Code(code))
	}
}

// TestPrintable: documents come as what the contract knows, and as nothing else.
func TestPrintable(t *testing.T) {
	t.Parallel()
	known := readContract(t).Paths["/v1/labels/{label_id}/document"]["get"].Responses["200"].Content
	require.ElementsMatch(t, slices.Collect(maps.Keys(known)), printable)
}

// TestFilters: a full filter sends every parameter that the contract knows, and no other.
func TestFilters(t *testing.T) {
	t.Parallel()
	c := readContract(t)
	now := time.Now()
	for name, send := range map[string]func(*Client) error{
		"/v1/labels": func(c *Client) error {
			return first(c.Labels(t.Context(), LabelFilter{
				OrderID: 1, Shop: "eu", VoidState: Voided, Carrier: "sim", TrackingNo: "1Z", DeliveryStatus: DeliveryDelivered, BoughtFrom: now, BoughtBefore: now, PageSize: 7,
				Status: "voided", NewestFirst: true, ChangedFrom: now,
			}))
		},
		"/v1/intents": func(c *Client) error {
			return first(c.Intents(t.Context(), IntentFilter{
				OrderID: 1, Shop: "eu", InDoubt: true, AllCallers: true, Carrier: "sim", OrderedFrom: now, OrderedBefore: now, PageSize: 7,
			}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want := []string{}
			for _, p := range c.Paths[name]["get"].Parameters {
				p = c.Components.Parameters[lastOf(p.Ref)]
				if p.In == "query" && p.Name != "cursor" && p.Name != "idempotency_key" {
					want = append(want, p.Name)
				}
			}
			var sent []string
			require.NoError(t, send(answering(t, func(r *http.Request) (*http.Response, error) {
				for name := range r.URL.Query() {
					sent = append(sent, name)
				}
				return says(http.StatusOK, `{"labels": [], "intents": []}`)(r)
			})))
			require.ElementsMatch(t, want, sent)
		})
	}
}

// first is the first error of a list.
func first[Item any](list func(func(Item, error) bool)) error {
	for _, err := range list {
		return err
	}
	return nil
}
