package conformance

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

var lowCost = []orderCase{
	// The indicia are in FedEx's specification. The routes are in its developer guide, under "FedEx SmartPost Shipping".
	ordering("fedex", "SMART_POST", `{"hubId":"5531","indicia":"PARCEL_SELECT"}`, weighs(carrier.Pound-1)),
	ordering("fedex", "SMART_POST", "PRESORTED_STANDARD", weighs(6*carrier.Ounce)),
	ordering("fedex", "SMART_POST", "PARCEL_RETURN", asReturn),
	ordering("fedex", "SMART_POST", "PARCEL_SELECT", func(s *carrier.Shipment) { s.ShipTo.Street1, s.ShipTo.Street2, s.Signature = "PO Box 7", "", "none" }),
	ordering("fedex", "SMART_POST", "/service", fromAlaska),
	ordering("fedex", "SMART_POST", "/signature", adultSigns),
	ordering("fedex", "SMART_POST", "/pieces", twoBoxes),
	// One Rate's limits and the cubic rate indicators follow niolson/polybag, app/Services/Carriers at 6449c8181a9e.
	ordering("fedex", "FEDEX_2_DAY", `["FEDEX_ONE_RATE"]`, packedIn("fedex_large_box_one_rate"), weighs(50*carrier.Pound)),
	ordering("fedex", "FEDEX_2_DAY", `"packagingType":"FEDEX_PAK"`, packedIn("FEDEX_PAK_ONE_RATE")),
	ordering("fedex", "FEDEX_GROUND", "/packaging", packedIn("FEDEX_PAK_ONE_RATE")),
	ordering("fedex", "INTERNATIONAL_ECONOMY", "/packaging", packedIn("FEDEX_PAK_ONE_RATE"), exported),
	ordering("usps", "USPS_GROUND_ADVANTAGE", "CUBIC_PARCELS", packedIn("cubic_parcels")).quoting("USPS_GROUND_ADVANTAGE"),
	ordering("usps", "PRIORITY_MAIL", "CUBIC_SOFT_PACK", packedIn("CUBIC_SOFT_PACK")).quoting("PRIORITY_MAIL"),
	ordering("usps", "PRIORITY_MAIL_EXPRESS", "/packaging", packedIn("CUBIC_PARCELS")),
	// FedEx's Service Guide of 2025 limits One Rate to 10 lb in an envelope, and to 50 lb in other packaging.
	ordering("fedex", "FEDEX_2_DAY", `"FEDEX_ENVELOPE"`, packedIn("FEDEX_ENVELOPE_ONE_RATE"), weighs(10*carrier.Pound)),
	ordering("fedex", "FEDEX_2_DAY", "/weight_g", packedIn("FEDEX_ENVELOPE_ONE_RATE"), weighs(10*carrier.Pound+1)),
	// Service 92 needs ounces: uh-opensource/node-shipping-ups#10.
	ordering("ups", "ground_saver_light", `"OZS"},"Weight":"6"`, weighs(6*carrier.Ounce)),
	ordering("ups", "92", "/weight_g", weighs(carrier.Pound-1)),
	ordering("easypost", "mediamail", "USPS.MEDIAMAIL"),
	ordering("easypost", "LibraryMail", "USPS.LIBRARYMAIL"),
}

func TestLowCostServices(t *testing.T) {
	t.Parallel()
	runCases(t, lowCost, func(t *testing.T, c carrier.Rater, s carrier.Shipment, l carrier.Label) {
		require.Equal(t, c.Name() != "easypost", isQuotedUnnamed(t, c, s))
		if m, ok := c.(carrier.Manifester); ok {
			_, manifested := m.ManifestGroup(s)
			require.Equal(t, c.Name() != "fedex", manifested) // FedEx's close has only the category GROUND.
		}
		require.Equal(t, carrier.Voided, c.Void(t.Context(), carrier.VoidRequest{LabelID: l.ID}).State)
	})
}

