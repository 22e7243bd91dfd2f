//go:build drills

package drills

import (
	"cmp"
	"flag"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/internal/daemon"
	"waybill/simulator"
	"waybill/test/rig"
	"waybill/test/seaweed"
	"waybill/test/stack"
)

const (
	pageWithin = 5 * time.Minute

	// incidentsAtOnce leaves two cores partly idle. A starved process would log timeouts that no incident has caused.
	incidentsAtOnce = 9

	// An idle worker without Postgres may write maxLines in linesPeriod.
	maxLines    = 300
	linesPeriod = 10 * time.Minute
)

var faultLasts = flag.Duration("signals.duration", 0, "if set, how long each incident of TestDrillsSignals lasts")

// incident is an event, and the signals that it must cause.
type incident struct {
	name string

	// begin causes the event. It returns the repair, if one is needed.
	begin func(*watched) (repair func())

	// page is the only alert that may page. ticket is one of the tickets. Without either, no alert may fire.
	page, ticket string

	// cause matches the first warning of the worker, or of the API. doctor matches the report of doctor.
	cause, apiCause, doctor string

	// recovery is the log message that follows the repair.
	recovery string

	// orders is the number of orders that arrive during the event, one after each scrape.
	orders int

	// lasts is pageWithin by default. It is shorter if the signals are due earlier.
	lasts time.Duration

	account                        stack.Kind
	previous, useStore, countLines bool
}

// steady is more orders than a drill has scrapes.
const steady = 1000

const (
	taskRecovered    = "housekeeping works again"
	accountRecovered = "the account is selling again"
	lockedOut        = `SQLSTATE (57P01|28000)|conn closed|connection reset|broken pipe` // A statement may meet the closed connection first.
	timedOut         = `timeout|deadline exceeded|outbox is unavailable`
)

func incidents() []incident {
	lookup := stack.Kind{Name: "sim", Service: "ground", Class: simulator.Lookup, Entry: `account: SIM-1, lookup_processing: 1m`}
	const short = 3 * time.Minute
	return []incident{
		{
			name: "WorkersRefused", begin: (*watched).lockOutWorkers, orders: 3, lasts: short,
			page: "ServiceDown", cause: lockedOut, doctor: `FAIL .*no worker is connected`, recovery: taskRecovered,
		},
		{
			name: "WorkersGetNoResponse", begin: func(w *watched) func() { return w.silence(w.workerRoute) }, orders: 3, lasts: short,
			page: "ServiceDown", cause: timedOut, doctor: `FAIL .*no worker is connected`, recovery: taskRecovered,
		},
		{ // A load balancer sends no order to an API that is not ready.
			name: "APIsRefused", begin: (*watched).lockOutAPIs, lasts: short,
			page: "ServiceDown", apiCause: lockedOut,
		},
		{
			name: "APIsGetNoResponse", begin: func(w *watched) func() { return w.silence(w.apiRoute) }, orders: steady, lasts: short,
			page: "ServiceDown", apiCause: timedOut,
		},
		{
			name: "PostgresStopped", begin: (*watched).stopPostgres, countLines: true,
			page: "ServiceDown", doctor: `FAIL .*connection refused`, recovery: taskRecovered,
		},
		{
			name: "ReadOnly", begin: (*watched).makeReadOnly, orders: steady,
			page: "ServiceDown", cause: `read-only`, doctor: `FAIL .*read-only`, recovery: taskRecovered,
		},
		{
			name: "TransactionLocksLabels", begin: forget(`LOCK labels IN SHARE MODE`), account: lookup, orders: 3,
			page: "LabelsWaiting", cause: `locked|` + timedOut, recovery: `orders can be updated again","task":"complete"`, doctor: `locks: .*'psql'`,
		},
		{
			name: "TransactionLocksAccount", begin: forget(`SELECT FROM dispatch_accounts FOR UPDATE`), account: stack.UPSKind, orders: steady,
			page: "LabelsWaiting", doctor: `locks: .*'psql'`,
		},
		{
			name: "TransactionBlocksReads", begin: forget(`LOCK labels`), orders: 3, lasts: short + 30*time.Second,
			page: "ServiceDown", doctor: `locks: .*'psql'`,
		},
		{
			name: "CarrierRefusesConnections", begin: (*watched).stopCarrier, orders: steady,
			page: "LabelsWaiting", cause: `connection refused`, recovery: accountRecovered,
		},
		{
			name: "CarrierUntrusted", begin: (*watched).replaceCertificate, account: stack.UPSKind, orders: 1,
			page: "LabelsWaiting", cause: `x509: `, recovery: accountRecovered,
		},
		{
			name: "CarrierRefusesCredentials", begin: (*watched).revokeCredentials, orders: 3, lasts: 2 * time.Minute,
			page: "AccountBadCredentials", cause: `bad_credentials`, recovery: accountRecovered,
		},
		{
			name: "DocumentStoreDown", begin: (*watched).stopStore, useStore: true, orders: steady, lasts: 2 * time.Minute,
			ticket: "DocumentStoreNotOwned", cause: `connection refused|object storage failed`, recovery: taskRecovered + `","task":"prove storage ownership"`,
		},
		{
			name: "TaskFails", begin: (*watched).breakSweep, orders: steady, lasts: short + 30*time.Second,
			ticket: "TaskFailing", cause: `"task":"sweep".*no deletes`, recovery: taskRecovered + `","task":"sweep"`,
		},
		{name: "NightlyRunStops", begin: (*watched).missNightlyRun, lasts: time.Minute, ticket: "ReconciliationStale"},
		{name: "OneWorkerOfTwo", begin: (*watched).breakOneWorker, orders: steady, lasts: short, ticket: "ServiceDown"},
		{name: "Failover", begin: (*watched).failOver, orders: steady},
		{name: "RollingUpgrade", begin: (*watched).rollOut, previous: true, orders: steady},
		{name: "NightWithoutOrders", begin: func(w *watched) func() { w.reconcile(); return nil }},
	}
}

