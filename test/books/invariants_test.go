package books

import (
	"slices"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// afterStep follows each command that changes the books, once the model has the change too. It checks the invariants
// of open items, and returns the new truth.
func (p *play) afterStep() *truth {
	t, step := p.truth(p.today), "after `"+p.lastCommand+"`"
	p.reviewDecisions(t)
	if p.reopenedRoutineExcess(t) {
		p.runNight()
	}

	excesses := testdb.Column[string](p.t, p.pool, excessQuery)
	require.Empty(p.t, excesses, "%s: %s", p.today, step)
	p.checkRecovered(t, step)

	listed, _ := p.reconcile("invoices")
	p.requireAmounts(t.invoiceAmounts(), invoiceAmounts(parseTable(p.t, listed, ','), "held", "approved"), "invoices "+step)
	return t
}

// reopenedRoutineExcess reports whether the last step reopened the finding of an excess that fits the allowance. Such an
// excess stays withheld until the next evaluation.
func (p *play) reopenedRoutineExcess(t *truth) bool {
	reopened := testdb.Column[string](p.t, p.pool, `
		SELECT split_part(tracking_no, '`+pieceSuffix+`', 1) FROM finding_changes c JOIN findings f USING (finding_id)
		WHERE change_id > $1 AND c.state = 'open' AND f.state = 'open' AND c.why <> 'found again'`, p.lastChange)
	p.lastChange = testdb.Value[int64](p.t, p.pool, `SELECT coalesce(max(change_id), 0) FROM finding_changes`)
	return slices.ContainsFunc(t.routine, func(f *fault) bool { return slices.Contains(reopened, f.line.balance.tracking) })
}

const standingAllocations = `
	SELECT * FROM allocations a WHERE reverses IS NULL AND NOT EXISTS (SELECT FROM allocations r WHERE r.reverses = a.allocation_id)`

// excessQuery describes each source and each target that its allocations exceed. It reads only Waybill's own tables.
const excessQuery = `
	WITH standing AS (` + standingAllocations + `), lines AS (
		SELECT invoice_no, split_part(tracking_no, '` + pieceSuffix + `', 1) AS shipment,
			sum(greatest(l.cents, 0)) AS charges, sum(greatest(-l.cents, 0)) AS credits
		FROM invoice_lines l JOIN invoices USING (invoice_id) WHERE kind <> 'tax' GROUP BY 1, ROLLUP (2)
	), targets AS (
		SELECT finding_id, sum(p.cents - p.tax_cents) AS net, sum(p.tax_cents) AS tax, coalesce(min(charges), 0) AS charges
		FROM applied_credits p JOIN findings f USING (finding_id)
		LEFT JOIN lines l ON l.invoice_no = f.invoice_no AND CASE f.kind
			WHEN 'small_differences' THEN l.shipment IS NULL -- the whole invoice
			ELSE l.shipment = split_part(f.tracking_no, '` + pieceSuffix + `', 1)
		END
		GROUP BY finding_id
	), limits (what, id, allocated, most) AS (
		SELECT 'credit', credit_id, (
			SELECT sum(cents) FROM (
				SELECT cents FROM applied_credits WHERE credit_id = c.credit_id
				UNION ALL
				SELECT cents FROM standing WHERE source_id = c.credit_id AND target_id = ''
			) AS uses
		), cents
		FROM invoice_credits c
		UNION ALL
		SELECT 'stored allocations of credit', credit_id, (SELECT sum(cents) FROM standing WHERE source_id = c.credit_id AND fixed_by = ''), cents
		FROM invoice_credits c
		UNION ALL
		SELECT 'allocation', allocation_id::text, sum(p.cents), coalesce(min(a.cents), 0)
		FROM applied_credits p LEFT JOIN standing a USING (allocation_id) WHERE allocation_id IS NOT NULL GROUP BY allocation_id
		UNION ALL
		SELECT 'the credits of shipment', shipment, cents, (SELECT sum(credits) FROM lines WHERE shipment = p.shipment)
		FROM (
			SELECT split_part(key, '` + pieceSuffix + `', 1) AS shipment, sum(cents - tax_cents) AS cents
			FROM applied_credits WHERE allocation_id IS NULL GROUP BY 1
		) AS p
		UNION ALL
		SELECT 'the charge of finding', finding_id, net, charges FROM targets
		UNION ALL
		SELECT 'the tax of finding', finding_id, tax, charges / 5 FROM targets
	)
	SELECT format('%s %s has %s cents, but %s are allocated', what, id, most, allocated) FROM limits WHERE allocated > most`

// checkRecovered compares the recovered money with the credits received, and with the part of them that settles a charge.
func (p *play) checkRecovered(t *truth, step string) {
	received, settled := amounts{}, amounts{}
	for _, l := range t.lines {
		received.add(max(l.credited(), 0), l.balance.account.carrier, l.balance.account.currency)
	}
	for _, s := range t.settlements {
		a := s.line.balance.account
		if settled.add(s.net+s.tax, a.carrier, a.currency); s.credit == nil {
			received.add(s.net+s.tax, a.carrier, a.currency)
		}
	}
	for _, l := range t.lines {
		if charge := l.refunds; charge != nil && charge.invoice.differences != nil {
			settled.add(l.credited(), l.balance.account.carrier, l.balance.account.currency)
		}
	}
	for _, r := range p.list("disputes") {
		key := r.key("carrier", "currency")
		require.LessOrEqual(p.t, r.cents("recovered"), received[key], "%s: %s recovered more than it received %s", p.today, key, step)
		require.LessOrEqual(p.t, r.cents("recovered"), settled[key], "%s: %s recovered more than its credits settle %s", p.today, key, step)
	}
}

// checkCredits compares `credits list` with the truth, by account and day.
func (p *play) checkCredits(t *truth) {
	want, got := amounts{}, amounts{}
	for _, c := range t.allocatable() {
		automatic, byClerk, rebate := p.uses(c, t)
		want.add(c.credited(), c.invoice.key(), "amount")
		want.add(automatic+byClerk, c.invoice.key(), "allocated")
		want.add(rebate, c.invoice.key(), "rebate")
		want.add(p.unallocated(c, t), c.invoice.key(), "unallocated")
	}
	for _, a := range p.allocations {
		if a.credit == nil {
			key := (&bill{account: a.line.balance.account, date: a.on}).key()
			want.add(a.net+a.tax, key, "amount")
			want.add(t.settledBy(a), key, "allocated")
		}
	}
	for _, r := range p.list("credits", "list", "--all") {
		if p.isRestOfALabelsCredit(t, r) {
			continue
		}
		for _, column := range []string{"amount", "allocated", "rebate", "unallocated"} {
			got.add(r.cents(column), r.key("carrier", "account", "currency", "date"), column)
		}
	}
	p.requireAmounts(want, got, "`credits list`")
}

// isRestOfALabelsCredit reports whether a listed credit names a label. Such a credit may offer only what its label has not used.
func (p *play) isRestOfALabelsCredit(t *truth, r row) bool {
	numbers := testdb.Column[string](p.t, p.pool, `SELECT tracking_no FROM invoice_credits WHERE credit_id = $1`, r["credit_id"])
	credits := only(t.lines, func(l *line) bool {
		return l.balance.label != nil && l.net < 0 && slices.Contains(numbers, l.tracking()) && l.invoice.date.String() == r["date"]
	})
	for _, c := range credits {
		_, byClerk, _ := p.uses(c, t)
		require.Positive(p.t, r.cents("unallocated")+byClerk, "%s: %v", p.today, r)
		require.LessOrEqual(p.t, r.cents("unallocated"), p.unallocated(c, t), "%s: %v", p.today, r)
	}
	return len(credits) > 0
}
