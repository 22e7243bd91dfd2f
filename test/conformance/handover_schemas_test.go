package conformance

import (
	"cmp"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/simulator"
	"waybill/test/accounts"
)

// handoverTraffic quotes, buys, finds, fetches, manifests, tracks and voids multi-piece shipments with every option.
func handoverTraffic(t *testing.T, kind string) []accounts.Exchange {
	t.Helper()
	set, _ := startFedExTracking(t)
	c := set.Adapter(kind)
	shipments := []carrier.Shipment{inPieces(kind, 3), inPieces(kind, carrier.MaxPieces)}
	for _, o := range options {
		s, _ := o.normalized(set, kind)
		if s = carriertest.InPieces(s, 2); len(c.Check(s)) == 0 {
			shipments = append(shipments, s)
		}
	}
	for i, s := range shipments {
		_, err := c.Rates(t.Context(), s)
		require.NoError(t, err)
		label := bought(t, set.Buy(t.Context(), kind, s))
		query, parcels := carrier.Query{Reference: label.Reference, Shipment: s}, parcelsOf(label)
		_, _ = c.Find(t.Context(), query)
		if searcher, ok := c.(carrier.Searcher); ok {
			_, err := searcher.Search(t.Context(), query)
			require.NoError(t, err)
		}
		if m, ok := c.(carrier.Manifester); ok && i < 2 {
			require.NoError(t, set.Sim.SetFaults(simulator.Faults{ManifestRules: []simulator.Rule{{Fault: simulator.Pending, Count: 1}}[:i]}))
			request := carrier.ManifestRequest{Shipment: s, Parcels: parcels}
			require.Equal(t, carrier.ManifestNotCreated, m.FindManifest(t.Context(), request).Outcome)
			request.RemoteID = m.Manifest(t.Context(), request).RemoteID
			require.Equal(t, carrier.ManifestCreated, m.FindManifest(t.Context(), request).Outcome)
			m.Manifest(t.Context(), request) // A second request is refused.
		}
		require.NoError(t, set.Sim.Scan(label.TrackingNo))
		for _, parcel := range append(parcels[:2], carrier.ParcelRef{LabelID: "se-0", TrackingNo: "1Z0000000000000000"}) {
			_, err := c.(carrier.Tracker).Track(t.Context(), []carrier.ParcelRef{parcel})
			require.NoError(t, err)
		}
		require.Equal(t, carrier.Voided, c.Void(t.Context(), carrier.VoidRequest{LabelID: label.ID}).State)
	}
	return set.Exchanges()
}

func TestHandoverSchemas(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ file, prefix, operations string }{
		{upsShipping, "/ups/api", "POST /shipments/{version}/ship, POST /labels/{version}/recovery"},
		{"ups/Rating.yaml", "/ups/api", "POST /rating/{version}/{requestoption}"},
		{"next/ups/Tracking.yaml", "/ups/api", "GET /track/v1/details/{inquiryNumber}"},
		{"fedex/ship-api.json", "/fedex", "POST /ship/v1/shipments"},
		{"fedex/rate-api.json", "/fedex", "POST /rate/v1/rates/quotes"},
		{"next/fedex/ground-close-api.json", "/fedex", "PUT /ship/v1/endofday/, POST /ship/v1/endofday/"},
		{"next/fedex/track-api.json", "/fedex", "POST /track/v1/trackingnumbers"},
		{
			"shipengine/openapi.yaml", "/shipengine", "POST /v1/shipments, POST /v1/rates, POST /v1/manifests, GET /v1/manifests, " +
				"GET /v1/manifests/requests/{manifest_request_id}, GET /v1/labels/{label_id}/track, GET /v1/tracking",
		},
	} {
		t.Run(tt.file, func(t *testing.T) {
			t.Parallel()
			s, seen, violations := loadSpec(t, tt.file), map[string]int{}, map[string]error{}
			for _, e := range handoverTraffic(t, path.Base(path.Dir(tt.file))) {
				// TestFedExSearch covers the search by reference, whose schema and example disagree.
				if route := s.route(e.Method, strings.TrimPrefix(e.Path, tt.prefix)); route != "" && !strings.HasSuffix(route, "referencenumbers") {
					operation := e.Method + " " + route
					seen[operation]++
					violations[operation] = cmp.Or(violations[operation], s.validateExchange(t, route, e))
				}
			}
			for operation, err := range violations {
				require.NoError(t, err, operation)
			}
			for operation := range strings.SplitSeq(tt.operations, ", ") {
				require.Contains(t, seen, operation)
			}
			t.Log(seen)
		})
	}
}

// validateExchange checks a request's parameters and body, and the simulator's response.
func (s *spec) validateExchange(t *testing.T, route string, e accounts.Exchange) error {
	t.Helper()
	parameters, _ := s.at(s.root, "paths", route, strings.ToLower(e.Method))["parameters"].([]any)
	for name := range e.Query {
		if !slices.ContainsFunc(parameters, func(p any) bool { return s.at(p)["name"] == name }) {
			return fmt.Errorf("the query parameter %s is not declared", name)
		}
	}
	for _, parameter := range parameters {
		p := s.at(parameter)
		if name, _ := p["name"].(string); p["required"] == true && p["in"] == "header" && e.Header.Get(name) == "" {
			return fmt.Errorf("the header %s is missing", name)
		}
	}
	if len(e.Request) > 0 && e.Method != http.MethodGet {
		if err := s.validate(t, e.Request, route, e.Method, "requestBody"); err != nil {
			return fmt.Errorf("request: %w", err)
		}
	}
	return s.validate(t, e.Response, route, e.Method, "responses", strconv.Itoa(e.Status))
}
