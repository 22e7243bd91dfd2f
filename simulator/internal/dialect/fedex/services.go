package fedex

import "waybill/simulator/internal/wire"

const groundEconomy = "SMART_POST"

func (v view) oneRate() bool {
	return v.Get(`shipmentSpecialServices.specialServiceTypes.#(=="FEDEX_ONE_RATE")`).Exists()
}

func (v view) declares(kind string) bool {
	return v.parcel.Get(`packageSpecialServices.specialServiceTypes.#(=="` + kind + `")`).Exists()
}

// pounds is the weight of a parcel within the US.
func (v view) pounds() float64 { return v.parcel.Get("weight.value").Float() }

func (v view) needsHomeDelivery(service string) bool {
	return service == "FEDEX_GROUND" && v.within("US") && v.recipient.Get("address.residential").Bool() && v.pounds() <= 70
}

// serviceRules cover the low-cost services and declared goods, in purchases and quotes.
var serviceRules = []rule{
	{"smartPostInfoDetail", "SMART_POST needs a hub, and indicia that suit the weight.", func(v view) bool {
		detail := v.Get("smartPostInfoDetail")
		suits := map[string]bool{
			"PARCEL_RETURN": v.isReturn(), "PARCEL_SELECT": v.pounds() >= 1 && v.pounds() <= 70,
			"PRESORTED_STANDARD": v.pounds() < 1 && detail.Get("ancillaryEndorsement").Exists(),
		}
		return v.service == groundEconomy && (len(detail.Get("hubId").Str) != 4 || !suits[detail.Get("indicia").Str])
	}},
	{"shipmentSpecialServices", "One Rate needs FedEx's packaging, a US route and at most 50 pounds, or 10 in an envelope.", func(v view) bool {
		packaging := v.Get("packagingType").Str
		heavy := v.pounds() > 50 || v.pounds() > 10 && packaging == "FEDEX_ENVELOPE"
		return v.oneRate() && (!v.within("US") || heavy || wire.OneOf(packaging, "YOUR_PACKAGING FEDEX_10KG_BOX FEDEX_25KG_BOX"))
	}},
	{"packageSpecialServices", "The service does not offer them.", func(v view) bool {
		return v.service == groundEconomy && v.parcel.Get("packageSpecialServices").Exists() ||
			v.ground() && v.declares("BATTERY") || v.service != "" && !v.ground() && v.declares("DANGEROUS_GOODS")
	}},
	{"weight.value", "A limited quantity is limited to 30 kg.", func(v view) bool {
		return v.declares("DANGEROUS_GOODS") && wire.Grams(v.pounds(), wire.Pound) > wire.MaxGroundOnlyGrams
	}},
	{"packagingType", "Batteries packed with equipment need rigid packaging.", func(v view) bool {
		packing := v.parcel.Get("packageSpecialServices.batteryDetails.0.batteryPackingType").Str
		return packing == "PACKED_WITH_EQUIPMENT" && wire.OneOf(v.Get("packagingType").Str, "FEDEX_ENVELOPE FEDEX_PAK")
	}},
	{"dryIceWeight", "It is required, in KG.", func(v view) bool {
		return v.declares("DRY_ICE") && v.parcel.Get("packageSpecialServices.dryIceWeight.units").Str != "KG"
	}},
}
