package order

import (
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/outbox/strictjson"
)

// decimal is a JSON number in billionths. Rounding there removes floating-point noise, so that
// 0.30000000000000004 is 0.3.
type decimal int64

const decimalScale = 1_000_000_000

// MarshalJSON writes a whole number as an integer, which fingerprints rely on.
func (d *decimal) MarshalJSON() ([]byte, error) {
	return strconv.AppendFloat(nil, float64(*d)/decimalScale, 'f', -1, 64), nil
}

func (d *decimal) ParseJSON(value jsontext.Value) error {
	if value.Kind() != '0' {
		return errors.New("must be a number")
	}
	// A number out of range, even infinity, is clamped to one that validation refuses.
	number, _ := strconv.ParseFloat(string(value), 64)
	*d = decimal(math.Round(min(max(number, 0), 2*maxWeightG) * decimalScale))
	return nil
}

type wireWeight struct {
	Value *decimal           `json:"value"`
	Unit  strictjson.Keyword `json:"unit"`
}

type wireSides struct {
	Length *decimal `json:"length"`
	Width  *decimal `json:"width"`
	Height *decimal `json:"height"`
}

type wireSize struct {
	wireSides

	Unit strictjson.Keyword `json:"unit"`
}

// quantity describes weight or length. All sizes are in the units of [carrier.Measures].
type quantity struct {
	units            map[strictjson.Keyword]int64
	metric, imperial int64 // a gram and an ounce, or a millimetre and an inch
	most             int64 // in metric units
	metricName       string
}

var (
	weights = quantity{
		units:  map[strictjson.Keyword]int64{"g": carrier.Gram, "kg": carrier.Kilogram, "oz": carrier.Ounce, "lb": carrier.Pound},
		metric: carrier.Gram, imperial: carrier.Ounce, most: maxWeightG, metricName: "grams",
	}
	lengths = quantity{
		units:  map[strictjson.Keyword]int64{"mm": carrier.Millimetre, "cm": carrier.Centimetre, "in": carrier.Inch},
		metric: carrier.Millimetre, imperial: carrier.Inch, most: maxLengthMM, metricName: "millimetres",
	}
)

// unitWords maps other spellings of the units, in the singular, to the ones that an order takes.
var unitWords = map[string]strictjson.Keyword{
	"gram": "g", "kilogram": "kg", "kg": "kg", "ounce": "oz", "pound": "lb", "lb": "lb",
	"millimeter": "mm", "millimetre": "mm", "centimeter": "cm", "centimetre": "cm", "inch": "in", "inche": "in",
}

func (q quantity) unit(found *strictjson.Errors, at string, name strictjson.Keyword) int64 {
	size, ok := q.units[name]
	if !ok {
		names := fmt.Sprint(slices.Sorted(maps.Keys(q.units)))
		detail := "must be one of " + strings.ReplaceAll(strings.Trim(names, "[]"), " ", ", ")
		if short := unitWords[strings.TrimSuffix(string(name), "s")]; q.units[short] != 0 {
			detail += fmt.Sprintf(". Did you mean %q?", short)
		}
		found.Add(at, detail)
	}
	return cmp.Or(size, q.metric)
}

// convert returns the value in whole grams or millimetres, rounded up, and the exact value if that
// differs.
func (q quantity) convert(found *strictjson.Errors, at string, d *decimal, unit int64) (whole, exact int64) {
	if d == nil {
		found.Add(at, "is required")
		return 0, 0
	}
	product := new(big.Int).Mul(big.NewInt(int64(*d)), big.NewInt(unit))
	exact = product.Quo(product, big.NewInt(decimalScale)).Int64()
	if exact < 1 || exact > q.most*q.metric {
		found.Add(at, fmt.Sprintf("must be above 0 and at most %d %s", q.most, q.metricName))
		return 0, 0
	}
	whole = (exact + q.metric - 1) / q.metric
	// Shops store 1 lb as 454 g and 12 in as 305 mm. Rounding those up again would cost a price step.
	if excess := exact % q.imperial; unit%q.imperial != 0 && excess <= q.metric/2 && excess < exact {
		exact -= excess
	}
	if exact == whole*q.metric {
		return whole, 0
	}
	return whole, exact
}

// wireMeasures are the weight and dimensions of a parcel, as they were sent.
type wireMeasures struct {
	WeightG      *decimal    `json:"weight_g,omitzero"`
	Weight       *wireWeight `json:"weight,omitzero"`
	DimensionsMM *wireSides  `json:"dimensions_mm,omitzero"`
	Dimensions   *wireSize   `json:"dimensions,omitzero"`
}

// pointer renames a field of a [carrier.Shipment] to the one that the caller used.
func (r *wireMeasures) pointer(field string) string {
	switch {
	case r.Weight != nil && field == "/weight_g":
		return "/weight/value"
	case r.Dimensions != nil:
		return strings.Replace(field, "/dimensions_mm", "/dimensions", 1)
	}
	return field
}

// measure returns a shipment with only its weight and dimensions set, and records their problems under
// the parcel's pointer.
func (r *wireMeasures) measure(found *strictjson.Errors, parcel string) carrier.Shipment {
	if r.Weight != nil && r.WeightG != nil {
		found.Add(parcel+"/weight", "cannot be combined with weight_g")
	}
	if r.Dimensions != nil && r.DimensionsMM != nil {
		found.Add(parcel+"/dimensions", "cannot be combined with dimensions_mm")
	}
	var s carrier.Shipment
	at, weight, unit := "/weight_g", r.WeightG, carrier.Gram
	if w := r.Weight; w != nil {
		at, weight, unit = "/weight/value", w.Value, weights.unit(found, parcel+"/weight/unit", w.Unit)
	}
	s.WeightG, s.Exact.Weight = weights.convert(found, parcel+at, weight, unit)

	at, sides, unit := "/dimensions_mm", r.DimensionsMM, carrier.Millimetre
	if d := r.Dimensions; d != nil {
		at, sides, unit = "/dimensions", &d.wireSides, lengths.unit(found, parcel+"/dimensions/unit", d.Unit)
	}
	if sides != nil {
		s.Dimensions = &carrier.Dimensions{}
		s.Dimensions.Length, s.Exact.Length = lengths.convert(found, parcel+at+"/length", sides.Length, unit)
		s.Dimensions.Width, s.Exact.Width = lengths.convert(found, parcel+at+"/width", sides.Width, unit)
		s.Dimensions.Height, s.Exact.Height = lengths.convert(found, parcel+at+"/height", sides.Height, unit)
	}
	return s
}
