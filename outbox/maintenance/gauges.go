package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"waybill/internal/bykey"
	"waybill/internal/monitor"
	"waybill/internal/position"
	"waybill/outbox/accountstate"
	"waybill/outbox/fetch"
	"waybill/outbox/internal/labelid"
	"waybill/outbox/shippable"
)

// Gauges are the metrics that are computed from the database.
type Gauges struct {
	Intents, Voids, Replaced, AccountState, Spend        *monitor.Gauge
	LeftToPerson, OldestPending, Undocumented, Discarded *monitor.Gauge
	Waiting, Reserved, Removed, OldestAtAccount          *monitor.Gauge

	handover handoverGauges

	// Parked is the sum of Waiting, and Pending the number of pending intents.
	Parked, Pending atomic.Int64

	// mu guards removed, the accounts that have series in Removed.
	mu      sync.Mutex
	removed []accountstate.Removed
}

// NewGauges registers the gauges.
func NewGauges(reg prometheus.Registerer) *Gauges {
	vec := func(name, help string, labels ...string) *monitor.Gauge {
		return monitor.NewGauge(reg, name, help, labels...)
	}
	return &Gauges{
		handover: newHandoverGauges(vec),

		Intents: vec("waybill_intents", "Unfinished intents, by state.", "state"),
		Voids:   vec("waybill_voids", "Voids that the carrier has not confirmed, by state.", "state"),
		Replaced: vec("waybill_replaced_labels_live",
			"Labels replaced in the last seven days that are not void, by void state.", "void_state"),
		AccountState: vec("waybill_account_state", "1 for the current state of each carrier account.", "carrier", "state"),
		Spend: vec("waybill_account_spend_cents",
			"Charges since the account's midnight, in minor units. With several currencies, the largest total.", "carrier"),
		Reserved: vec("waybill_account_reserved_cents",
			"Estimated price of the calls in flight and in doubt at an account with a spend limit, in minor units.", "carrier"),
		Waiting: vec("waybill_account_waiting", "Purchases and other requests that are waiting for an account.", "carrier"),
		Removed: vec("waybill_removed_account_work", "Open work of an account that no running worker has configured, by kind.", "carrier", "kind"),
		Discarded: vec("waybill_discarded_labels_unvoided",
			"Labels of the last seven days that were charged for a rejected intent and could not be voided."),
		LeftToPerson:  vec("waybill_intents_left_to_person", "Intents in doubt that need manual review."),
		OldestPending: vec("waybill_oldest_pending_seconds", "Age of the oldest pending intent."),
		OldestAtAccount: vec("waybill_account_oldest_pending_seconds",
			"Age of each account's oldest pending intent, if that is among the 1,000 oldest of all accounts, and otherwise 0.", "carrier"),
		Undocumented: vec("waybill_labels_without_document",
			"Labels that are not void and have no document, if they are from the last seven days or it is still being fetched."),
	}
}

// Update recomputes the gauges.
func (g *Gauges) Update(ctx context.Context, db *pgxpool.Pool) error {
	var pending, doubtful, left, undocumented, voiding, voidsInDoubt, discarded int64
	var oldest float64
	ctx, cancel := context.WithTimeout(ctx, position.ScanTimeout)
	defer cancel()
	// Every unexpiring key has an unfinished intent, so a backlog is counted from the keys alone.
	// The searches for the oldest begin at the first such key, so that only the count reads past dead rows.
	var first time.Time
	err := db.QueryRow(ctx, `
		WITH doubtful AS MATERIALIZED (
			SELECT settled_by FROM label_intents WHERE settled_by IS NOT NULL
		), unfinished AS MATERIALIZED (
			SELECT count(*) AS n, coalesce(min(created_at), now()) AS first FROM idempotency_keys WHERE expires_at IS NULL
		)
		SELECT
			(SELECT first FROM unfinished),
			(SELECT n FROM unfinished) - (SELECT count(*) FROM doubtful),
			(SELECT count(*) FROM doubtful),
			(SELECT count(*) FROM doubtful WHERE settled_by = 'person'),
			coalesce(extract(epoch FROM now() - (
				SELECT k.created_at FROM idempotency_keys AS k
				WHERE k.expires_at IS NULL AND k.created_at >= (SELECT first FROM unfinished) AND NOT EXISTS (
					SELECT 1 FROM label_intents AS i
					WHERE i.caller_id = k.caller_id AND i.idem_key = k.idem_key AND i.settled_by IS NOT NULL
				)
				ORDER BY k.created_at LIMIT 1
			)), 0)::float8,
			(
				SELECT count(*) FROM labels AS l
				CROSS JOIN LATERAL (
					SELECT * FROM label_intents AS i WHERE i.intent_id = l.intent_id LIMIT 1
				) AS i
				WHERE l.document_state <> 'stored' AND l.void_state <> 'voided' AND l.discarded IS NULL
					AND l.bought_at > now() - make_interval(secs => $2)
					AND (l.document_state = 'due' OR i.finished_at > now() - make_interval(secs => $1))
			),
			(SELECT count(*) FROM labels WHERE `+bykey.VoidState+` = 'requested'),
			(SELECT count(*) FROM labels WHERE `+bykey.VoidState+` = 'in_doubt'),
			(
				SELECT count(*) FROM labels
				WHERE discarded IS NOT NULL AND `+bykey.VoidState+` IN ('refused', 'in_doubt') AND bought_at > now() - make_interval(secs => $1)
			)`, fetch.RetryFor.Seconds(), labelid.UniqueFor.Seconds()).Scan(
		&first, &pending, &doubtful, &left, &oldest, &undocumented, &voiding, &voidsInDoubt, &discarded)
	if err != nil {
		return fmt.Errorf("counting unfinished intents: %w", err)
	}
	g.Pending.Store(pending)
	g.Intents.Set(float64(pending), "pending")
	g.Intents.Set(float64(doubtful), "in_doubt")
	g.LeftToPerson.Set(float64(left))
	g.Discarded.Set(float64(discarded))
	g.OldestPending.Set(oldest)
	g.Undocumented.Set(float64(undocumented))
	g.Voids.Set(float64(voiding), "requested")
	g.Voids.Set(float64(voidsInDoubt), "in_doubt")
	return errors.Join(g.updateOldest(ctx, db, first), g.updateAccounts(ctx, db), g.updateWaiting(ctx, db), g.updateRemoved(ctx, db),
		g.updateReplaced(ctx, db), g.handover.update(ctx, db))
}

