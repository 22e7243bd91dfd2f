package shipengine

import (
	"cmp"
	"maps"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/calendar"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/units"
)

type object = carrierhttp.Object

var (
	confirmations = map[string]string{
		carrier.SignatureNone: "none", carrier.SignatureStandard: "signature", carrier.SignatureAdult: "adult_signature",
	}
	nonDelivery = map[string]string{"": "return_to_sender", "return": "return_to_sender", "abandon": "treat_as_abandoned"}
	taxEntities = map[string]string{carrier.Sender: "shipper", carrier.Recipient: "recipient"}
	taxIDTypes  = map[string]string{"ioss": "ioss", "eori": "eori", "vat": "vat", "other": "tin"}
)

func newAmount(m carrier.Money) *amount {
	return &amount{Currency: strings.ToLower(m.Currency), Amount: carrierhttp.Number(m)}
}

func (w *orderedShipment) addOptions(s carrier.Shipment) {
	w.IsReturn, w.Confirmation = s.Return, confirmations[s.Signature]
	w.Advanced = object{"saturday_delivery": s.SaturdayDelivery, "contains_alcohol": s.Alcohol != "", "dangerous_goods": flagsDangerousGoods(s)}
	if s.DryIce != 0 {
		w.Advanced["dry_ice"], w.Advanced["dry_ice_weight"] = true, weight{Value: units.Ounce.Number(s.DryIce, decimals), Unit: ounce}
	}
	if date := calendar.Upcoming(s); date != "" {
		w.ShipDate = date + "T00:00:00Z"
	}
	for i, parcel := range s.Parcels() {
		w.addParcelOptions(&w.Packages[i], parcel)
	}
	if b := s.Billing; b != nil {
		maps.Copy(w.Advanced, object{
			"bill_to_party": b.Payer, "bill_to_account": b.Account, "bill_to_postal_code": cmp.Or(b.PostalCode, noPostalCode), "bill_to_country_code": b.Country,
		})
	}
	if s.Customs != nil {
		w.addCustoms(s)
	}
}

// flagsDangerousGoods is true at USPS, which also counts dry ice. UPS needs only the mark on the parcel. A quote
// without a service has the flag, because its carrier is not known.
func flagsDangerousGoods(s carrier.Shipment) bool {
	return strings.HasPrefix(s.Service, "usps_") && s.DeclaresGoods() || s.Service == "" && s.DangerousGoods != ""
}

func (w *orderedShipment) addParcelOptions(parcel *orderedPackage, s carrier.Shipment) {
	parcel.Code, parcel.Contents = strings.ToLower(s.Packaging), limits.ParcelDescription(s)
	if references := s.PrintedReferences(); len(references) > 0 {
		parcel.Messages = map[string]*string{"reference1": nil, "reference2": nil, "reference3": nil} // all are required
		for i, reference := range references {
			parcel.Messages["reference"+strconv.Itoa(i+1)] = &reference
		}
	}
	if v := s.InsuredValue; v != nil {
		w.Insurer, parcel.Value = "carrier", newAmount(carrier.Money(*v))
	}
}

// addCustoms lists all goods on the first package, so that each is declared once.
func (w *orderedShipment) addCustoms(s carrier.Shipment) {
	c := *s.Customs
	for _, item := range c.Items {
		// Value and weight are those of one unit.
		unitWeight := s.ItemWeight(item) / max(item.Quantity, 1)
		w.Packages[0].Products = append(w.Packages[0].Products, object{
			"description": item.Description, "quantity": item.Quantity, "value": newAmount(c.UnitValue(item)),
			"weight": weight{Value: units.Ounce.NumberDown(unitWeight, 4), Unit: ounce}, "sku": item.ProductIDs.Merchant,
			"harmonized_tariff_code": item.HSCode, "country_of_origin": item.Origin,
		})
	}
	if c.Contents == "return" {
		c.Contents = "returned_goods"
	}
	w.Customs = object{
		"contents": c.Contents, "contents_explanation": c.Explanation, "non_delivery": nonDelivery[c.Undeliverable],
		"terms_of_trade_code": strings.ToLower(c.Incoterm()), "invoice_additional_details": object{"invoice_number": c.InvoiceNo},
		// There is no field for an export filing, so the exemption is printed on the invoice.
		"declaration": c.ExportFiling.Statement("AES ", "NOEEI "),
	}
	w.Advanced["delivered_duty_paid"] = c.DutiesPaidBy == carrier.Sender
	for _, id := range c.TaxIDs {
		w.TaxIDs = append(w.TaxIDs, object{
			"taxable_entity_type": taxEntities[id.Party], "identifier_type": taxIDTypes[id.Type],
			"issuing_authority": id.Country, "value": id.Number,
		})
	}
}
