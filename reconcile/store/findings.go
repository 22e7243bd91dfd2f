package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/carrier/invoice"
	"waybill/internal/bykey"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/report"
)

// FindingFilter selects findings. Empty fields match everything.
type FindingFilter struct {
	Carrier, Account, InvoiceNo, TrackingNo, Shop, OrderID, Kind, Severity string

	// State is a [reconcile.State], "all", or "waiting" (new and open), which is the default.
	State string
	// Sort is "first_seen" (the default), "amount" (largest first) or "deadline" (earliest first).
	Sort string
	Paging

	// Group is a [reconcile.ReviewGroup], and Cause is a [reconcile.Cause].
	Group, Cause string
	// Currency also matches the findings that have no amount.
	Currency string
}

// A finding has no stored cause or group until the first run after an upgrade. Awaited refunds and credits are kept out
// of the groups of charges, so that a decision about those does not cover them.
const (
	findingCause = `coalesce(nullif(cause, ''), kind)`
	findingGroup = `CASE WHEN severity = 'info' THEN '' WHEN kind = 'billed_no_label' AND billed_cents < 0 THEN 'credit'
		ELSE coalesce(nullif(review_group, ''), kind) END`
)

// findingMatches is the condition for [FindingFilter.args].
const findingMatches = `state = ANY (@states) AND @carrier IN ('', carrier) AND @kind IN ('', kind) AND @severity IN ('', severity)
	AND @shop IN ('', shop) AND @order IN ('', order_text, nullif(order_id, 0)::text)
	AND @group IN ('', ` + findingGroup + `) AND @cause IN ('', ` + findingCause + `)
	AND (@currency IN ('', currency) OR currency = '')
	AND reconcile_key(@account) IN ('', reconcile_key(account))
	AND reconcile_key(@invoice) IN ('', reconcile_key(invoice_no))
	AND reconcile_key(@tracking) IN ('', reconcile_key(tracking_no))`

func (f FindingFilter) args() (pgx.NamedArgs, error) {
	states, err := f.states()
	args := pgx.NamedArgs{"states": states}
	for name, text := range map[string]string{
		"carrier": f.Carrier, "kind": f.Kind, "severity": f.Severity, "shop": f.Shop, "order": f.OrderID, "group": f.Group,
		"cause": f.Cause, "currency": f.Currency, "account": f.Account, "invoice": f.InvoiceNo, "tracking": f.TrackingNo,
	} {
		args[name], err = text, cmp.Or(err, checkText(text))
	}
	return args, cmp.Or(err, f.checkNames())
}

// checkNames refuses a mistyped name, because an empty list would suggest that nothing needs review.
func (f FindingFilter) checkNames() error {
	kinds := append(report.Kinds(), "")
	switch _, surcharge := reconcile.Cause(f.Cause).Surcharge(); {
	case !slices.Contains(kinds, f.Group) && !slices.Contains(report.Groups(), reconcile.ReviewGroup(f.Group)):
		return fmt.Errorf("%w: the group %.60q must be a kind of finding or one of %s", ErrInvalid, f.Group, report.Groups())
	case !slices.Contains(kinds, f.Cause) && !slices.Contains(report.Causes(), reconcile.Cause(f.Cause)) && !surcharge:
		return fmt.Errorf("%w: the cause %.60q must be a kind of finding, surcharge:NAME or one of %s", ErrInvalid, f.Cause, report.Causes())
	}
	return nil
}

// findingSorts give each order as an ascending number, in SQL and in Go.
var findingSorts = map[string]struct {
	sql string
	key func(reconcile.Finding) int64
}{
	"first_seen": {`first_seen - date '1970-01-01'`, func(f reconcile.Finding) int64 { return int64(f.FirstSeen) }},
	"amount":     {`-abs(difference_cents)`, func(f reconcile.Finding) int64 { return min(f.Difference.Cents, -f.Difference.Cents) }},
	"deadline": {
		`coalesce(dispute_by - date '1970-01-01', 1 << 30)`,
		func(f reconcile.Finding) int64 { return cmp.Or(int64(f.DisputeBy), 1<<30) },
	},
}

func (f FindingFilter) states() ([]string, error) {
	all := []string{"new", "open", "acknowledged", "disputed", "credited", "cleared"}
	switch {
	case f.State == "", f.State == "waiting":
		return all[:2], nil
	case f.State == "all":
		return all, nil
	case slices.Contains(all, f.State):
		return []string{f.State}, nil
	}
	return nil, fmt.Errorf("%w: state must be waiting, all or one of %s", ErrInvalid, strings.Join(all, ", "))
}

// Findings returns one page of findings.
func (s *Store) Findings(ctx context.Context, f FindingFilter) (Page[reconcile.Finding], error) {
	var items []reconcile.Finding
	err := s.findings(ctx, f, new(f.limit()+1), func(found reconcile.Finding) error {
		items = append(items, found)
		return nil
	})
	return pageOf(items, f.Paging, func(last reconcile.Finding) cursor {
		sort := cmp.Or(f.Sort, "first_seen")
		return cursor{sort, findingSorts[sort].key(last), last.ID}
	}), err
}

