package conformance

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/sim/simserver"
	"waybill/test/accounts"
)

func TestOutageFailsQuotesAndRejectsNothing(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		for _, faults := range []simserver.Faults{
			{Rules: []simserver.Rule{{Fault: simserver.UpstreamOutage}}},
			{Rules: []simserver.Rule{{Fault: simserver.UnexplainedOutage}}},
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

func TestMessageTellsAnOutageFromARefusal(t *testing.T) {
	t.Parallel()
	outage, refusal := carrier.Result{Outcome: carrier.NotBought}, carrier.Result{Outcome: carrier.Rejected}
	either := carrier.Result{Outcome: carrier.NotBought, AboutOrder: true}
	for _, tt := range []struct {
		kind, path string
		status     int
		body       string
	}{
		{"easypost", "/buy", 422, `{"error": {"code": "SHIPMENT.POSTAGE.FAILURE", "message": %q}}`},
		{"easypost", "/shipments", 422, `{"error": {"code": "SHIPMENT.RATES.UNAVAILABLE", "message": %q}}`},
		{"shipengine", "/labels/shipment", 400, `{"errors": [{"error_code": "no_rates_returned", "message": %q}]}`},
		{"shipengine", "/shipments", 400, `{"errors": [{"error_code": "no_rates_returned", "message": %q}]}`},
		{"shipengine", "/shipments", 200, `{"has_errors": true, "shipments": [{"errors": [%q]}]}`},
		{"easyship", "/shipments", 202, `{"shipment": {"easyship_shipment_id": "ES1", "label_state": "not_created"}, "meta": {"errors": [%q]}}`},
	} {
		set := accounts.Start(t)
		for message, want := range map[string]carrier.Result{
			"USPS is not responding.":                            outage,
			"Address not found: the request timed out.":          outage,
			"The system is temporarily unavailable.":             outage,
			"Unable to complete the request.":                    either,
			"General Failure.":                                   either,
			"Invalid response from the address service.":         either,
			"Service currently unavailable to this destination.": either,
			"Shipment cannot weigh less than 16oz":               refusal, // https://docs.easypost.com/docs/shipments/messages
			"Invalid destination ZIP code.":                      refusal,
			"The weight exceeds the maximum.":                    refusal,
		} {
			set.Intercept(func(r *http.Request) (int, []byte) {
				if r.Method != http.MethodPost || !strings.Contains(r.URL.Path, tt.path) {
					return 0, nil
				}
				return tt.status, fmt.Appendf(nil, tt.body, message)
			})
			r := set.Buy(t.Context(), tt.kind, plain(tt.kind))
			require.Equal(t, want, carrier.Result{Outcome: r.Outcome, AboutOrder: r.AboutOrder}, tt.body, message)
		}
	}
}
