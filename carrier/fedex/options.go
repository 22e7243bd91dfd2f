package fedex

import (
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/units"
)

type object = carrierhttp.Object

var (
	signatures = map[string]string{
		carrier.SignatureNone: "NO_SIGNATURE_REQUIRED", carrier.SignatureStandard: "DIRECT", carrier.SignatureAdult: "ADULT",
	}
	referenceTypes = [...]string{"P_O_NUMBER", "DEPARTMENT_NUMBER"}
)

// addOptions adds the ship date, the payer, the label's paper and the special services.
func (w *shipment) addOptions(s carrier.Shipment) {
	w.Date = s.ShipDate // FedEx replaces a past date with today's
	if from, to := geo.CourierCountry(s.ShipFrom), geo.CourierCountry(s.ShipTo); from == to || s.Customs != nil {
		w.Shipper.Address.Country, w.Recipients[0].Address.Country = from, to
	}
	for i, parcel := range s.Parcels() {
		w.Packages[i].addOptions(parcel)
	}
	if b := s.Billing; b != nil {
		w.Payment = newPayment(b.Payer, b.Account)
	}
	w.Label.Resolution = s.LabelDPI
	if s.LabelSize == "letter" {
		w.Label.Stock = "PAPER_85X11_TOP_HALF_LABEL"
	}
	if needsLabelStock(s) {
		w.Label.Stock = "STOCK_4X6"
	}
	w.Services = specialServices(s)
}

// needsLabelStock reports whether the label is a 4x6 PDF. For PAPER_4X6, FedEx is reported to return a letter-size page.
func needsLabelStock(s carrier.Shipment) bool {
	return s.Format == carrier.PDF && s.LabelSize != "letter"
}

func (parcel *lineItem) addOptions(s carrier.Shipment) {
	for i, text := range s.PrintedReferences() {
		parcel.References = append(parcel.References, reference{referenceTypes[i], text})
	}
	parcel.Services = object{}
	if s.Signature != "" && s.Service != groundEconomy { // Ground Economy has no signature to waive.
		parcel.addService("SIGNATURE_OPTION", "signatureOptionType", signatures[s.Signature])
	}
	parcel.addGoods(s)
	if v := s.InsuredValue; v != nil {
		parcel.Value = newMoney(carrier.Money(*v))
	}
}

// addService adds a special service, and the field that describes it.
func (parcel *lineItem) addService(kind, field string, detail any) {
	types, _ := parcel.Services["specialServiceTypes"].([]string)
	parcel.Services["specialServiceTypes"], parcel.Services[field] = append(types, kind), detail
}

func specialServices(s carrier.Shipment) object {
	var types []string
	var detail object
	if s.SaturdayDelivery {
		types = append(types, "SATURDAY_DELIVERY")
	}
	if isOneRate(s) {
		types = append(types, "FEDEX_ONE_RATE")
	}
	if s.Return {
		types, detail = append(types, "RETURN_SHIPMENT"), object{"returnType": "PRINT_RETURN_LABEL"}
	}
	return object{"specialServiceTypes": types, "returnShipmentDetail": detail}
}

func newPayment(payer, account string) payment {
	return payment{Type: strings.ToUpper(payer), Payor: object{"responsibleParty": object{"accountNumber": value{account}}}}
}

// addRouteDetails adds what depends on the countries: address codes, units and the kind of package.
func (w *shipment) addRouteDetails(s carrier.Shipment) {
	w.Shipper.complete(s.ShipFrom)
	w.Recipients[0].complete(s.ShipTo)
	if isMetric(s) {
		w.TotalWeight = units.Kilogram.Number(s.Measures().Weight, totalDecimals)
	}
	for i, parcel := range s.Parcels() {
		w.Packages[i].addRouteDetails(parcel)
	}
}

func (parcel *lineItem) addRouteDetails(s carrier.Shipment) {
	m, r := s.Measures(), routeOf(s)
	if isMetric(s) {
		parcel.Weight = weight{"KG", units.Kilogram.Number(m.Weight, kilogramDecimals)}
		if s.Dimensions != nil {
			parcel.Dimensions = &dimensions{centimetres(m.Length), centimetres(m.Width), centimetres(m.Height), "CM"}
		}
	}
	if r.to == "CA" || (r.to == "US" || r.to == "PR") && (r.from == "CA" || r.from == "MX") {
		parcel.SubPackaging = "PACKAGE"
	}
}
