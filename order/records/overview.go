package records

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/order/fleet"
)

// Attention counts what needs an operator.
type Attention struct {
	InDoubt, Unvoided       int64
	OldestDoubt             *time.Time
	Recovering, LostCommits bool
	// FailedRuns counts the carriers whose latest reconciliation failed or had unreadable input.
	FailedRuns int64
}

// Attention returns the current counts.
func (s Store) Attention(ctx context.Context) (a Attention, err error) {
	err = s.indexed().QueryRow(ctx, `
		SELECT count(*), min(created_at),
			(SELECT count(*) FROM `+unvoidedLabels+`),
			EXISTS (SELECT FROM recoveries WHERE ended_at IS NULL),
			EXISTS (SELECT FROM database_lineage WHERE lost_reason <> ''),
			(SELECT count(*) FROM reconcile_log WHERE exit_status > 1 AND run_id IN (SELECT max(run_id) FROM reconcile_log GROUP BY carrier))
		FROM label_intents WHERE settled_by = 'person'`).Scan(
		&a.InDoubt, &a.OldestDoubt, &a.Unvoided, &a.Recovering, &a.LostCommits, &a.FailedRuns)
	return a, err
}

// Overdue counts labels. If Capped is true, there may be more.
type Overdue struct {
	Count  int
	Capped bool
}

// OverdueDocuments counts the live labels whose documents are still being fetched two minutes after their purchase.
// Such a label joins no wave, although it can go on a manifest.
func (s Store) OverdueDocuments(ctx context.Context) (o Overdue, err error) {
	const limit = 1000
	err = s.indexed().QueryRow(ctx, `
		SELECT count(*) FROM (
			SELECT FROM labels
			WHERE document_state <> 'stored' AND bought_at BETWEEN now() - make_interval(days => $1) AND now() - interval '2 minutes'
				AND starts_with(document_state, 'due') AND void_state <> 'voided' AND discarded IS NULL
			ORDER BY bought_at DESC LIMIT $2
		) AS l`, RecentDays, limit).Scan(&o.Count)
	o.Capped = o.Count == limit
	return o, err
}

// Processes returns the running APIs and workers.
func (s Store) Processes(ctx context.Context) (fleet.Snapshot, error) { return fleet.Read(ctx, s.DB) }

// NeedWorker reports whether any order is unfinished, apart from those that need review.
func (s Store) NeedWorker(ctx context.Context) (waiting bool, err error) {
	err = s.indexed().QueryRow(ctx, `
		SELECT (SELECT count(*) FROM idempotency_keys WHERE expires_at IS NULL) > (SELECT count(*) FROM label_intents WHERE settled_by = 'person')`).Scan(&waiting)
	return waiting, err
}

// maxBacklog bounds the cost of counting during an outage.
const maxBacklog = 50_000

// Backlog is an account's unfinished intents.
type Backlog struct {
	Account          string
	Pending, InDoubt int64
	Oldest           *time.Time
}

// Backlogs returns the backlog by account. If capped is true, only the oldest intents were counted.
func (s Store) Backlogs(ctx context.Context) (byAccount map[string]Backlog, capped bool, err error) {
	rows, _ := s.indexed().Query(ctx, `
		SELECT carrier, count(*) FILTER (WHERE state = 'pending'), count(*) FILTER (WHERE state = 'in_doubt'),
			min(created_at) FILTER (WHERE state = 'pending')
		FROM (SELECT i.* FROM `+unfinishedIntents+` ORDER BY k.created_at LIMIT $1) AS oldest
		GROUP BY carrier`, maxBacklog)
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Backlog])
	byAccount = make(map[string]Backlog, len(all))
	var total int64
	for _, b := range all {
		byAccount[b.Account] = b
		total += b.Pending + b.InDoubt
	}
	return byAccount, total == maxBacklog, err
}

// Total sums the purchases of one interval in one currency.
type Total struct {
	// Interval counts from 0.
	Interval                                int
	Currency                                string
	Purchased, Unsuccessful, Cents, Seconds float64
}

// Totals returns the totals of the intervals between ascending times. The table's rows cover 15 minutes
// each, so an interval can begin at any zone's midnight.
func (s Store) Totals(ctx context.Context, edges []time.Time) ([]Total, error) {
	rows, _ := s.indexed().Query(ctx, `
		SELECT width_bucket(hour, $1::timestamptz[]) - 1, currency,
			sum(purchased)::float8, sum(unsuccessful)::float8, sum(cost_cents)::float8, sum(seconds_to_label)
		FROM purchase_stats WHERE hour >= $2 AND hour < $3 GROUP BY 1, 2`, edges, edges[0], edges[len(edges)-1])
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Total])
}

// OpenVoids counts, by account, the voids that the carrier has not decided.
func (s Store) OpenVoids(ctx context.Context) (byAccount map[string]int64, err error) {
	err = s.indexed().QueryRow(ctx, `
		SELECT json_object_agg(carrier, n) FROM (SELECT carrier, count(*) AS n FROM labels WHERE `+voiding+` GROUP BY carrier) AS c`).Scan(&byAccount)
	return byAccount, err
}

// Progress is how far a new installation has come towards its first label.
type Progress struct {
	// CanOrder is true if a valid API key has the scope labels:write.
	CanOrder, Ordered, Bought bool
}

// Progress counts archived orders as both ordered and bought, because only an established installation has any.
func (s Store) Progress(ctx context.Context) (p Progress, err error) {
	err = s.DB.QueryRow(ctx, `
		SELECT
			EXISTS (SELECT FROM api_keys WHERE 'labels:write' = ANY (scopes) AND revoked_at IS NULL AND (expires_at > now()) IS NOT FALSE),
			archived OR EXISTS (SELECT FROM label_intents),
			archived OR EXISTS (SELECT FROM labels WHERE discarded IS NULL)
		FROM (SELECT EXISTS (SELECT FROM archived_orders)) AS a (archived)`).Scan(&p.CanOrder, &p.Ordered, &p.Bought)
	return p, err
}
