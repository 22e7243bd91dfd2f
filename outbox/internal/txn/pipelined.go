package txn

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/internal/bykey"
)

// queueBegin begins a transaction that finds its rows by key.
func queueBegin(batch *pgx.Batch) {
	batch.Queue(beginOnly)
	batch.Queue(bykey.Settings + limits)
}

// pipelinedTx is a transaction that sends its BEGIN with its first statement, which saves a round trip. Each query is
// a single statement. There are no savepoints, and only the [Runner] commits.
type pipelinedTx struct {
	pgx.Tx // It is nil, and only supplies the methods that group commits do not use.

	conn *pgx.Conn
}

func inTransaction(conn *pgx.Conn) bool { return conn.PgConn().TxStatus() != 'I' }

// Conn implements [pgx.Tx].
func (t pipelinedTx) Conn() *pgx.Conn { return t.conn }

// SendBatch implements [pgx.Tx].
func (t pipelinedTx) SendBatch(ctx context.Context, batch *pgx.Batch) pgx.BatchResults {
	if inTransaction(t.conn) {
		return t.conn.SendBatch(ctx, batch)
	}
	all := &pgx.Batch{}
	queueBegin(all)
	added := all.Len()
	all.QueuedQueries = append(all.QueuedQueries, batch.QueuedQueries...)
	results := t.conn.SendBatch(ctx, all)
	for range added {
		_, _ = results.Exec() // An error is returned again for the next statement.
	}
	return results
}

// Query implements [pgx.Tx].
func (t pipelinedTx) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	if inTransaction(t.conn) {
		return t.conn.Query(ctx, sql, args...)
	}
	batch := &pgx.Batch{}
	batch.Queue(sql, args...)
	return bykey.LastQuery(t.SendBatch(ctx, batch))
}

// QueryRow implements [pgx.Tx].
func (t pipelinedTx) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	rows, _ := t.Query(ctx, sql, args...)
	return bykey.FirstRow(rows)
}

// Exec implements [pgx.Tx].
func (t pipelinedTx) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	rows, _ := t.Query(ctx, sql, args...)
	rows.Close()
	return rows.CommandTag(), rows.Err()
}

// CopyFrom implements [pgx.Tx].
func (t pipelinedTx) CopyFrom(ctx context.Context, table pgx.Identifier, columns []string, rows pgx.CopyFromSource) (int64, error) {
	if !inTransaction(t.conn) {
		if err := t.SendBatch(ctx, &pgx.Batch{}).Close(); err != nil {
			return 0, err
		}
	}
	return t.conn.CopyFrom(ctx, table, columns, rows)
}

// Rollback implements [pgx.Tx].
func (t pipelinedTx) Rollback(ctx context.Context) error {
	_, err := t.conn.Exec(ctx, `ROLLBACK`)
	return err
}

// CopyInBatch returns a transaction whose CopyFrom adds an INSERT to batch for each row. For a few rows, that is cheaper than
// the round trip of a COPY.
func CopyInBatch(tx pgx.Tx, batch *pgx.Batch) pgx.Tx { return batchedCopy{tx, batch} }

type batchedCopy struct {
	pgx.Tx

	batch *pgx.Batch
}

// CopyFrom implements [pgx.Tx].
func (t batchedCopy) CopyFrom(_ context.Context, table pgx.Identifier, columns []string, rows pgx.CopyFromSource) (n int64, _ error) {
	params := make([]string, len(columns))
	for i := range params {
		params[i] = fmt.Sprintf("$%d", i+1)
	}
	insert := `INSERT INTO ` + table.Sanitize() + ` (` + strings.Join(columns, ", ") + `) VALUES (` + strings.Join(params, ", ") + `)`
	for ; rows.Next(); n++ {
		values, err := rows.Values()
		if err != nil {
			return n, err
		}
		t.batch.Queue(insert, values...)
	}
	return n, rows.Err()
}
