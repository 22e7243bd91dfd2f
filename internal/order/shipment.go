package order

import (
	"cmp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/internal/strictjson"
)

// shipmentRequest holds the fields that orders and quotes share, as they were sent.
type shipmentRequest struct {
	Service      *string            `json:"service"`
	WeightG      *decimal           `json:"weight_g"`
	Weight       *wireWeight        `json:"weight"`
	DimensionsMM *wireSides         `json:"dimensions_mm"`
	Dimensions   *wireSize          `json:"dimensions"`
	ShipFrom     *carrier.Address   `json:"ship_from"`
	ShipTo       *carrier.Address   `json:"ship_to"`
	LabelFormat  strictjson.Keyword `json:"label_format"`
	References   []string           `json:"references"`
	ShipDate     string             `json:"ship_date"`

	carrier.Options
}

func (r *shipmentRequest) format() carrier.Format {
	return cmp.Or(carrier.Format(r.LabelFormat), defaultLabelFormat)
}

// checkShape records the problems that do not depend on a carrier.
func (r *shipmentRequest) checkShape(found *strictjson.Errors, defaultShipFrom *carrier.Address) {
	r.measure(found)
	if r.ShipTo == nil {
		found.Add("/ship_to", "is required")
	} else {
		validateAddress(found, "/ship_to", *r.ShipTo)
	}
	switch {
	case r.ShipFrom != nil:
		validateAddress(found, "/ship_from", *r.ShipFrom)
	case r.Return:
		found.Add("/ship_from", "is required for a return: it is the customer's address")
	case defaultShipFrom == nil:
		found.Add("/ship_from", "is required: no default sender is configured")
	}
	validateFormat(found, r.format())
	if len(r.References) > len(carrier.Shipment{}.References) {
		found.Add("/references", "must have at most 2 entries")
	}
}

// shipment returns the shipment before normalisation, with the configured sender if none was given.
func (r *shipmentRequest) shipment(defaultShipFrom *carrier.Address) carrier.Shipment {
	s := r.measure(new(strictjson.Errors))
	s.Service, s.Format, s.ShipDate, s.Options = value(r.Service), r.format(), r.ShipDate, r.Options
	s.ShipFrom, s.ShipTo = value(cmp.Or(r.ShipFrom, defaultShipFrom)), value(r.ShipTo)
	copy(s.References[:], r.References)
	return s
}

// defaultsOnly reports whether the request leaves its references and ship date to the API, and measures
// in whole grams and millimetres.
func (r *shipmentRequest) defaultsOnly() bool {
	sides := value(r.DimensionsMM)
	fractional := func(d *decimal) bool { return value(d)%decimalScale != 0 }
	return len(r.References) == 0 && r.ShipDate == "" && r.Weight == nil && r.Dimensions == nil &&
		!slices.ContainsFunc([]*decimal{r.WeightG, sides.Length, sides.Width, sides.Height}, fractional)
}

// addProblems records a carrier's problems under the names of the fields that the caller used.
func (r *shipmentRequest) addProblems(found *strictjson.Errors, problems []carrier.FieldError) {
	for _, p := range problems {
		if r.Weight != nil && p.Pointer == "/weight_g" {
			p.Pointer = "/weight/value"
		}
		if r.Dimensions != nil {
			p.Pointer = strings.Replace(p.Pointer, "/dimensions_mm", "/dimensions", 1)
		}
		found.Add(p.Pointer, p.Detail)
	}
}
