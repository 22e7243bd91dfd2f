package api

import (
	"fmt"

	"waybill/internal/command"
	"waybill/migrations"
)

// Run brings the schema up to date.
func (c MigrateCommand) Run(p *command.Process) error {
	fmt.Fprintf(p.Stderr, "Using %s.\n", c.Describe())
	if err := migrations.Migrate(p.Ctx, c.DatabaseURL); err != nil {
		return fmt.Errorf("migrating: %w", err)
	}
	roles := migrations.Roles{
		API: c.APIRole, Console: c.ConsoleRole, ConsoleAdmin: c.ConsoleAdminRole,
		Worker: c.WorkerRole, Reconcile: c.ReconcileRole, Archive: c.ArchiveRole,
	}
	if roles != (migrations.Roles{}) {
		pool, err := c.Open(p.Ctx)
		if err != nil {
			return err
		}
		defer pool.Close()
		if err := migrations.Grant(p.Ctx, pool, roles); err != nil {
			return err
		}
	}
	fmt.Fprintln(p.Stderr, "The database is up to date.")
	return nil
}
