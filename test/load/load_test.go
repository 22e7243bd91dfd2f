package load

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// newLoad makes a load of new orders for an API that answers like this.
func newLoad(t *testing.T, handler http.HandlerFunc) *Load {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	var orders atomic.Int64
	l, err := New(server.URL, func() int64 { return orders.Add(1) })
	require.NoError(t, err)
	return l
}

// closedFor sends so many orders, one after the other.
func closedFor(t *testing.T, l *Load, orders int64) []Shot {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	next := l.Next
	var sent atomic.Int64
	l.Next = func() int64 {
		if sent.Add(1) == orders {
			cancel()
		}
		return next()
	}
	shots, _, err := l.Closed(ctx, time.Hour, 1, "key")
	require.ErrorIs(t, err, context.Canceled)
	require.Len(t, shots, int(orders))
	return shots
}

// TestOpenCountsWhatCallersWait: orders that are due while the service stalls have waited for the stall,
// although the load could not have known better than to send them.
func TestOpenCountsWhatCallersWait(t *testing.T) {
	t.Parallel()
	const stall = 200 * time.Millisecond
	over := make(chan struct{})
	var once sync.Once
	l := newLoad(t, func(w http.ResponseWriter, _ *http.Request) {
		once.Do(func() { time.AfterFunc(stall, func() { close(over) }) })
		<-over
		w.WriteHeader(http.StatusAccepted)
	})
	l.Conns = 2 // Most orders find no free connection: their time runs all the same.
	shots, _, err := l.Open(t.Context(), 2*stall, Source{Key: "key", PerSecond: 100})
	require.NoError(t, err)
	require.Len(t, shots, 40)
	for i, s := range shots {
		require.Equal(t, time.Duration(i)*10*time.Millisecond, s.Meant, "the rate does not depend on the answers")
		require.EqualValues(t, http.StatusAccepted, s.Status)
		require.GreaterOrEqual(t, s.Meant+s.Took, stall-time.Millisecond, "nobody is answered during the stall")
	}
}

// TestIdleConnectionsAreReplaced: the API closes what nobody uses, and an order that is sent in that moment has no answer.
func TestIdleConnectionsAreReplaced(t *testing.T) {
	t.Parallel()
	var clients sync.Map
	l := newLoad(t, func(w http.ResponseWriter, r *http.Request) {
		clients.Store(r.RemoteAddr, true)
		w.WriteHeader(http.StatusAccepted)
	})
	count := func() (n int) {
		clients.Range(func(any, any) bool { n++; return true })
		return n
	}
	closedFor(t, l, 5)
	require.Equal(t, 1, count())
	l.maxIdle = -1 // Each has been idle for longer.
	for _, s := range closedFor(t, l, 5) {
		require.EqualValues(t, http.StatusAccepted, s.Status)
	}
	require.Equal(t, 1+5, count())
}

// TestClosedSendsWhatCallersSend: each order is a key and a body of its own, and a repeat the same again.
func TestClosedSendsWhatCallersSend(t *testing.T) {
	t.Parallel()
	var bodies sync.Map
	l := newLoad(t, func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		before, repeated := bodies.LoadOrStore(r.Header.Get("Idempotency-Key"), string(body))
		switch {
		case err != nil, r.Header.Get("Prefer") != "wait=20", r.Header.Get("Authorization") != "Bearer key":
			w.WriteHeader(http.StatusBadRequest)
		case repeated && before != string(body):
			w.WriteHeader(http.StatusUnprocessableEntity)
		case repeated:
			w.WriteHeader(http.StatusCreated)
		default:
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusAccepted)
		}
	})
	l.Wait = 20 * time.Second
	var sent atomic.Int64
	l.Next = func() int64 { return (sent.Add(1) + 1) / 2 } // each twice
	for i, s := range closedFor(t, l, 6) {
		want := []int16{http.StatusAccepted, http.StatusCreated}[i%2]
		require.Equal(t, want, s.Status)
		require.Equal(t, want == http.StatusAccepted, s.RetryAfter)
		require.EqualValues(t, i/2+1, s.Order)
		require.Positive(t, s.Took)
	}
}

// TestLostAnswers: a connection that ends without a word is no answer, and the next order gets another one.
func TestLostAnswers(t *testing.T) {
	t.Parallel()
	l := newLoad(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.Header.Get("Idempotency-Key"), ":1:1:v1") {
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(http.StatusAccepted)
	})
	shots := closedFor(t, l, 2)
	require.Zero(t, shots[0].Status)
	require.Zero(t, shots[0].Took)
	require.EqualValues(t, http.StatusAccepted, shots[1].Status)
}
