package order

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"

	"waybill/carrier"
	"waybill/outbox/strictjson"
)

// shipmentRequest holds the fields that orders and quotes share, as they were sent.
type shipmentRequest struct {
	wireMeasures

	Service     *string            `json:"service"`
	Pieces      []wirePiece        `json:"pieces"`
	ShipFrom    *carrier.Address   `json:"ship_from"`
	ShipTo      *carrier.Address   `json:"ship_to"`
	LabelFormat strictjson.Keyword `json:"label_format"`
	References  []string           `json:"references"`
	ShipDate    string             `json:"ship_date"`

	optionFields
}

func (r *shipmentRequest) format() carrier.Format {
	return cmp.Or(carrier.Format(r.LabelFormat), defaultLabelFormat)
}

// checkShape records the problems that do not depend on a carrier. It checks each address with validateAddress.
func (r *shipmentRequest) checkShape(found *strictjson.Errors, defaultShipFrom *carrier.Address, validateAddress addressCheck) {
	r.contents(found)
	r.options(found)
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
	if r.ReturnAddress != nil {
		validateAddress(found, "/return_address", *r.ReturnAddress)
	}
	if !slices.Contains([]carrier.Format{carrier.PDF, carrier.PNG, carrier.ZPL}, r.format()) {
		found.Add("/label_format", strictjson.NotOneOf(string(r.format()), "pdf", "png", "zpl"))
	}
	if len(r.References) > len(carrier.Shipment{}.References) {
		found.Add("/references", "must have at most 2 entries")
	}
}

// shipment returns the shipment before normalisation, with the configured sender if none was given.
func (r *shipmentRequest) shipment(defaultShipFrom *carrier.Address) carrier.Shipment {
	s, options := r.contents(new(strictjson.Errors)), r.options(new(strictjson.Errors))
	options.InsuredValue = s.InsuredValue
	s.Service, s.Format, s.ShipDate, s.Options = value(r.Service), r.format(), r.ShipDate, options
	s.ShipFrom, s.ShipTo, s.ReturnAddress = value(cmp.Or(r.ShipFrom, defaultShipFrom)), value(r.ShipTo), r.ReturnAddress
	copy(s.References[:], r.References)
	return s
}

// addProblems records a carrier's problems under the names of the fields that the caller used.
func (r *shipmentRequest) addProblems(found *strictjson.Errors, problems []carrier.FieldError) {
	for _, p := range problems {
		found.Add(r.callersPointer(p.Pointer), p.Detail)
	}
}

var (
	pieceField  = regexp.MustCompile(`^/pieces/(\d+)(/.*)$`)
	parcelField = regexp.MustCompile(`^/(weight_g|dimensions_mm|insured_value)`)
)

func (r *shipmentRequest) callersPointer(at string) string {
	if m := pieceField.FindStringSubmatch(at); m != nil {
		i, _ := strconv.Atoi(m[1])
		return piecePointer(i) + r.Pieces[i].pointer(m[2])
	}
	if len(r.Pieces) == 1 && parcelField.MatchString(at) {
		return piecePointer(0) + r.Pieces[0].pointer(at)
	}
	return r.pointer(at)
}
