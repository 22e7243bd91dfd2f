package limits

import (
	"slices"

	"waybill/carrier"
)

// These reasons refuse what an earlier release accepted. Each identifies its rule, so no older rule may share its text.
const (
	heavyOneRateEnvelope = "must be at most 4535 grams (10 lb) in a One Rate envelope; use a pak or a box"
	heavyOneRate         = "must be at most 22679 grams (50 lb) in One Rate packaging"
	heavyGroundOnly      = "must be at most 30 kg (66 lb) with goods that must not travel by air; divide the goods among lighter parcels"
	notRigid             = "is not rigid, but these goods need rigid outer packaging; use your own box, and omit packaging"
	looseBatteries       = "includes loose batteries, which this carrier is not known to accept without a dangerous goods contract; name only USPS Ground Advantage in the order"
	licenseeNeedsAdult   = "needs an adult's signature, also for a licensee; set signature to adult"
	islandNeedsCustoms   = "is required: Guernsey and Jersey each have a customs border"
	islandNotServed      = "is across the customs border of Guernsey or Jersey, and this carrier takes no customs declaration for the shipment"
	territoryNeedsList   = "is required: this carrier needs a list of the goods for a US territory, also through a reseller"
	resoldUSPSAbroad     = "must be US for a USPS service"
	fedExNeedsPostalCode = "is required by FedEx in this country"
)

var tightened = []string{
	heavyOneRateEnvelope, heavyOneRate, heavyGroundOnly, notRigid, looseBatteries, licenseeNeedsAdult,
	islandNeedsCustoms, islandNotServed, territoryNeedsList, resoldUSPSAbroad, fedExNeedsPostalCode,
}

// WithoutTightened removes the problems that an earlier release did not report. They must prevent neither the lookup
// of a label that such a release may have bought, nor the start of a program with its configuration.
// A field has only one problem, so an older problem of the same field may go unreported too.
func WithoutTightened(problems []carrier.FieldError) []carrier.FieldError {
	return slices.DeleteFunc(problems, func(e carrier.FieldError) bool { return slices.Contains(tightened, e.Detail) })
}
