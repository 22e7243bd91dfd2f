package txn_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/outbox/internal/txn"
	"waybill/outbox/problem"
	"waybill/storage/archive"
	"waybill/storage/document"
	"waybill/storage/lineage"
	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(testdb.Lending{M: m}) }

// errUnknownType stands for a failure of the connection whose type no list of errors contains.
var errUnknownType = errors.New("the link failed")

// network can break a connection once, at the next message that contains a given text. The server receives
// the message, and its response is dropped.
type network struct {
	breakAt atomic.Pointer[string]
	failure error
}

type networkConn struct {
	net.Conn

	network *network
	broken  atomic.Bool
}

func (c *networkConn) Write(b []byte) (int, error) {
	if text := c.network.breakAt.Load(); text != nil && bytes.Contains(b, []byte(*text)) && c.network.breakAt.CompareAndSwap(text, nil) {
		c.broken.Store(true)
	}
	return c.Conn.Write(b)
}

func (c *networkConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.broken.Load() {
		return 0, errors.Join(c.network.failure, c.Close())
	}
	return n, err
}

func newRunner(t *testing.T, patience time.Duration, dial pgconn.DialFunc) txn.Runner {
	t.Helper()
	db := testdb.ConfiguredPool(t, testdb.URL(t), func(cfg *pgxpool.Config) {
		cfg.MaxConns = 1
		if dial != nil {
			cfg.ConnConfig.DialFunc = dial
		}
	})
	return txn.Runner{DB: db, Patience: patience}
}

func (n *network) dial(ctx context.Context, kind, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, kind, address)
	return &networkConn{Conn: conn, network: n}, err
}

func exec(ctx context.Context, tx pgx.Tx, sql string, args ...any) error {
	_, err := tx.Exec(ctx, sql, args...)
	return err
}

func TestBugsAreNotRetried(t *testing.T) {
	t.Parallel()
	for name, bug := range map[string]func(context.Context, pgx.Tx) error{
		"Scan":   func(ctx context.Context, tx pgx.Tx) error { return tx.QueryRow(ctx, `SELECT 'text'`).Scan(new(int)) },
		"NoRows": func(ctx context.Context, tx pgx.Tx) error { return tx.QueryRow(ctx, `SELECT WHERE false`).Scan() },
		"Encode": func(ctx context.Context, tx pgx.Tx) error { return exec(ctx, tx, `SELECT $1::integer`, struct{}{}) },
		"Syntax": func(ctx context.Context, tx pgx.Tx) error { return exec(ctx, tx, `SELECT (`) },
		"JSON":   func(context.Context, pgx.Tx) error { return json.Unmarshal([]byte(`{"a":`), new(any)) },
		"EncodeInBatch": func(ctx context.Context, tx pgx.Tx) error {
			batch := &pgx.Batch{}
			batch.Queue(`SELECT 1`)
			batch.Queue(`SELECT $1::integer`, struct{}{})
			return tx.SendBatch(ctx, batch).Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runs := 0
			err := newRunner(t, 5*time.Second, nil).InPlainTx(t.Context(), func(ctx context.Context, tx pgx.Tx) error {
				runs++
				return bug(ctx, tx)
			})
			require.Error(t, err)
			require.NotErrorIs(t, err, problem.ErrUnavailable)
			require.NotErrorIs(t, txn.ReadError("row", err), problem.ErrUnavailable)
			require.Equal(t, 1, runs)
		})
	}

	t.Run("Read", func(t *testing.T) {
		t.Parallel()
		r, runs := newRunner(t, 5*time.Second, nil), 0
		scan := func(rows pgx.Rows) error {
			runs++
			_, err := pgx.CollectRows(rows, pgx.RowTo[int])
			return err
		}
		for _, err := range []error{r.Read(t.Context(), scan, `SELECT 'text'`), r.Read(t.Context(), scan, `SELECT $1::integer`, struct{}{})} {
			require.Error(t, err)
			require.NotErrorIs(t, err, problem.ErrUnavailable)
		}
		require.Equal(t, 1, runs, "the second query is never sent")
	})
}

