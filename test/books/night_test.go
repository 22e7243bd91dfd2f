package books

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/stretchr/testify/require"
)

// report holds the tables of all carriers' report folders.
type report struct {
	invoices, balances, accruals, exceptions, claims []row
	totals                                           amounts // by carrier, currency and field
}

func (p *play) readReport(dir string) report {
	r := report{totals: amounts{}}
	for _, carrier := range carriers {
		if _, err := os.Stat(p.path(dir, carrier)); err != nil {
			continue // The carrier has no label yet. Otherwise the comparison with the truth fails.
		}
		table := func(name string) []row { return parseTable(p.t, p.read(dir, carrier, name), ',') }
		r.invoices = append(r.invoices, table("invoices.csv")...)
		if _, err := os.Stat(p.path(dir, carrier, "balances.csv")); err == nil {
			r.balances = append(r.balances, table("balances.csv")...)
		}
		r.accruals = append(r.accruals, table("accruals.csv")...)
		r.exceptions = append(r.exceptions, table("exceptions.csv")...)
		files, err := filepath.Glob(p.path(dir, carrier, "disputes-*.csv"))
		require.NoError(p.t, err)
		for _, file := range files {
			r.claims = append(r.claims, table(filepath.Base(file))...)
		}
		var summary struct {
			Totals []map[string]any `json:"totals"`
		}
		require.NoError(p.t, json.Unmarshal([]byte(p.read(dir, carrier, "summary.json")), &summary))
		for _, total := range summary.Totals {
			for field, value := range total {
				if money, ok := value.(map[string]any); ok {
					r.totals.add(parseCents(fmt.Sprint(money["decimal"])), carrier, fmt.Sprint(total["currency"]), field)
				}
			}
		}
	}
	return r
}

// evaluate runs a command that may report findings. It must report input problems exactly if an invoice does not add up.
func (p *play) evaluate(asOf day, carriers []string, args ...string) {
	allowed := []int{0, 1}
	if slices.ContainsFunc(p.invoices, func(b *bill) bool {
		return b.counts(asOf) && b.heldAsWhole() && slices.Contains(carriers, b.account.carrier)
	}) {
		allowed = []int{3}
	}
	status, stdout, stderr := p.try(args...)
	require.Contains(p.t, allowed, status, "waybill reconcile %s\n%s%s", p.lastCommand, stdout, stderr)
}

// fullReport evaluates all history with the saved settings, and stores nothing.
func (p *play) fullReport(asOf day) report {
	dir := fmt.Sprintf("full/%s-on-%s", asOf, p.today)
	for _, carrier := range carriers {
		p.evaluate(asOf, []string{carrier}, "run", "--carrier", carrier, "--as-of", asOf.String(), "--allow-empty", "--out", p.path(dir, carrier))
	}
	return p.readReport(dir)
}

// checkNight checks the nightly report, a full report and the list of invoices.
func (p *play) checkNight(t *truth) {
	p.seen.addFrom(t)
	p.seen.addStored(p.world, t)
	full, nightly := p.fullReport(p.today), p.readReport("reports/"+p.today.String())
	p.checkReport(t, full)

	// A nightly report omits the balances that did not change.
	p.seen.addIf(len(nightly.balances) < len(full.balances), "incremental night")
	require.Subset(p.t, full.balances, nightly.balances, "%s: nightly balances", p.today)
	p.requireAmounts(full.totals, nightly.totals, "nightly totals differ from a full run")
	require.ElementsMatch(p.t, full.invoices, nightly.invoices, "%s: nightly invoices", p.today)
	require.ElementsMatch(p.t, full.accruals, nightly.accruals, "%s: nightly accruals", p.today)
	p.requireAmounts(claimed(full), claimed(nightly), "nightly claims differ from a full run")

	listed, _ := p.reconcile("invoices")
	p.requireAmounts(
		invoiceAmounts(full.invoices, "hold", "pay"),
		invoiceAmounts(parseTable(p.t, listed, ','), "held", "approved"),
		"`reconcile invoices` differs from the report")
	p.checkCredits(t)
}

func claimed(r report) amounts {
	claims := amounts{}
	for _, c := range r.claims {
		claims.add(c.cents("amount_claimed"), c.key("finding_id", "tracking_no", "currency"))
	}
	return claims
}

// invoiceAmounts indexes a table of invoices, given the names of the columns that differ between tables.
func invoiceAmounts(rows []row, held, approved string) amounts {
	a := amounts{}
	for _, r := range rows {
		key := r.key("carrier", "account", "currency", "invoice_date")
		a.add(r.cents(held), key, "held")
		a.add(r.cents(approved), key, "approved")
		for _, column := range []string{"paid", "credit_applied", "to_pay"} {
			a.add(r.cents(column), key, column)
		}
	}
	return a
}
