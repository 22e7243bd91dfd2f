package e2e

import (
	"encoding/csv"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	waybill "waybill/client"
	"waybill/simulator"
	"waybill/test/testfile"
)

var buildShopCSV = sync.OnceValue(func() error { return build(filepath.Join(binaries, "shopcsv"), "./examples/shopcsv") })

// csvShop runs examples/shopcsv in its own folder, against its own Waybill.
type csvShop struct {
	*stack

	dir    string
	caller *waybill.Client
	vars   []string

	// export is the content of the file that the next run reads.
	export string
}

func newCSVShop(t *testing.T, carrier *carrierBox, with settings) *csvShop {
	t.Helper()
	require.NoError(t, buildShopCSV())
	s := &csvShop{stack: newStack(t, carrier, with), dir: t.TempDir(), export: testfile.Read(t, "../../examples/shopcsv/orders.csv")}
	api := s.startAPI()
	s.startWorker()
	s.vars = []string{"WAYBILL_URL=" + api.URL, "WAYBILL_API_KEY=" + s.key}
	var err error
	s.caller, err = waybill.New(waybill.Config{URL: api.URL, APIKey: s.key, Transport: s.client.Transport})
	require.NoError(t, err)
	s.write("paper", "")
	s.write("printer", `echo "$1" >> paper`)
	return s
}

func (s *csvShop) write(name, content string) {
	s.t.Helper()
	require.NoError(s.t, os.WriteFile(filepath.Join(s.dir, name), []byte(content), 0o600))
}

// edit changes the first match in the export's row for an order.
func (s *csvShop) edit(name, old, replacement string) {
	s.t.Helper()
	before, row, _ := strings.Cut(s.export, name)
	require.Contains(s.t, row, old)
	s.export = before + name + strings.Replace(row, old, replacement, 1)
}

// keep removes the other orders from the export.
func (s *csvShop) keep(orders string) {
	s.export = strings.Join(regexp.MustCompile(`(?m)^(Name|#(`+orders+`)),.*\n`).FindAllString(s.export, -1), "")
}

func (s *csvShop) command(flags ...string) *exec.Cmd {
	s.write("orders.csv", s.export)
	cmd := command(s.t, s.vars, "shopcsv", slices.Concat(
		[]string{"-shop=example", "-service=ground", "-weight-g=500", "-print=sh printer"}, flags, []string{"orders.csv"})...)
	cmd.Dir = s.dir
	return cmd
}

// run requires an exit status, which is -1 after a kill, and returns the output.
func (s *csvShop) run(status int, flags ...string) string {
	s.t.Helper()
	cmd := s.command(flags...)
	out, err := cmd.CombinedOutput()
	require.Equal(s.t, status, cmd.ProcessState.ExitCode(), "%v\n%s", err, out)
	return string(out)
}

func (s *csvShop) list() [][]string {
	s.t.Helper()
	text, marked := strings.CutPrefix(testfile.Read(s.t, filepath.Join(s.dir, "labels/review.csv")), "\uFEFF")
	require.True(s.t, marked)
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	require.NoError(s.t, err)
	return rows[1:]
}

// require compares the list's orders and problems, and the numbers of charges and of printed labels. No label may be printed twice.
func (s *csvShop) require(charges, printed int, listed ...string) {
	s.t.Helper()
	var got []string
	for _, row := range s.list() {
		got = append(got, row[1]+" "+row[3])
	}
	require.Equal(s.t, listed, got, s.list())
	require.Len(s.t, s.carrier.charges(), charges)
	require.Len(s.t, s.paper(), printed)
	require.Len(s.t, slices.Compact(slices.Sorted(slices.Values(s.paper()))), printed)
}

func (s *csvShop) paper() []string {
	return strings.Fields(testfile.Read(s.t, filepath.Join(s.dir, "paper")))
}

func (s *csvShop) labelOf(name string) string {
	s.t.Helper()
	read, err := s.caller.ShopOrder(s.t.Context(), waybill.ShopOrderID{Shop: "example", OrderText: name})
	require.NoError(s.t, err)
	return read.Parcels[0].LabelID
}

