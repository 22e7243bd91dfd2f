package accountstate

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/outbox/internal/txn"
	"waybill/storage/accountid"
)

const (
	// removeAfter is how long no worker must serve an account before it counts as removed. It covers the
	// restart of the only worker that has the account.
	removeAfter = 30 * time.Second

	// maxCheckGap is the longest time between two checks that counts as continuous. After an outage of the
	// database, the worker that has the account may be the last to reconnect.
	maxCheckGap = 15 * time.Second
)

// MarkRemoved records which accounts no worker serves, and returns those that have just become removed.
// It concludes nothing unless a worker is running.
func MarkRemoved(ctx context.Context, tx pgx.Tx) (removed []string, err error) {
	batch := &pgx.Batch{}
	batch.Queue(`DELETE FROM unserved_accounts WHERE carrier IN (SELECT carrier FROM served_accounts)`)
	batch.Queue(`
		WITH RECURSIVE sold AS (
			SELECT min(carrier) AS carrier FROM labels
			UNION ALL
			SELECT (SELECT min(carrier) FROM labels WHERE carrier > s.carrier) FROM sold AS s WHERE s.carrier IS NOT NULL
		), dispatched AS ( -- Backwards, so that it reads only the newest version of each row.
			SELECT max(carrier) AS carrier FROM dispatch_accounts
			UNION ALL
			SELECT (SELECT max(carrier) FROM dispatch_accounts WHERE carrier < d.carrier) FROM dispatched AS d WHERE d.carrier IS NOT NULL
		), checked AS (
			INSERT INTO unserved_accounts AS u (carrier)
			SELECT carrier FROM (
				SELECT carrier FROM account_names
				UNION SELECT carrier FROM carrier_accounts
				UNION SELECT carrier FROM dispatched WHERE carrier IS NOT NULL
				UNION SELECT carrier FROM sold WHERE carrier IS NOT NULL
				EXCEPT SELECT carrier FROM served_accounts
				EXCEPT SELECT carrier FROM unserved_accounts WHERE removed
			) AS unserved
			WHERE EXISTS (SELECT FROM live_processes WHERE program = 'worker')
			ORDER BY carrier
			ON CONFLICT (carrier) DO UPDATE
			SET checked_at = now(),
				since = CASE WHEN u.checked_at > now() - $2::interval THEN u.since ELSE now() END,
				removed = u.checked_at > now() - $2::interval AND u.since < now() - $1::interval
			WHERE NOT u.removed
			RETURNING carrier, removed
		)
		SELECT ARRAY(SELECT carrier FROM checked WHERE removed)`, removeAfter, maxCheckGap,
	).QueryRow(func(row pgx.Row) error { return row.Scan(&removed) })
	err = tx.SendBatch(ctx, batch).Close()
	return removed, err
}

// QueueReadRemoved reads the ids of the removed accounts.
func QueueReadRemoved(batch *pgx.Batch, ids *[]string) {
	batch.Queue(`SELECT ARRAY(SELECT carrier FROM removed_accounts)`).QueryRow(func(row pgx.Row) error { return row.Scan(ids) })
}

// Removed is an account that no running worker has configured, and its open work.
type Removed struct {
	// Carrier is the account's id, and Name its last name.
	Carrier, Name string

	// Since is when workers first found it missing.
	Since time.Time

	// Orders counts the orders that wait for it, and InDoubt those that an operator must settle.
	Orders, InDoubt, Searches, Voids, Downloads int64
}

// Open returns the number of open items.
func (r Removed) Open() int64 { return r.Orders + r.InDoubt + r.Searches + r.Voids + r.Downloads }

// Work describes the open work, such as "2 waiting orders, 1 void".
func (r Removed) Work() string {
	var parts []string
	add := func(n int64, one, many string) {
		if n == 1 {
			parts = append(parts, "1 "+one)
		} else if n > 1 {
			parts = append(parts, fmt.Sprint(n, " ", many))
		}
	}
	add(r.Orders, "waiting order", "waiting orders")
	add(r.InDoubt, "order in doubt", "orders in doubt")
	add(r.Searches, "search", "searches")
	add(r.Voids, "void", "voids")
	add(r.Downloads, "document download", "document downloads")
	if len(parts) == 0 {
		return "no open work"
	}
	return strings.Join(parts, ", ")
}

// Removed returns the removed accounts, by id. Orders are counted once they are parked, so that the
// backlog of other accounts is not read.
func (s Store) Removed(ctx context.Context) ([]Removed, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := s.DB.Query(ctx, `
		SELECT r.carrier, `+accountid.NameSQL("r.carrier")+`, r.since,
			(
				SELECT count(*) FROM dispatch_tickets AS t
				WHERE t.carrier = r.carrier AND t.kind = 'buy_label'
					AND (SELECT i.state = 'pending' FROM label_intents AS i WHERE i.intent_id = t.work_id)
			),
			(SELECT count(*) FROM label_intents WHERE settled_by IS NOT NULL AND carrier = r.carrier),
			(SELECT count(*) FROM intent_searches WHERE next_at IS NOT NULL AND carrier = r.carrier),
			-- OFFSET 0 selects the partial indexes, and not the one of all the account's labels.
			(SELECT count(*) FROM (SELECT carrier FROM labels WHERE `+bykey.VoidState+` = 'requested' OFFSET 0) AS l WHERE l.carrier = r.carrier),
			(SELECT count(*) FROM (SELECT carrier FROM labels WHERE document_state = 'due' OFFSET 0) AS l WHERE l.carrier = r.carrier)
		FROM removed_accounts AS r
		ORDER BY r.carrier`)
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Removed])
	return all, txn.ReadError("list of removed accounts", err)
}

// Names returns the current and former names of the accounts. The other methods take and return ids.
func (s Store) Names(ctx context.Context) (accountid.History, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	return accountid.Load(ctx, s.DB)
}
