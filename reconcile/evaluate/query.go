package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/internal/columns"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// batchRows is how many rows are fetched or written at once.
const batchRows = 2000

// args are the parameters that every statement may use.
func (e *evaluation) args() pgx.NamedArgs {
	previous := cmp.Or(e.previous, new(checkpoint))
	since := slices.MinFunc([]time.Time{previous.Watermark, e.end}, time.Time.Compare)
	return pgx.NamedArgs{
		"changed_since": since, "refunds_since": since.AddDate(0, 0, -2-max(e.rules.RefundDays, e.rules.GraceDays)),
		"books": e.mode.forBooks(), "grace": e.rules.GraceDays, "last_allocation": previous.LastAllocation,
		"carrier": e.Carrier, "as_of": record.Day(e.AsOf), "begin": e.begin, "end": e.end, "zone": e.rules.Zone.String(),
		"early": reconcile.EarlyDays, "late": e.rules.LateBy(), "key_ttl": e.KeyTTL,
		"price_kinds": append(invoice.PriceKinds(), invoice.Unknown), "charges": e.Rules.Charges, "actor": Actor, "shortcut": !e.withoutShortcut,
		"watermark": previous.Watermark, "last_call": previous.LastCall, "next_watermark": e.next.Watermark,
		"next_last_call": e.next.LastCall, "next_allocation": e.next.LastAllocation, "until": e.until, "run": e.run, "range_rows": e.conn.rangeRows,
		"earlier_grace_start": previous.GraceStart, "grace_start": e.next.GraceStart, "old_returns": int32(e.next.OldReturns),
		"undecidable": e.findings.undecidable, "hold_all": reconcile.HoldAll, "accounts": e.accounts,
		"partners": e.partners.Names, "billers": e.partners.Billers, "resellers": e.partners.Resellers,
		"customs_kinds": reconcile.CustomsKinds(), "gross_bills": e.grossBills(),
	}
}

func (e *evaluation) exec(ctx context.Context, what string, statements ...string) error {
	for _, sql := range statements {
		if _, err := e.conn.Exec(ctx, sql, e.args()); err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
	}
	return nil
}

// statements returns a step that calls [evaluation.exec].
func (e *evaluation) statements(what string, statements ...string) step {
	return func(ctx context.Context) error { return e.exec(ctx, what, statements...) }
}

// each scans every row of a short result into targets and calls do, which must not use the connection.
func (e *evaluation) each(ctx context.Context, query string, targets []any, do func()) error {
	return e.eachWith(ctx, query, e.args(), targets, do)
}

func (e *evaluation) eachWith(ctx context.Context, query string, args pgx.NamedArgs, targets []any, do func()) error {
	rows, _ := e.conn.Query(ctx, query, args)
	_, err := pgx.ForEachRow(rows, targets, func() error {
		do()
		return nil
	})
	return err
}

// stream reads a query through a cursor, so that the connection stays usable between rows.
func stream[T any](ctx context.Context, e *evaluation, name, query string, args pgx.NamedArgs, scan pgx.RowToFunc[T]) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		_, err := e.conn.Exec(ctx, `DECLARE `+name+` NO SCROLL CURSOR FOR `+query, args)
		for more := true; more && err == nil; {
			var batch []T
			rows, _ := e.conn.Query(ctx, fmt.Sprintf(`FETCH %d FROM %s`, batchRows, name))
			batch, err = pgx.CollectRows(rows, scan)
			for _, row := range batch {
				if !yield(row, nil) {
					return
				}
			}
			more = len(batch) == batchRows
		}
		if err == nil {
			_, err = e.conn.Exec(ctx, `CLOSE `+name)
		}
		if err != nil {
			var none T
			yield(none, fmt.Errorf("reading %s: %w", name, err))
		}
	}
}

// scanThen returns a row function that scans the list and then calls result, which reads the list's variables.
func scanThen[T any](selected columns.List, result func() T) pgx.RowToFunc[T] {
	return func(row pgx.CollectableRow) (none T, err error) {
		if err := selected.Scan(row); err != nil {
			return none, err
		}
		return result(), nil
	}
}

// check returns a step that turns each row of a query into a finding. A zero finding is ignored.
func (e *evaluation) check(name, query string, scan pgx.RowToFunc[reconcile.Finding]) step {
	return func(ctx context.Context) error {
		for f, err := range stream(ctx, e, name, query, e.args(), scan) {
			if err == nil && f.ID != "" {
				err = e.find(ctx, f)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
}

// byIndex runs steps that join the scope to large tables. In an incremental evaluation it forbids
// the plans that read those tables whole.
func (e *evaluation) byIndex(steps ...step) step {
	if !e.inRanges() {
		return e.conn.withPlanner(nil, steps...)
	}
	return e.conn.withPlanner(plannerSettings{
		"enable_hashjoin": "off", "enable_mergejoin": "off", "enable_material": "off", "random_page_cost": "1",
	}, steps...)
}

// byHash runs steps that join temporary tables. These have no indexes, so one low row estimate
// would make a nested loop quadratic.
func (e *evaluation) byHash(steps ...step) step {
	return e.conn.withPlanner(plannerSettings{"enable_nestloop": "off"}, steps...)
}

func copyRows(ctx context.Context, tx pgx.Tx, table, columns string, rows [][]any) error {
	if len(rows) == 0 {
		return nil
	}
	_, err := tx.CopyFrom(ctx, pgx.Identifier{table}, strings.Fields(strings.ReplaceAll(columns, ",", " ")), pgx.CopyFromRows(rows))
	return err
}

// labelColumns reads a label "l" that an outer join may have left out. A cost of 0 is unknown even
// without the flag: earlier releases stored a missing price as 0.
func labelColumns(l *reconcile.Label) columns.List {
	return columns.List{
		columns.Read("coalesce(l.label_id::text, '')", &l.LabelID),
		columns.Read("coalesce(l.intent_id::text, '')", &l.IntentID),
		columns.Read("coalesce(l.carrier, '')", &l.Carrier),
		columns.Read("coalesce(l.account, '')", &l.Account),
		columns.Read("coalesce(l.tracking_no, '')", &l.TrackingNo),
		columns.Read("coalesce(l.reference, '')", &l.Reference),
		columns.Read("coalesce(l.order_id, 0)", &l.OrderID),
		columns.Read("coalesce(l.order_text, '')", &l.OrderText),
		columns.Read("coalesce(l.shop, '')", &l.Shop),
		columns.Read("coalesce(l.parcel_no, 0)", &l.ParcelNo),
		columns.Read("coalesce(l.label_version, 0)", &l.LabelVersion),
		columns.Read("coalesce(l.caller_id, '')", &l.CallerID),
		columns.Read("coalesce(l.created_by_key, '')", &l.IdempotencyKey),
		columns.Read("coalesce(l.cost_cents, 0)", &l.Cost.Cents),
		columns.Read("coalesce(l.cost_cents, 0) = 0", &l.CostUnknown),
		columns.Read("coalesce(l.currency, '')", &l.Cost.Currency),
		columns.Read("coalesce(l.bought_at, 'epoch')", &l.BoughtAt),
		columns.Read("l.voided_at", columns.ZeroIfNull(&l.VoidedAt)),
	}
}
