package migrations

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/migrations/grants"
)

// Roles names the existing database role of each program. Empty names are skipped.
type Roles struct {
	API, Worker, Reconcile string

	// Console is the role of an API that also serves the console.
	Console string

	// ConsoleAdmin is the role of an API whose console also creates and revokes API keys and webhook endpoints.
	ConsoleAdmin string

	// Archive is the role of a worker that also archives history.
	Archive string
}

// Grant gives each role the table privileges that its program needs, in one transaction. It revokes
// nothing and is safe to repeat. The pool must connect as the owner of a migrated schema.
func Grant(ctx context.Context, pool *pgxpool.Pool, roles Roles) error {
	return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
		var owner, hasMaintain bool
		// Concurrent GRANTs on one table fail instead of waiting, hence the lock.
		if err := tx.QueryRow(ctx, `
			SELECT pg_has_role(relowner, 'USAGE'), current_setting('server_version_num')::integer >= 170000
			FROM pg_class, pg_advisory_xact_lock($1)
			WHERE oid = 'label_intents'::regclass`, int64(lockID+1)).Scan(&owner, &hasMaintain); err != nil {
			return fmt.Errorf("reading the owner of the tables: %w", err)
		}
		if !owner { // Postgres would only warn.
			return errors.New("only the owner of the tables can grant privileges: connect as that role")
		}
		worker := grants.Worker
		if hasMaintain { // River rebuilds its indexes daily.
			worker = append(slices.Clone(worker), `MAINTAIN ON river_job`)
		}
		for _, program := range []struct {
			role       string
			privileges []string
		}{
			{roles.API, grants.API},
			{roles.Console, grants.Console},
			{roles.ConsoleAdmin, grants.ConsoleAdmin},
			{roles.Worker, worker},
			{roles.Reconcile, grants.Reconcile},
			{roles.Archive, slices.Concat(worker, grants.Archive)},
		} {
			if err := grantTo(ctx, tx, program.role, program.privileges); err != nil {
				return fmt.Errorf("granting privileges to role %q: %w", program.role, err)
			}
		}
		return nil
	})
}

func grantTo(ctx context.Context, tx pgx.Tx, role string, privileges []string) error {
	switch role {
	case "":
		return nil
	case "public":
		return errors.New("that name means every role: create a role for the program")
	}
	for _, grant := range privileges {
		if _, err := tx.Exec(ctx, `GRANT `+grant+` TO `+pgx.Identifier{role}.Sanitize()); err != nil {
			return err
		}
	}
	return nil
}
