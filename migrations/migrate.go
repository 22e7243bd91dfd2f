package migrations

import (
	"context"
	"fmt"
	"io/fs"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/dbconn"
)

// lockID is the advisory lock that one migrating process holds, and the others wait for: River's
// migrator takes none of its own. The number means nothing; it only must never change.
const lockID = 7_713_402_918_273

// Migrate brings the schema of the database at databaseURL to what this binary needs: River's
// migrations first, then each of our files in a transaction of its own, except for files that
// build indexes concurrently.
//
// Repeating it does nothing, and any number of processes may run it at once: they take turns. A
// schema newer than this binary is left as it is. A file that was applied and has changed since
// is refused before anything is done, and so is a schema that another program's River or migrations use. A database
// that is older than the previous release is refused while a worker holds a lease in it.
//
// A migration that cannot get its locks within a second is rolled back, and retried for up to an hour. Meanwhile,
// [log/slog]'s default logger reports the blocking sessions.
//
// It works through a connection pooler that has two server connections free, and needs a third to name blocking
// sessions. In transaction mode, the role's statement_timeout and lock_timeout apply to concurrent index builds,
// because they cannot be lifted there.
func Migrate(ctx context.Context, databaseURL string) error {
	return migrate(ctx, databaseURL, embedded, defaultLimits)
}

func migrate(ctx context.Context, databaseURL string, files fs.FS, limits limits) error {
	wanted, err := load(files)
	if err != nil {
		return err
	}
	config, err := dbconn.Parse(databaseURL, dbconn.ReadWrite)
	if err != nil {
		return err
	}
	config.ConnConfig.RuntimeParams["application_name"] = applicationName
	conn, shared, err := dbconn.Connect(ctx, config.ConnConfig)
	if err != nil {
		return fmt.Errorf("connecting to migrate: %w", err)
	}
	defer dbconn.Close(ctx, conn)
	config.ConnConfig, config.MaxConns, config.MinConns, config.MinIdleConns = conn.Config(), 1, 0, 0
	observer, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return fmt.Errorf("preparing to observe lock waits: %w", err)
	}
	defer observer.Close()
	r := runner{limits: limits, conn: conn, observer: observer}
	if !shared {
		// A role's or database's own time limits are meant for queries, not for migrations.
		if _, err := conn.Exec(ctx, `SET statement_timeout = 0; SET lock_timeout = 0; SET idle_session_timeout = 0`); err != nil {
			return fmt.Errorf("lifting the session's time limits: %w", err)
		}
	}
	locks := dbconn.NewLocks(conn, shared)
	defer locks.Close(ctx)
	if err := locks.Take(ctx, lockID, 0); err != nil {
		return fmt.Errorf("waiting for other migrations to end: %w", err)
	}
	riverSchema, err := checkOwnSchema(ctx, conn, wanted)
	if err != nil {
		return err
	}
	if err := makeLedger(ctx, conn); err != nil {
		return err
	}
	applied, err := readLedger(ctx, conn)
	if err != nil {
		return err
	}
	if err := refuseChanged(wanted, applied); err != nil {
		return err
	}
	if skipsRelease(applied) {
		if err := refuseLeases(ctx, conn); err != nil {
			return err
		}
	}
	if err := r.migrateRiver(ctx, riverSchema); err != nil {
		return err
	}
	for _, f := range wanted {
		if _, done := applied[f.version]; done {
			continue
		}
		if err := locks.Check(ctx); err != nil {
			return fmt.Errorf("before migration %s (run \"waybill migrate\" again to resume): %w", f.name, err)
		}
		if err := r.apply(ctx, f); err != nil {
			return err
		}
	}
	return nil
}

// apply runs one file and records it.
func (r runner) apply(ctx context.Context, f file) error {
	if f.indexSteps != nil {
		return r.applyConcurrently(ctx, f)
	}
	return r.transact(ctx, "migration "+f.name, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, preludes[f.name]+f.sql); err != nil {
			return err
		}
		return record(ctx, tx, f)
	})
}
