package root

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/app/caller"
	"waybill/carrier/carrierkind"
	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/order/fleet"
	"waybill/reconcile/nightly"
)

// checkGoLive lists what a working installation still lacks for production.
func (c doctorCommand) checkGoLive(p *command.Process, r *report, carriers *catalog.Catalog) {
	fmt.Fprintln(r.out, "\nBefore going live:")
	production := slices.ContainsFunc(carriers.Names(), carriers.IsProduction)
	r.advise("production account", production, "every account is a sandbox or the simulator, so no label can be shipped",
		`Run "waybill init" in a new folder (/etc/waybill for systemd), with a new database, the production credentials and no --sandbox.`)
	checkDefaultAccount(r, carriers)
	checkSender(r, carriers, production)
	checkSpendLimits(r, carriers)
	c.withDatabase(p, r, checkInUse)
	c.withDatabase(p, r, checkCallers(carriers))
	console, _ := strconv.ParseBool(p.Getenv("WAYBILL_CONSOLE"))
	r.advise("console", console, "WAYBILL_CONSOLE is not true in this command's environment",
		"Set it for the API, unless the API has it already. Without the console, orders that need review can be settled only with commands or the API.")
	r.advise("TLS", p.Getenv("WAYBILL_TLS_CERT_FILE") != "" || isLoopback(p.Getenv("WAYBILL_API_ADDR")),
		"in this command's environment, WAYBILL_API_ADDR is open to other hosts without WAYBILL_TLS_CERT_FILE, so API keys can be read on the network",
		"Set WAYBILL_TLS_CERT_FILE and WAYBILL_TLS_KEY_FILE, unless a proxy in front of the API provides TLS.")
	c.checkBillingNumbers(r)
	c.withDatabase(p, r, checkMisfiledCharges)
	c.checkNightly(p, r)
}

// checkSender fails for the example's address at a production account, because undeliverable parcels would return there.
func checkSender(r *report, carriers *catalog.Catalog, production bool) {
	const problem, remedy = "default_ship_from is still the example's address", "Put your own address in carriers.yaml."
	sender := carriers.DefaultShipFrom
	isExample := sender != nil && (sender.Company == "Northwind Depot" || sender.Street1 == "1 Dock Road" && sender.PostalCode == "89501")
	if isExample && production {
		r.check("sender", errors.New(problem), remedy)
		return
	}
	r.advise("sender", !isExample, problem, remedy)
}

// checkSpendLimits leaves out connectors, because a limit cannot work for one that states no prices.
func checkSpendLimits(r *report, carriers *catalog.Catalog) {
	for _, name := range carriers.Names() {
		if carriers.IsProduction(name) && carriers.Account(name).Kind != carrierkind.Connector && carriers.Settings(name).DailySpendLimitCents == 0 {
			r.warn("spend limit of "+name, "there is none, so a faulty application can spend any amount",
				"Set the account's daily_spend_limit_cents in carriers.yaml.")
		}
	}
}

// checkInUse looks for the processes and the API key that orders need.
func checkInUse(ctx context.Context, p *command.Process, r *report, pool *pgxpool.Pool) {
	if running, err := fleet.Read(ctx, pool); err == nil { // checkProcesses reports an error.
		r.advise("API running", running.Has(fleet.API), "no API is connected to the database, so orders cannot be accepted",
			`Start "waybill api serve". If it is running, read the warnings in its log.`)
		if !allOutdated(running) { // checkProcesses reports outdated workers.
			r.advise("worker running", running.Has(fleet.Worker), "no worker is connected to the database, so labels cannot be bought",
				`Start "waybill worker". If it is running, read the warnings in its log.`)
		}
	}
	if keys, err := caller.New(pool, p.Now).List(ctx); err == nil { // A worker's database role may not read the keys.
		forOrders := slices.ContainsFunc(keys, func(k caller.KeyInfo) bool {
			return k.RevokedAt == nil && (k.ExpiresAt == nil || k.ExpiresAt.After(p.Now())) &&
				k.Scopes.Has(caller.LabelsWrite) && !k.Scopes.Has(caller.Admin)
		})
		r.advise("API key", forOrders, "your application has no key of its own",
			`Run "waybill keys create --caller fulfilment --scopes labels:write,labels:read".`)
	}
}

// checkCallers warns of a name in an account's callers for which no API key has ever been created.
func checkCallers(carriers *catalog.Catalog) func(context.Context, *command.Process, *report, *pgxpool.Pool) {
	return func(ctx context.Context, p *command.Process, r *report, pool *pgxpool.Pool) {
		keys, err := caller.New(pool, p.Now).List(ctx)
		if err != nil { // A worker's database role may not read the keys.
			return
		}
		for _, account := range carriers.Names() {
			for _, name := range carriers.Callers(account) {
				if !slices.ContainsFunc(keys, func(k caller.KeyInfo) bool { return k.CallerID == name }) {
					r.warn("callers of "+account, fmt.Sprintf("the caller %q does not exist", name),
						`Correct the name in carriers.yaml, or run "waybill keys create --caller `+name+` --scopes labels:write,labels:read".`)
				}
			}
		}
	}
}

// checkNightly checks the configuration that "waybill reconcile nightly" reads by default.
func (c doctorCommand) checkNightly(p *command.Process, r *report) {
	const name = "nightly run"
	path := filepath.Join(filepath.Dir(c.Carriers), reconcileFile)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		r.warn(name, "there is no "+path+", so it was not checked",
			`If the nightly run is configured elsewhere, run this command there. Otherwise, "waybill init" writes that file.`)
		return
	}
	config, err := nightly.Load(path)
	if err == nil {
		for _, account := range config.WithoutSource() {
			r.warn("invoices of "+account, "no source can supply them, so its labels stay unbilled unless you upload the invoices",
				"Add a folder, SFTP or S3 source to "+path+" that is not limited to another carrier or format, or list the account under skip.")
		}
		err = config.Check(p.Getenv)
	}
	if err == nil && len(config.Warnings()) > 0 {
		r.warn(name, strings.Join(config.Warnings(), " "), "Correct "+path+", unless that account has been removed or renamed.")
		return
	}
	r.advise(name, err == nil, "it would fail: "+strings.ReplaceAll(fmt.Sprint(err), "\n", "; "), "Correct that, or change "+path+".")
}

// isLoopback reports whether a listen address is reachable from this host only, as the default address is.
func isLoopback(addr string) bool {
	host, _, _ := net.SplitHostPort(addr)
	return addr == "" || host == "localhost" || net.ParseIP(host).IsLoopback()
}

// checkDefaultAccount warns if the default is a sandbox or the simulator although another account can sell real labels.
func checkDefaultAccount(r *report, carriers *catalog.Catalog) {
	name := carriers.DefaultCarrier
	if carriers.Environment(name).IsTestBeside(carrierkind.InProduction) && slices.ContainsFunc(carriers.Names(), carriers.IsProduction) {
		r.warn("default account", "orders without a carrier get labels from "+name+", which cannot be shipped",
			"Set default_carrier in carriers.yaml to a production account.")
	}
}
