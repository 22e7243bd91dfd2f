// Package imports states and checks which package may import which. Test files are exempt.
package imports

// layers lists the top-level folders of the programs. Each may import only itself and the folders after it.
// The module's root package, which embeds the example configuration, is "waybill".
var layers = []string{
	"cmd", "app", "simulator", "order", "reconcile", "webhook", "outbox", "storage", "carrier", "migrations", "internal", "waybill",
}

// outside lists the top-level folders that are not part of the programs. No layer may import them.
const outside = "client/... examples/... test/... tools/... docs deploy"

// testOnly packages must not be linked into a program. They may import any layer.
const testOnly = "testing github.com/stretchr/testify/... test/... tools/... docs deploy carrier/...test order/...test storage/...test simulator/...test"

// rule limits the imports of some packages further than their layer does. Lists are space-separated patterns.
type rule struct {
	packages string
	only     string // if set, the only imports that are allowed besides the standard library
	deny     string // forbidden imports
	except   string // imports that deny does not apply to
	why      string
}

const (
	database = " database/sql github.com/jackc/pgx/... github.com/riverqueue/... "
	adapters = " carrier/dhl carrier/easypost carrier/easyship carrier/fedex carrier/shipengine carrier/sim carrier/ups carrier/usps "
)

// rules holds what the order of the layers cannot say. Every rule that matches a package applies.
var rules = []rule{
	{packages: "cmd/...", only: "app/cli/... internal/command", why: "a command is a main function"},
	{packages: "client/...", only: "client github.com/cenkalti/backoff/v7", why: "users import the client, so it depends on the contract only"},
	{packages: "examples/...", deny: "waybill/...", except: "client", why: "users copy the examples, so they use only the client"},
	{packages: "carrier internal/fault outbox/internal/dispatch/policy", only: "-", why: "it uses the standard library only"},
	{
		packages: "app/apicore app/apidocs app/console app/grpcapi/... app/httpapi",
		deny:     "database/sql .../pgx/v5 .../pgxpool github.com/riverqueue/... app/cli/... app/worker/..." + adapters,
		why:      "an interface has no SQL, runs no job and names no carrier",
	},
	{packages: "order order/settlement/...", deny: database + "net/http/...", why: "all interfaces share these operations, and their SQL is below them"},
	{packages: "outbox/... storage/...", deny: "carrier/catalog" + adapters, why: "the outbox names no carrier"},
	{packages: "outbox/.../...", deny: "outbox/accept outbox/purchase", why: "the API's side and the worker's side meet only in package outbox"},
	{
		packages: "outbox/machine reconcile reconcile/neutral reconcile/report reconcile/workbook",
		deny:     database + "net/http reconcile/store reconcile/ingest",
		why:      "decisions, parsing and formatting are pure",
	},
	{packages: "carrier/...", deny: database, why: "an adapter knows no database"},
	{packages: adapters + "carrier/internal/...", deny: adapters, why: "an adapter knows no other carrier"},
	{
		packages: "simulator/...", deny: database + "waybill/...", except: "simulator/... internal/pdf",
		why: "the simulator shares no code with the adapters that it tests",
	},
	{
		packages: "test/invoicegen", deny: database + "waybill/... github.com/xuri/...", except: "carrier",
		why: "the invoice generator shares no code with the readers that it tests",
	},
}
