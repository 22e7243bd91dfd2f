package strictjson

import (
	"reflect"
	"slices"
	"strings"

	"waybill/internal/suggest"
)

// otherNames maps the field names of EasyPost, Shippo and ShipEngine, and other likely guesses, to Waybill's. The
// first name that the object has is suggested, so an entry can serve several objects.
var otherNames = map[string][]string{
	"to_address": {"ship_to"}, "address_to": {"ship_to"}, "to": {"ship_to"}, "recipient": {"ship_to"}, "destination": {"ship_to"},
	"from_address": {"ship_from"}, "address_from": {"ship_from"}, "from": {"ship_from"}, "sender": {"ship_from"}, "origin": {"ship_from"},
	"parcels": {"pieces"}, "packages": {"pieces"}, "shipments": {"pieces", "orders"},
	"servicelevel": {"service"}, "servicelevel_token": {"service"}, "service_code": {"service"}, "service_name": {"service"},
	"carrier_account": {"carrier"}, "carrier_accounts": {"carriers", "carrier"}, "carrier_id": {"carrier"}, "account": {"carrier"},
	"label_file_type": {"label_format", "format"}, "label_format": {"format"}, "format": {"label_format"},
	"reference": {"references", "custom_reference"}, "reference_1": {"references"}, "print_custom_1": {"references"},
	"order": {"order_id"}, "order_number": {"order_id"}, "external_order_id": {"order_id"}, "version": {"label_version"},
	"insurance": {"insured_value"}, "insurance_amount": {"insured_value"}, "is_return": {"return"}, "is_return_label": {"return"},
	"delivery_confirmation": {"signature"}, "signature_confirmation": {"signature"}, "confirmation": {"signature"},
	"predefined_package": {"packaging"}, "template": {"packaging"}, "package_code": {"packaging"},
	"label_date": {"ship_date"}, "shipment_date": {"ship_date"}, "payment": {"billing"},
	"customs_info": {"customs"}, "customs_declaration": {"customs"},
	"hazmat": {"dangerous_goods"}, "dry_ice_weight": {"dry_ice"}, "contains_alcohol": {"alcohol"},
	"address_return": {"return_address"}, "return_to": {"return_address"},

	"mass_unit": {"unit"}, "distance_unit": {"unit"}, "depth": {"height"}, "amount": {"amount_cents"},
	"customs_items": {"items"}, "contents_type": {"contents"}, "contents_explanation": {"explanation"},
	"customs_signer": {"signer"}, "certify_signer": {"signer"}, "non_delivery_option": {"undeliverable"},
	"eel_pfc": {"export_filing"}, "aes_itn": {"export_filing"}, "incoterm": {"duties_paid_by"}, "invoice": {"invoice_no"},
	"hs_tariff_number": {"hs_code"}, "tariff_number": {"hs_code"}, "origin_country": {"origin"},
	"value": {"unit_value_cents", "amount_cents"}, "value_amount": {"unit_value_cents"}, "value_currency": {"currency"},
	"weight": {"net_weight_g", "weight_g"}, "net_weight": {"net_weight_g"},

	"ids": {"label_ids", "finding_ids"}, "labels": {"label_ids", "orders"},
	"tracking_code": {"tracking_no"}, "tracking_number": {"tracking_no"}, "status": {"state"}, "void_state": {"state"},
	"page_size": {"limit"}, "results": {"limit"}, "page": {"cursor"}, "after_id": {"cursor"}, "before_id": {"cursor"},
	"start_datetime": {"created_from"}, "end_datetime": {"created_to"},
}

// otherShapes explains the fields that other APIs nest where an order does not. Each applies to an object that has
// the field weight_g.
var otherShapes = map[string]string{
	"parcel":   "Give weight_g or weight, and dimensions_mm or dimensions, without an enclosing object.",
	"shipment": "Give the shipment's fields, such as ship_to, without an enclosing object.",
	"options":  "Give each option, such as signature or label_format, without an enclosing object.",
	"extra":    "Give each option, such as signature or insured_value, without an enclosing object.",
	"rate":     "Give carrier and service, because a rate has no id.",
	"length":   "Give length, width and height inside dimensions_mm or dimensions.",
	"width":    "Give length, width and height inside dimensions_mm or dimensions.",
	"height":   "Give length, width and height inside dimensions_mm or dimensions.",
}

// NearestName returns the known name that was probably meant: the one that another API's name stands for, or else
// the one that is spelled most alike.
func NearestName(typed string, known []string) (string, bool) {
	for _, name := range otherNames[strings.ToLower(typed)] {
		if slices.Contains(known, name) {
			return name, true
		}
	}
	return suggest.Nearest(typed, known)
}

// UnknownField returns the error text for a field that is not among the known ones.
func UnknownField(typed string, known []string) string {
	const detail = "is not a known field. "
	if advice, ok := otherShapes[typed]; ok && slices.Contains(known, "weight_g") {
		return detail + advice
	}
	if name, ok := NearestName(typed, known); ok {
		return detail + `Did you mean "` + name + `"?`
	}
	return detail + "The fields are: " + strings.Join(known, ", ") + "."
}

// NotOneOf returns the error text for a value that is not among the valid ones. It never repeats the value.
func NotOneOf(typed string, valid ...string) string {
	detail := "must be " + strings.Join(valid, " or ")
	if last := len(valid) - 1; last > 1 {
		detail = "must be " + strings.Join(valid[:last], ", ") + " or " + valid[last]
	}
	if hint := suggest.Hint(typed, valid); hint != "" {
		return detail + "." + hint
	}
	return detail
}

// fieldsOf returns the JSON names of a struct's fields in their declared order, and the index of each.
func fieldsOf(t reflect.Type) (names []string, indexes map[string][]int) {
	indexes = map[string][]int{}
	for _, field := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" && name != "-" {
			names, indexes[name] = append(names, name), field.Index
		}
	}
	return names, indexes
}
