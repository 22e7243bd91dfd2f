package order

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"fmt"
	"math"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

// Stored is the response that shows a caller its order.
type Stored struct {
	IntentID    uuid.UUID `json:"intent_id"`
	ServiceName string    `json:"service_name"`

	// Erased is true if Order has lost its addresses, options and metadata to erasure or archiving.
	Erased bool       `json:"erased"`
	Order  storedBody `json:"order"`
}

// storedBody has the fields of an order's request, with the values that the carrier is sent.
type storedBody struct {
	OrderID      jsontext.Value `json:"order_id"`
	Shop         string         `json:"shop,omitzero"`
	ParcelNo     int32          `json:"parcel_no"`
	LabelVersion int32          `json:"label_version"`
	VoidPrevious bool           `json:"void_previous,omitzero"`

	Carrier      string         `json:"carrier"`
	Service      string         `json:"service"`
	Failover     *wireFailover  `json:"failover,omitzero"`
	MaxCostCents *int64         `json:"max_cost_cents,omitzero"`
	BuyBy        time.Time      `json:"buy_by,omitzero"`
	Priority     query.Priority `json:"priority"`

	ShipFrom carrier.Address `json:"ship_from,omitzero"`
	ShipTo   carrier.Address `json:"ship_to,omitzero"`

	wireMeasures

	Pieces      []wirePiece    `json:"pieces,omitempty"`
	LabelFormat carrier.Format `json:"label_format"`
	References  []string       `json:"references,omitempty"`
	ShipDate    string         `json:"ship_date,omitzero"`

	optionFields

	Metadata jsontext.Value `json:"metadata,omitzero"`
}

// Stored returns the order of one of the caller's intents.
func (s *Service) Stored(ctx context.Context, callerID string, intentID uuid.UUID) (Stored, error) {
	o, err := s.Outbox.StoredOrder(ctx, callerID, intentID)
	if err != nil {
		return Stored{}, fmt.Errorf("reading the order of label intent %s: %w", intentID, err)
	}
	p, ship := o.Parcel, o.Shipment
	body := storedBody{
		OrderID: p.OrderJSON(), Shop: p.Shop, ParcelNo: p.ParcelNo, LabelVersion: p.LabelVersion, VoidPrevious: o.VoidPrevious,
		Carrier: s.Carriers.Name(o.Carrier), Service: ship.Service, Failover: s.storedFailover(o),
		MaxCostCents: ship.MaxCostCents, BuyBy: value(o.BuyBy).UTC(), Priority: o.Priority,
		ShipFrom: ship.ShipFrom, ShipTo: ship.ShipTo,
		LabelFormat: ship.Format, References: ship.PrintedReferences(), ShipDate: ship.ShipDate, optionFields: storedOptions(ship),
		Metadata: o.Metadata.JSON(),
	}
	if ship.Pieces == nil {
		body.wireMeasures = storedMeasures(ship)
	} else {
		for _, piece := range ship.Parcels() {
			body.Pieces = append(body.Pieces, wirePiece{storedMeasures(piece), piece.InsuredValue})
		}
	}
	return Stored{IntentID: o.IntentID, ServiceName: s.Carriers.ServiceName(body.Carrier, ship.Service), Erased: o.Erased, Order: body}, nil
}

func (s *Service) storedFailover(o query.StoredOrder) *wireFailover {
	if len(o.Alternatives) == 0 {
		return nil
	}
	f := &wireFailover{Strategy: inOrder}
	if o.Cheapest {
		f.Strategy = cheapest
	}
	for _, a := range o.Alternatives {
		f.Alternatives = append(f.Alternatives, wireChoice{s.Carriers.Name(a.Carrier), a.Service})
	}
	return f
}

// storedMeasures spells a parcel's measures so that an order with them describes the same parcel. It uses whole grams
// and millimetres if those do, and otherwise a value with a unit.
func storedMeasures(parcel carrier.Shipment) (m wireMeasures) {
	exact := parcel.Measures()
	if weight, unit := weights.spell([]int64{parcel.WeightG}, []int64{exact.Weight}); unit == "" {
		m.WeightG = &weight[0]
	} else {
		m.Weight = &wireWeight{&weight[0], unit}
	}
	d := parcel.Dimensions
	if d == nil {
		return m
	}
	values, unit := lengths.spell([]int64{d.Length, d.Width, d.Height}, []int64{exact.Length, exact.Width, exact.Height})
	if sides := (wireSides{&values[0], &values[1], &values[2]}); unit == "" {
		m.DimensionsMM = &sides
	} else {
		m.Dimensions = &wireSize{sides, unit}
	}
	return m
}

// spell returns values that [quantity.convert] turns into the exact measures, and their unit. The unit is empty if the
// whole metric measures do that.
func (q quantity) spell(whole, exact []int64) ([]decimal, strictjson.Keyword) {
	rounded, imperial, metric := make([]decimal, len(exact)), make([]decimal, len(exact)), make([]decimal, len(exact))
	for i, e := range exact {
		rounded[i] = decimal(whole[i] * decimalScale)
		imperial[i] = decimal(math.Round(float64(e)/float64(q.imperial)*1000)) * (decimalScale / 1000)
		metric[i] = decimal(e * (decimalScale / q.metric))
	}
	switch {
	case q.yields(rounded, q.metric, exact):
		return rounded, ""
	case q.yields(imperial, q.imperial, exact):
		return imperial, q.nameOf(q.imperial)
	}
	return metric, q.nameOf(q.metric)
}

// yields reports whether values in a unit convert to the exact measures.
func (q quantity) yields(values []decimal, unit int64, exact []int64) bool {
	for i := range values {
		if whole, got := q.convert(new(strictjson.Errors), "", &values[i], unit); cmp.Or(got, whole*q.metric) != exact[i] {
			return false
		}
	}
	return true
}

func (q quantity) nameOf(unit int64) strictjson.Keyword {
	for name, size := range q.units {
		if size == unit {
			return name
		}
	}
	return ""
}
