package migrations

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Reading the ledger fails with these codes if it is missing, or if the table is another program's.
const (
	undefinedTable  = "42P01"
	undefinedColumn = "42703"
)

// Check fails if the schema is not the one this binary needs, and says what to run. It changes
// nothing, and works through a pooler.
//
// A schema newer than the binary passes: while new binaries roll out, old ones restart beside
// them. So a migration must leave the tables fit for the binary before it.
func Check(ctx context.Context, pool *pgxpool.Pool) error {
	return check(ctx, pool, embedded)
}

func check(ctx context.Context, pool *pgxpool.Pool, files fs.FS) error {
	wanted, err := load(files)
	if err != nil {
		return err
	}
	applied, err := readLedger(ctx, pool)
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && (pgErr.Code == undefinedTable || pgErr.Code == undefinedColumn) {
		return errors.New("the database has no schema yet: run \"waybill migrate\"")
	}
	if err != nil {
		return err
	}
	if err := refuseChanged(wanted, applied); err != nil {
		return err
	}
	var missing []string
	for _, f := range wanted {
		if _, done := applied[f.version]; !done {
			missing = append(missing, f.name)
		}
	}
	if len(missing) == 0 {
		return checkRiver(ctx, pool)
	}
	err = fmt.Errorf("the database is older than this binary (it lacks %s): run \"waybill migrate\"", strings.Join(missing, ", "))
	if skipsRelease(applied) {
		err = fmt.Errorf("%w. This upgrade skips a release, so stop all programs first. You cannot roll back; "+
			"see docs/operators/upgrading.md", err)
	}
	return err
}

// checkRiver is the same for River's own tables. River's migrator could tell too, but it searches the catalogue, which
// takes longer than the rest of a program's start.
func checkRiver(ctx context.Context, pool *pgxpool.Pool) error {
	var version int
	err := pool.QueryRow(ctx, `SELECT coalesce(max(version), 0) FROM river_migration WHERE line = 'main'`).Scan(&version)
	if err != nil {
		return fmt.Errorf("checking River's schema: %w", err)
	}
	if version < riverVersion {
		return fmt.Errorf("the database's River schema is version %d, and this binary needs %d: run \"waybill migrate\"",
			version, riverVersion)
	}
	return nil
}
