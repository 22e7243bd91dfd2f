package conformance

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/simulator"
	"waybill/test/accounts"
)

const fedexAccount = "012345670, COMMON, class: blind, options: {client_id: id"

func startFedExTracking(t *testing.T) (*accounts.Set, carrier.Searcher) {
	t.Helper()
	set := accounts.Start(t, fedexAccount, "012345670, COMMON, class: blind, tracking_secret_file: secret, "+
		"options: {client_id: id, tracking_client_id: track, replace_lost_labels: true")
	return set, set.Adapter("fedex").(carrier.Searcher)
}

func TestFedExSearchFollowsAReplacement(t *testing.T) {
	t.Parallel()
	for _, service := range []string{"FEDEX_GROUND", "FEDEX_2_DAY"} {
		set, c := startFedExTracking(t)
		require.Equal(t, &carrier.Search{Replace: true}, c.Capabilities().Search)
		p := carrier.Purchase{Reference: "REF1", Shipment: plain("fedex")}
		p.Shipment.Service, p.Shipment.ShipDate = service, time.Now().AddDate(0, 0, 6).Format(time.DateOnly)
		search := func() []carrier.Label {
			labels, err := c.Search(t.Context(), carrier.Query{Reference: p.Reference, Since: time.Now(), Shipment: p.Shipment})
			require.NoError(t, err)
			return labels
		}
		shown := func(l carrier.Label, voided bool) carrier.Label {
			return carrier.Label{
				ID: l.ID, TrackingNo: l.TrackingNo, Reference: "REF1", Service: service,
				Cost: carrier.Money{Currency: "USD"}, CostUnknown: true, Voided: voided,
				ShipTo: &carrier.Address{City: "Springfield", State: "IL", Country: "US"},
			}
		}
		require.Empty(t, search())
		first := bought(t, c.Buy(t.Context(), p))
		require.Equal(t, []carrier.Label{shown(first, false)}, search())
		require.Equal(t, carrier.Voided, c.Void(t.Context(), carrier.VoidRequest{LabelID: first.ID}).State)
		second := bought(t, c.Buy(t.Context(), p))
		require.Equal(t, []carrier.Label{shown(first, true), shown(second, false)}, search())
		require.NoError(t, set.Sim.SetFaults(simulator.Faults{SearchMiss: 1}))
		require.Empty(t, search())
	}
}

func TestFedExTrackingFailuresSparePurchases(t *testing.T) {
	t.Parallel()
	set, c := startFedExTracking(t)
	q := carrier.Query{Reference: bought(t, set.Buy(t.Context(), "fedex", plain("fedex"))).Reference}
	fails := func() {
		_, err := c.Search(t.Context(), q)
		require.Error(t, err)
		require.NotErrorAs(t, err, new(*carrier.AccountError))
		require.NotErrorIs(t, err, carrier.ErrInconclusive)
		set.Exchanges()
		bought(t, set.Buy(t.Context(), "fedex", plain("fedex")))
		require.Len(t, set.Exchanges(), 1, "the purchase keeps its token")
	}
	set.WriteSecret(t, "wrong")
	fails()
	set.WriteSecret(t, accounts.Secret)
	labels, err := c.Search(t.Context(), q)
	require.NoError(t, err, "the rotated secret is read")
	require.Len(t, labels, 1)

	require.NoError(t, set.Sim.SetFaults(simulator.Faults{SearchRefused: true}))
	fails()
	set.Respond("/track/", http.StatusUnauthorized, nil)
	fails()
}

func TestFedExProjectsAreSeparate(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, fedexAccount, "012345670, COMMON, class: blind, tracking_secret_file: secret, "+
		"options: {client_id: track, tracking_client_id: id")
	require.Equal(t, carrier.BadCredentials, set.Buy(t.Context(), "fedex", plain("fedex")).AccountFault)
	_, err := set.Adapter("fedex").(carrier.Searcher).Search(t.Context(), carrier.Query{Reference: "REF1"})
	require.ErrorContains(t, err, "FORBIDDEN.ERROR")
}

