package console

import "waybill/carrier"

// visibleShipment copies the fields of a shipment that a user without the operator role may see. A new field is
// therefore hidden until it is listed here.
func visibleShipment(s carrier.Shipment, user role) carrier.Shipment {
	visible := carrier.Shipment{
		Service: s.Service, WeightG: s.WeightG, Dimensions: s.Dimensions, Exact: s.Exact, Pieces: s.Pieces, Format: s.Format,
		MaxCostCents: s.MaxCostCents, ShipDate: s.ShipDate, TimeZone: s.TimeZone, PayOnUse: s.PayOnUse,
		Options: carrier.Options{
			Signature: s.Signature, InsuredValue: s.InsuredValue, SaturdayDelivery: s.SaturdayDelivery, Packaging: s.Packaging,
			LabelSize: s.LabelSize, LabelDPI: s.LabelDPI, Return: s.Return, DangerousGoods: s.DangerousGoods, Alcohol: s.Alcohol,
			DryIce: s.DryIce, ShipToConfirmed: s.ShipToConfirmed,
		},
	}
	if b := s.Billing; b != nil {
		visible.Billing = &carrier.Billing{Payer: b.Payer, Account: b.Account}
	}
	if c := s.Customs; c != nil {
		visible.Customs = &carrier.Customs{
			Contents: c.Contents, Buyer: c.Buyer, Currency: c.Currency, Items: c.Items, DutiesPaidBy: c.DutiesPaidBy,
			ExportFiling: c.ExportFiling, Undeliverable: c.Undeliverable, InvoiceNo: c.InvoiceNo,
		}
	}
	if user.has(support) {
		visible.ShipFrom, visible.ShipTo, visible.ReturnAddress, visible.References = s.ShipFrom, s.ShipTo, s.ReturnAddress, s.References
	}
	return visible
}
