package conformance

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/simulator"
	"waybill/test/accounts"
)

const upsNotFound = `{"response": {"errors": [{"code": "9801031", "message": "Not found."}]}}`

func searchUPS(t *testing.T, set *accounts.Set, reference string, s carrier.Shipment) ([]carrier.Label, error) {
	t.Helper()
	return set.Adapter("ups").(carrier.Searcher).Search(t.Context(), carrier.Query{Reference: reference, Since: time.Now(), Shipment: s})
}

func TestUPSSearchDeliversTheOriginalLabel(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	require.Equal(t, &carrier.Search{Reprints: true}, set.Adapter("ups").Capabilities().Search)
	for name, change := range map[string]func(*carrier.Shipment, string){
		"Domestic": func(*carrier.Shipment, string) {},
		"PDF":      func(s *carrier.Shipment, _ string) { s.Format = carrier.PDF },
		"PNG":      func(s *carrier.Shipment, _ string) { s.Format = carrier.PNG },
		"Export":   toFrance,
		"Return":   options["Return"].change,
		"Guam":     options["Guam"].change,
	} {
		s, problems := option{change: change}.normalized(set, "ups")
		require.Empty(t, problems, name)
		label := bought(t, set.Buy(t.Context(), "ups", s))
		found, err := searchUPS(t, set, label.Reference, s)
		require.NoError(t, err, name)
		require.Len(t, found, 1, name)
		require.Equal(t, label.TrackingNo, found[0].TrackingNo, name)
		require.Equal(t, label.Document, found[0].Document, name)
		require.True(t, found[0].CostUnknown, name)
		require.False(t, found[0].Voided, name)
	}
}

func TestUPSSearchFallsBackOnTracking(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusServiceUnavailable} {
		set, s := accounts.Start(t), plain("ups")
		s.ShipDate = time.Now().AddDate(0, 0, 6).Format(time.DateOnly)
		label := bought(t, set.Buy(t.Context(), "ups", s))
		set.Respond("/recovery", status, []byte(upsNotFound))
		found, err := searchUPS(t, set, label.Reference, s)
		require.NoError(t, err)
		require.Len(t, found, 1, "a label without its document is a match")
		require.Equal(t, label.ID, found[0].ID)

		found, err = searchUPS(t, set, "UNUSED", s)
		require.Empty(t, found)
		require.Equal(t, status != http.StatusBadRequest, err != nil, "a miss is an error only if a route failed")
	}
}

func TestUPSSearchShowsVoidedAndSeveralLabels(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), plain("ups")
	c, p := set.Adapter("ups"), carrier.Purchase{Reference: "REF1", Shipment: s}
	first := bought(t, c.Buy(t.Context(), p))
	c.Void(t.Context(), carrier.VoidRequest{LabelID: first.ID})
	voided := carrier.Label{ID: first.ID, TrackingNo: first.ID, Reference: "REF1", Cost: carrier.Money{Currency: "USD"}, CostUnknown: true, Voided: true}
	voided.ShipTo = &carrier.Address{Name: s.ShipTo.Name, Company: s.ShipTo.Name, City: "Springfield", State: "IL", PostalCode: "62701", Country: "US"}
	found, err := searchUPS(t, set, "REF1", s)
	require.NoError(t, err)
	require.Equal(t, []carrier.Label{voided}, found)

	second := bought(t, c.Buy(t.Context(), p))
	found, err = searchUPS(t, set, "REF1", s)
	require.NoError(t, err)
	require.Len(t, found, 2)
	require.Equal(t, voided, found[0])
	require.Equal(t, second.Document, found[1].Document)

	set.Respond("/recovery", http.StatusBadRequest, []byte(strings.Replace(upsNotFound, "9801031", "9801040", 1)))
	set.Respond("/track/", http.StatusServiceUnavailable, nil)
	found, err = searchUPS(t, set, "REF1", s)
	require.NoError(t, err)
	voided.ID, voided.TrackingNo, voided.ShipTo = "", "", nil
	require.Equal(t, []carrier.Label{voided}, found)
}

func TestUPSSearchIgnoresOtherPackages(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	set.Respond("/track/", http.StatusOK, []byte(`{"trackResponse": {"shipment": [{"inquiryNumber": "ABCDEFGHIJKLMNOPQR", "package": [
		{"trackingNumber": "ABCDEFGHIJKLMNOPQR"}, {"trackingNumber": "1ZA123450300000011", "referenceNumber": [{"number": "OTHER"}]}]}]}}`))
	found, err := searchUPS(t, set, "ABCDEFGHIJKLMNOPQR", plain("ups"))
	require.NoError(t, err)
	require.Empty(t, found)
}

func TestUPSSearchRefusedIsNoAccountFault(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	require.NoError(t, set.Sim.SetFaults(simulator.Faults{SearchRefused: true}))
	for range 3 {
		_, err := searchUPS(t, set, "REF1", plain("ups"))
		require.ErrorContains(t, err, "add the Tracking API")
		_, held := errors.AsType[*carrier.AccountError](err)
		require.False(t, held)
	}
	bought(t, set.Buy(t.Context(), "ups", plain("ups")))
}

func TestUPSSearchCanBeTurnedOff(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, "A12345, COMMON, class: blind, options: {", "A12345, COMMON, class: blind, options: {search: false, ")
	require.Nil(t, set.Adapter("ups").Capabilities().Search)
	_, err := searchUPS(t, set, "REF1", plain("ups"))
	require.ErrorIs(t, err, carrier.ErrNoLookup)
	require.Empty(t, set.Exchanges())
}

func TestUPSRecordedMisses(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, "A12345, COMMON, class: blind", "A12345, COMMON, class: lookup, lookup_processing: 1s")
	set.Respond("/recovery", http.StatusBadRequest, vendorFile(t, "ups/recovery-400-not-found.json"))
	set.Respond("/track/", http.StatusOK, vendorFile(t, "next/ups/track-not-found.json"))
	found, err := searchUPS(t, set, "REF1", plain("ups"))
	require.NoError(t, err)
	require.Empty(t, found)
	found, err = set.Adapter("ups").Find(t.Context(), carrier.Query{Reference: "REF1"})
	require.NoError(t, err)
	require.Empty(t, found)
}

func TestUPSTrackingSchema(t *testing.T) {
	t.Parallel()
	tracking, set := loadSpec(t, "next/ups/Tracking.yaml"), accounts.Start(t)
	label := bought(t, set.Buy(t.Context(), "ups", plain("ups")))
	set.Respond("/recovery", http.StatusBadRequest, []byte(upsNotFound))
	for _, reference := range []string{label.Reference, "UNUSED"} {
		_, err := searchUPS(t, set, reference, plain("ups"))
		require.NoError(t, err)
	}
	validated := 0
	for _, e := range set.Exchanges() {
		if route := tracking.route(e.Method, strings.TrimPrefix(e.Path, "/ups/api")); route != "" {
			require.NoError(t, tracking.validate(t, e.Response, route, e.Method, "responses", strconv.Itoa(e.Status)))
			validated++
		}
	}
	require.Equal(t, 2, validated)
}
