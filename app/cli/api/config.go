package api

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"waybill/app/console"
	"waybill/internal/service"
	"waybill/internal/tlscert"
	"waybill/storage/audit"
	"waybill/storage/document"
)

// commands is the command line. Every setting is a flag and an environment variable, and --help says
// what it means.
type commands struct {
	Serve   serveCommand   `cmd:"" help:"Serve the HTTP API. SIGTERM or SIGINT shuts it down gracefully."`
	Migrate MigrateCommand `cmd:"" toplevel:"" help:"Apply pending database migrations. Safe to repeat and to run concurrently."`
	Keys    KeyCommands    `cmd:"" toplevel:"" help:"Manage API keys."`
	Settle  settleCommand  `cmd:"" toplevel:"" help:"Settle an order that needs review."`

	Erase    eraseCommand     `cmd:"" toplevel:"" help:"Permanently erase an order's addresses, notes and documents, and the form of its manifest after the pickup. Wait until its parcels have left, or void their labels."`
	Accounts AccountCommands  `cmd:"" toplevel:"" help:"List, pause and resume carrier accounts."`
	Webhooks WebhookCommands  `cmd:"" toplevel:"" help:"Manage webhook endpoints."`
	Sessions SessionCommands  `cmd:"" toplevel:"" help:"List and end console sessions."`
	Recovery RecoveryCommands `cmd:"" toplevel:"" help:"Recover after restoring the database from a backup."`
}

// IntentCommands act on orders.
type IntentCommands struct {
	Settle     settleCommand     `cmd:"" help:"Settle an order that needs review."`
	SettleMany settleManyCommand `cmd:"" help:"Settle many orders, from a selection or a carrier's shipping history, after a preview."`
	Erase      eraseCommand      `cmd:"" help:"Permanently erase an order's addresses, notes and documents, and the form of its manifest after the pickup. Wait until its parcels have left, or void their labels."`
}

// KeyCommands manage API keys.
type KeyCommands struct {
	Create createKeyCommand `cmd:"" help:"Create an API key and print it on standard output. It is shown only once."`
	List   listKeysCommand  `cmd:"" help:"List API keys, including revoked ones."`
	Revoke revokeKeyCommand `cmd:"" help:"Revoke an API key permanently. Takes effect within two seconds."`
}

// serveCommand is the configuration of "api serve".
type serveCommand struct {
	service.Database  `embed:""`
	service.Batching  `embed:""`
	service.Retention `embed:""`
	service.Startup   `embed:""`
	Storage           document.Settings `embed:""`
	Console           console.Settings  `embed:""`
	TLS               tlscert.Settings  `embed:""`

	tlsConfig *tls.Config // loaded from TLS by Run

	APIAddr    string        `name:"api-addr" env:"WAYBILL_API_ADDR" default:"127.0.0.1:8080" placeholder:"HOST:PORT" help:"Listen address of the API (default ${default})."`
	GRPCAddr   string        `name:"grpc-addr" env:"WAYBILL_GRPC_ADDR" placeholder:"HOST:PORT" help:"Listen address for gRPC, gRPC-Web and Connect, such as 127.0.0.1:8081 (default: off)."`
	AdminAddr  string        `name:"admin-addr" env:"WAYBILL_API_ADMIN_ADDR,WAYBILL_ADMIN_ADDR" default:"127.0.0.1:9080" placeholder:"HOST:PORT" help:"Listen address for the API's /metrics, /healthz, /readyz and /debug/pprof/ (default ${default}). Keep it private."`
	Carriers   string        `env:"WAYBILL_CARRIERS" required:"" placeholder:"FILE" help:"Path of carriers.yaml: the carriers and their limits, the default carrier, the default sender."`
	CallerRate float64       `name:"caller-rate" env:"WAYBILL_CALLER_RATE" default:"5000" placeholder:"N" help:"Writes per second allowed per caller and process, with a burst of twice that (default ${default}). Further requests get 429."`
	AcceptWait time.Duration `name:"accept-wait" env:"WAYBILL_ACCEPT_WAIT" default:"200ms" placeholder:"DURATION" help:"Target time to store an order (default ${default}). Orders get 503 while more are queued than can be stored in that time."`
	MaxWaiting int           `name:"max-waiting" env:"WAYBILL_MAX_WAITING" default:"2000" placeholder:"N" help:"Maximum orders waiting with Prefer: wait or over gRPC (default ${default}). Further ones get an immediate response."`
	LogLevel   string        `name:"log-level" env:"WAYBILL_LOG_LEVEL" default:"info" enum:"debug,info,warn,error" help:"Log level: debug, info, warn or error (default ${default}). Requests are logged at info."`
}

