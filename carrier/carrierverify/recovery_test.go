package carrierverify

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carrierverify/recording"
)

// lagging finds its label after a number of misses.
type lagging struct {
	carrier.Carrier

	misses int
}

func (*lagging) Capabilities() carrier.Capabilities {
	return carrier.Capabilities{Lookup: &carrier.Lookup{Lag: time.Microsecond}}
}

func (c *lagging) Find(context.Context, carrier.Query) ([]carrier.Label, error) {
	if c.misses--; c.misses >= 0 {
		return nil, nil
	}
	return []carrier.Label{{ID: "1"}}, nil
}

// byIDOnly finds its label only by the id of the prepared shipment.
type byIDOnly struct{ lagging }

func (c *byIDOnly) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if q.RemoteID == "" {
		return nil, nil
	}
	return c.lagging.Find(ctx, q)
}

func TestALookupMustWorkWithoutThePreparedShipment(t *testing.T) {
	t.Parallel()
	for want, account := range map[Status]carrier.Carrier{Held: &lagging{}, Failed: &byIDOnly{}} {
		var got Check
		now := time.Unix(0, 0)
		r := &run{bought: now.Add(-time.Hour), remoteID: "shp_1", lookup: route{op: recording.Find}, Config: Config{
			Carrier: account, Timeout: time.Minute, LookupWait: time.Minute,
			Now:    func() time.Time { return now },
			Report: func(c Check) { got = c },
		}}
		r.checkLookup(t.Context())
		require.Equal(t, want, got.Status, got.Detail)
	}
}

func TestLookupLagNeedsAMiss(t *testing.T) {
	t.Parallel()
	for misses, want := range []Status{Held, Failed} {
		var got Check
		now := time.Unix(0, 0)
		r := &run{bought: now.Add(-time.Millisecond), lookup: route{op: recording.Find}, Config: Config{
			Carrier: &lagging{misses: misses}, Timeout: time.Minute, LookupWait: time.Minute,
			Now:    func() time.Time { return now },
			Report: func(c Check) { got = c },
		}}
		r.checkLookup(t.Context())
		require.Equal(t, want, got.Status, got.Detail)
	}
}
