package tracking

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/txn"
	"waybill/outbox/query"
	"waybill/outbox/void"
	"waybill/storage/audit"
)

// Report lists unused labels and voids them.
type Report struct {
	txn            txn.Runner
	river          *river.Client[pgx.Tx]
	scans, changes *admission.ConnLimiter
}

// NewReport returns a Report whose lists take their connections from scans, and whose voids take theirs from changes.
func NewReport(runner txn.Runner, client *river.Client[pgx.Tx], scans, changes *admission.ConnLimiter) Report {
	return Report{txn: runner, river: client, scans: scans, changes: changes}
}

// Filter selects unused labels.
type Filter struct {
	// Carrier is an account's id, or empty for all.
	Carrier string

	// Expired includes the labels whose refund deadline has passed.
	Expired bool
}

// Unused is a prepaid label that should have shipped and has no scan.
type Unused struct {
	query.Label

	ShipDate string
	RefundBy time.Time

	// ReviewReason is the sign that the parcel may travel without a scan, or is empty. It is "held", "manifested",
	// "manifest_requested", "acceptance_pending" or "label_voided". Such a label is never voided automatically.
	ReviewReason string
}

// Total is the value of the unused labels in one currency. CostUnknown counts those without a price.
type Total struct {
	Currency                   string
	Labels, Cents, CostUnknown int64
}

const (
	earliestDeadline = `CASE WHEN @expired THEN '-infinity' ELSE now() END`

	// joinUnused follows label_tracking AS lt, and selects the unused labels l of [Filter.args] that can still be voided.
	joinUnused = `
		CROSS JOIN LATERAL (SELECT * FROM labels AS l WHERE l.label_id = lt.label_id LIMIT 1) AS l
		WHERE lt.unused AND (@all OR lt.caller_id = @caller) AND (@carrier = '' OR lt.carrier = @carrier)
			AND lt.refund_by > ` + earliestDeadline + ` AND l.void_state IN ('none', 'in_doubt')`
)

func (f Filter) args(scope query.Scope) pgx.NamedArgs {
	return pgx.NamedArgs{"all": scope.All, "caller": scope.CallerID, "carrier": f.Carrier, "expired": f.Expired}
}

// walk returns the indexes that have the filter's labels after the position (@at, @id).
func (f Filter) walk(scope query.Scope) bykey.Walk {
	const key = `refund_by, label_id`
	// An index scan starts at only one lower bound, so the two are combined.
	w := bykey.Walk{Columns: `deadline, id`, Bounds: `(deadline, id) > (greatest(@at, ` + earliestDeadline + `), @id)`}
	if f.Carrier != "" {
		w.Sources = append(w.Sources, bykey.Range("label_tracking", "carrier", "@carrier", key)+` AND unused`)
	}
	if !scope.All {
		w.Sources = append(w.Sources, bykey.Range("label_tracking", "caller_id", "@caller", key)+` AND unused`)
	}
	if len(w.Sources) == 0 {
		w.Sources = []string{`SELECT 0, ` + key + ` FROM label_tracking WHERE unused`}
	}
	return w
}

// defaultLimit is the size of a page that states none.
const defaultLimit = 100

// List returns unused labels, nearest deadline first, and whether more follow.
func (r Report) List(ctx context.Context, scope query.Scope, f Filter, page query.Page) ([]Unused, bool, error) {
	leave, err := r.scans.Acquire(ctx, scope.CallerID)
	if err != nil {
		return nil, false, err
	}
	defer leave()
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var after time.Time
	if page.After != uuid.Nil() {
		err := r.txn.DB.QueryRow(ctx, `
			SELECT refund_by FROM label_tracking WHERE ($1 OR caller_id = $2) AND label_id = $3 AND refund_by IS NOT NULL`,
			scope.All, scope.CallerID, page.After).Scan(&after)
		if errors.Is(err, pgx.ErrNoRows) {
			return nil, false, query.ErrNoSuchPlace
		}
		if err != nil {
			return nil, false, txn.ReadError("place in a list", err)
		}
	}
	limit := cmp.Or(page.Limit, defaultLimit)
	args := f.args(scope)
	args["at"], args["id"], args["limit"] = after, page.After, limit+1
	from, order, err := f.walk(scope).Choose(ctx, r.txn.DB, args)
	if err != nil {
		return nil, false, txn.ReadError("list of unused labels", err)
	}
	rows, _ := bykey.InOrder(r.txn.DB).Query(ctx, `
		SELECT `+unusedColumns(&Unused{}).SQL()+`
		FROM `+from+`, LATERAL (SELECT * FROM label_tracking WHERE label_id = s.id LIMIT 1) AS lt `+joinUnused+`
		ORDER BY `+order+` LIMIT @limit`, args)
	list, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (u Unused, err error) {
		err = unusedColumns(&u).Scan(row)
		u.RefundBy = u.RefundBy.UTC()
		return u, err
	})
	return list[:min(len(list), limit)], len(list) > limit, txn.ReadError("list of unused labels", err)
}