func TestShopCSVPage(t *testing.T) {
	t.Parallel()
	s := newCSVShop(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{})
	require.NoError(t, os.CopyFS(filepath.Join(s.dir, "examples/shopcsv"), os.DirFS("../../examples/shopcsv")))
	require.NoError(t, os.Mkdir(filepath.Join(s.dir, "run"), 0o700))
	require.NoError(t, os.Symlink(filepath.Join(binaries, "shopcsv"), filepath.Join(s.dir, "run/shopcsv")))
	blocks := transactionsBlocks(t, "../../examples/shopcsv/README.md", "bash|text")
	require.Len(t, blocks, 2)
	cmd := launcher("", s.vars).Command(t.Context(), "bash", "-c", blocks[0][1])
	cmd.Dir = s.dir
	out, err := cmd.CombinedOutput()
	require.EqualError(t, err, "exit status 1", "%s", out)
	require.Regexp(t, "^"+strings.ReplaceAll(regexp.QuoteMeta(blocks[1][1]), "…", ".*")+"$", string(out))
}

func TestShopCSVThroughADay(t *testing.T) {
	t.Parallel()
	lost := simulator.Faults{Rules: []simulator.Rule{{Fault: simulator.ResetAfterCharge, Count: 1}}}
	s := newCSVShop(t, startCarrier(t, lost, hooks{}), settings{})
	s.run(1, "-check")
	s.require(0, 0, "#6003 warning", "#6004 refused")
	require.Zero(t, s.count(`SELECT (SELECT count(*) FROM label_intents) + (SELECT count(*) FROM order_stops)`))

	for range 2 {
		s.run(1)
		s.require(2, 2, "#6003 warning", "#6004 refused", "#6005 no_label")
		require.Equal(t, 3, s.count(`SELECT count(*) FROM label_intents`))
	}
	require.Regexp(t, `^%PDF`, testfile.Read(t, filepath.Join(s.dir, s.paper()[0])))
	require.Contains(t, s.run(1, "-dir=other"), "#6001 maybe_printed")

	s.edit("#6004", ",,'97205", ",Portland,'97205")
	s.edit("#6005", "1 Undeliverable", "12 Elm")
	for range 2 {
		s.run(0, "-accept=#6003")
		s.require(5, 5)
	}

	// One customer moves and another cancels. An older export no longer shows that #6006 is cancelled.
	s.edit("#6001", "12 Elm", "14 Elm")
	s.edit("#6002", "US,,,", "US,,2027-01-09,")
	s.edit("#6006", "refunded", "paid")
	s.edit("#6006", "2027-01-08 09:30:00 -0800", "")
	s.edit("#6004", "unfulfilled", "fulfilled")
	s.edit("#6004", "US,,,", "US,,2027-01-09,")
	s.run(1)
	s.require(5, 5, "#6001 changed", "#6002 cancelled", "#6004 cancelled", "#6006 refused")
	s.awaitCount(1, `SELECT count(*) FROM labels WHERE voided_at IS NOT NULL`)

	s.keep("6001|6002|6004|6006")
	s.edit("#6002", "US,,2027-01-09,", "US,,,")
	s.run(1)
	s.require(5, 5, "#6001 changed", "#6002 not_shippable", "#6004 cancelled", "#6006 refused")
	for range 2 {
		s.run(1, "-again=#6001,#6002,#6006")
		s.require(8, 8, "#6004 cancelled")
	}
	s.awaitCount(2, `SELECT count(*) FROM labels WHERE voided_at IS NOT NULL`)
	require.Len(t, s.carrier.voids(), 2, "a fulfilled order keeps its label")
}

func TestShopCSVAfterCrashes(t *testing.T) {
	t.Parallel()
	purchases := newGate()
	s := newCSVShop(t, startCarrier(t, simulator.Faults{}, hooks{gate: purchases}), settings{})
	s.edit("#6003", "TX", "OR")
	s.keep("6001|6002|6003")

	buying := s.command()
	require.NoError(t, buying.Start())
	<-purchases.reached
	require.NoError(t, buying.Process.Kill())
	require.Error(t, buying.Wait())
	require.Contains(t, s.run(1, "-wait=0"), "#6001 pending")
	purchases.open()

	s.write("printer", `echo "$1" >> paper; kill -9 $PPID`)
	s.run(-1)
	require.NoFileExists(t, filepath.Join(s.dir, "labels/review.csv"))

	s.write("printer", `exit 1`)
	s.run(2)
	s.require(3, 1, "#6001 maybe_printed", "#6002 maybe_printed", "#6003 unfinished")

	s.write("printer", `echo "$1" >> paper`)
	require.NoError(t, os.Remove(filepath.Join(s.dir, regexp.MustCompile(`delete (\S+)`).FindStringSubmatch(s.list()[1][4])[1])))
	s.awaitCount(3, `SELECT count(*) FROM labels`)
	_, err := s.caller.Hold(t.Context(), s.labelOf("#6003"))
	require.NoError(t, err)
	s.run(1)
	s.require(3, 2, "#6001 maybe_printed", "#6003 not_shippable")
}

