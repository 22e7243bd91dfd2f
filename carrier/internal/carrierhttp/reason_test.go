package carrierhttp

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/oauth2"

	"waybill/carrier"
)

func TestReason(t *testing.T) {
	t.Parallel()
	s := carrier.Shipment{ShipTo: carrier.Address{Name: "Ada Jones", Company: "City Cycles", Street2: "1", Email: "ada@example.org"}}
	for name, tt := range map[string]struct{ body, want string }{
		"FieldResemblesTheAddress": {`[{"field": "to.city", "message": "blank"}, {"field": "street1", "message": "long"}]`, "to.city: blank; street1: long"},
		"FieldIsPersonal":          {`[{"key": "Jones", "value": "unknown"}, {"key": "ada@example.org"}]`, "(redacted): unknown; (redacted)"},
		"UnlistedParts":            {`{"message": "No.", "suggestion": "9 Oak Road", "field_value": "Oak", "request": {"message": "Oak"}}`, "No."},
		"Repeats":                  {`{"message": "No.", "errors": [{"field": "zip", "message": "No."}, {"field": "zip", "message": "No."}]}`, "zip: No."},
		"OnlyAHeading":             {`{"error": {"message": "Bad Request", "errors": []}}`, "Bad Request"},
		"MessageIsAList":           {`{"error": {"message": ["Too heavy", "Too long"]}}`, "Too heavy; Too long"},
		"OtherTypes":               {`{"errors": [null, 7, {"field": 7, "message": true}, "No."]}`, "No."},
		"TooDeep":                  {strings.Repeat("[", 1000) + `"No."` + strings.Repeat("]", 1000), ""},
		"NameAtTheLimit":           {`["` + strings.Repeat("x", 295) + `", "Jones"]`, strings.Repeat("x", 295) + "; (re"},
	} {
		require.Equal(t, tt.want, Reason([]byte(tt.body), s), name)
	}
}

func TestRefusalsQuoteNoCredentials(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", JSON)
		w.WriteHeader(http.StatusUnauthorized)
		//nolint:gosec // G705: this carrier echoes credentials on purpose.
		fmt.Fprintf(w, `{"message": "Refused %s."}`, r.FormValue("client_secret")+r.Header.Get("Authorization")+r.Header.Get("X-Payment-Authorization-Token"))
	}))
	t.Cleanup(server.Close)
	c, err := New(Config{BaseURL: server.URL, Secret: "only letters"})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	require.ErrorContains(t, NewTokens(c, "token", "id", oauth2.AuthStyleInParams).Probe(t.Context()), "Refused (redacted).")
	require.ErrorContains(t, NewTokens(c, "token", "id", oauth2.AuthStyleInHeader).Probe(t.Context()), "Refused Basic (redacted).")

	req := c.Request(t.Context(), http.MethodGet, "labels")
	Bearer(req, "access-token")
	req.Header.Set("X-Payment-Authorization-Token", "payment-token")
	answer, err := c.Do(req)
	require.NoError(t, err)
	require.Equal(t, "Refused Bearer (redacted)(redacted).", answer.Reason(carrier.Shipment{}))
}
