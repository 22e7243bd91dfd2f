// Package archive reads the history that has left Postgres, and defines its Parquet files. Package archiver
// writes them.
//
// Postgres keeps a compact record of each archived order, and the list of files. Readers do not query the files
// themselves. They bring the rows that they need back into one statement ([View]) or one transaction ([Lines]), where
// the SQL that serves recent history serves them too.
//
// Design decisions:
//
//   - An archived order is immutable, and the period is at least 90 days. No void is sent after that age, so nothing of value is refused,
//     and no row has to be archived twice.
//   - Invoice lines are not summarised. A late credit, a withdrawal or a changed rule can need any line. The price is that a full
//     evaluation reads the archive.
//   - carrier_calls and settlement_keys have no foreign keys to intents or labels, because their rows outlive an archived order.
//   - An intent has no foreign key to its label. Without an index, deleting a label would scan all intents; with one, no purchase would
//     be a heap-only update. Reconciliation reports an intent whose label is missing.
//   - Decisions stay in carrier_calls. They are part of the audit log, and name people.
package archive

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
)

// MinAge is the shortest archive period. An archived order cannot change, and until this age a label can be voided.
const MinAge = 90 * 24 * time.Hour

// ErrUnavailable means that a file could not be read, or does not match its checksum.
var ErrUnavailable = errors.New("the archive is unavailable")

// Querier is a [DB] or a [View].
type Querier interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}

// DB is a pool, a connection or a transaction.
type DB interface {
	Querier
	bykey.Batcher
}

// Dataset is a table of the archive, and the name of its folder.
type Dataset string

// The datasets.
const (
	Orders       Dataset = "orders"
	InvoiceLines Dataset = "invoice_lines"
)
