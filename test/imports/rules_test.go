// Package imports states and checks which package may import which. Test files are exempt.
package imports

// rule limits the imports of some packages. Lists are space-separated patterns.
type rule struct {
	packages   string
	allow      string // the packages of this module that may be imported
	deny       string // forbidden imports from any module; overrides allow
	stdlibOnly bool   // other modules must be listed in allow too
	why        string
}

const (
	database = " database/sql github.com/jackc/pgx/... github.com/riverqueue/... "

	// services are the internal packages above the domain. All others are shared utilities below it.
	services = " internal/cli/... internal/transport/... internal/worker/... internal/order internal/order/wave internal/settlement/... internal/records "
	domain   = " outbox document/... webhook caller reconcile/... carrier carrier/catalog migrations "

	// testOnly packages must not be linked into a program.
	testOnly = "testing github.com/stretchr/testify/... test/... tools/... carrier/sim/simbench " +
		"carrier/...test reconcile/...test document/...test internal/...test"
)

// rules lists the layers from the top down. The first rule that matches a package applies.
var rules = []rule{
	{
		packages: "test/... tools/... docs deploy internal/order/ordertest internal/order/printing/printingtest",
		allow:    "...",
		why:      "whole-system tests may use everything",
	},
	{
		packages:   "cmd/...",
		allow:      "internal/cli/... internal/platform/command",
		stdlibOnly: true,
		why:        "a command is a main function",
	},
	{
		packages: "internal/cli/carriersim",
		allow:    "carrier/sim/simserver internal/platform/command",
		why:      "the simulator is independent of the service",
	},
	{
		packages: "internal/cli/dev",
		allow:    "internal/platform/command internal/platform/daemon internal/platform/pgcluster internal/platform/settingsfile",
		why:      "the demo runs the programs as a user would",
	},
	{
		packages: "internal/cli/...",
		allow:    "...",
		why:      "commands wire the other layers together",
	},
	{
		packages: "internal/transport/console/session internal/records",
		allow:    domain + "internal/contract/shippable internal/contract/trackingno internal/operations/accountid internal/operations/archive internal/operations/audit internal/operations/fleet internal/platform/bykey internal/platform/columns internal/platform/derived",
		deny:     "net/http",
		why:      "queries are separate from the handlers that present them",
	},
	{
		packages: "internal/transport/...",
		allow:    domain + "internal/...",
		deny:     "database/sql .../pgx/v5 .../pgxpool github.com/riverqueue/... internal/cli/... internal/worker/...",
		why:      "a transport has no SQL, runs no job and names no carrier",
	},
	{
		packages: "internal/order internal/contract/strictjson",
		allow:    "outbox carrier carrier/catalog internal/contract/connector internal/contract/problem internal/contract/strictjson internal/contract/trackingno internal/operations/accountid internal/operations/audit internal/platform/suggest",
		deny:     database + "net/http/...",
		why:      "order handling is shared by all transports and has no SQL",
	},
	{
		packages: "internal/settlement/...",
		allow:    domain + "internal/...",
		deny:     database + "net/http internal/cli/... internal/transport/... internal/worker/...",
		why:      "settlement is shared by all interfaces and has no SQL",
	},
	{
		packages: "internal/worker/...",
		allow:    domain + "internal/...",
		deny:     "internal/cli/... internal/transport/... caller",
		why:      "the worker serves no caller and names no carrier",
	},
	{
		packages: "internal/order/printing/...",
		allow:    "carrier document internal/contract/shippable internal/platform/labelimage",
		deny:     "net/http",
		why:      "printing reads documents and serves every transport",
	},
	{
		packages: "internal/order/wave",
		allow:    "carrier internal/contract/shippable internal/operations/audit internal/order/printing internal/platform/bykey internal/platform/derived internal/records",
		deny:     "net/http",
		why:      "waves print what may be shipped, and neither buy nor void",
	},
	{
		packages: "internal/finance",
		allow:    "carrier outbox internal/finance/caveat internal/finance/moot internal/operations/accountid reconcile reconcile/ingest reconcile/evaluate reconcile/invoice reconcile/report reconcile/sheet reconcile/store reconcile/workbook internal/operations/audit internal/finance/ledger internal/platform/columns internal/platform/errdetail internal/platform/spreadsheet",
		deny:     "net/http",
		why:      "payments and months build on reconciliation, and serve every transport",
	},
	{
		packages: "internal/operations/archive/archiver",
		allow:    "document internal/operations/archive internal/operations/audit internal/operations/lineage internal/platform/...",
		why:      "the archiver moves rows, and knows neither how they were made nor who reads them",
	},
	{
		packages: "internal/finance/caveat",
		allow:    "carrier reconcile reconcile/invoice",
		deny:     database,
		why:      "reports and the books share one pure rule for warnings",
	},
	{
		packages: "internal/finance/moot",
		allow:    "reconcile/store",
		why:      "reports and the books share one list of the claims to withdraw",
	},
	{
		packages: "internal/finance/ledger",
		allow:    "reconcile/invoice",
		deny:     database,
		why:      "the chart of accounts is a vocabulary",
	},
	{
		packages: "internal/operations/firstorder",
		allow:    "carrier carrier/catalog",
		why:      "the example order depends on the configuration alone",
	},
	{
		packages: "internal/operations/fleet",
		allow:    "carrier carrier/catalog internal/contract/connector internal/operations/accountid internal/platform/command internal/platform/loop internal/platform/monitor",
		why:      "processes are compared by their configuration alone",
	},
	{
		packages:   "client/...",
		allow:      "client github.com/cenkalti/backoff/v7",
		stdlibOnly: true,
		why:        "users import the client, so it depends on the contract only",
	},
	{
		packages: "examples/caller",
		allow:    "client",
		why:      "users copy the example, so it uses only the client",
	},
	{
		packages: "webhook/...",
		allow:    "outbox internal/...",
		deny:     services,
		why:      "webhooks deliver the outbox's events",
	},
	{
		packages: "outbox/internal/machine",
		allow:    "carrier internal/contract/problem",
		deny:     database,
		why:      "the state machine is pure",
	},
	{
		packages:   "outbox/internal/dispatch/policy",
		stdlibOnly: true,
		why:        "the scheduling policy is pure",
	},
	{
		packages: "outbox/internal/...",
		allow:    "outbox/internal/... document carrier internal/...",
		deny:     services + "outbox/internal/accept outbox/internal/purchase",
		why:      "the API's side and the worker's side meet only in package outbox",
	},
	{
		packages: "outbox document/...",
		allow:    "outbox/internal/... document/... carrier internal/...",
		deny:     services,
		why:      "the outbox names no carrier and knows no API key",
	},
	{
		packages: "reconcile/invoicegen",
		allow:    "carrier",
		deny:     database + "net/http github.com/xuri/...",
		why:      "the invoice generator shares no code with the readers it tests",
	},
	{
		packages: "reconcile reconcile/invoice/... reconcile/sheet reconcile/workbook reconcile/neutral reconcile/report",
		allow:    "carrier reconcile/... internal/...",
		deny:     services + database + "net/http reconcile/...store reconcile/...ingest",
		why:      "parsing, matching and formatting are pure",
	},
	{
		packages: "reconcile/...",
		allow:    domain + "carrier/... internal/...",
		deny:     services,
		why:      "ingestion and storage are below the commands",
	},
	{
		packages: "carrier/catalog carrier/sim/simbench",
		allow:    "carrier/... internal/...",
		deny:     services + database,
		why:      "carriers are configured in a file",
	},
	{
		packages: "carrier/sim/simserver carrier/sim/simserver/internal/simtest",
		allow:    "carrier/sim/simserver/...",
		deny:     database,
		why:      "the simulator shares no code with the adapters it tests",
	},
	{
		packages: "carrier/sim/simserver/...",
		allow:    "carrier/sim/simserver/internal/... carrier/internal/pdf",
		deny:     database + "carrier/sim/simserver/internal/dialect/...",
		why:      "the simulator's core and dialects import no dialect and no adapter",
	},
	{
		packages:   "waybill carrier internal/platform/fault",
		stdlibOnly: true,
		why:        "leaf packages use the standard library only",
	},
	{
		packages: "carrier/...",
		allow:    "carrier carrier/internal/... internal/... reconcile/invoice reconcile/sheet",
		deny:     services + database,
		why:      "an adapter knows no database and no other carrier",
	},
	{
		packages: "caller",
		allow:    "internal/operations/audit internal/platform/loop internal/platform/multihost internal/platform/suggest",
		why:      "API keys depend on no other part of the domain than the audit log",
	},
	{
		packages: "migrations",
		allow:    "internal/operations/grants internal/platform/dbconn internal/platform/loop internal/platform/suggest",
		why:      "the schema depends on no other part of the domain",
	},
	{
		packages: "internal/platform/...",
		allow:    "internal/platform/...",
		why:      "platform packages import no domain code",
	},
	{
		packages: "internal/...",
		allow:    "carrier migrations internal/...",
		deny:     services,
		why:      "shared utilities do not know their users",
	},
}
