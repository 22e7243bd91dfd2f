package dispatch

import (
	"cmp"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/internal/position"
	"waybill/outbox/internal/dispatch/policy"
)

// lane is a range of an index of dispatch_tickets, for package [position]. There are three kinds:
//
//   - A queue has an account's tickets of one need, class and caller, by since.
//   - A route's lane has an account's tickets of one route and class, by since.
//   - The zero value has the tickets whose wake time has come, by wake_at.
type lane struct {
	account string
	class   policy.Class

	need   policy.Need
	caller string

	// route is the JSON array of the accounts, or empty for a queue.
	route string
}

// urgent reports whether a queue holds other work than bulk purchases.
func (l lane) urgent() bool { return l.need == policy.Request || l.class <= policy.High }

// head is the oldest ticket of a lane.
type head struct {
	lane

	since time.Time
}

// ticketQueue describes the parked work of the accounts that this process uses. A ticket's since is the time of its
// order. The slack lets other processes see a new order that is parked, and [Dispatcher.rewind] covers older orders.
func (d *Dispatcher) ticketQueue() position.Queue[lane] {
	return position.Queue[lane]{
		Name: "parked work", Tables: []string{"dispatch_tickets"}, Slack: time.Second,
		Indexes: []string{"dispatch_tickets_queues", "dispatch_tickets_route", "dispatch_tickets_wake"},
		Heads: func(batch *pgx.Batch, from position.Positions[lane], found func(lane, *time.Time)) {
			queueReadQueues(batch, d.usedAccounts(), from, found)
			queueReadRoutes(batch, from, func(l lane, _ []string, since *time.Time) { found(l, since) })
			queueReadWake(batch, from, func(at *time.Time) { found(lane{}, at) })
		},
	}
}

// rewind reports a ticket that has been committed. Its order may be older than the tickets that have already left.
func (d *Dispatcher) rewind(t ticketRow) {
	d.tickets.Rewind(lane{account: t.account, class: t.Class, need: t.Need, caller: t.Caller}, t.Since)
	if t.Route != nil {
		d.tickets.Rewind(lane{account: t.account, class: t.Class, route: encodeList(t.Route)}, t.Since)
	}
}

// knownLanes returns the lanes that keep accepts, each with its position.
// The positions have only the lanes in which this process has seen or parked a ticket. The next scan finds any others.
func knownLanes(from position.Positions[lane], keep func(lane) bool) (known []head) {
	for l, since := range from {
		if keep(l) {
			known = append(known, head{l, since})
		}
	}
	slices.SortFunc(known, func(a, b head) int { // The order of the index keeps a round's choices independent of the map's.
		return cmp.Or(cmp.Compare(a.account, b.account), cmp.Compare(a.route, b.route),
			cmp.Compare(a.need, b.need), cmp.Compare(a.class, b.class), cmp.Compare(a.caller, b.caller))
	})
	return known
}

// laneColumns are the columns of a table of heads.
func laneColumns(more ...columns.Column[head]) []columns.Column[head] {
	return append(more,
		columns.Of("carrier", "text", func(h *head) string { return h.account }),
		columns.Of("class", "smallint", func(h *head) int16 { return int16(h.class) }),
		columns.Of("need", "smallint", func(h *head) int16 { return int16(h.need) }),
		columns.Of("caller_id", "text", func(h *head) string { return h.caller }),
		columns.Of("route", "text", func(h *head) string { return h.route }),
		columns.Of("since", "timestamptz", func(h *head) time.Time { return h.since }))
}

// inQueue is true for the tickets of a row of [laneColumns] that has the alias lane.
const inQueue = `carrier = lane.carrier AND need = lane.need AND class = lane.class AND caller_id = lane.caller_id AND since >= lane.since`

// queueReadQueues finds the oldest ticket in each queue of the accounts. Without positions, it uses a loose index scan.
func queueReadQueues(batch *pgx.Batch, accounts []string, from position.Positions[lane], found func(lane, *time.Time)) {
	const tickets = `SELECT carrier, need, class, caller_id, since FROM dispatch_tickets`
	const first = `ORDER BY need, class, caller_id, since LIMIT 1`
	sql, args := `
		WITH RECURSIVE lane AS (
			SELECT t.* FROM unnest($1::text[]) AS name, LATERAL (`+tickets+` WHERE carrier = name `+first+`) AS t
			UNION ALL
			SELECT t.* FROM lane, LATERAL (
				`+tickets+` WHERE carrier = lane.carrier AND (need, class, caller_id) > (lane.need, lane.class, lane.caller_id) `+first+`
			) AS t
		)
		TABLE lane`, []any{accounts}
	if from != nil {
		known := columns.Unnest(knownLanes(from, func(l lane) bool { return l.route == "" && slices.Contains(accounts, l.account) }), laneColumns()...)
		sql, args = `
			SELECT carrier, need, class, caller_id, (SELECT since FROM dispatch_tickets WHERE `+inQueue+` ORDER BY since LIMIT 1)
			FROM `+known.As("lane"), known.Args()
	}
	batch.Queue(sql, args...).Query(func(rows pgx.Rows) error {
		var l lane
		var since *time.Time
		_, err := pgx.ForEachRow(rows, []any{&l.account, &l.need, &l.class, &l.caller, &since}, func() error {
			found(l, since)
			return nil
		})
		return err
	})
}

// queueReadRoutes finds the oldest ticket in each lane of a route. Without positions, it uses a loose index scan.
func queueReadRoutes(batch *pgx.Batch, from position.Positions[lane], found func(l lane, route []string, since *time.Time)) {
	const tickets = `SELECT carrier, route, class, since FROM dispatch_tickets WHERE route IS NOT NULL`
	const first = `ORDER BY carrier, route, class, since LIMIT 1`
	sql, args := `
		WITH RECURSIVE lane AS (
			(`+tickets+` `+first+`)
			UNION ALL
			SELECT t.* FROM lane, LATERAL (`+tickets+` AND (carrier, route, class) > (lane.carrier, lane.route, lane.class) `+first+`) AS t
		)
		TABLE lane`, []any(nil)
	if from != nil {
		known := columns.Unnest(knownLanes(from, func(l lane) bool { return l.route != "" }), laneColumns()...)
		sql, args = `
			SELECT carrier, accounts, class, (
				SELECT since FROM dispatch_tickets
				WHERE carrier = lane.carrier AND route = accounts AND class = lane.class AND since >= lane.since ORDER BY since LIMIT 1
			)
			FROM `+known.As("lane")+`, LATERAL (SELECT ARRAY(SELECT json_array_elements_text(lane.route::json)) AS accounts OFFSET 0) AS decoded`,
			known.Args()
	}
	batch.Queue(sql, args...).Query(func(rows pgx.Rows) error {
		var l lane
		var route []string
		var since *time.Time
		_, err := pgx.ForEachRow(rows, []any{&l.account, &route, &l.class, &since}, func() error {
			l.route = encodeList(route)
			found(l, slices.Clone(route), since)
			return nil
		})
		return err
	})
}

// queueReadWake finds the earliest wake time that has come.
func queueReadWake(batch *pgx.Batch, from position.Positions[lane], found func(*time.Time)) {
	batch.Queue(`SELECT (SELECT wake_at FROM dispatch_tickets WHERE wake_at BETWEEN $1 AND now() ORDER BY wake_at LIMIT 1)`, from[lane{}]).
		QueryRow(func(row pgx.Row) error {
			var at *time.Time
			err := row.Scan(&at)
			found(at)
			return err
		})
}
