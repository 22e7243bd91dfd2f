package query

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
)

// changes is a FROM item with every purchase and every recorded change. A purchase has the id of its label.
const changes = `(
	SELECT caller_id, bought_at, label_id, label_id FROM labels
	UNION ALL
	SELECT caller_id, changed_at, change_id, label_id FROM label_changes
) AS change (owner, changed_at, change_id, label)`

func changedColumns(l *Label) columns.List {
	return append(CurrentColumns(l), columns.Read("change_id", &l.ChangeID), columns.Read("changed_at", &l.ChangedAt))
}

// listLabels reads a page of labels. Unless changedFrom is zero, each label stands at its latest change. The cursor then names
// that change, so it keeps its place when the label changes again.
func (r *Reader) listLabels(ctx context.Context, l listing, changedFrom time.Time, page Page) ([]Label, bool, error) {
	if changedFrom.IsZero() {
		return listed(ctx, r, l, page, currentColumns, scanLabel)
	}
	l = listing{
		table: changes + ` JOIN labels AS l ON l.label_id = change.label`, id: "change_id", at: "changed_at",
		all: `(SELECT *, owner AS caller_id, '' AS shop, 0 AS parcel_no, 0 AS label_version FROM ` + changes + `) AS places`,

		callerID: l.callerID, descending: l.descending, broad: l.broad, bounds: l.bounds, conditions: l.conditions, args: l.args,
	}
	if l.broad && l.callerID != nil { // The indexes of the changes drive the query.
		l.table = changes + ` CROSS JOIN LATERAL (SELECT * FROM labels WHERE label_id = change.label LIMIT 1) AS l`
		l.where("change.owner = ?", *l.callerID)
	}
	l.where(`changed_at >= ? AND change_id = coalesce((
		SELECT change_id FROM label_changes WHERE label_id = l.label_id ORDER BY changed_at DESC, change_id DESC LIMIT 1
	), l.label_id)`, changedFrom)
	return listed(ctx, r, l, page, changedColumns(&Label{}).SQL(), func(row pgx.CollectableRow) (label Label, err error) {
		err = changedColumns(&label).Scan(row)
		return label, err
	})
}
