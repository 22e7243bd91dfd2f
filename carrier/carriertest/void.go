package carriertest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// buyForVoid buys a label whose next void gets the fault. It returns the purchase and the request for that void.
func (b Bench) buyForVoid(t *testing.T, f Fault) (carrier.Purchase, carrier.VoidRequest) {
	t.Helper()
	if b.FailVoid == nil || !b.Carrier.Capabilities().Void {
		t.Skip("the bench cannot fail a void")
	}
	p := b.purchase("1")
	r := b.buy(t.Context(), p)
	requireBought(t, r)
	b.FailVoid(f)
	return p, voidOf(r)
}

func (b Bench) requireVoid(t *testing.T, request carrier.VoidRequest, want carrier.VoidState) carrier.VoidResult {
	t.Helper()
	v := b.Carrier.Void(t.Context(), request)
	require.Equal(t, want, v.State, "%s: %s", v.Code, v.Message)
	return v
}

func voidsLater(t *testing.T, b Bench) {
	p, request := b.buyForVoid(t, UpstreamOutage)
	require.Empty(t, b.requireVoid(t, request, carrier.VoidUnknown).AccountFault)
	require.NotEmpty(t, b.Handover.Pieces(p.Reference))

	require.NotEqual(t, carrier.CodeNothingToRefund, b.requireVoid(t, request, carrier.Voided).Code)
	require.Empty(t, b.Handover.Pieces(p.Reference))
}

func refusesVoid(t *testing.T, b Bench) {
	p, request := b.buyForVoid(t, Refuse)
	require.NotEmpty(t, b.requireVoid(t, request, carrier.VoidRefused).Code)
	require.NotEmpty(t, b.Handover.Pieces(p.Reference))

	// An operator can repeat a refused void, so the refusal must not be replayed for its key.
	b.requireVoid(t, request, carrier.Voided)
}

func voidsWithoutRefund(t *testing.T, b Bench) {
	p, request := b.buyForVoid(t, NothingToRefund)
	trackingNo := b.Charges(p.Reference)[0].TrackingNo
	for range 2 {
		v := b.requireVoid(t, request, carrier.Voided)
		require.Equal(t, b.ReportsNothingToRefund, v.Code == carrier.CodeNothingToRefund, v.Code)
	}
	if b.ReportsNothingToRefund {
		b.Handover.Scan(trackingNo)
		request.CarrierKey += ":again"
		b.requireVoid(t, request, carrier.VoidRefused)
	}
}
