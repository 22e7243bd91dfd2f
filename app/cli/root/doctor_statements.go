package root

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/app/worker/riverpatch"
	"waybill/internal/command"
	"waybill/outbox"
	"waybill/reconcile/store"
)

// checkStatements runs the statements of each program that the database role is meant for, through that program's
// kind of pool. It commits none of them.
func (c doctorCommand) checkStatements(ctx context.Context, p *command.Process, r *report, pool *pgxpool.Pool) {
	role, err := readRole(ctx, pool)
	if err != nil {
		r.check("database role", err, "See the server's log.")
		return
	}
	if !role.api && !role.worker {
		r.warn("database role", role.name+" is not the role of an API or a worker, so no statement of a purchase was tried",
			"Run doctor with the DATABASE_URL of an API, and with that of a worker.")
		return
	}
	checkPrivileges(ctx, p, r, pool, role)
	check := func(what string, err error) {
		r.check(what+" as role "+role.name, err, statementRemedy(ctx, pool, role, err))
	}
	switch {
	case role.api && role.worker:
		check("accept, claim and complete", outbox.Rehearse(ctx, pool, p.Now, "accept", "buy"))
	case role.api:
		check("accept", outbox.Rehearse(ctx, pool, p.Now, "accept"))
		fmt.Fprintln(r.out, "      An API's role cannot claim or complete. Run doctor with a worker's DATABASE_URL too.")
	default:
		check("claim and complete", outbox.Rehearse(ctx, pool, p.Now, "buy"))
		fmt.Fprintln(r.out, "      A worker's role cannot accept, so these ran without an order and fired no row trigger. Run doctor as the tables' owner too.")
	}
	if role.worker {
		check("job fetch", riverpatch.Rehearse(ctx, pool))
	}
	if !role.api {
		return
	}
	db, err := c.database().DetectPooler(ctx)
	if err == nil && !db.ThroughPooler() {
		check("LISTEN", outbox.Rehearse(ctx, pool, p.Now, "listen"))
	}
	if err == nil {
		err = listInvoices(ctx, db.ReportPoolConfig(pool))
	}
	check("finance and console queries", err)
}

// listInvoices runs the query of GET /v1/invoices on the kind of pool that the finance routes and the console use.
func listInvoices(ctx context.Context, config *pgxpool.Config) error {
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return err
	}
	defer pool.Close()
	// No invoice has this account, so the query is quick however many invoices there are.
	_, _, err = store.New(pool).Invoices(ctx, store.InvoiceFilter{Carrier: "waybill doctor"})
	return err
}

// statementRemedy says what to do about a statement's error.
func statementRemedy(ctx context.Context, pool *pgxpool.Pool, role databaseRole, err error) string {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return "The programs would fail in the same way. Check the connection to Postgres, and see the server's log."
	}
	switch refusal.Code {
	case "42501": // insufficient_privilege
		if grants := missingFunctionGrants(ctx, pool, role, refusal.Message); len(grants) > 0 {
			return "As the function's owner, run: " + strings.Join(grants, " ")
		}
		return `Run the grants that the check "privileges" lists. If it lists none, look for a trigger or a row-level security policy that Waybill did not create.`
	case "25006": // read_only_sql_transaction
		return "Point DATABASE_URL to the primary, and turn default_transaction_read_only off for the role, the database and the server."
	case "55P03", "57014": // lock_not_available, query_canceled
		return "The statement timed out, as an order would. Look in pg_stat_activity for a session that locks a whole table."
	}
	if where, _, _ := strings.Cut(refusal.Where, "\n"); where != "" {
		return "The error came from " + where + ". If Waybill did not create that function, correct it or drop its trigger."
	}
	return "The programs would fail in the same way. Look for a constraint or another change to Waybill's tables, and see the server's log."
}
