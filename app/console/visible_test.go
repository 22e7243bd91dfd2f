package console

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// fill sets every field below v to a value that is not zero.
func fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			fill(field)
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case reflect.Array:
		fill(v.Index(0))
	case reflect.String:
		v.SetString("x")
	case reflect.Bool:
		v.SetBool(true)
	default:
		v.SetInt(1)
	}
}

// visibleFields lists the fields of a struct that are not zero.
func visibleFields(value any) (names []string) {
	for field, v := range reflect.ValueOf(value).Fields() {
		if !v.IsZero() {
			names = append(names, field.Name)
		}
	}
	return names
}

func TestARoleSeesOnlyTheListedFieldsOfAShipment(t *testing.T) {
	t.Parallel()
	var full carrier.Shipment
	fill(reflect.ValueOf(&full).Elem())
	everyone := []string{"Service", "WeightG", "Dimensions", "Format", "MaxCostCents", "Exact", "ShipDate", "TimeZone", "Options", "Pieces", "PayOnUse"}
	for user, more := range map[role][]string{finance: nil, admin: nil, viewer: nil, support: {"ShipFrom", "ShipTo", "ReturnAddress", "References"}} {
		s := visibleShipment(full, user)
		require.ElementsMatch(t, append(more, everyone...), visibleFields(s), user)
		require.Equal(t, []string{
			"Signature", "InsuredValue", "SaturdayDelivery", "Packaging", "Billing", "LabelSize", "LabelDPI", "Return", "Customs",
			"DangerousGoods", "Alcohol", "DryIce", "ShipToConfirmed",
		}, visibleFields(s.Options))
		require.Equal(t, []string{"Payer", "Account"}, visibleFields(*s.Billing))
		require.Equal(t, []string{"Contents", "Buyer", "Currency", "Items", "DutiesPaidBy", "ExportFiling", "Undeliverable", "InvoiceNo"}, visibleFields(*s.Customs))
	}
}
