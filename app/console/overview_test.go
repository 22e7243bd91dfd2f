package console

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

func TestOverviewSuitsTheRole(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.bill("DUE-TODAY", today()-30, "USD", fee(700), line{"freight", "TRACK1", 645})
	late := v.bill("LATE", today()-31, "USD", fee(1000))
	page := v.sees("/", "1 invoice overdue. The oldest was due on "+(today()-1).String())
	require.NotRegexp(t, "Nothing needs attention|/console/waves", page.body)

	v.doubtful("2", "")
	require.Regexp(t, "invoice overdue.*order in doubt", v.sees("/").text())
	require.Regexp(t, "order in doubt.*invoice overdue", v.signIn(caller.Operator, caller.FinanceRead, caller.FinanceWrite).sees("/").text())
	page = v.signIn(caller.Operator).sees("/", "Print the next labels")
	require.Contains(t, page.body, "Print labels</a>")
	require.NotContains(t, page.body, "overdue")

	v.does(late, "amount", "10.00", "reference", "BANK-1")
	require.NotContains(t, v.sees("/").body, "overdue")
}

// connectWorker records a worker whose heartbeat does not expire during the test.
func (f *fixture) connectWorker() {
	f.t.Helper()
	f.addWorker()
	f.exec(`UPDATE processes SET seen_at = now() + interval '1 hour'`)
}

func TestOverviewSaysWhenNoWorkerIsConnected(t *testing.T) {
	t.Parallel()
	const warning = "No worker is connected"
	v := setup(t, Settings{}).signIn(caller.Operator)
	require.NotContains(t, v.sees("/", "Start a worker").body, warning, "a new installation has its checklist")
	v.doubtful("1", "")
	v.sees("/", warning)
	v.connectWorker()
	require.NotContains(t, v.sees("/").body, warning)
	v.exec(`UPDATE processes SET seen_at = now() - interval '21 seconds'`)
	v.sees("/", warning)
	v.exec(`UPDATE processes SET release = '0.8.0', accounts = '{"sim": {}}', seen_at = now() + interval '1 hour'`)
	require.NotContains(t, v.sees("/", "All workers are outdated").body, warning)
}
