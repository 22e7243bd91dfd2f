//go:build integration

package books

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIntegrationHledger(t *testing.T) {
	t.Parallel()
	p := newPlay(t, *firstSeed, &events{})
	p.run()
	require.Len(t, p.closed, len(months))

	var files []string
	var rows []row
	for _, m := range p.closed {
		p.write(m.name+".csv", m.journal)
		p.write(m.name+".journal", hledger(t, "-f", p.path(m.name+".csv"), "--rules-file", "../../deploy/hledger.rules", "print"))
		files = append(files, "-f", p.path(m.name+".journal"))
		rows = append(rows, parseTable(t, m.journal, ',')...)
		balance := func(query ...string) amounts { return hledgerBalance(t, files, query) }

		// Comparing whole maps also proves that the clearing account is zero.
		requireEqualAmounts(t, sumBy(rows, "currency", "ledger_code"), balance(), m.name+" by ledger code")
		requireEqualAmounts(t, m.balances, balance("--pivot", "ledger"), m.name+" as `close` printed it")
		for _, shop := range shops {
			want := amounts{}
			for _, r := range rows {
				if r["shop"] == shop {
					want.add(r.cents("debit")-r.cents("credit"), r.key("currency", "ledger_code"))
				}
			}
			requireEqualAmounts(t, want, balance("tag:shop=^"+shop+"$"), fmt.Sprintf("%s for shop %q", m.name, shop))
		}
	}
}

func hledger(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "hledger", args...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, stderr.String())
	return string(out)
}

// hledgerBalance returns the balances by currency and account.
func hledgerBalance(t *testing.T, files, query []string) amounts {
	t.Helper()
	out := hledger(t, slices.Concat(files, []string{"balance", "--no-total", "--layout=bare", "--output-format=csv"}, query)...)
	balances := amounts{}
	for _, r := range parseTable(t, out, ',') {
		if r["balance"] != "0" {
			balances.add(r.cents("balance"), r.key("commodity", "account"))
		}
	}
	require.NotEmpty(t, balances, query)
	return balances
}
