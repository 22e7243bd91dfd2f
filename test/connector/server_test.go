package connector

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

const order = `{"reference": "REF1", "service": "usps_ground_advantage", "weight_g": 450, "label_format": "zpl",
	"ship_from": {"name": "Dock", "street1": "5 Mill Lane", "city": "Boston", "state": "MA", "postal_code": "02134", "country": "US"},
	"ship_to": {"name": "Ada Jones", "street1": "12 Elm Street", "city": "Portland", "state": "OR", "postal_code": "97205", "country": "US"}}`

// send writes a purchase to a new connection.
func (r *chain) send(t *testing.T, token, body string, headerLines ...string) *net.TCPConn {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", r.addr)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	_, err = fmt.Fprintf(conn, "POST /labels HTTP/1.1\r\nAuthorization: Bearer %s\r\n%sContent-Length: %d\r\n\r\n%s",
		token, strings.Join(headerLines, ""), len(body), body)
	require.NoError(t, err)
	return conn.(*net.TCPConn)
}

// receive returns the response's status and body.
func receive(t *testing.T, conn net.Conn) string {
	t.Helper()
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	defer func() { require.NoError(t, response.Body.Close()) }()
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return fmt.Sprint(response.StatusCode, " ", strings.TrimSpace(string(body)))
}

func TestBadRequestSellsNothing(t *testing.T) {
	t.Parallel()
	r := start(t)
	for _, token := range []string{"", "wrong", "é", secret + "x"} {
		require.Equal(t, `401 {"outcome": "not_bought", "code": "wrong_secret"}`, receive(t, r.send(t, token, order)))
	}
	require.Equal(t, `502 {"code": "JSONDecodeError"}`, receive(t, r.send(t, secret, order[:len(order)-1])))
	require.Empty(t, r.sim.Entries())
}

// Once Waybill has given a call up, it may look the order up and buy it again.
func TestPurchaseIsNotSentAfterItsDeadline(t *testing.T) {
	t.Parallel()
	r := start(t)
	late := r.send(t, secret, order, "Waybill-Deadline: 1700000000.000\r\n")
	require.Equal(t, `503 {"outcome": "not_bought", "code": "deadline_passed"}`, receive(t, late))
	require.Empty(t, r.sim.Entries())
	require.Regexp(t, "^201 ", receive(t, r.send(t, secret, order, "Waybill-Deadline: 99999999999.000\r\n")))
}

// The carrier responds to no purchase until all have arrived, so the connector must serve them concurrently.
func TestConcurrentPurchases(t *testing.T) {
	t.Parallel()
	const purchases = 100
	r, all := start(t), make(chan struct{})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var arrived atomic.Int32
	r.before(func(_ http.ResponseWriter, req *http.Request) bool {
		if !isPurchase(req) {
			return false
		}
		if arrived.Add(1) == purchases {
			close(all)
		}
		select {
		case <-all:
		case <-ctx.Done():
		}
		return false
	})
	results := make([]carrier.Result, purchases)
	var group sync.WaitGroup
	for i := range results {
		group.Go(func() { results[i] = r.account.Buy(ctx, newPurchase()) })
	}
	group.Wait()
	for _, result := range results {
		require.Equal(t, carrier.Bought, result.Outcome, "%s: %s", result.Code, result.Message)
		require.EqualValues(t, 645, result.Label.Cost.Cents)
	}
	require.Len(t, r.sim.Entries(), purchases)
}

func TestStopFinishesPurchasesInFlight(t *testing.T) {
	t.Parallel()
	r := start(t)
	var stopping sync.WaitGroup
	defer stopping.Wait()
	r.before(func(_ http.ResponseWriter, req *http.Request) bool {
		if !isPurchase(req) {
			return false
		}
		stopping.Go(func() { r.process.Stop(syscall.SIGTERM) })
		// The carrier responds only when the connector has stopped listening.
		for tick := time.Tick(10 * time.Millisecond); ; <-tick {
			conn, err := new(net.Dialer).DialContext(req.Context(), "tcp", r.addr)
			if err != nil {
				return false
			}
			_ = conn.Close()
		}
	})
	require.Equal(t, carrier.Bought, r.account.Buy(t.Context(), newPurchase()).Outcome)
}
