package ups

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

// dutyForwardingCents is surcharge 378, for billing duties to the shipper.
const dutyForwardingCents = 15_00

// surcharge returns what the shipment costs beyond the tariff.
func (s shipment) surcharge(payment string) int64 {
	if s.paysDuties(payment) {
		return dutyForwardingCents
	}
	return 0
}

// quoteRules returns the rules of the Rating API.
func (s shipment) quoteRules(shop, transit bool) []rule {
	abroad, to := s.from != s.to, s.Get("ShipTo.Address")
	exportsPak := wire.OneOf(s.from, "US PR") && !wire.OneOf(s.to, "US PR") && s.text("Package.0.PackagingType.Code") == "04"
	return slices.Concat(s.commonRules("PaymentDetails"), []rule{
		{!shop && !servicePattern.MatchString(s.text("Service.Code")), "111100", "The service code is not valid."},
		{(abroad && transit || exportsPak) && !invoiceTotalPattern.MatchString(s.text("InvoiceLineTotal.MonetaryValue")), "111549", "The value of the contents is not valid."},
		{transit && !s.has("DeliveryTimeInformation.PackageBillType"), "10002", "Transit times need the delivery time information."},
		{abroad && transit && !s.has("ShipmentTotalWeight"), "111546", "The total weight is required."},
		{!abroad && wire.OneOf(s.from, "GB PL") && !s.has("Package.0.Dimensions"), "110609", "The dimensions are required."},
		{max(len(to.Get("StateProvinceCode").Str), len(s.text("ShipFrom.Address.StateProvinceCode"))) > 2, "110206", "A state code has more than two characters."},
		{wire.LacksPostalCode(s.to, to.Get("PostalCode").Str), "111285", "The postal code is required."},
	})
}

func (s *server) rates(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	body, _ := wire.ReadValue(w, r) // an unreadable request breaks a rule
	sh, option := newShipment(gjson.GetBytes(body, "RateRequest.Shipment")), strings.ToLower(r.PathValue("option"))
	shop, transit := strings.HasPrefix(option, "shop"), strings.HasSuffix(option, "timeintransit")
	rules := func(p shipment) []rule { return p.quoteRules(shop, transit) }
	if broken, ok := firstBroken(sh.countRules(), sh.forEachPackage(rules)); ok {
		refuse(w, http.StatusBadRequest, broken.code, broken.message)
		return
	}
	offered := services
	if !shop {
		offered = []string{sh.text("Service.Code")}
	} else if sh.to == "US" && sh.from == "US" {
		offered = services[:3]
	}
	rated := tariff.Quotes(offered, sh.weights(), func(service string, cents int64) wire.Object {
		cents += sh.surcharge("PaymentDetails")
		days := strconv.Itoa(tariff.TransitDays(service))
		quote := wire.Object{
			"Service": wire.Object{"Code": service}, "TotalCharges": money(cents*5/4, s.Currency),
			"NegotiatedRateCharges": wire.Object{"TotalCharge": money(cents, s.Currency)},
			"GuaranteedDelivery":    wire.Object{"BusinessDaysInTransit": days},
		}
		if transit {
			arrival := wire.Object{"Date": tariff.Arrival(service, s.Now()).Format("20060102")}
			quote["TimeInTransit"] = wire.Object{"ServiceSummary": wire.Object{"EstimatedArrival": wire.Object{"BusinessDaysInTransit": days, "Arrival": arrival}}}
		}
		return quote
	})
	wire.Reply(w, http.StatusOK, wire.Object{"RateResponse": wire.Object{"Response": successResponse, "RatedShipment": rated}})
}
