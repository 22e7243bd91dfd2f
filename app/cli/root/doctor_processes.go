package root

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/order/fleet"
	"waybill/order/records"
	"waybill/outbox/accountstate"
	"waybill/storage/accountid"
)

const queryRemedy = "Connect with the role of an API or a worker."

// checkProcesses compares the running processes with each other and with the carriers file.
func (c doctorCommand) checkProcesses(ctx context.Context, p *command.Process, r *report, pool *pgxpool.Pool) {
	running, err := fleet.Read(ctx, pool)
	if err != nil {
		r.check("processes", err, queryRemedy)
		return
	}
	reportProcesses(r, running)
	if !running.Has(fleet.Worker) && running.EarlierAt == nil {
		checkNoneWaiting(ctx, r, pool)
	}
	if carriers, err := catalog.Load(c.Carriers, p.Getenv); err == nil {
		checkFile(ctx, r, pool, carriers, running)
	}
	checkRemoved(ctx, r, pool)
	checkSelling(ctx, r, pool)
}

// allOutdated reports whether workers are running, but none of them may buy.
func allOutdated(running fleet.Snapshot) bool {
	return running.EarlierAt != nil && !running.Has(fleet.Worker)
}

// reportProcesses fails if all workers are outdated. Differences only cause warnings, because processes
// disagree during every rolling change.
func reportProcesses(r *report, running fleet.Snapshot) {
	disagreements := running.Disagreements()
	switch {
	case allOutdated(running):
		r.check("processes", errors.New("all workers are outdated, so no order is bought"), "Start a worker of this release, and stop the old ones.")
		disagreements = slices.DeleteFunc(disagreements, func(d fleet.Disagreement) bool { return d.Subject == fleet.Version })
	case len(disagreements) > 0: // They are reported below.
	case len(running.Processes) > 0 && running.Processes[0].Version != command.Build():
		r.warn("processes", "they run "+running.Processes[0].Version+", but this program is "+command.Build(),
			"If you have installed a new build, restart the APIs and workers.")
	default:
		r.check("processes", nil, "")
	}
	for _, d := range disagreements {
		r.warn("processes", d.Setting+" differs: "+d.Detail, d.Remedy())
	}
	for _, p := range running.Processes {
		fmt.Fprintf(r.out, "      %s %s on %s, since %s\n", p.Program, p.Version, p.Host, p.StartedAt.UTC().Format(time.RFC3339))
	}
	if running.EarlierAt != nil {
		fmt.Fprintf(r.out, "      worker of %s with %s, last seen %s (it cannot buy labels)\n",
			fleet.EarlierRelease, strings.Join(running.EarlierAccounts, ", "), running.EarlierAt.UTC().Format(time.RFC3339))
	}
}

// checkNoneWaiting is for an installation without a worker. That is normal until the first order arrives.
func checkNoneWaiting(ctx context.Context, r *report, pool *pgxpool.Pool) {
	const name = "waiting orders"
	switch waiting, err := (records.Store{DB: pool}).NeedWorker(ctx); {
	case err != nil:
		r.warn(name, "they could not be checked: "+err.Error(), queryRemedy)
	case waiting:
		r.check(name, errors.New("orders are waiting, but no worker is connected to the database"),
			`Start "waybill worker". If a worker is running, the warnings in its log say why it cannot use the database.`)
	}
}

// checkFile shows what starting a process with the file would change.
func checkFile(ctx context.Context, r *report, pool *pgxpool.Pool, carriers *catalog.Catalog, running fleet.Snapshot) {
	const name = "carriers.yaml"
	fleet.RequestDeclarations(ctx, carriers) // The check of each account reports a connector that does not respond.
	plan, err := accountid.Preview(ctx, pool, fleet.AccountsOf(carriers))
	if errors.Is(err, accountid.ErrAmbiguous) || errors.Is(err, accountid.ErrCrossing) {
		r.check(name, err, `No API or worker starts with this file. "waybill accounts list" shows the ids.`)
		return
	}
	if err == nil {
		carriers, err = carriers.WithIDs(plan.IDs)
	}
	if err != nil {
		r.check(name, err, queryRemedy)
		return
	}
	before := r.total
	for _, rename := range plan.Renames {
		r.warn(name, "this file renames account "+rename.From+" to "+rename.To,
			"It keeps its work, pause and spend. If it is another account, give it a new id.")
	}
	for _, id := range plan.Changed {
		r.warn(name, "this file changes the base_url or account number of account "+id,
			"It keeps its work, pause and spend. If it is another account, give it a new id.")
	}
	for _, c := range plan.Crossings {
		r.warn(name, fmt.Sprintf("the next start changes account %s from %s to %s, so it becomes the account with the id %s", c.Name, c.From, c.To, c.ToID),
			"Its unfinished orders stay with the id "+c.FromID+". Cancel them, or keep the former entry under another name.")
	}
	for _, s := range plan.Suspects {
		r.warn(name, "account "+s.To+" is new, but "+s.From+" has sold labels under its account number",
			`If it was renamed, add "id: `+s.ID+`" to it. Otherwise it starts without that account's work, pause and spend.`)
	}
	known := running.Disagreements()
	for _, d := range running.DisagreementsWith(fleet.Configured(carriers)) {
		remedy := "Restart the APIs and workers to apply this file."
		if slices.ContainsFunc(known, func(k fleet.Disagreement) bool { return k.Setting == d.Setting }) {
			remedy = d.Remedy()
		}
		r.warn(name, d.Setting+" differs: "+d.Detail, remedy)
	}
	if r.total == before {
		r.check(name, nil, "")
	}
}

// checkSelling reports what the workers have found, because a carrier can accept the credentials and still fail every purchase.
func checkSelling(ctx context.Context, r *report, pool *pgxpool.Pool) {
	accounts, _ := accountstate.Store{DB: pool}.List(ctx) // checkRemoved reports a role that cannot read the accounts.
	for _, a := range accounts {
		const remedy = `Run "waybill accounts list", and search the workers' logs for "the account is not selling".`
		if a.State != accountstate.Active {
			r.warn("account "+a.Carrier, "it is not selling, because its state is "+string(a.State), remedy)
		} else if a.Down() {
			r.warn("account "+a.Carrier, "it is not selling, because its purchases fail or time out", remedy)
		} else if a.ServiceRefused() {
			r.warn("account "+a.Carrier, a.Health.Cause, "Read the carrier's message on an order that got this error.")
		}
	}
}

func checkRemoved(ctx context.Context, r *report, pool *pgxpool.Pool) {
	removed, err := accountstate.Store{DB: pool}.Removed(ctx)
	if err != nil {
		r.check("removed accounts", err, queryRemedy)
	}
	for _, a := range removed {
		if a.Open() > 0 {
			r.warn("account "+a.Name, "no running worker has it, but it has "+a.Work(),
				`Configure it again with "id: `+a.Carrier+`", or cancel the waiting orders and settle those in doubt.`)
		}
	}
}
