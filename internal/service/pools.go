package service

import (
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/connlimit"
)

// These sizes apply unless the URL sets pool_max_conns. They let an API, a worker, a command and the nightly
// reconciliation share a server with max_connections = 25. Group commits need few connections, because a batch
// grows while it waits for one.
const (
	defaultConns = 4
	commandConns = 2
)

// A process has a second pool, for River or for reports, which is half the size of the main pool within these limits.
// With two connections, jobs are fetched during an index rebuild, and pages load during an import.
const (
	minSecondConns = 2
	maxSecondConns = 8
)

// A connection is closed 20 to 50 seconds after its last use. Each check reverses the order in which pgxpool hands
// out idle connections. If checks were more frequent than the idle time, polling would keep a second connection open.
const (
	idleTime       = 20 * time.Second
	idleCheckEvery = 30 * time.Second
)

// ForCommand returns the settings for a command that performs one action and exits.
func (d Database) ForCommand() Database {
	d.conns = commandConns
	return d
}

// sets reports whether the URL has a pool parameter.
func (d Database) sets(parameter string) bool { return strings.Contains(d.DatabaseURL, parameter) }

// poolSize returns the size that the URL sets, which cfg then has, or else the fallback.
func (d Database) poolSize(cfg *pgxpool.Config, fallback int32) int32 {
	if d.sets("pool_max_conns") {
		return cfg.MaxConns
	}
	return fallback
}

func secondConns(main int32) int32 { return min(max(main/2, minSecondConns), maxSecondConns) }

// RiverPoolConfig returns the configuration of a worker's second pool. Like every configuration that is derived from
// the main pool, it shares the main pool's connection for watching the server.
func RiverPoolConfig(main *pgxpool.Pool) *pgxpool.Config {
	cfg := main.Config()
	cfg.MaxConns = secondConns(cfg.MaxConns)
	return cfg
}

// ReportPoolConfig returns the configuration of the pool that serves the finance routes and the console. The pool
// connects on first use.
func (d Database) ReportPoolConfig(main *pgxpool.Pool) *pgxpool.Config {
	cfg := main.Config()
	cfg.MaxConns, cfg.MinConns, cfg.MinIdleConns = secondConns(cfg.MaxConns), 0, 0
	connlimit.ConfigureForReports(cfg)
	// Optional filters and partial indexes need a plan for the actual parameters.
	cfg.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	return cfg
}

// Needs has the largest number of connections that each kind of process opens. The migration counts as a command.
type Needs struct{ API, Worker, Command, Nightly int32 }

// Needs returns the connections that processes with these settings need.
func (d Database) Needs() (Needs, error) {
	cfg, err := d.PoolConfig()
	if err != nil {
		return Needs{}, err
	}
	// These are the connections outside the pools. Every process watches its server for a failover.
	const watch, listen, readiness, session = 1, 1, 1, 1
	main := d.poolSize(cfg, defaultConns)
	return Needs{
		API:     main + secondConns(main) + watch + listen + readiness,
		Worker:  main + secondConns(main) + watch + listen,
		Command: commandConns + watch, // A command does one thing at a time, so it does not fill a larger pool.
		Nightly: session + watch,
	}, nil
}
