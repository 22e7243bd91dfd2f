package carrierverify

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptrace"
	"sync"
	"time"

	"waybill/carrier"
)

// hangUp closes the sending half of a request's connection while the connector is working on the request.
//
// A server cannot tell that from a client that has gone away. If it responds all the same, the response can still be
// read. The recovery is judged against that response, and a label that the recovery misses can be voided.
type hangUp struct {
	after time.Duration

	mu     sync.Mutex
	conn   interface{ CloseWrite() error }
	timer  *time.Timer
	ended  bool // the response has begun, or the call has returned
	closed bool
}

// buy sends the purchase, and reports whether the connection was closed before the response began.
func (h *hangUp) buy(ctx context.Context, r *run) (carrier.Result, bool) {
	result := r.buy(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(info httptrace.GotConnInfo) {
			h.locked(func() { h.conn, _ = info.Conn.(interface{ CloseWrite() error }) })
		},
		WroteRequest: func(httptrace.WroteRequestInfo) {
			h.locked(func() { h.timer = time.AfterFunc(h.after, h.close) })
		},
		GotFirstResponseByte: h.end,
	}))
	h.end()
	if pool, ok := r.Carrier.(interface{ Close() }); ok {
		pool.Close() // The next request must not take the half-closed connection.
	}
	return result, h.closed
}

// locked calls f unless the call has ended.
func (h *hangUp) locked(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.ended {
		f()
	}
}

func (h *hangUp) close() {
	h.locked(func() { h.closed = h.conn != nil && h.conn.CloseWrite() == nil })
}

func (h *hangUp) end() {
	h.locked(func() {
		if h.ended = true; h.timer != nil {
			h.timer.Stop()
		}
	})
}

// checkDropped buys a second label, loses the response, and recovers the label in each way that has worked so far.
// The first purchase took the given time.
func (c *connectorRun) checkDropped(ctx context.Context, took time.Duration) {
	if !c.keyHolds && !c.lookupHolds {
		c.report("dropped", Skipped, "without a working key or lookup, a purchase whose response is lost needs manual review")
		return
	}
	closed, disconnect := false, true
	p := c.obtain(ctx, func(ctx context.Context, r *run) []carrier.Result {
		if closed = false; !disconnect {
			return sendOnce(ctx, r)
		}
		var result carrier.Result
		// After a third of the usual time, the carrier is likely to have the order, and the connector unlikely to have the label.
		result, closed = (&hangUp{after: took / 3}).buy(ctx, r)
		disconnect = turnedAway(result) // A connector may refuse every purchase whose client has gone away.
		return []carrier.Result{result}
	})
	if lost := p.result(); refused(lost) {
		c.keyHolds, c.lookupHolds = false, false
		c.report("dropped", Note, "not tested, because the second purchase ended %s (%s)", lost.Outcome, lost.Code)
		return
	}
	how := "the response was discarded"
	if closed {
		how = "the connection was closed during the purchase"
	}
	// The lookup comes first, because a repeat would deliver the response after all.
	if c.lookupHolds {
		if c.lookupHolds = c.recoverByLookup(ctx, p); c.lookupHolds {
			c.report("dropped", Held, "%s, and a lookup found %s", how, p.labels[0].TrackingNo)
		}
	}
	if c.keyHolds {
		if c.keyHolds = c.repeatHolds(ctx, "dropped", p); c.keyHolds {
			c.reportRepeat(p, how)
		}
	}
}

func (c *connectorRun) reportRepeat(p *purchase, how string) {
	if p.result().Label == nil && !c.lookupHolds {
		c.report("dropped", Note, "%s, and a repeat of the key returned %s; check in the carrier's portal that reference %s has no other label",
			how, p.labels[0].TrackingNo, p.reference)
		return
	}
	c.report("dropped", Held, "%s, and a repeat of the key returned %s", how, p.labels[0].TrackingNo)
}

// recoverByLookup reports whether the worker would have adopted the label. If not, it reports why.
func (c *connectorRun) recoverByLookup(ctx context.Context, p *purchase) bool {
	label, lag, err := p.await(ctx, &p.lookup)
	if err == nil {
		c.lag, err = max(c.lag, lag), matchOrder(label, c.Shipment)
	}
	switch {
	case err == nil:
		return true
	case !errors.Is(err, errMissed):
		c.report("dropped", Failed, "the lookup of reference %s failed: %v", p.reference, err)
	case len(p.labels) > 0:
		c.report("dropped", Failed, "%s was sold, but the lookup missed it (%v), so Waybill would buy it again; ask the carrier, not a record of responses",
			p.labels[0].TrackingNo, err)
	default:
		status := Failed
		if c.keyHolds {
			status = Note // The key does not depend on whether the purchase was abandoned.
		}
		c.report("dropped", status, "reference %s was %v. Either the lookup misses a sale whose response was not delivered, "+
			"or the connector abandoned the purchase; finish a purchase even if the client disconnects", p.reference, err)
	}
	return false
}

// matchOrder makes the comparisons that the worker makes before it adopts a label from a lookup.
func matchOrder(l carrier.Label, s carrier.Shipment) error {
	field := carrier.Mismatch(l, s)
	if field == "" && max(len(l.Pieces), 1) < s.PieceCount() {
		field = "pieces"
	}
	if field == "" {
		return nil
	}
	return fmt.Errorf("the label differs from the order in %s, so a lost purchase would need manual review", field)
}
