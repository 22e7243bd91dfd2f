package books

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// amounts are sums in cents, by a readable key. A missing key is zero.
type amounts map[string]int64

func (a amounts) add(cents int64, key ...string) { a[strings.Join(key, " ")] += cents }

// requireAmounts lists every difference, with the history of the balances that the keys name, or whose
// invoices withhold another amount.
func (p *play) requireAmounts(want, got amounts, what string) {
	p.t.Helper()
	differences := differences(want, got)
	if differences == "" {
		return
	}
	var histories string
	for _, b := range p.balances {
		onInvoice := func(l *line) bool { return strings.Contains(differences, l.invoice.key()+" held") }
		if strings.Contains(differences, balanceKey(b)) || slices.ContainsFunc(b.lines, onInvoice) {
			histories += p.describe(b)
		}
	}
	require.Fail(p.t, fmt.Sprintf("%s: %s\n%s%s", p.today, what, differences, histories))
}

func requireEqualAmounts(t *testing.T, want, got amounts, what string) {
	t.Helper()
	require.Empty(t, differences(want, got), what)
}

func differences(want, got amounts) string {
	all := amounts{}
	maps.Copy(all, want)
	maps.Copy(all, got)
	var out strings.Builder
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if want[key] != got[key] {
			fmt.Fprintf(&out, "%s: want %s, got %s\n", key, decimal(want[key]), decimal(got[key]))
		}
	}
	return out.String()
}

func balanceKey(b *balance) string {
	return fmt.Sprintf("%s %s [%s]", b.account.number, b.account.currency, b.tracking)
}

// describe prints a balance's label, lines, decisions and stored allocations.
func (w *world) describe(b *balance) string {
	var out strings.Builder
	out.WriteString(balanceKey(b))
	if l := b.label; l != nil {
		fmt.Fprintf(&out, " bought %s for %s", l.bought, decimal(l.cost))
		if l.voided != 0 {
			fmt.Fprintf(&out, ", void on %s", l.voided)
		}
		if l.writtenOff != 0 {
			fmt.Fprintf(&out, ", written off on %s", l.writtenOff)
		}
	}
	for _, l := range b.lines {
		if !l.invoice.imported {
			continue
		}
		fmt.Fprintf(&out, "\n  %s %s %s %s, tax %s", l.invoice.date, l.invoice.number(), l.kind, decimal(l.net), decimal(l.tax))
		if l.invoice.withdrawn {
			out.WriteString(", withdrawn")
		}
		for reason, d := range l.decided {
			fmt.Fprintf(&out, ", %s: %s %s on %s", reason, d.action, decimal(d.amount), d.on)
		}
		for _, a := range w.allocations {
			if a.line == l || a.credit == l {
				fmt.Fprintf(&out, "\n    %s", a)
			}
		}
	}
	return out.String() + "\n"
}