// updateOldest reads only the head of the backlog, where an order that is not being bought ends up.
func (g *Gauges) updateOldest(ctx context.Context, db *pgxpool.Pool, first time.Time) error {
	rows, _ := bykey.DB{Pool: db}.Query(ctx, `
		WITH oldest AS MATERIALIZED (
			SELECT i.carrier, k.created_at
			FROM (SELECT caller_id, idem_key, created_at FROM idempotency_keys WHERE expires_at IS NULL AND created_at >= $1 ORDER BY created_at) AS k
			CROSS JOIN LATERAL (
				SELECT carrier, settled_by FROM label_intents WHERE (caller_id, idem_key) = (k.caller_id, k.idem_key) LIMIT 1
			) AS i
			WHERE i.settled_by IS NULL
			ORDER BY k.created_at LIMIT 1000
		)
		SELECT carrier, coalesce(extract(epoch FROM now() - min(oldest.created_at)), 0)::float8
		FROM carrier_accounts LEFT JOIN oldest USING (carrier) GROUP BY carrier`, first)
	var name string
	var age float64
	if _, err := pgx.ForEachRow(rows, []any{&name, &age}, func() error {
		g.OldestAtAccount.Set(age, name)
		return nil
	}); err != nil {
		return fmt.Errorf("finding each account's oldest pending intent: %w", err)
	}
	return nil
}

func (g *Gauges) updateAccounts(ctx context.Context, db *pgxpool.Pool) error {
	accounts, err := accountstate.Store{DB: db}.List(ctx)
	for _, a := range accounts {
		g.Spend.Set(float64(a.SpentTodayCents), a.Carrier)
		g.Reserved.Set(float64(a.ReservedCents), a.Carrier)
		for _, state := range accountstate.States {
			g.AccountState.SetBool(state == a.State, a.Carrier, string(state))
		}
	}
	return err
}

func (g *Gauges) updateRemoved(ctx context.Context, db *pgxpool.Pool) error {
	removed, err := accountstate.Store{DB: db}.Removed(ctx)
	if err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, was := range g.removed {
		if !slices.ContainsFunc(removed, func(a accountstate.Removed) bool { return a.Carrier == was.Carrier }) {
			g.Removed.DeletePartialMatch(prometheus.Labels{"carrier": was.Carrier})
		}
	}
	g.removed = removed
	for _, a := range removed {
		for kind, n := range map[string]int64{
			"order": a.Orders, "in_doubt": a.InDoubt, "search": a.Searches, "void": a.Voids, "download": a.Downloads,
		} {
			g.Removed.Set(float64(n), a.Carrier, kind)
		}
	}
	return nil
}

func (g *Gauges) updateWaiting(ctx context.Context, db *pgxpool.Pool) error {
	rows, _ := db.Query(ctx, `
		SELECT carrier, coalesce(t.n, 0)
		FROM dispatch_accounts LEFT JOIN (SELECT carrier, count(*) AS n FROM dispatch_tickets GROUP BY 1) AS t USING (carrier)`)
	var name string
	var n, total int64
	if _, err := pgx.ForEachRow(rows, []any{&name, &n}, func() error {
		g.Waiting.Set(float64(n), name)
		total += n
		return nil
	}); err != nil {
		return fmt.Errorf("counting parked work: %w", err)
	}
	g.Parked.Store(total)
	return nil
}

// replacedWatch is how long a replaced label is counted. After that, reconciliation reports it.
const replacedWatch = 7 * 24 * time.Hour

func (g *Gauges) updateReplaced(ctx context.Context, db *pgxpool.Pool) error {
	rows, _ := db.Query(ctx, `
		SELECT s.void_state, count(l.label_id)
		FROM unnest($1::text[]) AS s (void_state)
		LEFT JOIN labels AS l ON l.void_state = s.void_state
			-- In the words of the index, which holds these only.
			AND l.void_state <> 'voided' AND l.replaced_at > now() - make_interval(secs => $2)
			AND `+shippable.AnyVersion("l", `v.later AND (SELECT void_state <> 'voided' FROM labels WHERE label_id = v.label_id)`)+`
		GROUP BY s.void_state`, []string{"none", "requested", "refused", "in_doubt"}, replacedWatch.Seconds())
	var state string
	var n int64
	if _, err := pgx.ForEachRow(rows, []any{&state, &n}, func() error {
		g.Replaced.Set(float64(n), state)
		return nil
	}); err != nil {
		return fmt.Errorf("counting replaced labels: %w", err)
	}
	return nil
}