// TestDrillsSignals stops work in each way, and evaluates the shipped alert rules on the metrics of the real processes.
// The incidents mostly wait, so several run at once, whatever the value of -parallel.
//
//nolint:paralleltest // See incidentsAtOnce.
func TestDrillsSignals(t *testing.T) {
	s3 := seaweed.Start(t)
	var running sync.WaitGroup
	slots := make(chan struct{}, incidentsAtOnce)
	var installing sync.Mutex // Simultaneous installations would starve the incidents that have begun.
	for _, c := range slices.SortedStableFunc(slices.Values(incidents()), longestFirst) {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(c.name, func(t *testing.T) {
				c.account = cmp.Or(c.account, stack.SimKind)
				w := func() *watched {
					installing.Lock()
					defer installing.Unlock()
					return newWatched(t, c, s3)
				}()
				c.play(t, w)
			})
		})
	}
	running.Wait()
}

func longestFirst(a, b incident) int {
	return cmp.Compare(cmp.Or(b.lasts, pageWithin), cmp.Or(a.lasts, pageWithin))
}

func (c incident) play(t *testing.T, w *watched) {
	api, worker := w.Running[0], w.Running[1]
	metrics := &recording{began: time.Now(), series: map[string]map[int]float64{}}
	w.Finish(c.account.Order(1), http.StatusCreated)
	metrics.scrape(t.Context(), w.Running)
	w.Finish(c.account.Order(2), http.StatusCreated) // A sale just before the fault delays the page most.
	apiLog, workerLog := logFrom(t, api), logFrom(t, worker)
	repair := c.begin(w)

	var ordering sync.WaitGroup
	var lines []int
	orders, ticks := 2, time.Tick(scrapeEvery)
	for elapsed := scrapeEvery; elapsed <= cmp.Or(*faultLasts, c.lasts, pageWithin); elapsed += scrapeEvery {
		if orders-2 < c.orders {
			orders++
			url, o := w.URL+"/v1/labels", c.account.Order(orders)
			ordering.Go(func() { _ = expectSuccess(t.Context(), http.MethodPost, url, w.Key, o) }) // It is repeated after the repair.
		}
		<-ticks
		metrics.scrape(t.Context(), w.Running)
		lines = append(lines, len(workerLog()))
		if step := w.later[elapsed]; step != nil {
			step()
		}
	}

	fired := metrics.alerts(t)
	t.Logf("%s: alerts: %v; lines in the worker's log: %d; its first warning: %s", c.name, fired, len(workerLog()), firstWarning(workerLog()))
	require.ElementsMatch(t, strings.Fields(c.page), slices.Collect(maps.Keys(fired["page"])))
	require.LessOrEqual(t, fired["page"][c.page], cmp.Or(c.lasts, pageWithin))
	if c.ticket != "" {
		require.Contains(t, fired["ticket"], c.ticket)
	} else if c.page == "" {
		require.Empty(t, fired["ticket"])
	}
	require.Regexp(t, c.cause, firstWarning(workerLog()))
	require.Regexp(t, c.apiCause, firstWarning(apiLog()))
	if c.recovery != "" && c.page != "ServiceDown" { // Tasks that only read can survive a database fault.
		require.NotContains(t, strings.Join(workerLog(), ""), c.recovery)
	}
	require.NotContains(t, rig.Log(t, worker), carrierText)
	if c.countLines {
		require.LessOrEqual(t, linesInPeriod(lines), maxLines, "%s", workerLog())
		require.NotContains(t, metricsPage(t.Context(), api)+metricsPage(t.Context(), worker), "waybill_oldest_pending_seconds")
	}
	if c.doctor != "" {
		report, _ := w.Launcher(stack.Current).Run(t.Context(), "waybill", "doctor")
		require.Regexp(t, c.doctor, report)
	}

	afterRepair := logFrom(t, worker)
	if repair != nil {
		repair()
	}
	ordering.Wait()
	for id := 1; id <= orders; id++ {
		w.Await("every order is bought", func() bool { return w.Post(c.account.Order(id)).Status == http.StatusCreated })
	}
	require.Len(t, w.sim.Charged(), orders)
	w.Await("the log reports the recovery", func() bool { return strings.Contains(strings.Join(afterRepair(), ""), c.recovery) })
}

// logFrom returns a function that lists the lines that a program logs from now on.
func logFrom(t *testing.T, p *daemon.Program) func() []string {
	start := len(rig.Log(t, p))
	return func() []string { return slices.Collect(strings.Lines(rig.Log(t, p)[start:])) }
}

func firstWarning(lines []string) string {
	for _, line := range lines {
		if level := gjson.Get(line, "level").Str; level == "warn" || level == "error" {
			return line
		}
	}
	return ""
}

// linesInPeriod takes the length of a log at each scrape, and extends it to linesPeriod at the rate of its second half.
func linesInPeriod(lengths []int) int {
	n := len(lengths)
	total, remaining := lengths[n-1], int(linesPeriod/scrapeEvery)-n
	return total + (total-lengths[n-1-n/2])*remaining/(n/2)
}