func unusedColumns(u *Unused) columns.List {
	return append(query.CurrentColumns(&u.Label),
		columns.Read("to_char(lt.ship_date, 'YYYY-MM-DD')", &u.ShipDate),
		columns.Read("lt.refund_by", &u.RefundBy),
		columns.Read(reviewReason, &u.ReviewReason))
}

// Totals adds up all pages of List, by currency.
func (r Report) Totals(ctx context.Context, scope query.Scope, f Filter) ([]Total, error) {
	leave, err := r.scans.Acquire(ctx, scope.CallerID)
	if err != nil {
		return nil, err
	}
	defer leave()
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := bykey.InOrder(r.txn.DB).Query(ctx, `
		SELECT l.currency, count(*), coalesce(sum(l.cost_cents) FILTER (WHERE NOT l.cost_unknown), 0)::bigint, count(*) FILTER (WHERE l.cost_unknown)
		FROM label_tracking AS lt `+joinUnused+`
		GROUP BY 1
		ORDER BY 1`, f.args(scope))
	totals, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Total])
	return totals, txn.ReadError("total of unused labels", err)
}

// MaxVoids is the number of labels that one call of Void takes.
const MaxVoids = 500

// VoidResult says what became of one label of a bulk void.
type VoidResult struct {
	LabelID uuid.UUID

	// Result is the label's void state, or why it was skipped: "not_found", "held" or "scanned".
	Result string
}

// Void requests the void of labels in one transaction, and returns a result for each id in order. It skips
// those that are held or have been scanned since they were reported. It is safe to repeat.
func (r Report) Void(ctx context.Context, scope query.Scope, ids []uuid.UUID) (results []VoidResult, err error) {
	if len(ids) > MaxVoids {
		return nil, fmt.Errorf("voiding %d labels: the limit is %d", len(ids), MaxVoids)
	}
	leave, err := r.changes.Acquire(ctx, scope.CallerID)
	if err != nil {
		return nil, fmt.Errorf("voiding %d labels: %w", len(ids), err)
	}
	defer leave()
	err = r.txn.InPlainTx(context.WithoutCancel(audit.WithDefaultActor(ctx, scope.CallerID)), func(ctx context.Context, tx pgx.Tx) error {
		var unscanned []uuid.UUID
		if err := tx.QueryRow(ctx, `
			SELECT ARRAY(SELECT label_id FROM labels AS l WHERE l.label_id = ANY ($3) AND ($1 OR l.caller_id || '' = $2) AND NOT `+isScanned+`)`,
			scope.All, scope.CallerID, ids).Scan(&unscanned); err != nil {
			return err
		}
		if err := void.RequestUnheld(ctx, tx, r.river, unscanned, "bulk void"); err != nil {
			return err
		}
		rows, _ := tx.Query(ctx, `
			SELECT t.label_id, coalesce((
				SELECT CASE WHEN l.void_state NOT IN ('none', 'in_doubt') THEN l.void_state WHEN `+isScanned+` THEN 'scanned' ELSE 'held' END
				FROM labels AS l WHERE l.label_id = t.label_id AND ($1 OR l.caller_id || '' = $2)
			), (
				-- An archived label is too old to be voided.
				SELECT CASE WHEN a.voided_at IS NULL THEN 'refused' ELSE 'voided' END
				FROM archived_orders AS a WHERE a.label_id = t.label_id AND ($1 OR a.caller_id = $2)
			), 'not_found')
			FROM unnest($3::uuid[]) WITH ORDINALITY AS t (label_id, n)
			ORDER BY t.n`, scope.All, scope.CallerID, ids)
		results, err = pgx.CollectRows(rows, pgx.RowToStructByPos[VoidResult])
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("voiding %d labels: %w", len(ids), err)
	}
	return results, nil
}

const isScanned = `EXISTS (SELECT FROM label_tracking AS lt WHERE lt.label_id = l.label_id AND lt.state = 'scanned')`
