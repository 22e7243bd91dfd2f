package reconcile

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAClaimThatEndsWithoutACreditMustBeWithdrawn(t *testing.T) {
	t.Parallel()
	b := setup(t)
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-09", "freight 1 8.40", "freight 2 8.40", "freight 3 8.40")
	b.nightly(config, 10)
	moot, credited, undecided := b.findingID(tracking(1)), b.findingID(tracking(2)), b.findingID(tracking(3))
	b.decide("dispute", moot)
	b.decide("dispute", credited)
	require.Empty(t, b.must("disputes", "to-withdraw"))

	b.buy(label{n: 1})
	b.buy(label{n: 3})
	b.bill("C1", "2015-03-11", "freight 2 -8.40")
	night := b.nightly(config, 11, "--full")
	require.Equal(t, exitClean, night.status)
	require.Contains(t, night.stdout, "no longer makes 1 claim.")
	listed := b.must("disputes", "to-withdraw")
	require.Regexp(t, moot+`.*I1.*8\.40 USD`, listed)
	require.NotContains(t, listed, credited)
	require.NotContains(t, listed, undecided)
	require.NotContains(t, b.nightly(config, 12).stdout, "no longer makes")
}

func TestAClaimStandsForWhatItsNewFindingWithholds(t *testing.T) {
	t.Parallel()
	b := setup(t)
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-09", "freight 1 30.00")
	b.nightly(config, 10)
	b.decide("dispute", b.findingID("billed_no_label"))

	b.buy(label{n: 1, cents: 1000})
	b.nightly(config, 10, "--full")
	overcharge := b.findingID("over_billed")
	require.Contains(t, b.must("disputes", "to-withdraw"), "30.00 USD\ttrue\t10.00 USD\t"+overcharge)
	b.decide("dispute", overcharge)
	require.Contains(t, b.must("disputes", "to-withdraw"), "30.00 USD\ttrue\t10.00 USD\n")
	require.Contains(t, b.nightly(config, 11).stdout, "no longer makes 1 claim.", "a change between two nights is reported")

	b.bill("C1", "2015-03-12", "adjustment 1 -5.00")
	b.nightly(config, 12)
	require.Contains(t, b.must("disputes", "to-withdraw"), "30.00 USD\ttrue\t10.00 USD")
	b.decide("ack", overcharge)
	require.Contains(t, b.must("disputes", "to-withdraw"), "30.00 USD\ttrue\t25.00 USD")
}

func TestOnlyTheAcknowledgedPartOfADividedClaimIsWithdrawn(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n := 1; n <= 30; n++ {
		b.buy(label{n: n, cents: 1000})
	}
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-09", slices.Concat(numbered("freight %d 10.40", 1, 30), numbered("unknown %d 1.50", 1, 5))...)
	b.nightly(config, 10)
	whole := b.findingID("small_differences")
	b.decide("dispute", whole)
	b.exec(`UPDATE invoice_lines SET kind = 'weight' WHERE kind = 'unknown'`)
	b.nightly(config, 11, "--full")
	require.Empty(t, b.must("disputes", "to-withdraw"), "a decided finding stays whole")

	b.decide("reopen", whole)
	b.nightly(config, 12)
	require.Regexp(t, whole+`.*19\.50 USD\ttrue\t0\.00 USD\tF-\w+ F-\w+`, b.must("disputes", "to-withdraw"))
	withCause := func(cause string) string { return strings.Fields(b.must("findings", "list", "--cause="+cause))[0] }
	corrections := withCause("weight")
	b.decide("dispute", withCause("base_rate"))
	b.decide("dispute", corrections)
	require.Empty(t, b.must("disputes", "to-withdraw"))
	b.decide("ack", corrections)
	require.Contains(t, b.must("disputes", "to-withdraw"), "19.50 USD\ttrue\t7.50 USD")
}
