package httpapi

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"waybill/carrier"
)

// shipmentRequest holds the fields that orders and quotes share, as they were sent.
type shipmentRequest struct {
	Service      *string          `json:"service"`
	WeightG      *decimal         `json:"weight_g"`
	Weight       *wireWeight      `json:"weight"`
	DimensionsMM *wireSides       `json:"dimensions_mm"`
	Dimensions   *wireSize        `json:"dimensions"`
	ShipFrom     *carrier.Address `json:"ship_from"`
	ShipTo       *carrier.Address `json:"ship_to"`
	LabelFormat  keyword          `json:"label_format"`
	References   []string         `json:"references"`
	ShipDate     string           `json:"ship_date"`

	carrier.Options
}

func (r *shipmentRequest) format() carrier.Format {
	return cmp.Or(carrier.Format(r.LabelFormat), defaultLabelFormat)
}

// checkShape notes the problems that do not depend on a carrier.
func (r *shipmentRequest) checkShape(found *faults, defaultShipFrom *carrier.Address) {
	r.measure(found)
	if r.ShipTo == nil {
		found.add("/ship_to", "is required")
	} else {
		validateAddress(found, "/ship_to", *r.ShipTo)
	}
	switch {
	case r.ShipFrom != nil:
		validateAddress(found, "/ship_from", *r.ShipFrom)
	case r.Return:
		found.add("/ship_from", "is required for a return: it is the customer's address")
	case defaultShipFrom == nil:
		found.add("/ship_from", "is required: no default sender is configured")
	}
	validateFormat(found, r.format())
	if len(r.References) > len(carrier.Shipment{}.References) {
		found.add("/references", "must have at most 2 entries")
	}
}

// shipment returns the shipment before normalisation, with the configured sender if none was given.
func (r *shipmentRequest) shipment(defaultShipFrom *carrier.Address) carrier.Shipment {
	s := r.measure(new(faults))
	s.Service, s.Format, s.ShipDate, s.Options = value(r.Service), r.format(), r.ShipDate, r.Options
	s.ShipFrom, s.ShipTo = value(cmp.Or(r.ShipFrom, defaultShipFrom)), value(r.ShipTo)
	copy(s.References[:], r.References)
	return s
}

// addProblems notes a carrier's problems under the names of the fields that the caller used.
func (r *shipmentRequest) addProblems(found *faults, problems []carrier.FieldError) {
	for _, p := range problems {
		if r.Weight != nil && p.Pointer == "/weight_g" {
			p.Pointer = "/weight/value"
		}
		if r.Dimensions != nil {
			p.Pointer = strings.Replace(p.Pointer, "/dimensions_mm", "/dimensions", 1)
		}
		found.add(p.Pointer, p.Detail)
	}
}

func (f *faults) shipmentUnmarshalers() *json.Unmarshalers {
	return json.JoinUnmarshalers(
		json.UnmarshalFromFunc(f.decimal),
		strict[wireWeight](f), strict[wireSides](f), strict[wireSize](f),
		strict[carrier.Address](f), strict[carrier.Amount](f), strict[carrier.Billing](f),
		strict[carrier.Customs](f), strict[carrier.CustomsItem](f), strict[carrier.ProductIDs](f),
		strict[carrier.TaxID](f), strict[carrier.ExportFiling](f),
		container[[]string](f), container[[]carrier.CustomsItem](f), container[[]carrier.TaxID](f),
	)
}

// strict decodes an object field by field, and notes each unknown field instead of stopping there.
func strict[T any](f *faults) *json.Unmarshalers {
	fields := map[string][]int{}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
			fields[name] = field.Index
		}
	}
	return json.JoinUnmarshalers(container[T](f), json.UnmarshalFromFunc(func(dec *jsontext.Decoder, into *T) error {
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
			} else if err = dec.SkipValue(); !f.full() {
				f.add(string(dec.StackPointer()), unknownField)
			}
		}
		return err
	}))
}

// freeText lists the fields that customers type or paste.
var freeText = []jsontext.Pointer{"/ship_to", "/ship_from", "/references", "/customs"}

// isFreeText reports whether normalisation deals with all control characters of a field: it replaces
// tabs and line breaks, and drops direction marks.
func isFreeText(at jsontext.Pointer, text string) bool {
	return slices.ContainsFunc(freeText, func(field jsontext.Pointer) bool { return field.Contains(at) }) &&
		!strings.ContainsFunc(text, func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\t\r\n", r) })
}
