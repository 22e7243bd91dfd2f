package reconcile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAClaimThatEndsWithoutACreditMustBeWithdrawn(t *testing.T) {
	t.Parallel()
	b := setup(t)
	config := b.nightlyConfig("")
	b.bill("I1", "2026-03-09", "freight 1 8.40", "freight 2 8.40", "freight 3 8.40")
	b.nightly(config, 10)
	moot, credited, undecided := b.findingID(tracking(1)), b.findingID(tracking(2)), b.findingID(tracking(3))
	b.decide("dispute", moot)
	b.decide("dispute", credited)
	require.Empty(t, b.must("disputes", "to-withdraw"))

	b.buy(label{n: 1})
	b.buy(label{n: 3})
	b.bill("C1", "2026-03-11", "freight 2 -8.40")
	night := b.nightly(config, 11, "--full")
	require.Equal(t, exitClean, night.status)
	require.Contains(t, night.stdout, "no longer makes 1 claim.")
	listed := b.must("disputes", "to-withdraw")
	require.Regexp(t, moot+`.*I1.*8\.40 USD`, listed)
	require.NotContains(t, listed, credited)
	require.NotContains(t, listed, undecided)
	require.NotContains(t, b.nightly(config, 12).stdout, "no longer makes")
}