func TestShopCSVListsAnOrderInDoubt(t *testing.T) {
	t.Parallel()
	lost := simulator.Faults{Mode: simulator.Blind, Rules: []simulator.Rule{{Fault: simulator.ResetAfterCharge}}}
	s := newCSVShop(t, startCarrier(t, lost, hooks{}), settings{class: simulator.Blind})
	s.keep("6001")
	for range 2 {
		s.run(1)
		s.require(1, 0, "#6001 in_doubt")
	}
}

func TestShopCSVReadsSavedFiles(t *testing.T) {
	t.Parallel()
	s := newCSVShop(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{})
	s.keep("6001|6002")
	clean, want := s.export, s.run(0, "-check")
	require.Equal(t, "#6001 checked: 1450 g to Ada Jones, 12 Elm Street, Portland 97205\n#6002 checked: 500 g to Zoé Roux, 5 Mill Lane, Boston 02134\n", want)
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(clean, ",", "\t"))
	require.NoError(t, err)
	lines := strings.SplitAfter(clean, "\n")
	for _, s.export = range []string{
		"\uFEFF" + strings.NewReplacer("\n", "\r\n", "'0", "", "'", "").Replace(clean),
		"sep=;\n" + strings.ReplaceAll(clean, ",", ";") + ";;;\n",
		lines[0] + lines[2] + lines[3] + lines[0] + lines[1],
		utf16,
	} {
		require.Equal(t, want, s.run(0, "-check"), s.export)
	}

	for export, message := range map[string]string{
		strings.ReplaceAll(clean, "é", "\xe9"):            `save it as "CSV UTF-8"`,
		strings.ReplaceAll(clean, "Cancelled at", "Note"): `lacks the columns ["Cancelled at"]`,
		strings.ReplaceAll(clean, "(g)", "(kg)"):          `the column "Weight (kg)" is not understood`,
		strings.ReplaceAll(clean, "Weight (g)", "Grams"):  `the column "Grams" is not understood`,
		lines[0]:                          "no orders",
		strings.TrimSuffix(clean, ",,\n"): "line 4 has 15 cells, but the header has 17",
	} {
		s.export = export
		require.Contains(t, s.run(2, "-check"), message)
	}
	for export, message := range map[string]string{
		strings.ReplaceAll(clean, "+15035550100", "1.50356E+10"): "rounded Shipping Phone",
		strings.ReplaceAll(clean, "1450", "1.450"):               "Write whole grams",
		strings.ReplaceAll(clean, "#6002", "#6001"):              "Keep one value",
		strings.ReplaceAll(clean, "#6002", ""):                   "no order number",
		strings.ReplaceAll(clean, "'97205", "9720"):              "but the state is OR",
		strings.ReplaceAll(clean, "paid", "pending"):             `Financial Status is "pending"`,
		strings.ReplaceAll(clean, "US,,,", "US,,0000-00-00,"):    "must be a date",
		strings.ReplaceAll(clean, "US,,,", "US,,N/A,"):           "must be a date",
	} {
		s.export = export
		require.Contains(t, s.run(1, "-check"), message)
	}

	s.export = strings.NewReplacer("paid", "pending", "#6001", "006001", "Ada Jones", "=1+1", "Zoé Roux", "Zoé;@A1").Replace(clean)
	s.run(1)
	require.Equal(t, []string{"2", "'006001", "'=1+1"}, s.list()[0][:3])
	require.Equal(t, []string{"4", "#6002", "Zoé;'@A1"}, s.list()[1][:3])
}
