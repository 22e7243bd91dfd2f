package ups

import (
	"cmp"
	"encoding/json/v2"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/calendar"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/units"
	"waybill/internal/timezone"
)

type object = carrierhttp.Object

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

// shipDay returns the ship date, or today if that has passed.
func shipDay(s carrier.Shipment) string {
	today := timezone.In(time.Now(), s.TimeZone).Format(time.DateOnly) //nolint:forbidigo // UPS uses the real calendar.
	return compact(max(s.ShipDate, today))
}

// request holds the objects that the Shipping and the Rating API have in common. The others are
// already part of shipment.
type request struct {
	shipment, shipper, from, to, services object
	parcels                               []object
}

// setOnParcels gives every parcel the same value of a field.
func (r request) setOnParcels(field string, value any) {
	for _, parcel := range r.parcels {
		parcel[field] = value
	}
}

// setParcelService gives every parcel the same service option.
func (r request) setParcelService(field string, value any) {
	for _, parcel := range r.parcels {
		parcel["PackageServiceOptions"].(object)[field] = value
	}
}

func (a *Adapter) newRequest(s carrier.Shipment, holder carrier.Address) request {
	r := request{shipper: newParty(holder), from: newParty(s.ShipFrom), to: newParty(s.ShipTo), parcels: newParcels(s, holder)}
	a.assemble(&r, s)
	r.shipment["DocumentsOnlyIndicator"] = indicator(documentsOnly(s))
	if s.DryIce != 0 {
		r.setParcelService("DryIce", object{"RegulationSet": "CFR", "DryIceWeight": object{
			"UnitOfMeasurement": object{"Code": "01", "Description": "Pounds"}, "Weight": units.Pound.Format(s.DryIce, 1),
		}})
	}
	return r
}

func documentsOnly(s carrier.Shipment) bool {
	return s.Customs != nil && s.Customs.Contents == "documents" && routeOf(s).takesDocumentsOnly()
}

// assemble builds the shipment from the request's parties and parcel, and adds the options.
func (a *Adapter) assemble(r *request, s carrier.Shipment) {
	r.shipper["ShipperNumber"] = a.cfg.Account
	r.to["Address"].(object)["ResidentialAddressIndicator"] = indicator(s.ShipTo.IsResidential())
	r.services = object{"SaturdayDeliveryIndicator": indicator(s.SaturdayDelivery)}
	for i, parcel := range s.Parcels() {
		parcelServices := object{}
		if v := parcel.InsuredValue; v != nil {
			parcelServices["DeclaredValue"] = newMoney(carrier.Money(*v))
		}
		// The same signature has a different code at each level.
		level, codes := r.services, map[string]string{carrier.SignatureStandard: "1", carrier.SignatureAdult: "2"}
		if routeOf(s).signatureOnPackage() {
			level, codes = parcelServices, map[string]string{carrier.SignatureStandard: "2", carrier.SignatureAdult: "3"}
		}
		level["DeliveryConfirmation"] = object{"DCISType": codes[s.Signature]}
		r.parcels[i]["PackageServiceOptions"] = parcelServices
	}
	r.shipment = object{
		"Shipper": r.shipper, "ShipFrom": r.from, "ShipTo": r.to, "Service": coded(s.Service),
		"Package": r.parcels, "ShipmentServiceOptions": r.services,
		"ShipmentRatingOptions": object{"NegotiatedRatesIndicator": indicator(true)},
	}
}

func isMetric(shipper carrier.Address) bool {
	return !slices.Contains(limits.NorthAmerica, shipper.Country)
}

func newParcels(s carrier.Shipment, shipper carrier.Address) (parcels []object) {
	for _, parcel := range s.Parcels() {
		parcels = append(parcels, newParcel(parcel, shipper))
	}
	return parcels
}

