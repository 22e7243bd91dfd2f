package ups

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/adapterinput"
)

func TestARefusedSearchIsNotAnOutage(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		token, search int
		refused       bool
	}{
		"WrongSecret": {http.StatusUnauthorized, 0, true},
		"NotLicensed": {http.StatusOK, http.StatusForbidden, true},
		"Outage":      {http.StatusOK, http.StatusServiceUnavailable, false},
		"Throttled":   {http.StatusOK, http.StatusTooManyRequests, false},
		"NoToken":     {http.StatusServiceUnavailable, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				status, body := tt.search, `{}`
				if strings.HasSuffix(r.URL.Path, "/oauth/token") {
					status, body = tt.token, `{"access_token": "t", "token_type": "Bearer", "expires_in": "3599"}`
				}
				w.Header().Set("Content-Type", "application/json")
				w.WriteHeader(status)
				_, _ = io.WriteString(w, body)
			}))
			t.Cleanup(server.Close)
			a := adapterinput.Open(t, New, Config{Name: "ups", BaseURL: server.URL, Account: "A1B2C3", Currency: "USD", ClientID: "id", ClientSecret: "secret"})

			_, err := a.Search(t.Context(), carrier.Query{Reference: "REF1"})
			require.Error(t, err)
			require.Equal(t, tt.refused, errors.Is(err, carrier.ErrSearchRefused), err)
			require.Equal(t, tt.search == http.StatusTooManyRequests, errors.Is(err, carrier.ErrSearchThrottled), err)
			require.NotErrorAs(t, err, new(*carrier.AccountError))
		})
	}
}

func TestALabelWhoseRecipientCannotBeReadIsNoMiss(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case strings.HasSuffix(r.URL.Path, "/oauth/token"):
			_, _ = io.WriteString(w, `{"access_token": "t", "token_type": "Bearer", "expires_in": "3599"}`)
		case strings.HasSuffix(r.URL.Path, "/recovery"):
			_, _ = io.WriteString(w, `{"LabelRecoveryResponse": {"LabelResults": {"TrackingNumber": "1ZA1B2C30300000018"}}}`)
		default:
			w.WriteHeader(http.StatusTooManyRequests)
		}
	}))
	t.Cleanup(server.Close)
	a := adapterinput.Open(t, New, Config{Name: "ups", BaseURL: server.URL, Account: "A1B2C3", Currency: "USD", ClientID: "id", ClientSecret: "secret"})

	labels, err := a.Search(t.Context(), carrier.Query{Reference: "REF1", Shipment: carrier.Shipment{ShipTo: carrier.Address{Country: "US"}}})
	require.Empty(t, labels)
	require.ErrorIs(t, err, carrier.ErrRecipientUnknown)
}