// UPS's quote for all services omits Ground Saver: verbb/postie#28.
func TestGroundSaverIsQuotedAtEveryWeight(t *testing.T) {
	t.Parallel()
	c, s := accounts.Start(t).Adapter("ups"), plain("ups")
	for service, ng := range map[string]int64{"92": 15 * carrier.Ounce, "93": carrier.Pound} {
		s.Service = service
		weighs(ng)(&s)
		require.True(t, isQuotedUnnamed(t, c, s), service)
	}
}

func TestGroundEconomyNeedsAHub(t *testing.T) {
	t.Parallel()
	s := plain("fedex")
	s.Service = "SMART_POST"
	require.Contains(t, accounts.Start(t).Adapter("fedex").Check(s)[0].Detail, "ground_economy_hub")
}

func TestSearchFindsGroundEconomy(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, withHub[0], strings.Replace(withHub[1], "options: {", "tracking_secret_file: secret, options: {tracking_client_id: track, ", 1))
	s, _ := lowCost[0].normalized(set)
	label, c := bought(t, set.Buy(t.Context(), "fedex", s)), set.Adapter("fedex").(carrier.Searcher)
	q := carrier.Query{Reference: label.Reference, Shipment: s}
	found, err := c.Search(t.Context(), q)
	require.NoError(t, err)
	require.Len(t, found, 1)
	require.Equal(t, label.ID, found[0].ID)

	set.Respond("referencenumbers", 200, []byte(`{"output": {"completeTrackResults": [{"trackResults": [
		{"trackingNumberInfo": {"trackingNumber": "794600000000"}}, {"trackingNumberInfo": {"trackingNumber": "61290000000000000001"}}]}]}}`))
	_, err = c.Search(t.Context(), q)
	require.ErrorIs(t, err, carrier.ErrInconclusive, "one label's two numbers must not count as two labels")
}

func TestRestrictedServicesAreQuotedOnlyByName(t *testing.T) {
	t.Parallel()
	c, s := accounts.Start(t).Adapter("usps"), plain("usps")
	for _, s.Service = range []string{"MEDIA_MAIL", "LIBRARY_MAIL"} {
		require.False(t, isQuotedUnnamed(t, c, s))
		rates, err := c.Rates(t.Context(), s)
		require.NoError(t, err)
		require.Len(t, rates, 1)
	}
}

func TestEarlierUPSOrdersGetTheCurrentEncoding(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	s, _ := ordering("ups", "03", "", func(s *carrier.Shipment) { s.References = [2]string{"PO-4471", "INV-9920"} }).normalized(set)
	buy := func() carrier.Result {
		return set.Adapter("ups").Buy(t.Context(), carrier.Purchase{Reference: "REF1", RequestFormat: carrier.CurrentRequestFormat, Shipment: s})
	}
	bought(t, buy())
	require.Contains(t, set.Sent(), `{"Value":"PO-4471"},{"Value":"INV-9920"}]`)
	s.Revision, s.Service = 0, "92"
	buy()
	require.Regexp(t, `"OZS".*"INV-9920"}]`, set.Sent())
}

func TestNewOrdersHaveTheCurrentRevision(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		s, _, _ := set.Normalize(kind, plain(kind), "c3e97b11-2842-44f1-84d1-afaa6b3f0a7c", time.Now())
		require.Equal(t, carrier.CurrentRevision, s.Revision)
	})
}

// Public clients report this refusal from FedEx's sandbox.
func TestFedExGroundRefusesAHome(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), plain("fedex")
	s.ShipTo.Residential = new(true)
	r := set.Buy(t.Context(), "fedex", s)
	require.Equal(t, carrier.Rejected, r.Outcome)
	require.Contains(t, r.Code, "SERVICETYPEANDADDRESS.MISMATCH")
	require.False(t, isQuotedUnnamed(t, set.Adapter("fedex"), s))
}