// newParcel uses the units of the shipper's country, as UPS requires.
func newParcel(s carrier.Shipment, shipper carrier.Address) object {
	weight, length, weightCode, lengthCode := units.Pound, units.Inch, "LBS", "IN"
	if isMetric(shipper) {
		weight, length, weightCode, lengthCode = units.Kilogram, units.Centimetre, "KGS", "CM"
	}
	if s.Service == groundSaverLight {
		weight, weightCode = units.Ounce, "OZS"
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

// shipSubVersion is the first with which UPS itemises a purchase's surcharges. Later ones require further fields
// for dangerous goods.
const shipSubVersion = "1601"

func (a *Adapter) encodeOrder(p carrier.Purchase) ([]byte, error) {
	shipment, label := a.newOrder(p)
	return json.Marshal(object{"ShipmentRequest": object{
		"Request": object{
			"RequestOption": "nonvalidate", "SubVersion": shipSubVersion, "TransactionReference": object{"CustomerContext": p.Reference},
		},
		"Shipment":           shipment,
		"LabelSpecification": label,
	}})
}

func (a *Adapter) newOrder(p carrier.Purchase) (shipment, label object) {
	p.Shipment = withTerritories(p.Shipment)
	s := p.Shipment
	holder := *cmp.Or(s.ReturnAddress, new(accountHolder(s))) // UPS prints the shipper, and returns parcels there.
	r := a.newRequest(s, holder)
	if s.DangerousGoods == carrier.LimitedQuantity && isGroundSaver(s.Service) {
		r.setParcelService("HazMatTypeCode", "01") // Other services need only the mark on the parcel.
	}
	addContact(r.shipper, holder)
	addContact(r.to, s.ShipTo)
	r.from["Phone"] = newPhone(s.ShipFrom)
	if country := r.shipper["Address"].(object)["CountryCode"]; country != "US" && country != "PR" && country != "CA" {
		delete(r.shipper["Phone"].(object), "Extension") // refused with error 120117
	}
	r.addOrder(p)
	r.shipment["PaymentInformation"] = a.payers(s)
	if s.Customs != nil {
		r.addCustoms(p)
	}
	return r.shipment, labelSpecification(s.Format)
}

// addOrder adds the packaging, the ship date, the references, the descriptions and the return service.
func (r request) addOrder(p carrier.Purchase) {
	s, referencesOnPackage := p.Shipment, routeOf(p.Shipment).referencesOnPackage()
	r.setOnParcels("Packaging", packagingOf(s))
	r.shipment["ShipmentDate"] = compact(calendar.Upcoming(s))

	// UPS takes five references on a package, and two on a shipment. The first is needed for searches and to match invoices.
	references := []object{{"Value": p.Reference}}
	for i, printed := range s.PrintedReferences() {
		if i == 0 || referencesOnPackage {
			references = append(references, object{"Value": printed})
		}
	}
	if referencesOnPackage {
		r.setOnParcels("ReferenceNumber", references)
	} else {
		r.shipment["ReferenceNumber"], r.shipment["Description"] = references, "Goods"
	}
	if s.Return {
		r.shipment["ReturnService"] = coded(printReturnLabel)
		r.setOnParcels("Description", "Returned goods")
	} else {
		r.setOnParcels("Description", limits.ParcelDescription(s))
	}
}

// payers says who pays for transport (type 01) and for duties (type 02, by default the recipient).
func (a *Adapter) payers(s carrier.Shipment) object {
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
	charges := []object{transport}
	if s.Customs != nil && s.Customs.DutiesPaidBy == carrier.Sender && routeOf(s).billsDuties() {
		charges = append(charges, object{"Type": "02", "BillShipper": own})
	}
	return object{"ShipmentCharge": charges}
}

// labelSpecification asks for GIF in place of PDF and PNG, which UPS does not offer. GIF needs a user
// agent, for which UPS's default is sent.
func labelSpecification(format carrier.Format) object {
	specification := object{"LabelImageFormat": coded("ZPL"), "LabelStockSize": object{"Height": "6", "Width": "4"}}
	if format != carrier.ZPL {
		specification["LabelImageFormat"], specification["HTTPUserAgent"] = coded("GIF"), "Mozilla/4.5"
	}
	return specification
}
