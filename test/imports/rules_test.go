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
	services = " app/cli/... app/... app/worker/... order order/wave order/settlement/... order/records "
	domain   = " outbox storage/document/... webhook caller reconcile/... carrier carrier/catalog migrations "

	// testOnly packages must not be linked into a program.
	testOnly = "testing github.com/stretchr/testify/... test/... tools/... test/simbench " +
		"carrier/...test reconcile/...test storage/document/...test internal/...test"
)

// rules lists the layers from the top down. The first rule that matches a package applies.
var rules = []rule{
	{
		packages: "test/... tools/... docs deploy order/ordertest order/printing/printingtest",
		allow:    "...",
		why:      "whole-system tests may use everything",
	},
	{
		packages:   "cmd/...",
		allow:      "app/cli/... internal/command",
		stdlibOnly: true,
		why:        "a command is a main function",
	},
	{
		packages: "app/cli/carriersim",
		allow:    "simulator internal/command",
		why:      "the simulator is independent of the service",
	},
	{
		packages: "app/cli/dev",
		allow:    "internal/command internal/daemon internal/pgcluster internal/settingsfile",
		why:      "the demo runs the programs as a user would",
	},
	{
		packages: "app/cli/...",
		allow:    "...",
		why:      "commands wire the other layers together",
	},
	{
		packages: "app/console/session order/records",
		allow:    domain + "outbox/shippable carrier/trackingno storage/accountid storage/archive storage/audit order/fleet internal/bykey internal/columns internal/derived",
		deny:     "net/http",
		why:      "queries are separate from the handlers that present them",
	},
	{
		packages: "app/...",
		allow:    domain + "internal/...",
		deny:     "database/sql .../pgx/v5 .../pgxpool github.com/riverqueue/... app/cli/... app/worker/...",
		why:      "a transport has no SQL, runs no job and names no carrier",
	},
	{
		packages: "order outbox/strictjson",
		allow:    "outbox carrier carrier/catalog carrier/connector outbox/problem outbox/strictjson carrier/trackingno storage/accountid storage/audit internal/suggest",
		deny:     database + "net/http/...",
		why:      "order handling is shared by all transports and has no SQL",
	},
	{
		packages: "order/settlement/...",
		allow:    domain + "internal/...",
		deny:     database + "net/http app/cli/... app/... app/worker/...",
		why:      "settlement is shared by all interfaces and has no SQL",
	},
	{
		packages: "app/worker/...",
		allow:    domain + "internal/...",
		deny:     "app/cli/... app/... caller",
		why:      "the worker serves no caller and names no carrier",
	},
	{
		packages: "order/printing/...",
		allow:    "carrier document outbox/shippable internal/labelimage",
		deny:     "net/http",
		why:      "printing reads documents and serves every transport",
	},
	{
		packages: "order/wave",
		allow:    "carrier outbox/shippable storage/audit order/printing internal/bykey internal/derived order/records",
		deny:     "net/http",
		why:      "waves print what may be shipped, and neither buy nor void",
	},
	{
		packages: "reconcile/books",
		allow:    "carrier outbox reconcile/books/caveat reconcile/books/moot storage/accountid reconcile reconcile/ingest reconcile/evaluate carrier/invoice reconcile/report carrier/sheet reconcile/store reconcile/workbook storage/audit reconcile/books/ledger internal/columns internal/errdetail internal/spreadsheet",
		deny:     "net/http",
		why:      "payments and months build on reconciliation, and serve every transport",
	},
	{
		packages: "storage/archive/archiver",
		allow:    "document storage/archive storage/audit storage/lineage internal/...",
		why:      "the archiver moves rows, and knows neither how they were made nor who reads them",
	},
	{
		packages: "reconcile/books/caveat",
		allow:    "carrier reconcile carrier/invoice",
		deny:     database,
		why:      "reports and the books share one pure rule for warnings",
	},
	{
		packages: "reconcile/books/moot",
		allow:    "reconcile/store",
		why:      "reports and the books share one list of the claims to withdraw",
	},
	{
		packages: "reconcile/books/ledger",
		allow:    "carrier/invoice",
		deny:     database,
		why:      "the chart of accounts is a vocabulary",
	},
	{
		packages: "app/firstorder",
		allow:    "carrier carrier/catalog",
		why:      "the example order depends on the configuration alone",
	},
	{
		packages: "order/fleet",
		allow:    "carrier carrier/catalog carrier/connector storage/accountid internal/command internal/loop internal/monitor",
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
		packages: "outbox/machine",
		allow:    "carrier outbox/problem",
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
		deny:     services + "outbox/accept outbox/purchase",
		why:      "the API's side and the worker's side meet only in package outbox",
	},
	{
		packages: "outbox storage/document/...",
		allow:    "outbox/internal/... storage/document/... carrier internal/...",
		deny:     services,
		why:      "the outbox names no carrier and knows no API key",
	},
	{
		packages: "test/invoicegen",
		allow:    "carrier",
		deny:     database + "net/http github.com/xuri/...",
		why:      "the invoice generator shares no code with the readers it tests",
	},
	{
		packages: "reconcile carrier/invoice/... carrier/sheet reconcile/workbook reconcile/neutral reconcile/report",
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
		packages: "carrier/catalog test/simbench",
		allow:    "carrier/... internal/...",
		deny:     services + database,
		why:      "carriers are configured in a file",
	},
	{
		packages: "simulator simulator/internal/simtest",
		allow:    "simulator/...",
		deny:     database,
		why:      "the simulator shares no code with the adapters it tests",
	},
	{
		packages: "simulator/...",
		allow:    "simulator/internal/... internal/pdf",
		deny:     database + "simulator/internal/dialect/...",
		why:      "the simulator's core and dialects import no dialect and no adapter",
	},
	{
		packages:   "waybill carrier internal/fault",
		stdlibOnly: true,
		why:        "leaf packages use the standard library only",
	},
	{
		packages: "carrier/...",
		allow:    "carrier carrier/internal/... internal/... carrier/invoice carrier/sheet",
		deny:     services + database,
		why:      "an adapter knows no database and no other carrier",
	},
	{
		packages: "caller",
		allow:    "storage/audit internal/loop internal/multihost internal/suggest",
		why:      "API keys depend on no other part of the domain than the audit log",
	},
	{
		packages: "migrations",
		allow:    "migrations/grants internal/dbconn internal/loop internal/suggest",
		why:      "the schema depends on no other part of the domain",
	},
	{
		packages: "internal/...",
		allow:    "internal/...",
		why:      "platform packages import no domain code",
	},
	{
		packages: "internal/...",
		allow:    "carrier migrations internal/...",
		deny:     services,
		why:      "shared utilities do not know their users",
	},
}
