package books

import (
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile/evaluate"
	"waybill/test/testdb"
)

// checkPreview compares the next month's journal with that of a full evaluation. The month need not have ended.
func (p *play) checkPreview() {
	if len(p.closed) == len(months) {
		return
	}
	name := months[len(p.closed)].name
	require.Empty(p.t, testdb.Column[string](p.t, p.pool, `SELECT carrier FROM reconcile_checkpoints WHERE coalesce(checkpoint ->> 'Version', '0') = '0'`),
		"%s: the preview has no checkpoint to resume from", p.today)
	incremental, _ := p.reconcile("journal", name, "--preview", "--detail")
	require.Equal(p.t, p.fullJournal(name), incremental, "%s: preview of %s", p.today, name)
}

// checkAccrualExport compares the export, which resumes from the latest checkpoint, with a full report of the same day.
func (p *play) checkAccrualExport(asOf day, full report) {
	date, err := time.Parse(time.DateOnly, asOf.String())
	require.NoError(p.t, err)
	var export strings.Builder
	service := evaluate.Service{Config: p.pool.Config().ConnConfig}
	require.NoError(p.t, service.Accruals(p.t.Context(), &export, invoice.DateOf(date, time.UTC), carriers...))
	require.ElementsMatch(p.t, full.accruals, parseTable(p.t, export.String(), ','), "%s: accruals as of %s", p.today, asOf)
}

func (p *play) fullJournal(month string) string {
	journal, _ := p.reconcile("journal", month, "--preview", "--detail", "--full")
	return journal
}

// changeRules reopens every month under other rules. It comes last, because the truth knows only the first rules.
func (p *play) changeRules() {
	p.today = lastDay
	last := months[len(months)-1].name
	p.reconcile("months", "reopen", last, "--why", "new rules", "--actor", "clerk")
	before := p.fullJournal(last)
	p.write("rules.yaml", strings.ReplaceAll(settings["rules.yaml"], "    ledger:", "    grace_days: 50\n    tolerances: {total: {}, price: {}}\n    ledger:"))
	p.runNight()
	for n, m := range slices.Backward(p.closed) {
		p.reconcile("months", "reopen", m.name, "--why", "new rules", "--actor", "clerk")
		p.closed = p.closed[:n]
		p.checkPreview()
		p.seen.addIf(m.name == last && p.fullJournal(last) != before, "rules change a journal")
	}
}
