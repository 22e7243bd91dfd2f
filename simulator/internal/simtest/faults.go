package simtest

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
)

// Dialect tells [RunFaults] how to use one dialect.
type Dialect struct {
	// Order completes any preliminary steps and returns the purchase request.
	Order func(t *testing.T, s *Server, reference string) *http.Request

	// Reference and Tracking read a successful response. Reference is nil if it is not echoed.
	Reference, Tracking func(map[string]any) any

	// These are the statuses of a success, an undeliverable address and a late charge.
	Status, Refused, Late int

	// Lookup counts the labels that a lookup finds. It is nil if the dialect has none.
	Lookup func(t *testing.T, s *Server, reference string) int
}

// RunFaults checks the response and the ledger after each fault.
func RunFaults(t *testing.T, mode simulator.Mode, d Dialect) {
	for _, tt := range []struct {
		fault   simulator.Fault
		status  int
		charges int
	}{
		{"", d.Status, 1},
		{simulator.Refuse, d.Refused, 0},
		{simulator.RateLimited, 429, 0},
		{simulator.ErrorBeforeCharge, 500, 0},
		{simulator.ErrorAfterCharge, 500, 1},
		{simulator.ResetBeforeCharge, 0, 0},
		{simulator.ResetAfterCharge, 0, 1},
		{simulator.HangBeforeCharge, 0, 0},
		{simulator.HangAfterCharge, 0, 1},
		{simulator.Malformed, d.Status, 1},
		{simulator.Truncated, 0, 1},
		{simulator.WrongReference, d.Status, 1},
		{simulator.NoTracking, d.Status, 1},
		{simulator.OverPrice, d.Status, 1},
		{simulator.ChargeLate, d.Late, 0},
	} {
		t.Run("Fault/"+string(tt.fault), func(t *testing.T) {
			t.Parallel()
			hanging := make(chan struct{}, 1)
			s := New(t, func(c *simulator.Config) {
				c.Faults = simulator.Faults{Mode: mode, LateMS: 3_600_000}
				c.OnHang = func() { hanging <- struct{}{} }
			})
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			go func() {
				select {
				case <-hanging:
					cancel()
				case <-ctx.Done():
				}
			}()
			req := d.Order(t, s, "REF1").WithContext(ctx)
			if tt.fault != "" {
				require.NoError(t, s.SetFaults(simulator.Faults{LateMS: 3_600_000, Rules: []simulator.Rule{{Fault: tt.fault, Count: 1}}}))
			}

			status, header, resp := s.Send(t, req)

			require.Equal(t, tt.status, status, "%v", resp)
			require.Len(t, s.Entries(), tt.charges)
			switch tt.fault {
			case "", simulator.OverPrice:
				require.Equal(t, s.Entries()[0].TrackingNo, d.Tracking(resp))
				if d.Reference != nil {
					require.Equal(t, "REF1", d.Reference(resp))
				}
				require.Equal(t, tt.fault == simulator.OverPrice, s.Entries()[0].AmountCents > 1_000_000)
				if d.Lookup != nil {
					require.Equal(t, 1, d.Lookup(t, s, "REF1"))
					require.NoError(t, s.SetFaults(simulator.Faults{LookupLagMS: 1000}))
					require.Zero(t, d.Lookup(t, s, "REF1"))
					s.Advance(time.Second)
					require.Equal(t, 1, d.Lookup(t, s, "REF1"))
				}
			case simulator.RateLimited:
				require.NotEmpty(t, header.Get("Retry-After"))
			case simulator.Malformed:
				require.Nil(t, resp)
			case simulator.NoTracking:
				require.Contains(t, []any{nil, ""}, d.Tracking(resp))
			case simulator.WrongReference:
				if d.Reference != nil {
					require.Equal(t, "XEF1X", d.Reference(resp))
				}
			case simulator.ChargeLate:
				s.Stop() // Completes the late charge.
				require.Len(t, s.Entries(), 1)
			default: // Only the status and the ledger are checked.
			}
		})
	}
}
