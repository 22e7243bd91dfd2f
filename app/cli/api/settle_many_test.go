package api

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
)

// settleCommands is the part of "waybill intents" that settles orders.
type settleCommands struct {
	Settle     settleCommand     `cmd:""`
	SettleMany settleManyCommand `cmd:""`
}

// onTerminal runs a command for an operator who gives the answers in order. It returns the output and the questions.
func (b *testBundle) onTerminal(t *testing.T, answers []bool, args ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	var cli settleCommands
	p := &command.Process{Ctx: t.Context(), Getenv: func(name string) string { return b.env[name] }, Stdout: &out, Stderr: &out, Now: time.Now}
	require.NoError(t, command.Check(p.Ctx, p.Getenv, &cli, args...))
	run := cli.SettleMany.run
	if args[0] == "settle" {
		run = cli.Settle.run
	}
	err := run(p, func(question string) (yes bool) {
		require.NotEmpty(t, answers, question)
		fmt.Fprintln(&out, question)
		yes, answers = answers[0], answers[1:]
		return yes
	})
	require.Empty(t, answers)
	return out.String(), err
}

func (b *testBundle) inScript(t *testing.T, args ...string) (int, string) {
	t.Helper()
	var out bytes.Buffer
	p := &command.Process{Ctx: t.Context(), Getenv: func(name string) string { return b.env[name] }, Stdout: &out, Stderr: &out, Now: time.Now}
	code := command.Run(p, "intents", "", &settleCommands{}, args)
	return code, out.String()
}

func (b *testBundle) text(t *testing.T, sql string, args ...any) (text string) {
	t.Helper()
	require.NoError(t, b.pool.QueryRow(t.Context(), sql, args...).Scan(&text))
	return text
}

const states = `SELECT string_agg(state, ',' ORDER BY order_id) FROM label_intents`

func TestImplausibleSettlement(t *testing.T) {
	t.Parallel()
	b := setup(t)
	args := func(order int, tracking string, more ...string) []string {
		return append([]string{
			"settle", b.inDoubt(t, order), "--verdict", "bought", "--actor", "jane", "--why", "portal", "--account", "SIM-1",
			"--carrier-label-id", tracking, "--tracking-no", tracking, "--service", "ground", "--currency", "USD", "--cost-cents", "600",
		}, more...)
	}
	const warning = `Warning: "oops" does not look like a tracking number`
	code, out := b.inScript(t, args(1, "oops")...)
	require.Equal(t, command.OK, code, out)
	require.Contains(t, out, warning)

	typo := args(2, "typo")
	_, err := b.onTerminal(t, []bool{false}, typo...)
	require.ErrorIs(t, err, errCancelled)
	require.Equal(t, "purchased,in_doubt", b.text(t, states))
	_, err = b.onTerminal(t, []bool{true}, typo...)
	require.NoError(t, err)
	for _, unasked := range [][]string{args(3, "slip", "--yes"), args(4, "TRACK0004")} {
		_, err = b.onTerminal(t, nil, unasked...)
		require.NoError(t, err)
	}
	require.Equal(t, "portal,portal (warnings confirmed),portal (warnings confirmed),portal",
		b.text(t, `SELECT string_agg(carrier_message, ',' ORDER BY call_id) FROM carrier_calls WHERE actor = 'jane'`))
}

func TestSettleMany(t *testing.T) {
	t.Parallel()
	b, dir := setup(t), t.TempDir()
	csv := "Reference,Tracking,Label ID,Cost\n"
	for order, tracking := range []string{"TRACK0001", "TRACK0002", "oops"} {
		reference := b.text(t, `SELECT reference FROM label_intents WHERE intent_id = $1`, b.inDoubt(t, order+1))
		csv += fmt.Sprintf("%s,%s,%[2]s,6.00\n", reference, tracking)
	}
	absent := b.inDoubt(t, 4)
	b.text(t, `UPDATE label_intents SET called_account = 'A-1' RETURNING ''`)
	file, saved := filepath.Join(dir, "history.csv"), filepath.Join(dir, "saved.txt")
	require.NoError(t, os.WriteFile(file, []byte(csv), 0o600))
	many := func(args ...string) []string {
		return append([]string{"settle-many", "--actor", "jane", "--why", "portal"}, args...)
	}
	script := func(status int, says string, args ...string) {
		t.Helper()
		code, out := b.inScript(t, many(append(args, "--carrier", "sim", "--file", file)...)...)
		require.Equal(t, status, code, out)
		require.Contains(t, out, says)
	}
	script(command.OK, "Totals: 3 bought, 1 not in the file.\nCost of the labels: 18.00 USD.")
	script(command.OK, "Nothing was changed", "--save", saved)
	script(command.Error, "file exists", "--save", file)
	script(command.Error, "a line that --save did not write", "--apply", file)
	require.Equal(t, "in_doubt,in_doubt,in_doubt,in_doubt", b.text(t, states))

	b.text(t, `UPDATE label_intents SET attempts = 2 WHERE order_id = 2 RETURNING ''`)
	script(command.Error, "order 2  FAILED", "--apply", saved)
	require.Equal(t, "purchased,in_doubt,in_doubt,in_doubt", b.text(t, states))

	out, err := b.onTerminal(t, []bool{false, true}, many("--carrier", "sim", "--file", file)...)
	require.NoError(t, err)
	require.Contains(t, out, "Include the 1 order with warnings?\nSettle 1 order? This cannot be undone.")
	require.Equal(t, "purchased,purchased,in_doubt,in_doubt", b.text(t, states))

	content, err := os.ReadFile(saved)
	require.NoError(t, err)
	at := strings.LastIndex(string(content), "\n# ")
	require.NoError(t, os.WriteFile(saved, append(content[:at+1], content[at+2:]...), 0o600))
	script(command.OK, "Settled: 1. Already settled: 2. Failed: 0.", "--apply", saved)

	_, err = b.onTerminal(t, []bool{false}, many("--carrier", "sim", "--verdict", "not_bought_try_again")...)
	require.ErrorIs(t, err, errCancelled)
	_, err = b.onTerminal(t, []bool{true}, many(absent, absent, "--verdict", "not_bought_give_up")...)
	require.NoError(t, err)
	require.Equal(t, "purchased,purchased,purchased,failed", b.text(t, states))
}

func TestSettleManyMistakes(t *testing.T) {
	t.Parallel()
	b := &testBundle{env: map[string]string{"DATABASE_URL": "postgres://nobody@127.0.0.1:1/none", "WAYBILL_CARRIERS": "none"}}
	for says, args := range map[string]string{
		"give either":             "--verdict bought",
		"needs --verdict":         "--carrier sim",
		"--file needs --carrier":  "--file a.csv",
		"takes neither --verdict": "--file a.csv --carrier sim --verdict not_bought_give_up",
		"--absent needs --file":   "--file a.csv --carrier sim --absent bought",
		"not a valid intent id":   "4711 --verdict bought",
		"at most 200 bytes":       "--carrier sim --verdict bought --why " + strings.Repeat("x", 201),
	} {
		code, out := b.inScript(t, strings.Fields("settle-many --actor a --why b "+args)...)
		require.Equal(t, command.Usage, code, out)
		require.Contains(t, out, says)
	}
}
