package main

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
)

func TestPackerRepeatsOnlyWhenAsked(t *testing.T) {
	t.Parallel()
	responses := []struct {
		status     int
		retryAfter []string
	}{
		{http.StatusAccepted, nil},
		{http.StatusServiceUnavailable, []string{"0"}},
		{http.StatusConflict, []string{"0"}},
		{http.StatusOK, nil},
		{http.StatusUnprocessableEntity, nil},
	}
	var served atomic.Int64
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		response := responses[served.Add(1)-1]
		w.Header()["Retry-After"] = response.retryAfter
		w.WriteHeader(response.status)
	}))
	defer api.Close()
	p := packers{stack: &stack{api: &program{&daemon.Program{URL: api.URL}}}, client: api.Client()}
	var order parcel
	_, err := p.await(t.Context(), &order, http.MethodGet, "/", nil)
	require.NoError(t, err)
	require.Equal(t, 3, order.retries)
	_, err = p.await(t.Context(), &order, http.MethodGet, "/", nil)
	require.ErrorContains(t, err, "422")
}
