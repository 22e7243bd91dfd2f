package order

import (
	"fmt"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/test/accounts"
)

// This file states what the carriers require, and uses none of the adapters' tables. The fields are those of the
// specifications of USPS, UPS, FedEx and ShipEngine that "make conformance" reads, and of types/Shipment/Options in
// EasyPost/easypost-node @ ac2a73296fe0.

// sentValues returns a line such as ".shipment.options.alcohol=true" for each value sent. It omits array indexes.
func sentValues(set *accounts.Set) string {
	var lines strings.Builder
	var walk func(path string, v gjson.Result)
	walk = func(path string, v gjson.Result) {
		if v.Type != gjson.JSON {
			fmt.Fprintf(&lines, "%s=%s\n", path, v.String())
			return
		}
		for key, inner := range v.ForEach {
			walk(strings.TrimSuffix(path+"."+key.Str, "."), inner)
		}
	}
	for _, e := range set.Exchanges() {
		walk("", gjson.ParseBytes(e.Request))
	}
	return lines.String()
}

// forbidden says why the order must not be accepted for a route.
func (o drawnOrder) forbidden(r route) string {
	switch groundOnly := o.Goods == "lithium_ground_only" || o.Goods == "limited_quantity"; {
	case groundOnly && (!r.Ground || o.Hawaii):
		return "ground-only goods would fly"
	case o.Alcohol != "" && (r.Company == "usps" || r.Account == "ups" || r.Service == "SMART_POST"):
		return "the service takes no declared alcohol"
	case o.DryIce && (o.Ounces < 32 || o.Goods != "" && r.Company == "usps"):
		return "the dry ice is heavier than the parcel, or needs a second hazmat code"
	case r.Account == "easyship" && (o.Goods != "" || o.Alcohol != "" || o.DryIce || o.ReturnAddress):
		return "Easyship has no such field"
	case (o.Payer || o.Packaging != "") && r.Company != o.Routes[0].Company:
		return "a value would reach another carrier"
	}
	return ""
}

// priced returns patterns for the lines of [sentValues] that both a quote and a purchase need.
func (o drawnOrder) priced(r route) []string {
	want := o.declaration(r)
	add := func(applies bool, patterns string) {
		if applies {
			want = append(want, strings.Fields(patterns)...)
		}
	}
	ice := map[string]string{
		"usps":       "extraServices=819",
		"ups":        `DryIce.RegulationSet=CFR DryIceWeight.UnitOfMeasurement.Code=(LBS|01) DryIceWeight.Weight=2(\.0)?`, // 01 is pounds too.
		"fedex":      `specialServiceTypes=DRY_ICE dryIceWeight.units=KG dryIceWeight.value=(0\.9\d*|1)`,
		"easypost":   `options.dry_ice=true options.dry_ice_weight=32(\.0)?`,
		"shipengine": `advanced_options.dry_ice=true dry_ice_weight.(unit=ounce\n.*value=32|value=32\n.*unit=ounce)`,
	}
	add(o.DryIce, ice[r.Kind()])
	add(o.DryIce && r.Account == "easypost", "options.hazmat=CLASS_9_DRY_ICE")
	add(o.Alcohol != "", map[string]string{
		"fedex":      "specialServiceTypes=ALCOHOL signatureOptionType=ADULT alcoholDetail.alcoholRecipientType=" + strings.ToUpper(o.Alcohol),
		"easypost":   "options.alcohol=true delivery_confirmation=ADULT_SIGNATURE",
		"shipengine": "advanced_options.contains_alcohol=true confirmation=adult_signature",
	}[r.Kind()])
	add(r.Service == "SMART_POST", "smartPostInfoDetail.hubId=5531 indicia="+map[int]string{6: "PRESORTED_STANDARD", 96: "PARCEL_SELECT"}[o.Ounces])
	add(r.Service == "92", `PackageWeight.UnitOfMeasurement.Code=OZS PackageWeight.Weight=6(\.0)?`)
	add(r.Service == "MediaMail", "special_rates_eligibility=USPS.MEDIAMAIL")
	add(o.Packaging == "FEDEX_PAK_ONE_RATE", "packagingType=FEDEX_PAK shipmentSpecialServices.specialServiceTypes=FEDEX_ONE_RATE")
	add(true, "=89501") // The origin sets the price, with or without a return address.
	return want
}

