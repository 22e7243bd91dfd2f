package ups_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/carrier/ups"
	"waybill/simulator"
	"waybill/test/adapterinput"
	"waybill/test/simbench"
)

func newBench(t *testing.T) carriertest.Bench {
	t.Helper()
	cfg := simbench.Config{Mode: simulator.Lookup, Secret: "secret", Now: time.Now, Purchase: simbench.PostTo("/ups/api/shipments/v2409/ship")}
	shipment := simbench.Shipment("03")
	shipment.Format = carrier.ZPL // converting images is slow under the race detector
	return simbench.New(t, cfg, shipment, func(baseURL string) carrier.Carrier {
		return adapterinput.Open(t, ups.New, ups.Config{Name: "ups", BaseURL: baseURL + "/ups", Account: "A12345", Currency: "USD", ClientID: "id", ClientSecret: "secret"})
	})
}

func TestConformance(t *testing.T) {
	t.Parallel()
	carriertest.Run(t, newBench)
}

func TestLookupProvesAbsenceOnlyByNotFound(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	c, p := b.Carrier.(*ups.Adapter).WithLookup(), carrier.Purchase{Reference: "REF1", Shipment: b.Shipment}
	find := func(since time.Time) ([]carrier.Label, error) {
		return c.Find(t.Context(), carrier.Query{Reference: "REF1", Since: since})
	}
	found, err := find(time.Now())
	require.NoError(t, err)
	require.Empty(t, found)
	_, err = find(time.Now().AddDate(0, 0, -31))
	require.ErrorContains(t, err, "30 days")
	require.ErrorIs(t, err, carrier.ErrInconclusive)

	bought := c.Buy(t.Context(), p).Label
	found, err = find(time.Now())
	require.NoError(t, err)
	require.Equal(t, []carrier.Label{{
		ID: bought.ID, TrackingNo: bought.TrackingNo, Reference: "REF1", Cost: carrier.Money{Currency: "USD"}, CostUnknown: true,
		Document: bought.Document,
	}}, found)

	c.Void(t.Context(), carrier.VoidRequest{LabelID: bought.ID})
	found, err = find(time.Now())
	require.NoError(t, err)
	require.Len(t, found, 1)
	require.Equal(t, bought.ID, found[0].ID)
	require.True(t, found[0].Voided)
	c.Buy(t.Context(), p)
	_, err = find(time.Now())
	require.ErrorContains(t, err, "300001")
}

func TestAfterPurchase(t *testing.T) {
	t.Parallel()
	t.Run("Pieces", func(t *testing.T) { t.Parallel(); carriertest.RunPieces(t, newBench) })
	t.Run("Tracking", func(t *testing.T) { t.Parallel(); carriertest.RunTracking(t, newBench) })
}
