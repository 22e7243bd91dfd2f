package outbox

import (
	"cmp"
	"context"
	"testing"
	"time"

	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/internal/groupcommit"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/jobs"
	"waybill/outbox/purchase"
	"waybill/storage/document"
)

// urgencySpy is an object store that notes the urgency of an attempt. A document is uploaded just before its label's commit.
type urgencySpy struct {
	document.ObjectStore

	urgency groupcommit.Urgency
}

func (s *urgencySpy) Put(ctx context.Context, _ string, _ []byte) error {
	s.urgency = groupcommit.UrgencyOf(ctx)
	return nil
}

func TestOnlyBulkPurchasesThatHoldNothingScarceLinger(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		caps    carrier.Capabilities
		class   policy.Class
		account purchase.Account
		room    int
		cold    bool
		want    groupcommit.Urgency
	}{
		"Keyed":         {caps: keyed, want: groupcommit.Patient},
		"Lookup":        {caps: byLookup, class: policy.Low, want: groupcommit.Patient},
		"Packer":        {caps: keyed, class: policy.High, want: groupcommit.Immediate},
		"Blind":         {caps: blind, want: groupcommit.Immediate},
		"NewAccount":    {caps: keyed, cold: true, want: groupcommit.Paced},
		"RequestLimit":  {caps: keyed, account: purchase.Account{RequestsPerMinute: 6000}, want: groupcommit.Paced},
		"FewPlaces":     {caps: keyed, room: 50, want: groupcommit.Paced},
		"SmallShare":    {caps: keyed, account: purchase.Account{Share: 1}, want: groupcommit.Paced},
		"LargeShare":    {caps: keyed, account: purchase.Account{Share: 500}, want: groupcommit.Patient},
		"LeaseIsNeeded": {caps: keyed, account: purchase.Account{Timeout: 8 * time.Second}, want: groupcommit.Paced},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			spy := &urgencySpy{urgency: -1}
			b := setup(t, tt.caps, frozen, func(c *Config) { c.Objects, c.Lease = spy, 8900*time.Millisecond })
			if !tt.cold {
				b.warm()
			}
			account := tt.account
			account.Carrier, account.Timeout = b.carrier, cmp.Or(account.Timeout, time.Second)
			buyer, err := b.box.Purchases.NewWorker(map[string]purchase.Account{"sim": account})
			require.NoError(t, err)
			_, id := b.accepted()
			job := b.bulkJob(id)
			job.Priority = int(cmp.Or(tt.class, policy.Normal))
			require.NoError(t, b.box.FetchJobs(t.Context(), jobs.SharedQueue, cmp.Or(tt.room, 2500), func(int) ([]*rivertype.JobRow, error) {
				return []*rivertype.JobRow{job.JobRow}, nil
			}))
			require.NoError(t, buyer.Work(t.Context(), job))
			require.Equal(t, tt.want, spy.urgency)
		})
	}
}
