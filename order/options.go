package order

import (
	"cmp"

	"waybill/carrier"
	"waybill/outbox/strictjson"
)

// wireOptions is [carrier.Options] as a request spells it. The two types convert into each other, so the compiler keeps
// their fields the same. Its encoding is part of the fingerprint.
type wireOptions struct {
	Signature        string                 `json:"signature,omitzero"`
	InsuredValue     *carrier.Amount        `json:"insured_value,omitzero"`
	SaturdayDelivery bool                   `json:"saturday_delivery,omitzero"`
	Packaging        string                 `json:"packaging,omitzero"`
	Billing          *carrier.Billing       `json:"billing,omitzero"`
	LabelSize        string                 `json:"label_size,omitzero"`
	LabelDPI         int64                  `json:"label_dpi,omitzero"`
	Return           bool                   `json:"return,omitzero"`
	Customs          *carrier.Customs       `json:"customs,omitzero"`
	DangerousGoods   carrier.DangerousGoods `json:"dangerous_goods,omitzero"`
	Alcohol          carrier.Alcohol        `json:"alcohol,omitzero"`
	DryIce           int64                  `json:"-"` // A request gives a value and a unit, in DryIceWeight.
	ShipToConfirmed  bool                   `json:"ship_to_confirmed,omitzero"`
}

// optionFields are the options of a request, a fingerprint and a stored order.
type optionFields struct {
	wireOptions

	DryIceWeight  *wireWeight      `json:"dry_ice,omitzero"`
	ReturnAddress *carrier.Address `json:"return_address,omitzero"`
}

// options converts the options, and records the problems of the dry ice's weight.
func (f *optionFields) options(found *strictjson.Errors) carrier.Options {
	o := carrier.Options(f.wireOptions)
	if w := f.DryIceWeight; w != nil {
		grams, exact := weights.convert(found, "/dry_ice/value", w.Value, weights.unit(found, "/dry_ice/unit", w.Unit))
		o.DryIce = cmp.Or(exact, grams*carrier.Gram)
	}
	return o
}

// storedOptions spells a shipment's options so that an order with them has the same options.
func storedOptions(s carrier.Shipment) optionFields {
	f := optionFields{wireOptions: wireOptions(s.Options), ReturnAddress: s.ReturnAddress}
	if s.DryIce != 0 {
		values, unit := weights.spell([]int64{s.DryIce / carrier.Gram}, []int64{s.DryIce})
		f.DryIceWeight = &wireWeight{&values[0], cmp.Or(unit, "g")}
	}
	return f
}
