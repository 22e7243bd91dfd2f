package ups

import (
	"cmp"
	"encoding/json/v2"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/calendar"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/units"
)

type object = carrierhttp.Object

const (
	maxLine      = 35
	maxPhone     = 15
	maxExtension = 4
)

// indicator is true by its presence, whatever it holds.
func indicator(set bool) string {
	if set {
		return "Y"
	}
	return ""
}

func coded(code string) object { return object{"Code": code} }

func newMoney(m carrier.Money) object {
	return object{"CurrencyCode": m.Currency, "MonetaryValue": m.Decimal()}
}

// compact removes the separators from a postal code, a date or a phone number.
var compact = strings.NewReplacer(" ", "", "-", "", "+", "").Replace

func newParty(a carrier.Address) object {
	a = carrierhttp.Trimmed(a)
	phone := compact(limits.PlainPhone(a.Phone))
	if phone == "" || len(a.PhoneExtension) > min(maxExtension, maxPhone-len(phone)) {
		a.PhoneExtension = ""
	}
	return object{
		"Name": cmp.Or(a.Company, a.Name), "AttentionName": a.Name,
		"Phone": object{"Number": phone, "Extension": a.PhoneExtension},
		"Address": object{
			"AddressLine": slices.DeleteFunc([]string{a.Street1, a.Street2}, func(line string) bool { return line == "" }),
			"City":        a.City, "StateProvinceCode": a.State, "PostalCode": compact(a.PostalCode), "CountryCode": geo.CourierCountry(a),
		},
	}
}

// request holds the objects that the Shipping and the Rating API have in common. The others are
// already part of shipment.
type request struct{ shipment, from, services, parcel object }

// packageLevel reports whether references and signatures belong to the package. On all other lanes they
// belong to the shipment, and UPS refuses the wrong level.
func packageLevel(s carrier.Shipment) bool { return s.ShipFrom.Country == "US" && !crossesBorder(s) }

func (a *Adapter) newRequest(s carrier.Shipment) request {
	shipper, to := newParty(s.ShipFrom), newParty(s.ShipTo)
	r := request{from: newParty(s.ShipFrom), parcel: newParcel(s), services: object{"SaturdayDeliveryIndicator": indicator(s.SaturdayDelivery)}}
	if s.Return {
		shipper = newParty(s.ShipTo) // the account holder
	}
	shipper["ShipperNumber"] = a.cfg.Account
	to["Address"].(object)["ResidentialAddressIndicator"] = indicator(s.ShipTo.IsResidential())
	parcelServices := object{}
	if v := s.InsuredValue; v != nil {
		parcelServices["DeclaredValue"] = newMoney(carrier.Money(*v))
	}
	// The same signature has a different code at each level. Within Canada it is on the package too.
	level, codes := r.services, map[string]string{carrier.SignatureStandard: "1", carrier.SignatureAdult: "2"}
	if s.ShipFrom.Country == s.ShipTo.Country && slices.Contains(limits.NorthAmerica, s.ShipTo.Country) {
		level, codes = parcelServices, map[string]string{carrier.SignatureStandard: "2", carrier.SignatureAdult: "3"}
	}
	level["DeliveryConfirmation"] = object{"DCISType": codes[s.Signature]}
	r.parcel["PackageServiceOptions"] = parcelServices
	r.shipment = object{
		"Shipper": shipper, "ShipFrom": r.from, "ShipTo": to, "Service": coded(s.Service),
		"Package": []object{r.parcel}, "ShipmentServiceOptions": r.services,
		"ShipmentRatingOptions": object{"NegotiatedRatesIndicator": indicator(true)},
	}
	return r
}

// newParcel uses the units of the country of origin, as UPS requires.
func newParcel(s carrier.Shipment) object {
	weight, length, weightCode, lengthCode := units.Kilogram, units.Centimetre, "KGS", "CM"
	if slices.Contains(limits.NorthAmerica, s.ShipFrom.Country) {
		weight, length, weightCode, lengthCode = units.Pound, units.Inch, "LBS", "IN"
	}
	m := s.Measures()
	parcel := object{"PackageWeight": object{
		"UnitOfMeasurement": object{"Code": weightCode, "Description": weightCode}, "Weight": weight.Format(m.Weight, 1),
	}}
	if s.Dimensions != nil {
		sides := []int64{m.Length, m.Width, m.Height}
		slices.Sort(sides) // UPS takes the length to be the longest side
		parcel["Dimensions"] = object{
			"UnitOfMeasurement": object{"Code": lengthCode, "Description": lengthCode},
			"Length":            length.Format(sides[2], 0), "Width": length.Format(sides[1], 0), "Height": length.Format(sides[0], 0),
		}
	}
	return parcel
}

func packagingOf(s carrier.Shipment) object { return coded(cmp.Or(s.Packaging, "02")) }

// printReturnLabel is the return service for a label that the shipper passes on to the customer.
const printReturnLabel = "9"

func (a *Adapter) encodeOrder(p carrier.Purchase) ([]byte, error) {
	s := p.Shipment
	r := a.newRequest(s)
	r.parcel["Packaging"] = packagingOf(s)
	r.shipment["PaymentInformation"] = object{"ShipmentCharge": a.payers(s)}
	r.shipment["ShipmentDate"] = compact(calendar.Upcoming(s))

	// UPS takes two references, and the first is needed to match invoices.
	references := []object{{"Value": p.Reference}}
	if printed := s.PrintedReferences(); len(printed) > 0 {
		references = append(references, object{"Value": printed[0]})
	}
	if packageLevel(s) {
		r.parcel["ReferenceNumber"] = references
	} else {
		r.shipment["ReferenceNumber"], r.shipment["Description"] = references, "Goods"
	}
	if s.Return {
		r.shipment["ReturnService"], r.parcel["Description"] = coded(printReturnLabel), "Returned goods"
	}
	if s.Customs != nil {
		r.addCustoms(p)
	}
	return json.Marshal(object{"ShipmentRequest": object{
		"Request":            object{"RequestOption": "nonvalidate", "TransactionReference": object{"CustomerContext": p.Reference}},
		"Shipment":           r.shipment,
		"LabelSpecification": labelSpecification(s.Format),
	}})
}

// payers says who pays for transport (type 01) and for duties (type 02, by default the recipient).
func (a *Adapter) payers(s carrier.Shipment) []object {
	own := object{"AccountNumber": a.cfg.Account}
	transport := object{"Type": "01"}
	switch b := s.Billing; {
	case b == nil:
		transport["BillShipper"] = own
	case b.Payer == carrier.Recipient:
		transport["BillReceiver"] = object{"AccountNumber": b.Account, "Address": object{"PostalCode": compact(b.PostalCode)}}
	default:
		transport["BillThirdParty"] = object{"AccountNumber": b.Account, "Address": object{"PostalCode": compact(b.PostalCode), "CountryCode": b.Country}}
	}
	if s.Customs != nil && s.Customs.DutiesPaidBy == carrier.Sender {
		return []object{transport, {"Type": "02", "BillShipper": own}}
	}
	return []object{transport}
}

// userAgent is required with GIF labels. The value is UPS's default.
const userAgent = "Mozilla/4.5"

// labelSpecification asks for GIF in place of PDF and PNG, which UPS does not offer.
func labelSpecification(format carrier.Format) object {
	code := "GIF"
	if format == carrier.ZPL {
		code = "ZPL"
	}
	return object{"LabelImageFormat": coded(code), "LabelStockSize": object{"Height": "6", "Width": "4"}}
}
