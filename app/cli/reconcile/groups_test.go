package reconcile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDecideByGroup(t *testing.T) {
	t.Parallel()
	b := setup(t)
	lines := []string{"freight OUTSIDE1 25.00", "freight OUTSIDE2 15.00"}
	for n := 1; n <= 12; n++ {
		b.buy(label{n: n, cents: 1000})
		lines = append(lines, fmt.Sprintf("freight %d 10.%d", n, 50+n))
	}
	b.bill("I1", "2015-03-09", lines...)
	b.bill("I2", "2015-03-16", "freight OUTSIDE3 9.00")
	b.nightly(b.nightlyConfig(""), 16)
	require.Regexp(t, `4 to review.*\n  USD: 120.00 to pay, 55.78 withheld.*\n  Billed without a matching label: 3 findings, 49.00 USD\n  Small differences on many parcels: 1 finding, 6.78 USD\n`, b.summary(16).Text)
	require.Equal(t, map[string]int64{"USD": 4900}, b.summary(16).Carriers[0].Groups[0].Cents)

	preview := b.command("findings", "groups", "--invoice=I1", "--group=billed_no_label")
	_, digest, _ := strings.Cut(strings.TrimSpace(preview.stderr), "--digest ")
	require.Equal(t, "sim\tbilled_no_label\tbilled_no_label\t2 findings, 40.00 USD\t"+digest+"\n", preview.stdout)
	decide := []string{"findings", "decide", "write-off", "--group=billed_no_label", "--digest=" + digest, "--why=inbound"}
	b.refuses(decide, "not those that were shown")
	for _, want := range []string{"Applied write-off to 2 findings.\n", "Applied write-off to 0 findings.\n"} {
		require.Equal(t, want, b.command(append(decide, "--invoice=I1")...).stderr)
	}
	require.Regexp(t, "^.*OUTSIDE3.*\n$", b.must("findings", "list", "--kind=billed_no_label"))

	id := b.findingID("small_differences")
	require.Regexp(t, "^"+id+".*\n$", b.must("findings", "list", "--cause=base_rate"))
	require.Contains(t, b.must("findings", "show", id), tracking(12)+"\t0.62 USD\n")
	parcels := b.columns(b.must("findings", "parcels", id), "tracking_no", "quoted", "difference")
	require.Len(t, parcels, 12)
	require.Equal(t, tracking(12)+" 10.00 0.62", parcels[0])
	b.decide("dispute", id)
	require.Contains(t, b.command("disputes", "file", "--carrier=sim").stderr, "findings parcels "+id)
}