// EachFinding streams all findings that match, ignoring the page size.
func (s *Store) EachFinding(ctx context.Context, f FindingFilter, each func(reconcile.Finding) error) error {
	return s.findings(ctx, f, nil, each)
}

func (s *Store) findings(ctx context.Context, f FindingFilter, limit *int, each func(reconcile.Finding) error) error {
	f.Sort = cmp.Or(f.Sort, "first_seen")
	sort, ok := findingSorts[f.Sort]
	if !ok {
		return fmt.Errorf("%w: sort must be first_seen, amount or deadline", ErrInvalid)
	}
	args, filterErr := f.args()
	after, err := f.after(f.Sort)
	if err := cmp.Or(filterErr, err); err != nil {
		return err
	}
	args["after_key"], args["after_id"], args["limit"] = after.key, after.id, limit
	rows, _ := s.queryByIndex(ctx, `
		SELECT `+record.Columns+`
		FROM findings
		WHERE `+findingMatches+` AND (@after_id = '' OR (`+sort.sql+`, finding_id) > (@after_key::bigint, @after_id))
		ORDER BY `+sort.sql+`, finding_id
		LIMIT @limit`, args)
	return eachFinding(rows, each)
}

// queryByIndex rules out sequential scans, because statistics from the first invoice say that most findings are new. Inside a
// transaction it changes nothing, because the setting would outlast the query.
func (s *Store) queryByIndex(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	if pool, ok := s.db.(*pgxpool.Pool); ok {
		return bykey.QueryUnder(ctx, pool, bykey.NoScans, sql, args...)
	}
	return s.db.Query(ctx, sql, args...)
}

func eachFinding(rows pgx.Rows, each func(reconcile.Finding) error) error {
	defer rows.Close()
	for rows.Next() {
		found, err := record.Scan(rows)
		if err == nil {
			err = each(found)
		}
		if err != nil {
			return err
		}
	}
	return rows.Err()
}

// Change is an entry in a finding's history. A note repeats the state.
type Change struct {
	At         time.Time
	State      reconcile.State
	Actor, Why string
}

// Finding returns a finding and its history, oldest first.
func (s *Store) Finding(ctx context.Context, id string) (reconcile.Finding, []Change, error) {
	f, err := readFinding(ctx, s.db, id)
	if errors.Is(err, ErrNotFound) {
		err = fmt.Errorf("%w; an informational finding is only in the report until it is disputed", err)
	}
	if err != nil {
		return f, nil, err
	}
	// The subquery hides the id from the planner, whose stale statistics may say that one finding has most of the rows.
	rows, _ := s.db.Query(ctx, `
		SELECT changed_at, state, actor, `+shownWhy+` FROM finding_changes c WHERE finding_id = (SELECT $1::text) ORDER BY change_id`, id)
	history, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Change])
	return f, history, err
}

func readFinding(ctx context.Context, db DB, id string) (reconcile.Finding, error) {
	if invoice.Damaged(id) {
		return reconcile.Finding{}, ErrNotFound
	}
	rows, _ := db.Query(ctx, `SELECT `+record.Columns+` FROM findings WHERE finding_id = $1`, id)
	f, err := pgx.CollectOneRow(rows, record.Scan)
	if errors.Is(err, pgx.ErrNoRows) {
		err = fmt.Errorf("%w: %.40q", ErrNotFound, id)
	}
	return f, err
}

// Holds is the findings behind an invoice's held amount.
type Holds struct {
	// Findings are those that hold the most, largest first. More counts the rest.
	Findings []reconcile.Finding
	More     int
	// UnexplainedCents is held until the next evaluation, because a file or a version of the invoice has changed.
	UnexplainedCents int64
}

// InvoiceHolds returns up to limit of the findings that hold an amount from an invoice.
func (s *Store) InvoiceHolds(ctx context.Context, i Invoice, limit int) (h Holds, err error) {
	const holding = ` FROM findings
		WHERE carrier = $1 AND reconcile_key(invoice_no) = reconcile_key($2) AND reconcile_key(account) = reconcile_key($3)
			AND currency = $4 AND hold_cents > 0 AND state IN ('new', 'open', 'disputed') `
	rows, _ := s.db.Query(ctx, `SELECT `+record.Columns+holding+`ORDER BY hold_cents DESC, finding_id LIMIT $5`,
		i.Carrier, i.InvoiceNo, i.Account, i.Currency, max(limit, 0))
	if h.Findings, err = pgx.AppendRows(h.Findings, rows, record.Scan); err != nil {
		return h, err
	}
	var sum reconcile.Hold
	err = s.db.QueryRow(ctx, `SELECT greatest(count(*) - $6, 0), coalesce(sum(nullif(hold_cents, $5)), 0), bool_or(hold_cents = $5) IS TRUE`+holding,
		i.Carrier, i.InvoiceNo, i.Account, i.Currency, int64(reconcile.HoldAll), len(h.Findings)).Scan(&h.More, &sum.Cents, &sum.All)
	h.UnexplainedCents = max(i.HoldCents-sum.Of(i.payable()), 0)
	return h, err
}