// MigrateCommand brings the schema up to date.
type MigrateCommand struct {
	service.Database `embed:""`

	APIRole       string `name:"api-role" env:"WAYBILL_API_ROLE" placeholder:"ROLE" help:"Database role that migrate authorizes to run the API."`
	ArchiveRole   string `name:"archive-role" env:"WAYBILL_ARCHIVE_ROLE" placeholder:"ROLE" help:"Database role that migrate authorizes to run a worker that archives."`
	ConsoleRole   string `name:"console-role" env:"WAYBILL_CONSOLE_ROLE" placeholder:"ROLE" help:"Database role that migrate authorizes to run the API with the console."`
	WorkerRole    string `name:"worker-role" env:"WAYBILL_WORKER_ROLE" placeholder:"ROLE" help:"Database role that migrate authorizes to run workers."`
	ReconcileRole string `name:"reconcile-role" env:"WAYBILL_RECONCILE_ROLE" placeholder:"ROLE" help:"Database role that migrate authorizes to run reconciliation."`

	ConsoleAdminRole string `name:"console-admin-role" env:"WAYBILL_CONSOLE_ADMIN_ROLE" placeholder:"ROLE" help:"Database role that migrate authorizes to run the API with a console that also creates API keys and webhook endpoints."`
}

type createKeyCommand struct {
	service.Database `embed:""`

	Caller string   `required:"" placeholder:"NAME" help:"The client's name, 1 to 64 characters of a-z, 0-9, '-' and '_', e.g. fulfilment. Idempotency keys are scoped to it."`
	Scopes []string `required:"" placeholder:"SCOPE" help:"Comma-separated, independent scopes: labels:write (order, cancel, void), labels:read (the caller's own records), operator (all intents, carrier accounts), finance:read (findings, invoices, months), finance:write (decisions, payments, closing months), admin (API keys and webhook endpoints in the console), support (orders, recipients and tracking in the console)."`

	ExpiresIn *time.Duration `placeholder:"DURATION" help:"The key's lifetime, such as 90d (default: unlimited)."`
}

type listKeysCommand struct {
	service.Database `embed:""`

	Wide bool `help:"Also show when each key expires and when it was last used."`
}

type revokeKeyCommand struct {
	service.Database `embed:""`
	Audit            audit.Flags `embed:""`

	KeyID string `arg:"" name:"key-id" help:"The key's id: the 8 characters after wb_live_, as \"waybill keys list\" shows them."`
}

// Validate reports everything that is wrong with the settings at once.
func (c serveCommand) Validate() error {
	return errors.Join(
		c.Database.Validate(),
		c.Batching.Validate(),
		c.Retention.Validate(),
		c.Startup.Validate(),
		c.Console.Check(),
		c.TLS.Check(),
		checkAddr("WAYBILL_API_ADDR", c.APIAddr),
		checkAddr("WAYBILL_GRPC_ADDR", cmp.Or(c.GRPCAddr, ":0")),
		checkAddr("WAYBILL_ADMIN_ADDR", c.AdminAddr),
		checkRange("WAYBILL_CALLER_RATE", c.CallerRate, c.CallerRate > 0 && c.CallerRate <= 1e6, "0 and 1,000,000 requests a second"),
		checkRange("WAYBILL_ACCEPT_WAIT", c.AcceptWait, c.AcceptWait >= time.Millisecond && c.AcceptWait <= time.Minute, "1ms and 1m"),
		checkRange("WAYBILL_MAX_WAITING", c.MaxWaiting, c.MaxWaiting >= 0 && c.MaxWaiting <= 1e6, "0 and 1,000,000"),
	)
}

func checkAddr(name, addr string) error {
	if _, _, err := net.SplitHostPort(addr); err != nil {
		return fmt.Errorf("%s: %q is not HOST:PORT, such as 127.0.0.1:8080", name, addr)
	}
	return nil
}

func checkRange(name string, value any, inRange bool, bounds string) error {
	if !inRange {
		return fmt.Errorf("%s: %v is not between %s", name, value, bounds)
	}
	return nil
}

// stopTimeout is how long requests in flight may take after a stop signal.
const stopTimeout = 20 * time.Second