func TestTemporaryErrorsAreRetried(t *testing.T) {
	t.Parallel()
	returning := func(err error) func(context.Context, pgx.Tx) error {
		return func(context.Context, pgx.Tx) error { return fmt.Errorf("working: %w", err) }
	}
	for name, fail := range map[string]func(context.Context, pgx.Tx) error{
		"TerminatedBackend": func(ctx context.Context, tx pgx.Tx) error {
			return exec(ctx, tx, `SELECT pg_terminate_backend(pg_backend_pid())`)
		},
		"Deadlock": func(ctx context.Context, tx pgx.Tx) error {
			return exec(ctx, tx, `DO $$ BEGIN RAISE deadlock_detected; END $$`)
		},
		"StalePassword": func(ctx context.Context, tx pgx.Tx) error {
			return exec(ctx, tx, `DO $$ BEGIN RAISE invalid_password; END $$`)
		},
		"Timeout": func(ctx context.Context, tx pgx.Tx) error {
			ctx, cancel := context.WithTimeout(ctx, 0)
			defer cancel()
			return exec(ctx, tx, `SELECT 1`)
		},
		"Marked":            returning(txn.Transient(errors.New("a conflict"))),
		"UnverifiedLineage": returning(lineage.ErrUnverified),
		"Unproved":          returning(txn.ErrUnproved),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, runs := newRunner(t, time.Minute, nil), 0
			require.NoError(t, r.InPlainTx(t.Context(), func(ctx context.Context, tx pgx.Tx) error {
				if runs++; runs == 1 {
					return fail(ctx, tx)
				}
				return nil
			}))
			require.Equal(t, 2, runs)

			r.Patience = time.Nanosecond
			require.ErrorIs(t, r.InPlainTx(t.Context(), fail), problem.ErrUnavailable)
		})
	}
}

func TestBrokenConnectionIsRetried(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		breakAt    string
		runs, rows int
	}{
		"Begin":     {"BEGIN", 1, 1},
		"Statement": {"INSERT", 2, 1},
		"Commit":    {"commit\x00", 2, 2}, // The first commit was applied too.
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := &network{failure: errUnknownType}
			r, runs := newRunner(t, time.Minute, n.dial), 0
			testdb.Exec(t, r.DB, `CREATE TABLE runs ()`)
			insert := func(ctx context.Context, tx pgx.Tx) error {
				runs++
				return exec(ctx, tx, `LOCK runs; INSERT INTO runs DEFAULT VALUES`)
			}
			n.breakAt.Store(&tc.breakAt)
			require.NoError(t, r.InPlainTx(t.Context(), insert))
			require.Nil(t, n.breakAt.Load(), "the connection was broken")
			require.Equal(t, tc.runs, runs)
			rows := testdb.Value[int](t, r.DB, `SELECT count(*) FROM runs`)
			require.Equal(t, tc.rows, rows)

			r.Patience = time.Nanosecond
			n.breakAt.Store(&tc.breakAt)
			require.ErrorIs(t, r.InPlainTx(t.Context(), insert), problem.ErrUnavailable)
		})
	}

	t.Run("Read", func(t *testing.T) {
		t.Parallel()
		n := &network{failure: errUnknownType}
		r := newRunner(t, time.Minute, n.dial)
		var got []string
		// An argument is sent with the batch that commits, and not when the statements are prepared.
		read := func() error {
			n.breakAt.Store(new("an argument"))
			return r.Read(t.Context(), func(rows pgx.Rows) (err error) {
				got, err = pgx.CollectRows(rows, pgx.RowTo[string])
				return err
			}, `SELECT $1::text`, "an argument")
		}
		require.NoError(t, read())
		require.Nil(t, n.breakAt.Load(), "the connection was broken")
		require.Equal(t, []string{"an argument"}, got)

		r.Patience = time.Nanosecond
		require.ErrorIs(t, read(), problem.ErrUnavailable)
	})
}

func TestRefusedCommitIsNotRetried(t *testing.T) {
	t.Parallel()
	runs := 0
	err := newRunner(t, 5*time.Second, nil).InPlainTx(t.Context(), func(ctx context.Context, tx pgx.Tx) error {
		runs++
		return exec(ctx, tx, `CREATE TABLE once (n integer UNIQUE INITIALLY DEFERRED); INSERT INTO once VALUES (1), (1)`)
	})
	require.ErrorContains(t, err, "committing")
	require.True(t, txn.IsDataError(err))
	require.NotErrorIs(t, err, problem.ErrUnavailable)
	require.Equal(t, 1, runs)
}

