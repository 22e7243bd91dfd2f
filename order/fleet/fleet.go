// Package fleet records the running APIs and workers with their configuration, and finds where they disagree.
package fleet

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/catalog"
	"waybill/storage/accountid"
)

// The programs.
const (
	API    = "api"
	Worker = "worker"
)

// Process is a running API or worker.
type Process struct {
	Program, Version, Host string

	// Accounts are keyed by id.
	Accounts map[string]Account

	// Defaults is a hash of the default carrier, the default sender and the methods.
	Defaults string

	// DocumentStore is the location of documents. Empty means Postgres.
	DocumentStore string

	StartedAt time.Time
}

// Account is a process's configuration of a carrier account. Settings is a hash.
type Account struct {
	Name     string `json:"name"`
	Settings string `json:"settings"`
}

// Snapshot is what is running.
type Snapshot struct {
	Processes []Process

	// EarlierAt is when an outdated worker last reported, or nil if none has in the last 20 seconds. Such a worker is
	// not among Processes, and EarlierAccounts lists its accounts. Workers of 0.1 and 0.2 do not report.
	EarlierAt       *time.Time
	EarlierAccounts []string
}

// Has reports whether a process of the program has reached the database in the last 20 seconds.
func (s Snapshot) Has(program string) bool {
	return slices.ContainsFunc(s.Processes, func(p Process) bool { return p.Program == program })
}

// Read returns the live processes.
func Read(ctx context.Context, db accountid.Querier) (s Snapshot, err error) {
	rows, _ := db.Query(ctx, `
		SELECT program, version, host, accounts, defaults, document_store, started_at
		FROM live_processes ORDER BY program, host, started_at, process_id`)
	if s.Processes, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Process]); err != nil {
		return s, fmt.Errorf("listing the running processes: %w", err)
	}
	rows, _ = db.Query(ctx, `SELECT max(seen_at), array_agg(carrier ORDER BY carrier) FROM earlier_release_accounts`)
	if _, err := pgx.ForEachRow(rows, []any{&s.EarlierAt, &s.EarlierAccounts}, func() error { return nil }); err != nil {
		return s, fmt.Errorf("looking for workers of an earlier release: %w", err)
	}
	return s, nil
}

// AccountsOf returns a catalog's accounts for matching with their ids.
func AccountsOf(carriers *catalog.Catalog) []accountid.Account {
	var accounts []accountid.Account
	for _, identity := range carriers.Identities() {
		accounts = append(accounts, accountid.Account(identity))
	}
	return accounts
}

// Configured returns the Accounts and Defaults of a process that uses the catalog.
func Configured(carriers *catalog.Catalog) Process {
	p := Process{Accounts: map[string]Account{}, Defaults: carriers.DefaultsHash()}
	for _, a := range carriers.Identities() {
		p.Accounts[carriers.ID(a.Name)] = Account{Name: a.Name, Settings: a.Settings}
	}
	return p
}