func TestFedExTrackingSettings(t *testing.T) {
	t.Parallel()
	load := func(settings string) (*catalog.Catalog, error) {
		path := filepath.Join(t.TempDir(), "carriers.yaml")
		text := "carriers: [{name: a, base_url: 'http://localhost', account: 012345670, currency: USD, class: blind, secret_env: SET, " + settings + "}]"
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		return catalog.Load(path, func(name string) string { return map[string]string{"SET": "hunter2"}[name] })
	}
	const tracking = "kind: fedex, options: {client_id: id, tracking_client_id: track}"
	for settings, want := range map[string]string{
		tracking:                                                           "tracking needs both",
		tracking + ", tracking_secret: hunter2":                            "tracking_secret: is not allowed",
		tracking + ", tracking_secret_env: UNSET":                          "tracking_secret_env: the environment variable UNSET is not set",
		tracking + ", tracking_secret_file: none":                          "tracking_secret_file: open",
		"kind: fedex, options: {client_id: id}, tracking_secret_env: SET":  "tracking needs both",
		"kind: fedex, options: {client_id: id, replace_lost_labels: true}": "replace_lost_labels needs tracking credentials",
		"kind: sim, tracking_secret_env: SET":                              "sim has no separate tracking credentials",
	} {
		_, err := load(settings)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "hunter2")
	}
	for settings, want := range map[string]*carrier.Search{
		tracking + ", tracking_secret_env: SET": {}, "kind: fedex, options: {client_id: id}": nil,
	} {
		loaded, err := load(settings)
		require.NoError(t, err)
		c, _ := loaded.Carrier("a")
		require.Equal(t, want, c.Capabilities().Search)
		if want == nil {
			_, err = c.(carrier.Searcher).Search(t.Context(), carrier.Query{})
			require.ErrorIs(t, err, carrier.ErrNoLookup)
		}
	}
}

func TestFedExRecordedTracking(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ file, reference, want string }{
		{"next/fedex/track-ground.json", "REF-1", "738400000002"},
		{"next/fedex/track-ground.json", "REF-2", ""},
		{"next/fedex/track-two-results.json", "REF-2", "776000000001"},
	} {
		set, c := startFedExTracking(t)
		set.Respond("/track/", http.StatusOK, vendorFile(t, tt.file))
		labels, err := c.Search(t.Context(), carrier.Query{Reference: tt.reference})
		if tt.want == "" {
			require.NoError(t, err)
			require.Empty(t, labels)
			continue
		}
		require.ErrorIs(t, err, carrier.ErrInconclusive, "the parcel was delivered")
		require.Len(t, labels, 1)
		require.Equal(t, tt.want, labels[0].TrackingNo)
	}
}

func TestFedExTrackingSchema(t *testing.T) {
	t.Parallel()
	s := loadSpec(t, "next/fedex/track-api.json")
	set, c := startFedExTracking(t)
	label := bought(t, set.Buy(t.Context(), "fedex", plain("fedex")))
	_, err := c.Search(t.Context(), carrier.Query{Reference: label.Reference})
	require.NoError(t, err)
	s.at(s.root, "components", "schemas", "ReferenceInformation", "properties")["shipDateEnd"] = node{} // only in the example
	const route = "/track/v1/referencenumbers"
	var requests [][]byte
	for _, e := range set.Exchanges() {
		if strings.HasSuffix(e.Path, route) {
			requests = append(requests, e.Request)
			require.NoError(t, s.validate(t, e.Request, route, e.Method, "requestBody"))
			require.NoError(t, s.validate(t, e.Response, route, e.Method, "responses", "200"))
		}
	}
	require.Len(t, requests, 2)
	require.Equal(t, 2, bytes.Count(bytes.Join(requests, nil), []byte(`"accountNumber":"012345670"`)))
}
