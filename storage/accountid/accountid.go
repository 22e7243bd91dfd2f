// Package accountid gives each carrier account an id that survives a rename.
//
// All stored work and state belong to the id, which is normally the account's first name. A process maps
// its configured names to ids when it starts. A rename therefore moves no rows, and processes with the old
// and the new name share one queue, one pause and one spend limit.
//
// Moving the rows instead would rewrite every label, and change the ids of findings.
//
// An entry that leaves or enters its sandbox gets another id, so that no test order is bought with real money, and no real
// order gets a test label.
package accountid

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/carrierkind"
)

// NameSQL returns SQL for the current name of the account whose id is the given expression.
func NameSQL(id string) string {
	return `coalesce((SELECT an.name FROM account_names AS an WHERE an.carrier = ` + id + ` AND an.latest), ` + id + `)`
}

// Querier is a pool, a connection or a transaction.
type Querier interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
}

// Record is a name that an account has had, with its settings at that time.
type Record struct {
	ID, Name, Kind, Fingerprint, Settings string

	// Latest is true for the account's current record.
	Latest bool

	// Environment is empty if no process has recorded it.
	Environment carrierkind.Environment

	// Configured is true if the process that started last has the account.
	Configured bool

	// evidence is set only by [History.loadEvidence].
	evidence carrierkind.Environment
}

// History is all records: first the current ones, and within each group the most recently used.
type History []Record

// Load reads the history.
func Load(ctx context.Context, db Querier) (History, error) {
	rows, _ := db.Query(ctx, `
		SELECT carrier, name, kind, fingerprint, settings, latest, environment, configured
		FROM account_names ORDER BY latest DESC, named_at DESC, carrier, name`)
	h, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Record])
	if err != nil {
		return nil, fmt.Errorf("reading the names of carrier accounts: %w", err)
	}
	return h, nil
}

// ID returns the id of the account that has the name, or had it last. An unknown name is its own id.
func (h History) ID(name string) string {
	for _, r := range h {
		if r.Name == name {
			return r.ID
		}
	}
	return name
}

// IDs maps every name to its id.
func (h History) IDs() map[string]string {
	ids := map[string]string{}
	for _, r := range h {
		ids[r.Name] = h.ID(r.Name)
	}
	return ids
}

// Name returns an account's current name.
func (h History) Name(id string) string { return cmp.Or(h.latest(id).Name, id) }

// latest returns the zero Record for an unknown id.
func (h History) latest(id string) Record {
	for _, r := range h {
		if r.ID == id && r.Latest {
			return r
		}
	}
	return Record{}
}