// declaration is empty where the mark on the parcel is the only declaration.
func (o drawnOrder) declaration(r route) []string {
	codes, declared := map[string]struct{ usps, easyPostUSPS, easyPostFedEx, material, packing string }{
		"lithium_unmarked":             {"820", "CLASS_9_UNMARKED_LITHIUM", "", "", ""},
		"lithium_ion_in_equipment":     {"818", "CLASS_9_NEW_LITHIUM_DEVICE", "SECONDARY_CONTAINED", "LITHIUM_ION", "CONTAINED_IN_EQUIPMENT"},
		"lithium_ion_with_equipment":   {"818", "CLASS_9_NEW_LITHIUM_DEVICE", "SECONDARY_PACKED", "LITHIUM_ION", "PACKED_WITH_EQUIPMENT"},
		"lithium_metal_in_equipment":   {"818", "CLASS_9_NEW_LITHIUM_DEVICE", "PRIMARY_CONTAINED", "LITHIUM_METAL", "CONTAINED_IN_EQUIPMENT"},
		"lithium_metal_with_equipment": {"818", "CLASS_9_NEW_LITHIUM_DEVICE", "PRIMARY_PACKED", "LITHIUM_METAL", "PACKED_WITH_EQUIPMENT"},
		"lithium_ground_only":          {"816", "CLASS_9_NEW_LITHIUM_INDIVIDUAL", "", "", ""},
		"limited_quantity":             {"831", "LIMITED_QUANTITY", "LIMITED_QUANTITY", "", ""},
	}[o.Goods]
	switch limited, flies := o.Goods == "limited_quantity", codes.material != "" && !r.Ground; {
	case !declared:
	case r.Account == "usps":
		return []string{"extraServices=" + codes.usps}
	case r.Account == "easypost":
		return []string{"options.hazmat=" + codes.easyPostUSPS}
	case r.Account == "easypost-fedex" && (limited || flies):
		return []string{"options.hazmat=" + codes.easyPostFedEx}
	case r.Account == "fedex" && limited:
		return []string{"dangerousGoodsDetail.options=LIMITED_QUANTITIES_COMMODITIES"}
	case r.Account == "fedex" && flies:
		// The Ship and Rate APIs name these fields differently.
		return []string{"specialServiceTypes=BATTERY", "(batteryMaterialType|material)=" + codes.material, "(batteryPackingType|packing)=" + codes.packing, "=IATA_SECTION_II"}
	case r.Account == "shipengine" && r.Company != "ups":
		return []string{"advanced_options.dangerous_goods=true"}
	}
	return nil
}

// printed returns the patterns that only a purchase needs.
func (o drawnOrder) printed(r route) (want []string) {
	if o.ReturnAddress {
		fields := map[string][2]string{
			"usps": {"returnAddress", "fromAddress"}, "ups": {"Shipper", "ShipFrom"}, "fedex": {"shipper", "origin"},
			"easypost": {"return_address", "from_address"}, "shipengine": {"return_to", "ship_from"},
		}[r.Kind()]
		want = append(want, fields[0]+`\..*=9 Quay Lane`, fields[1]+`\..*=1 Dock Road`)
	}
	if o.Payer {
		want = append(want, "(BillThirdParty|payor|payment|bill_to).*="+o.PayerNumber())
	}
	if o.Packaging == "CUBIC_PARCELS" {
		want = append(want, "packagingType=CUBIC_PARCELS")
	}
	if r.Account == "usps" && (o.Goods != "" || o.DryIce) {
		want = append(want, "contentType=HAZMAT")
	}
	if o.Goods == "limited_quantity" && (r.Service == "92" || r.Service == "93") {
		want = append(want, "HazMatTypeCode=01")
	}
	return want
}
