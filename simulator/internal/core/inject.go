package core

import (
	"errors"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"go.uber.org/zap"

	"waybill/simulator/internal/fault"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

const (
	retryAfterSeconds = 1

	// surchargeCents is added by the fault over_price. It exceeds any realistic price limit.
	surchargeCents = 1_000_000
)

// failBeforeCharge applies a fault that precedes the charge, and reports whether there was one.
func (c *Carrier) failBeforeCharge(w http.ResponseWriter, r *http.Request, p Purchase) bool {
	switch p.fault {
	case fault.Refuse:
		p.fail(w, r, Undeliverable)
	case fault.RefuseGeneric:
		p.fail(w, r, Refused)
	case fault.UpstreamOutage:
		p.fail(w, r, Outage)
	case fault.UnexplainedOutage:
		p.fail(w, r, Unrated)
	case fault.OutOfFunds:
		p.fail(w, r, OutOfFunds)
	case fault.AccountRefused:
		p.fail(w, r, AccountRefused)
	case fault.RateLimited:
		w.Header().Set("Retry-After", strconv.Itoa(retryAfterSeconds))
		p.fail(w, r, RateLimited)
	case fault.ErrorBeforeCharge:
		p.fail(w, r, Internal)
	case fault.ResetBeforeCharge:
		reset(w)
	case fault.HangBeforeCharge:
		c.hang(r)
	case fault.ChargeLate:
		delay := milliseconds(c.Injector.Current().LateMS)
		c.late.Go(func() { c.chargeLate(p, delay) })
		p.fail(w, r, TimedOut)
	default:
		return false
	}
	return true
}

func (c *Carrier) chargeLate(p Purchase, delay time.Duration) {
	c.sleep(delay)
	// Another request may have bought the shipment during the delay.
	if _, err := c.charge(p); err != nil && !errors.Is(err, errSold) {
		c.Logger.Error("late charge is not in the ledger", zap.Error(err))
	}
}

// respond writes the label, or applies a fault that follows the charge.
func (c *Carrier) respond(w http.ResponseWriter, r *http.Request, charge ledger.Record, p Purchase) {
	whole := func() []byte { return wire.Encode(p.Dialect.Label(r, charge)) }
	switch p.fault {
	case fault.ErrorAfterCharge:
		p.fail(w, r, Internal)
		return
	case fault.ResetAfterCharge:
		reset(w)
	case fault.HangAfterCharge:
		c.hang(r)
	case fault.Malformed:
		body := whole()
		wire.WriteRaw(w, p.Dialect.Status, len(body)-1, body[:len(body)-1]) // without the closing brace
		return
	case fault.Truncated:
		body := whole()
		wire.WriteRaw(w, p.Dialect.Status, len(body), body[:len(body)/2])
		_ = http.NewResponseController(w).Flush() // Send the first half before aborting.
		panic(http.ErrAbortHandler)
	case fault.WrongReference:
		charge.Reference = "X" + charge.Reference[min(1, len(charge.Reference)):] + "X"
	case fault.NoTracking:
		charge.TrackingNo = ""
	case fault.MissingPieces:
		charge.OtherPieces = charge.OtherPieces[:max(strings.LastIndex(charge.OtherPieces, " "), 0)]
	default: // No fault affects the response.
	}
	wire.Reply(w, p.Dialect.Status, p.Dialect.Label(r, charge))
}

// hang blocks until the client disconnects or the carrier drains, then aborts the response.
func (c *Carrier) hang(r *http.Request) {
	if c.OnHang != nil {
		c.OnHang()
	}
	select {
	case <-r.Context().Done():
	case <-c.draining:
	}
	panic(http.ErrAbortHandler)
}

// reset drops the connection, with a TCP reset if possible.
func reset(w http.ResponseWriter) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler) // HTTP/2: the stream is reset
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = conn.Close()
	panic(http.ErrAbortHandler)
}
