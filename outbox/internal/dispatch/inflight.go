package dispatch

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/internal/loop"
	"waybill/internal/monitor"
	"waybill/internal/position"
	"waybill/outbox/accountstate"
)

// flightLane holds an account's permits by granted_at, or its reservations that are not in doubt by reserved_at. Both times
// are taken under the account's lock, so a position does not hide a new row from the limits on concurrency and spend.
type flightLane struct {
	account      string
	reservations bool
}

// flightRanges returns a table of the accounts with the positions of their permits and reservations.
func flightRanges(accounts []string, from position.Positions[flightLane]) *columns.Table {
	return columns.Unnest(accounts,
		columns.Of("name", "text", func(name *string) string { return *name }),
		columns.Of("permits", "timestamptz", func(name *string) time.Time { return from[flightLane{*name, false}] }),
		columns.Of("reservations", "timestamptz", func(name *string) time.Time { return from[flightLane{*name, true}] }))
}

// These select the rows of an account c of [flightRanges].
const (
	accountPermits  = `FROM dispatch_permits AS p WHERE p.carrier = c.name AND p.granted_at >= c.permits`
	flyingReserved  = `FROM spend_reservations AS r WHERE r.carrier = c.name AND NOT r.in_doubt AND r.reserved_at >= c.reservations`
	doubtedReserved = `FROM spend_reservations AS r WHERE r.carrier = c.name AND r.in_doubt`
)

// expiredPermits selects the ctids of the accounts' permits that no longer count.
func expiredPermits(accounts *columns.Table) string {
	return `SELECT p.ctid FROM ` + accounts.As("c") + `, LATERAL (SELECT p.ctid ` + accountPermits + ` AND NOT ` + livePermit + ` OFFSET 0) AS p`
}

// reservationsOf is a FROM clause with every reservation r of the accounts.
func reservationsOf(accounts *columns.Table) string {
	return accounts.As("c") + `, LATERAL (SELECT * ` + flyingReserved + ` UNION ALL SELECT * ` + doubtedReserved + ` OFFSET 0) AS r`
}

// queueReadStale reads whether a permit or a reservation of the accounts has outlived its attempt.
func queueReadStale(batch *pgx.Batch, accounts *columns.Table, stale *bool) {
	batch.Queue(`
		SELECT EXISTS (`+expiredPermits(accounts)+`) OR EXISTS (
			SELECT FROM `+reservationsOf(accounts)+` WHERE `+idleReservation+` AND NOT (r.in_doubt AND `+accountstate.UnresolvedSQL+`)
		)`, accounts.Args()...,
	).QueryRow(func(row pgx.Row) error { return row.Scan(stale) })
}

// flightQueue describes the permits and reservations of the accounts that this process uses.
func (d *Dispatcher) flightQueue() position.Queue[flightLane] {
	return position.Queue[flightLane]{
		Name: "permits", Tables: []string{"dispatch_accounts"}, Indexes: []string{"dispatch_permits_granted", "spend_reservations_reserved"},
		Heads: func(batch *pgx.Batch, from position.Positions[flightLane], found func(flightLane, *time.Time)) {
			accounts := flightRanges(d.usedAccounts(), from)
			batch.Queue(`
				SELECT c.name,
					(SELECT p.granted_at `+accountPermits+` ORDER BY p.granted_at LIMIT 1),
					(SELECT r.reserved_at `+flyingReserved+` ORDER BY r.reserved_at LIMIT 1)
				FROM `+accounts.As("c"), accounts.Args()...,
			).Query(func(rows pgx.Rows) error {
				var name string
				var permit, reservation *time.Time
				_, err := pgx.ForEachRow(rows, []any{&name, &permit, &reservation}, func() error {
					found(flightLane{name, false}, permit)
					found(flightLane{name, true}, reservation)
					return nil
				})
				return err
			})
		},
	}
}

// sumSpend keeps the subtotals of the day's spend current while an old snapshot is held, until ctx ends.
func (d *Dispatcher) sumSpend(ctx context.Context) {
	log := monitor.NewLog(d.cfg.Logger, "the day's spend was not summed; each purchase adds it up instead", "the day's spend is being summed again")
	loop.Run(ctx, func() time.Duration {
		if d.flights.DeadRows() == 0 {
			return idleRound
		}
		if err := d.cfg.Faults.Store.SumSpend(ctx); ctx.Err() == nil {
			log.Report(err)
		}
		return position.MaxRest
	})
}
