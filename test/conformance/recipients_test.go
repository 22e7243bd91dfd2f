package conformance

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/test/accounts"
)

func TestRecordedRecipients(t *testing.T) {
	t.Parallel()
	ada := func(street2, city, state, postalCode string) carrier.Address {
		return carrier.Address{Name: "Ada Jones", Street1: "12 Elm Street", Street2: street2, City: city, State: state, PostalCode: postalCode, Country: "US"}
	}
	for name, tt := range map[string]struct {
		kind, file, path string

		// wrap makes the response to a lookup or a search of the recording.
		wrap    func(recorded gjson.Result) string
		ordered carrier.Address
	}{
		"EasyPost": {"easypost", "easypost/buy-200.json", "/shipments", func(r gjson.Result) string {
			// The one response serves as the reference's shipment and as the list.
			return strings.Replace(r.Raw, `"reference": "123"`, `"reference": "R1", "has_more": false, "shipments": []`, 1)
		}, ada("", "Redondo Beach", "CA", "90277")},
		"Easyship": {"easyship", "easyship/bought.json", "/shipments", func(r gjson.Result) string {
			return `{"shipments": [` + strings.Replace(r.Get("shipment").Raw, `"platform_order_number": null`, `"platform_order_number": "R1"`, 1) + `]}`
		}, ada("Unit 1", "Los Angeles", "CA", "90026")},
		"USPS": {"usps", "usps/label-metadata.json", "reprint", func(r gjson.Result) string {
			return `{"labelMetadata": ` + r.Raw + `}`
		}, ada("Unit 1", "Oklahoma City", "OK", "73108")},
		"FedEx": {"fedex", "next/fedex/track-ground.json", "/referencenumbers", func(r gjson.Result) string {
			return strings.ReplaceAll(r.Raw, "packageIdentifiers", "unused")
		}, ada("", "Blue Point", "NY", "11715")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			set, _ := startFedExTracking(t)
			set.Respond(tt.path, http.StatusOK, []byte(tt.wrap(gjson.ParseBytes(vendorFile(t, tt.file)))))
			s, find := plain(tt.kind), set.Adapter(tt.kind).Find
			if searcher, ok := set.Adapter(tt.kind).(carrier.Searcher); ok {
				find = searcher.Search
			}
			found, err := find(t.Context(), carrier.Query{Reference: "R1", CarrierKey: "k", Shipment: s})
			require.NoError(t, err)
			require.NotEmpty(t, found)
			require.True(t, carrier.OtherRecipient(found[0], s))
			s.ShipTo = tt.ordered
			require.False(t, carrier.OtherRecipient(found[0], s))
		})
	}

	t.Run("ShipEngineCorrection", func(t *testing.T) {
		t.Parallel()
		read := func(name string) carrier.Address {
			a := gjson.GetBytes(vendorFile(t, "next/shipengine/address-corrected-200.json"), "0."+name)
			require.True(t, a.Exists())
			return carrier.Address{
				Name: a.Get("name").Str, Company: a.Get("company_name").Str, Street1: a.Get("address_line1").Str, Street2: a.Get("address_line2").Str,
				City: a.Get("city_locality").Str, State: a.Get("state_province").Str, PostalCode: a.Get("postal_code").Str, Country: a.Get("country_code").Str,
			}
		}
		require.False(t, carrier.OtherRecipient(carrier.Label{ShipTo: new(read("matched_address"))}, carrier.Shipment{ShipTo: read("original_address")}))
	})
}

// ShipEngine's recorded label has no ship_to, although its specification lists one.
func TestShipEngineLabelWithoutARecipient(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), plain("shipengine")
	label := bought(t, set.Buy(t.Context(), "shipengine", s))
	exchanges := set.Exchanges()
	sold := string(exchanges[len(exchanges)-1].Response)
	set.Respond("/labels", http.StatusOK, []byte(`{"total": 1, "pages": 1, "labels": [`+strings.Replace(sold, `"ship_to"`, `"unused"`, 1)+`]}`))
	s.ShipTo.Name = "Bob Smith"
	for _, id := range []string{"", gjson.Get(sold, "shipment_id").Str} {
		found, err := set.Adapter("shipengine").Find(t.Context(), carrier.Query{Reference: label.Reference, RemoteID: id, Shipment: s})
		require.NoError(t, err)
		require.Len(t, found, 1)
		require.True(t, carrier.OtherRecipient(found[0], s))
	}
}

func TestUPSAsksTrackingForTheRecipient(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), plain("ups")
	q := carrier.Query{Reference: bought(t, set.Buy(t.Context(), "ups", s)).Reference, Since: time.Now(), Shipment: s}
	ups := set.Adapter("ups").(interface{ WithLookup() carrier.Carrier }).WithLookup()
	found, err := ups.Find(t.Context(), q)
	require.NoError(t, err)
	require.Equal(t, s.ShipTo.City, found[0].ShipTo.City)

	set.Respond("/track/", http.StatusServiceUnavailable, nil)
	_, err = searchUPS(t, set, q.Reference, s)
	require.Error(t, err, "the next search may show the recipient")

	set.Respond("/track/", http.StatusUnauthorized, nil)
	found, err = searchUPS(t, set, q.Reference, s)
	require.NoError(t, err, "an application without the Tracking API still recovers its labels")
	require.Len(t, found, 1)
}
