package conformance

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/simulator"
	"waybill/test/accounts"
)

func TestOutageFailsQuotesAndRejectsNothing(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		for _, faults := range []simulator.Faults{
			{Rules: []simulator.Rule{{Fault: simulator.UpstreamOutage}}},
			{Rules: []simulator.Rule{{Fault: simulator.UnexplainedOutage}}},
			{Unavailable: true},
		} {
			require.NoError(t, set.Sim.SetFaults(faults))
			require.NotEqual(t, carrier.Rejected, set.Buy(t.Context(), kind, plain(kind)).Outcome, faults.Rules)
			_, err := set.Adapter(kind).Rates(t.Context(), plain(kind))
			require.Error(t, err, faults.Rules)
			require.NotErrorIs(t, err, carrier.ErrNoRates)
			var response interface{ HTTPStatus() int }
			if errors.As(err, &response) {
				require.GreaterOrEqual(t, response.HTTPStatus(), http.StatusInternalServerError, err)
			}
		}
		require.Empty(t, set.Sim.Entries())
	})
}

func TestOutageUnderTheCodeOfARefusalIsUnknown(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	for _, kind := range []string{"usps", "ups", "fedex", "easypost", "shipengine", "easyship"} {
		body := strings.Replace(refusals[kind].body, "Müller is too short", "Service unavailable", 1)
		set.Intercept(func(r *http.Request) (int, []byte) {
			if r.Method != http.MethodPost || !strings.Contains(r.URL.Path, purchasePaths[kind]) {
				return 0, nil
			}
			return http.StatusBadRequest, []byte(body)
		})
		s := plain(kind)
		s.ShipTo.Company = "Acme Service" // Redaction removes a word of the message.
		require.Equal(t, carrier.Unknown, set.Buy(t.Context(), kind, s).Outcome, kind)
		require.Nil(t, set.Buy(t.Context(), kind, plain(kind)).Unreadable, kind)
		s.References[0] = "SERVICE UNAVAILABLE"
		require.Equal(t, carrier.Rejected, set.Buy(t.Context(), kind, s).Outcome, "%s has echoed the order", kind)
	}
}
