package machine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// TestBlame repeats one response until the order ends, for up to two days.
func TestBlame(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	unclear := carrier.Result{Outcome: carrier.NotBought, AboutOrder: true}
	credentials := carrier.Result{Outcome: carrier.NotBought, AccountFault: carrier.BadCredentials, FaultMayBeOrder: true}
	for name, tt := range map[string]struct {
		res      carrier.Result
		blame    Blame
		maxCalls int
		want     State
		waits    time.Duration
	}{
		"RefusalInAnOutage":          {rejected, BlameAccount, 0, Rejected, 0},
		"FailuresWhileOthersSell":    {notBought, BlameUnknown, 0, Failed, 0},
		"FailuresInAnOutage":         {notBought, BlameAccount, 0, Failed, day},
		"RepeatsInAnOutage":          {unknown, BlameAccount, 0, InDoubt, day},
		"ExplicitLimit":              {notBought, BlameAccount, 50, Failed, 0},
		"UnclearWhileOthersSell":     {unclear, BlameOrder, 0, Rejected, 30 * time.Second},
		"UnclearAlone":               {unclear, BlameUnknown, 0, Rejected, 10 * time.Minute},
		"UnclearInAnOutage":          {unclear, BlameAccount, 0, Rejected, day},
		"CredentialsWhileOthersSell": {credentials, BlameOrder, 0, Rejected, 2 * heldDelay},
		"CredentialsAlone":           {credentials, BlameUnknown, 0, Pending, 2 * day},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			caps := carrier.Capabilities{Key: &carrier.Key{Window: 3 * day}}
			p := Progress{State: Pending, Now: t0, FirstCalledAt: t0, Blame: tt.blame, WithKey: true}
			for ; p.State == Pending && p.Now.Sub(t0) < 2*day && p.Spent() < 100; p.Calls++ {
				c := ConcludeCall(p, tt.res, caps, Policy{MaxCalls: tt.maxCalls}.WithDefaults())
				p.State, p.Streak, p.Now, p.OpenCalls = c.State, c.Streak, p.Now.Add(c.Delay), p.OpenCalls+1-c.Closes
				if c.Deferred {
					p.Deferrals++
				}
			}
			require.Equal(t, tt.want, p.State)
			require.WithinRange(t, p.Now, t0.Add(tt.waits), t0.Add(tt.waits+heldDelay))
		})
	}
}
