package conformance

import (
	"encoding/json/v2"
	"iter"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

// damaged yields the body once for each of its values, with that value set to null.
func damaged(t *testing.T, body []byte) iter.Seq[[]byte] {
	t.Helper()
	var root any
	require.NoError(t, json.Unmarshal(body, &root))
	return func(yield func([]byte) bool) {
		var walk func(value any, set func(any)) bool
		walk = func(value any, set func(any)) bool {
			set(nil)
			variant, err := json.Marshal(root)
			require.NoError(t, err)
			set(value)
			more := yield(variant)
			object, _ := value.(node)
			for _, key := range slices.Sorted(maps.Keys(object)) {
				more = more && walk(object[key], func(v any) { object[key] = v })
			}
			list, _ := value.([]any)
			for i := range list {
				more = more && walk(list[i], func(v any) { list[i] = v })
			}
			return more
		}
		walk(root, func(v any) { root = v })
	}
}

// eachDamage repeats a call with every damaged form of the last JSON response that it got.
func eachDamage(t *testing.T, set *accounts.Set, call func()) {
	t.Helper()
	set.Exchanges()
	call()
	exchanges := slices.DeleteFunc(set.Exchanges(), func(e accounts.Exchange) bool { return !strings.HasPrefix(string(e.Response), "{") })
	last := exchanges[len(exchanges)-1]
	for body := range damaged(t, last.Response) {
		set.Intercept(func(r *http.Request) (int, []byte) {
			if r.URL.Path == last.Path {
				return last.Status, body
			}
			return 0, nil
		})
		call()
	}
	set.Intercept(nil)
}

func TestDamagedResponsesNeverMislead(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"sim", "ups", "fedex", "easypost", "shipengine"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			set, _ := startFedExTracking(t)
			c, p := set.Adapter(kind), carrier.Purchase{Reference: "REF1", Shipment: inPieces(kind, 2)}
			if preparer, ok := c.(carrier.Preparer); ok {
				p.RemoteID = preparer.Prepare(t.Context(), p).RemoteID
			}
			var label carrier.Label
			eachDamage(t, set, func() {
				r := c.Buy(t.Context(), p)
				if label.ID == "" {
					label = bought(t, r)
				}
				if r.Outcome != carrier.Unknown {
					require.Equal(t, carrier.Bought, r.Outcome)
					require.Len(t, r.Label.Pieces, 2)
					require.Equal(t, r.Label.Pieces[0].TrackingNo, r.Label.TrackingNo)
					for _, piece := range label.Pieces {
						require.True(t, slices.ContainsFunc(r.Label.Pieces, func(got carrier.LabelPiece) bool { return got.TrackingNo == piece.TrackingNo }))
					}
					require.True(t, r.Label.CostUnknown || r.Label.Cost.Cents >= label.Cost.Cents, "the price is a piece's")
				}
			})
			if c.Capabilities().Lookup != nil {
				eachDamage(t, set, func() {
					found, err := c.Find(t.Context(), carrier.Query{Reference: p.Reference, RemoteID: p.RemoteID, Shipment: p.Shipment})
					require.True(t, err != nil || len(found) == 1, "a purchased shipment looks unsold")
				})
			}
			require.NoError(t, set.Sim.Scan(label.TrackingNo))
			eachDamage(t, set, func() {
				if scans, err := c.(carrier.Tracker).Track(t.Context(), parcelsOf(label)[:1]); err == nil {
					require.NotEqual(t, carrier.NotScanned, scans[0].State)
				}
			})
			if m, ok := c.(carrier.Manifester); ok {
				request := carrier.ManifestRequest{Shipment: p.Shipment, Parcels: parcelsOf(label)}
				eachDamage(t, set, func() {
					require.Contains(t, []carrier.ManifestOutcome{carrier.ManifestCreated, carrier.ManifestUnknown}, m.Manifest(t.Context(), request).Outcome)
				})
			}
		})
	}
}