func TestOutagesAreUnavailable(t *testing.T) {
	t.Parallel()
	requireUnavailable := func(ctx context.Context, t *testing.T, r txn.Runner) {
		t.Helper()
		require.ErrorIs(t, txn.ReadError("row", r.DB.QueryRow(ctx, `SELECT`).Scan()), problem.ErrUnavailable)
		require.ErrorIs(t, r.InPlainTx(ctx, func(context.Context, pgx.Tx) error { return nil }), problem.ErrUnavailable)
		require.ErrorIs(t, r.Read(ctx, func(pgx.Rows) error { return nil }, `SELECT`), problem.ErrUnavailable)
	}

	t.Run("FailedConnect", func(t *testing.T) {
		t.Parallel()
		requireUnavailable(t.Context(), t, newRunner(t, time.Nanosecond, func(context.Context, string, string) (net.Conn, error) {
			return nil, errUnknownType
		}))
	})

	t.Run("ClosedPool", func(t *testing.T) {
		t.Parallel()
		r := newRunner(t, time.Nanosecond, nil)
		r.DB.Close()
		requireUnavailable(t.Context(), t, r)
	})

	t.Run("CancelledContext", func(t *testing.T) {
		t.Parallel()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		requireUnavailable(ctx, t, newRunner(t, time.Minute, nil))
	})

	t.Run("BrokenConnectionOutsideATransaction", func(t *testing.T) {
		t.Parallel()
		for _, failure := range []error{io.EOF, net.ErrClosed} {
			n := &network{failure: failure}
			r := newRunner(t, time.Nanosecond, n.dial)
			n.breakAt.Store(new("SELECT"))
			require.ErrorIs(t, txn.ReadError("row", r.DB.QueryRow(t.Context(), `SELECT`).Scan()), problem.ErrUnavailable, failure)
		}
	})

	t.Run("OtherStores", func(t *testing.T) {
		t.Parallel()
		for _, cause := range []error{archive.ErrUnavailable, document.ErrStorage} {
			err := txn.ReadError("file", cause)
			require.ErrorIs(t, err, problem.ErrUnavailable)
			require.ErrorIs(t, err, cause)
		}
	})
}

// A group commit sends its BEGIN with its first statement, whichever kind that is.
func TestAGroupCommitIsOneTransaction(t *testing.T) {
	t.Parallel()
	const insert = `INSERT INTO written VALUES ($1)`
	for name, first := range map[string]txn.Func{
		"Exec": func(ctx context.Context, tx pgx.Tx) error { return exec(ctx, tx, insert, 1) },
		"QueryRow": func(ctx context.Context, tx pgx.Tx) error {
			return tx.QueryRow(ctx, insert+` RETURNING n`, 1).Scan(new(int))
		},
		"Batch": func(ctx context.Context, tx pgx.Tx) error {
			batch := &pgx.Batch{}
			batch.Queue(insert, 1).Exec(txn.Exactly("inserting", 1))
			return tx.SendBatch(ctx, batch).Close()
		},
		"Copy": func(ctx context.Context, tx pgx.Tx) error {
			_, err := tx.CopyFrom(ctx, pgx.Identifier{"written"}, []string{"n"}, pgx.CopyFromRows([][]any{{1}}))
			return err
		},
		"AfterAStatementThatCannotBePrepared": func(ctx context.Context, tx pgx.Tx) error {
			_ = exec(ctx, tx, `SELECT (`)
			return exec(ctx, tx, insert, 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := &network{failure: io.EOF}
			r := newRunner(t, time.Minute, n.dial).ForBatches()
			testdb.Exec(t, r.DB, `CREATE TABLE written (n integer)`)
			written := func() int { return testdb.Value[int](t, r.DB, `SELECT count(*) FROM written`) }

			refused := errors.New("refused")
			n.breakAt.Store(new("BEGIN"))
			require.ErrorIs(t, r.InPlainTx(t.Context(), func(ctx context.Context, tx pgx.Tx) error { return cmp.Or(first(ctx, tx), refused) }), refused)
			require.Nil(t, n.breakAt.Load(), "the first connection was broken")
			require.Zero(t, written())

			var settings string
			require.NoError(t, r.InPlainTx(t.Context(), func(ctx context.Context, tx pgx.Tx) error {
				return cmp.Or(first(ctx, tx), tx.QueryRow(ctx, `
					SELECT concat_ws(' ', current_setting('statement_timeout'), current_setting('idle_in_transaction_session_timeout'),
						current_setting('plan_cache_mode'), current_setting('enable_seqscan'))`).Scan(&settings))
			}))
			require.Equal(t, "5s 5s force_generic_plan off", settings)
			require.Equal(t, 1, written())
		})
	}
}
