package carrierhttp

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/oauth2"

	"waybill/carrier"
)

// tokenStand is a carrier whose tokens are numbers. Its route /closed refuses all of them.
type tokenStand struct {
	*Tokens

	file                      string
	requests, revoked, status atomic.Int64
	retryAfter, elapsed       atomic.Int64
}

func newTokenStand(t *testing.T) *tokenStand {
	t.Helper()
	s := &tokenStand{file: filepath.Join(t.TempDir(), "secret")}
	s.status.Store(http.StatusOK)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", JSON)
		token, _ := strconv.ParseInt(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "), 10, 64)
		if r.URL.Path == "/token" {
			w.Header().Set("Retry-After", strconv.FormatInt(s.retryAfter.Load(), 10))
			w.WriteHeader(int(s.status.Load()))
			_, _ = fmt.Fprintf(w, `{"access_token": "%d", "expires_in": 3600}`, s.requests.Add(1))
		} else if r.URL.Path == "/closed" || token <= s.revoked.Load() {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	t.Cleanup(server.Close)
	c, err := New(Config{BaseURL: server.URL, Secret: "first", SecretFile: s.file})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	s.Tokens = NewTokens(c, "token", "id", oauth2.AuthStyleInParams)
	s.Now = func() time.Time { return time.Unix(s.elapsed.Load(), 0) }
	return s
}

// call uses the API "purchases" as a purchase does, and any other through Do.
func (s *tokenStand) call(t *testing.T, api string) Answer {
	t.Helper()
	if api != "purchases" {
		answer, _ := s.Do(t.Context(), http.MethodGet, nil, api)
		return answer
	}
	token, err := s.Token(t.Context())
	require.NoError(t, err)
	req := s.client.Request(t.Context(), http.MethodGet, api)
	Bearer(req, token)
	answer, err := s.client.Do(req)
	require.NoError(t, err)
	return s.Observe(token, answer)
}

func TestFailedFetchesBackOff(t *testing.T) {
	t.Parallel()
	for status, want := range map[int64][]int64{
		http.StatusUnauthorized:       {0, 1, 3, 7, 15, 31, 63, 123, 183},
		http.StatusServiceUnavailable: {0, 1, 3, 7, 15, 25, 35, 45, 55},
	} {
		s := newTokenStand(t)
		s.status.Store(status)
		var fetchedAt []int64
		for second := range want[len(want)-1] + 1 {
			s.elapsed.Store(second)
			before := s.requests.Load()
			_, err := s.Token(t.Context())
			require.ErrorIs(t, err, errNoToken)
			require.Equal(t, status == http.StatusUnauthorized, Blocked(err).AccountFault == carrier.BadCredentials)
			if s.requests.Load() > before {
				fetchedAt = append(fetchedAt, second)
			}
		}
		require.Equal(t, want, fetchedAt)
		s.status.Store(http.StatusOK)
		s.elapsed.Store(243)
		require.Equal(t, http.StatusOK, s.call(t, "purchases").Status)
	}
}

func TestTokenRetryAfterIsHonouredWithinABound(t *testing.T) {
	t.Parallel()
	for asked, waited := range map[int64]int64{600: 600, 86_400: 900} {
		s := newTokenStand(t)
		s.status.Store(http.StatusTooManyRequests)
		s.retryAfter.Store(asked)
		_, _ = s.Token(t.Context())
		s.status.Store(http.StatusOK)
		s.elapsed.Store(waited - 1)
		_, err := s.Token(t.Context())
		refusal, ok := errors.AsType[*carrier.AccountError](err)
		require.True(t, ok)
		require.Equal(t, time.Second, refusal.RetryAfter)
		s.elapsed.Store(waited)
		require.Equal(t, http.StatusOK, s.call(t, "purchases").Status)
	}
}

func TestRotationAndProbeDoNotWait(t *testing.T) {
	t.Parallel()
	s := newTokenStand(t)
	s.status.Store(http.StatusUnauthorized)
	_, _ = s.Token(t.Context())
	require.Error(t, s.Probe(t.Context()))
	require.EqualValues(t, 2, s.requests.Load())
	s.status.Store(http.StatusOK)
	require.NoError(t, os.WriteFile(s.file, []byte("second"), 0o600))
	require.Equal(t, http.StatusOK, s.call(t, "purchases").Status)
}

func TestAClosedAPIDoesNotCostThePurchaseToken(t *testing.T) {
	t.Parallel()
	s := newTokenStand(t)
	for range 10 {
		require.ErrorIs(t, s.call(t, "closed").RatesError(carrier.Shipment{}), carrier.ErrNoRates)
		require.Equal(t, http.StatusOK, s.call(t, "purchases").Status)
		s.elapsed.Add(100)
	}
	require.Empty(t, s.call(t, "closed").Fault(), "credentials that buy labels are good")
	require.EqualValues(t, 1, s.requests.Load())

	s.status.Store(http.StatusServiceUnavailable)
	for range 30 {
		s.call(t, "closed")
	}
	require.Equal(t, http.StatusOK, s.call(t, "purchases").Status, "a failed renewal keeps the token")
	require.EqualValues(t, 2, s.requests.Load())
}

func TestRefusedTokensAreRenewedSparingly(t *testing.T) {
	t.Parallel()
	for _, api := range []string{"purchases", "rates"} {
		s := newTokenStand(t)
		s.revoked.Store(1000)
		for range 30 {
			require.Equal(t, carrier.BadCredentials, s.call(t, api).Fault())
		}
		require.EqualValues(t, 3, s.requests.Load())
		s.revoked.Store(3)
		s.elapsed.Add(1)
		require.Equal(t, http.StatusOK, s.call(t, api).Status)
	}
}

func TestRevokedTokensAreReplacedAtOnce(t *testing.T) {
	t.Parallel()
	for _, api := range []string{"purchases", "rates"} {
		s := newTokenStand(t)
		for range 3 {
			require.Equal(t, http.StatusOK, s.call(t, api).Status)
			s.revoked.Store(s.requests.Load())
			require.True(t, s.call(t, api).StaleToken)
		}
	}
}
