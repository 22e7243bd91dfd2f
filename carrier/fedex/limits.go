package fedex

import (
	"cmp"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/limits"
)

var packaging = []string{
	"FEDEX_ENVELOPE", "FEDEX_PAK", "FEDEX_TUBE", "FEDEX_BOX", "FEDEX_SMALL_BOX", "FEDEX_MEDIUM_BOX",
	"FEDEX_LARGE_BOX", "FEDEX_EXTRA_LARGE_BOX", "FEDEX_10KG_BOX", "FEDEX_25KG_BOX",
	"FEDEX_ENVELOPE_ONE_RATE", "FEDEX_PAK_ONE_RATE", "FEDEX_TUBE_ONE_RATE", "FEDEX_SMALL_BOX_ONE_RATE",
	"FEDEX_MEDIUM_BOX_ONE_RATE", "FEDEX_LARGE_BOX_ONE_RATE", "FEDEX_EXTRA_LARGE_BOX_ONE_RATE",
}

// oneRateSuffix is Waybill's addition to a packaging code. It asks for FedEx's flat price.
const oneRateSuffix = "_ONE_RATE"

func isOneRate(s carrier.Shipment) bool { return strings.HasSuffix(s.Packaging, oneRateSuffix) }

// weightLimit is a packaging's limit in each system of units, from FedEx's guide.
type weightLimit struct{ pounds, grams int64 }

var (
	weightLimits = map[string]weightLimit{
		"": {150, 68_000}, "FEDEX_ENVELOPE": {1, 500}, "FEDEX_10KG_BOX": {22, 10_000}, "FEDEX_25KG_BOX": {55, 25_000},
	}
	boxLimit = weightLimit{20, 9000}
)

var features = []carrier.Feature{
	carrier.FeatureReferences, carrier.FeatureResidential, carrier.FeatureShipDate, carrier.FeatureSignature,
	carrier.FeatureInsurance, carrier.FeatureSaturday, carrier.FeaturePackaging, carrier.FeatureBilling,
	carrier.Feature300DPI, carrier.FeatureReturn, carrier.FeatureCustoms, carrier.FeatureDDP,
	carrier.FeatureITN, carrier.FeatureB13A, carrier.FeatureMerchantID, carrier.FeatureProductIDs,
	carrier.FeatureDangerousGoods, carrier.FeatureDryIce, carrier.FeatureAlcohol, carrier.FeatureReturnAddress,
}

// FedEx's own packaging and Saturday delivery are for its express services.
var groundFeatures = limits.Without(features, carrier.FeaturePackaging, carrier.FeatureSaturday)

// The lengths of fields that [carrier.Limits] does not describe.
const (
	maxAccount = 9
	maxTaxID   = 18
)

// Limits implements [carrier.Describer].
func (a *Adapter) Limits(s carrier.Shipment) carrier.Limits {
	heaviest := cmp.Or(weightLimits[s.Packaging], boxLimit)
	l := carrier.Limits{
		Currency:       a.cfg.Currency,
		Services:       a.services(s),
		MaxWeight:      heaviest.pounds * carrier.Pound,
		MaxSide:        119 * carrier.Inch,
		MaxGirthInches: 165,
		InchDecimals:   inchDecimals,
		MaxPieces:      carrier.MaxPieces,
		Address:        addressLimits,
		Network:        carrier.Courier,
		Features:       features,
		Formats:        limits.AllFormats,
		LabelSizes:     []string{"4x6", "letter"},
		Packaging:      packaging,
		Goods:          limits.Direct.Goods("fedex", s),
		Customs:        carrier.CustomsLimits{Items: 99, TaxIDs: 3, Description: 450, InvoiceNo: 30, ProductIDsOptional: true},

		QuotesByPostalCode: true,
	}
	if isMetric(s) {
		l.MaxWeight = heaviest.grams * carrier.Gram
	}
	if isGround(s.Service) {
		l.Features, l.MaxSide = groundFeatures, 108*carrier.Inch
	}
	if isOneRate(s) {
		l.MaxWeight = limits.MaxOneRateWeight
	}
	if s.Service == groundEconomy {
		limitEconomy(&l)
	}
	return l
}

// Check implements [carrier.Carrier].
func (a *Adapter) Check(s carrier.Shipment) []carrier.FieldError {
	p := a.checkEconomy(s) // Its message is more useful than the list of services.
	for _, e := range limits.Direct.Check("fedex", a.Limits(s), s) {
		p.Add(e.Rule, e.Pointer, e.Detail)
	}
	p.Unless(limits.Specified, !isOneRate(s) || routeOf(s).within("US"), "/packaging", "asks for One Rate, which is offered only within the 50 states")
	if s.ReturnAddress != nil {
		checkPlace(&p, "/return_address", *s.ReturnAddress)
	}
	checkPlace(&p, "/ship_from", s.ShipFrom)
	checkPlace(&p, "/ship_to", s.ShipTo)
	if b := s.Billing; b != nil {
		waive(&p, "/billing/postal_code") // FedEx identifies the payer by the account alone.
		p.Unless(limits.Forbidden, len(b.Account) <= maxAccount, "/billing/account", "must be a FedEx account number of at most 9 digits")
	}
	p.EachParcel(s, func(p *limits.Problems, parcel carrier.Shipment) {
		if v := parcel.InsuredValue; v != nil {
			p.Unless(limits.Specified, fitsAmount(carrier.Money(*v)), "/insured_value/amount_cents", "must be less than 100,000 units of the currency")
		}
	})
	checkLineItems(&p, s)
	p.Places(limits.Direct, "fedex", s)
	if s.Customs == nil {
		return p
	}
	if v, goods := totalInsured(s), s.Customs.Total(); v != nil {
		pointer, detail := "/insured_value/amount_cents", "must not exceed the value of the customs items"
		if s.Pieces != nil {
			pointer, detail = "/pieces", "must not be insured for more in total than the value of the customs items"
		}
		p.Unless(limits.Specified, v.Currency != goods.Currency || v.Cents <= goods.Cents, pointer, detail)
	}
	for i, id := range s.Customs.TaxIDs {
		p.Unless(limits.TooLong, limits.Fits(id.Number, maxTaxID), "/customs/tax_ids/"+strconv.Itoa(i)+"/number", "must be at most 18 characters")
	}
	checkExportFiling(&p, s)
	return p
}
