package worker

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"waybill/internal/command"
	"waybill/simulator"
	"waybill/test/accounts"
	"waybill/test/testfile"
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
		require.Regexp(t, "^purchase +ok .*\nquote +ok", output)
	}
}

func TestVerifyReportsWhatDoesNotHold(t *testing.T) {
	t.Parallel()
	lost := simulator.Faults{Rules: []simulator.Rule{{Fault: simulator.ErrorAfterCharge}}}
	for _, tt := range []struct {
		kind         string
		faults       simulator.Faults
		want, ledger string
	}{
		{"usps", simulator.Faults{Mode: simulator.Blind}, `lookup +FAILED .*"no such key" for a label that it sold`, "charge charge void void"},
		{"sim", simulator.Faults{Mode: simulator.Lookup}, "key +FAILED +the same key bought a second", "charge charge void void"},
		{"ups", simulator.Faults{SearchMiss: 1}, "search +FAILED +not found", "charge void"},
		{"ups", simulator.Faults{SearchRefused: true}, "search +FAILED .*add the Tracking API", "charge void"},
		{"ups", lost, "search +ok", "charge void"},
		{"ups", simulator.Faults{Rules: []simulator.Rule{{Fault: simulator.OverPrice}}}, "quote +FAILED +4.50 USD, but .* was paid", "charge void"},
		{"usps", lost, "lookup +ok +reprinted by key", "charge void"},
		{"shipengine", simulator.Faults{LookupLagMS: 3_600_000}, "lookup +FAILED +not found", "charge void"},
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
	set := accounts.Start(t, `"URL/ups"`, `"https://production.invalid"`)
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // so that nothing is sent even if the guard is broken
	err := verifyCarrier{Name: "ups", Carriers: set.Path}.Run(&command.Process{Ctx: ctx})
	require.ErrorContains(t, err, "add --production")
}

func TestVerifyUsesOneUSPSReprint(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	require.NoError(t, set.Sim.SetFaults(simulator.Faults{Mode: simulator.Lookup}))
	status, output := verify(t, set, "usps")
	require.Zero(t, status, output)
	require.Regexp(t, "key +note +the same key bought a second label", output)
	require.Equal(t, "charge charge void void", ledgerOf(set))
	reprints := 0
	for _, e := range set.Exchanges() {
		if strings.Contains(e.Path, "reprint") && e.Status == 200 {
			reprints++
		}
	}
	require.Equal(t, 1, reprints)
}

func TestVerifyStopsAtAFailedUSPSReprint(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	set.Respond("label-reprint", 503, nil)
	status, output := verify(t, set, "usps", "--lookup-wait", "1h")
	require.Equal(t, 1, status)
	require.Regexp(t, "lookup +FAILED", output)
	require.Equal(t, "charge void", ledgerOf(set))
}

func TestVerifySearchesAtFedEx(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, "012345670, COMMON, class: blind, options: {",
		"012345670, COMMON, class: blind, tracking_secret_file: secret, options: {tracking_client_id: track, ")
	dir := filepath.Join(t.TempDir(), "new")
	status, output := verify(t, set, "fedex", "--save", dir)
	require.Zero(t, status, output)
	require.Regexp(t, "(?s)search +ok.*save +ok", output)
	files, err := filepath.Glob(filepath.Join(dir, "fedex-*.json"))
	require.NoError(t, err)
	require.Len(t, files, 1)

	status, output = verify(t, set, "fedex", "--save", files[0])
	require.Equal(t, 1, status)
	require.Contains(t, output, "file exists")
	require.Equal(t, "charge void", ledgerOf(set), "the second run buys nothing")
}

const ownOrder = `{"order_id": 1001, "parcel_no": 1, "service": "02", "weight_g": 1450,
"ship_to": {"name": "Zoë Roux", "street1": "12 Fable Street", "city": "Portland", "state": "OR", "postal_code": "97205", "country": "US"}}`

func verifyOrder(t *testing.T, set *accounts.Set, content string) (status int, output string) {
	t.Helper()
	path := testfile.Temp(t, "order.json", content)
	return verify(t, set, "ups", "--order", path)
}

func TestVerifyBuysTheUsersOrder(t *testing.T) {
	t.Parallel()
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(ownOrder)
	require.NoError(t, err)
	for _, content := range []string{ownOrder, "\ufeff" + strings.ReplaceAll(ownOrder, "\n", "\r\n"), utf16} {
		set := accounts.Start(t)
		status, output := verifyOrder(t, set, content)
		require.Zero(t, status, output)
		require.Contains(t, output, "15.90 USD")
		require.Contains(t, set.Sent(), "Zoë Roux")
	}
}

func TestVerifyChecksTheOrderBeforeBuying(t *testing.T) {
	t.Parallel()
	set, with := accounts.Start(t), func(field string) string { return "{" + field + "," + ownOrder[1:] }
	for content, want := range map[string]string{
		"":                             "is empty",
		ownOrder[:50]:                  "incomplete",
		"[" + ownOrder + "]":           "the order must be a JSON object",
		strings.Repeat(" ", 70_000):    "larger than 65536 bytes",
		with(`"wieght": 1`):            "/wieght is not a known field",
		with(`"carrier": "usps"`):      "/carrier must be ups",
		with(`"signature": "perhaps"`): "/signature must be one of",
		with(`"max_cost_cents": 100`):  "above the order's max_cost_cents",
	} {
		status, output := verifyOrder(t, set, content)
		require.Equal(t, 1, status)
		require.Contains(t, output, want)
	}
	require.Empty(t, set.Sim.Entries())
}
