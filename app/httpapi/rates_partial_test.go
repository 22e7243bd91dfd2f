package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

// UPS is asked for all services, and then for Ground Saver (93).
func TestAQuoteKeepsItsRatesIfItsSecondRequestFails(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		general       string
		status        int
		message, code string
	}{
		"Throttled":      {"93", 429, "Too many requests", "throttled"},
		"Contradicted":   {"93", 400, "The service is invalid.", "carrier_error"},
		"Missing":        {"03", 503, "Try later", "carrier_error"},
		"NotOffered":     {"03", 400, "The service is invalid.", ""},
		"NotOnThisRoute": {"03", 400, "The requested service is unavailable between the selected locations.", ""},
		"Replaced":       {"93", 0, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.useAccounts(t).Intercept(func(r *http.Request) (int, []byte) {
				switch {
				case strings.Contains(r.URL.Path, "/Shop"):
					return http.StatusOK, fmt.Appendf(nil, `{"RateResponse": {"RatedShipment": [
						{"Service": {"Code": %q}, "TotalCharges": {"CurrencyCode": "USD", "MonetaryValue": "0.07"}}]}}`, tt.general)
				case strings.Contains(r.URL.Path, "/Rate"):
					return tt.status, fmt.Appendf(nil, `{"response": {"errors": [{"code": "111100", "message": %q}]}}`, tt.message)
				}
				return 0, nil
			})
			got := gjson.Parse(b.do(t, http.MethodPost, "/v1/rates", `{"carriers": ["ups"], `+domesticShipment+`}`, asJSON).body)
			require.Equal(t, `["`+tt.general+`"]`, got.Get("rates.#.service").Raw, got.Raw)
			require.Equal(t, tt.status != 0, got.Get("rates.0.cost_cents").Int() == 7)
			require.Equal(t, tt.code, got.Get("errors.0.code").Str)
			require.Equal(t, tt.code != "", strings.Contains(got.Get("errors.0.detail").Str, "service 93"))
		})
	}
}
