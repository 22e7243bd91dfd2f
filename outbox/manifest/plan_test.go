package manifest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/query"
	"waybill/outbox/void"
)

func TestOnlyListedManifestsAreTruncated(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		labels, want int
		wholeAccount bool
	}{{MaxLabels, MaxLabels, false}, {MaxLabels + 1, MaxLabels, false}, {MaxLabels + 1, MaxLabels + 1, true}} {
		g, s := &group{rules: carrier.ManifestRules{WholeAccount: tt.wholeAccount}}, selection{scope: query.Scope{All: true}}
		for range tt.labels {
			s.labels = append(s.labels, &label{group: g, voidState: void.None, parcels: []carrier.ParcelRef{{TrackingNo: "T"}}})
		}
		p, refusal := s.plan()
		require.Nil(t, refusal)
		require.Len(t, p.batches, 1)
		require.Len(t, p.batches[0], tt.want)
		require.Equal(t, tt.want < tt.labels, p.truncated)
	}
}
