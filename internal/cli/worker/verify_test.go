package worker

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/sim/simserver"
	"waybill/internal/platform/command"
	"waybill/test/accounts"
)

func verify(t *testing.T, set *accounts.Set, args ...string) (status int, output string) {
	t.Helper()
	var out strings.Builder
	args = append([]string{"carriers", "verify", "--carriers", set.Path, "--format", "zpl", "--lookup-wait", "0s"}, args...)
	return Run(t.Context(), args, func(string) string { return "" }, &out, &out), out.String()
}

func ledgerOf(set *accounts.Set) string {
	var kinds []string
	for _, e := range set.Sim.Entries() {
		kinds = append(kinds, string(e.Kind))
	}
	return strings.Join(kinds, " ")
}

func TestVerifyBuysAndVoidsOneLabel(t *testing.T) {
	t.Parallel()
	for _, kind := range accounts.Kinds {
		set := accounts.Start(t)
		status, output := verify(t, set, kind)
		require.Zero(t, status, output)
		require.Equal(t, "charge void", ledgerOf(set), output)
		require.Equal(t, kind != "usps" && kind != "fedex", strings.Contains(output, "found after"), output)
	}
}

func TestVerifyReportsWhatDoesNotHold(t *testing.T) {
	t.Parallel()
	lost := simserver.Faults{Rules: []simserver.Rule{{Fault: simserver.ErrorAfterCharge}}}
	for _, tt := range []struct {
		kind         string
		faults       simserver.Faults
		want, ledger string
	}{
		{"usps", simserver.Faults{Mode: simserver.Blind}, "key +FAILED +the same key bought a second", "charge charge void void"},
		{"shipengine", simserver.Faults{LookupLagMS: 3_600_000}, "lookup +FAILED +not found", "charge void"},
		{"easypost", lost, "purchase +FAILED", "charge void"},
		{"fedex", lost, "void +FAILED +a label may exist", "charge"},
	} {
		set := accounts.Start(t)
		require.NoError(t, set.Sim.SetFaults(tt.faults))
		status, output := verify(t, set, tt.kind)
		require.Equal(t, 1, status)
		require.Regexp(t, tt.want, output)
		require.Equal(t, tt.ledger, ledgerOf(set))
	}
}

func TestVerifyRefusesProduction(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, `"URL"`, `"https://production.invalid"`)
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // so that nothing is sent even if the guard is broken
	err := verifyCarrier{Name: "sim", Carriers: set.Path}.Run(&command.Process{Ctx: ctx})
	require.ErrorContains(t, err, "add --production")
}
