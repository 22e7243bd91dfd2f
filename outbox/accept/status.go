package accept

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/outbox/accountstate"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/shippable"
	"waybill/storage/accountid"
	"waybill/storage/archive"
)

// statusQuery looks for an intent by its idempotency key or, failing that, by its parcel.
type statusQuery struct {
	key    intent.Key
	parcel query.Parcel

	// pieces is the number of parcels that the order takes, or 0 to look for no overlap.
	pieces int
}

func queryTable(queries []statusQuery) *columns.Table {
	return columns.Unnest(queries,
		columns.Of("caller_id", "text", func(q *statusQuery) string { return q.key.Caller }),
		columns.Of("idem_key", "text", func(q *statusQuery) string { return q.key.Name }),
		columns.Of("order_id", "bigint", func(q *statusQuery) *int64 { return columns.NullIfZero(q.parcel.OrderID) }),
		columns.Of("order_text", "text", func(q *statusQuery) *string { return columns.NullIfZero(q.parcel.OrderText) }),
		columns.Of("shop", "text", func(q *statusQuery) string { return q.parcel.Shop }),
		columns.Of("parcel_no", "integer", func(q *statusQuery) int32 { return q.parcel.ParcelNo }),
		columns.Of("pieces", "integer", func(q *statusQuery) int { return q.pieces }),
		columns.Of("label_version", "integer", func(q *statusQuery) int32 { return q.parcel.LabelVersion }))
}

// status is the stored intent that a query has found.
type status struct {
	intent.Ending

	// n is the position of the query, from 1.
	n int

	callerID    string
	requestHash []byte
	settledBy   machine.Settler
	hold        accountstate.State
	account     string
	waiting     query.WaitingRow
	labelID     uuid.UUID

	// testLabel is true if the intent has a test label, in an installation that sells real ones.
	testLabel bool

	// byParcel is true if the intent has another key, and overlaps if it shares a parcel but has other pieces.
	byParcel, overlaps bool

	// archived is true if the intent is archived. Only its id and the way it was found are then set.
	archived bool

	// These hold the saved response, unless the key has been purged.
	keyPresent  bool
	savedStatus int
	savedBody   []byte
}

// columns reads a query t, its intent i, the key k (which may be purged) and the label l.
func (s *status) columns() columns.List {
	s.Label = &query.Label{}
	return append(slices.Concat(query.LabelColumns(s.Label), s.waiting.Columns()),
		columns.Read("t.n", &s.n),
		columns.Read("i.intent_id", &s.IntentID),
		columns.Read("i.caller_id", &s.callerID),
		columns.Read("i.request_hash", &s.requestHash),
		columns.Read("i.state", &s.State),
		columns.Read("coalesce(i.settled_by, '')", &s.settledBy),
		columns.Read("i.request_id", &s.RequestID),
		columns.Read("coalesce(i.label_id, "+query.NilUUID+")", &s.labelID),
		columns.Read("coalesce(i.carrier_code, '')", &s.CarrierCode),
		columns.Read("coalesce(i.carrier_message, '')", &s.CarrierMessage),
		columns.Read("coalesce(i.end_reason, '')", &s.Reason),
		columns.Read(query.HoldColumn, &s.hold),
		columns.Read("CASE WHEN i.finished_at IS NULL THEN "+accountid.NameSQL("i.carrier")+" ELSE '' END", &s.account),
		columns.Read("coalesce(l.void_state, '')", &s.Label.VoidState),
		columns.Read("EXISTS (SELECT FROM labels AS l WHERE l.label_id = i.label_id AND "+shippable.IsTestAmongReal("l")+" OFFSET 0)", &s.testLabel),
		columns.Read("k.caller_id IS NOT NULL", &s.keyPresent),
		columns.Read("coalesce(k.response_status, 0)", &s.savedStatus),
		columns.Read("k.response_body", &s.savedBody))
}

var statusColumns = new(status).columns().SQL()

// statusSQL selects, for each row of a numbered table t, the status of the intent i that meets a condition. LATERAL
// with LIMIT 1 forces index lookups. The label is read only if it meets a second condition.
func statusSQL(table, condition, needsLabel string) string {
	return `
		SELECT ` + statusColumns + ` FROM ` + table + `
		CROSS JOIN LATERAL (SELECT * FROM label_intents AS i WHERE ` + condition + ` LIMIT 1) AS i
		LEFT JOIN LATERAL (
			SELECT * FROM idempotency_keys AS k WHERE k.caller_id = i.caller_id AND k.idem_key = i.idem_key LIMIT 1
		) AS k ON true
		LEFT JOIN LATERAL (SELECT * FROM labels AS l WHERE l.label_id = i.label_id AND ` + needsLabel + ` LIMIT 1) AS l ON true`
}

// The label is needed to rebuild the response of a purged key, and to keep a void label from another key.
const keyIsPurged = `k.caller_id IS NULL`

var (
	statusByKey    = statusSQL(`unnest($1::text[], $2::text[]) WITH ORDINALITY AS t (caller_id, idem_key, n)`, `i.caller_id = t.caller_id AND i.idem_key = t.idem_key`, keyIsPurged)
	statusByParcel = statusSQL(
		`unnest($1::bigint[], $2::bigint[], $3::text[], $4::text[], $5::integer[], $6::integer[]) AS t (n, order_id, order_text, shop, parcel_no, label_version)`,
		`i.intent_id = coalesce(
			(SELECT intent_id FROM label_intents WHERE (order_id, parcel_no, label_version) = (t.order_id, t.parcel_no, t.label_version)),
			(SELECT intent_id FROM label_intents WHERE (order_text, shop, parcel_no, label_version) = (t.order_text, t.shop, t.parcel_no, t.label_version))
		)`, `true`)
	statusByID = statusSQL(`unnest($1::uuid[]) WITH ORDINALITY AS t (intent_id, n)`, `i.intent_id = t.intent_id`, keyIsPurged)
)

// scanStatuses stores each row at the position of its query.
func scanStatuses(rows pgx.Rows, found []*status, byParcel bool) error {
	defer rows.Close()
	for rows.Next() {
		s := &status{byParcel: byParcel}
		if err := s.columns().Scan(rows); err != nil {
			return err
		}
		found[s.n-1] = s
	}
	return rows.Err()
}

// readStatuses returns the intent of each query, or nil.
func readStatuses(ctx context.Context, tx pgx.Tx, queries []statusQuery) ([]*status, error) {
	if len(queries) == 0 {
		return nil, nil
	}
	found := make([]*status, len(queries))
	rows, _ := tx.Query(ctx, statusByKey,
		columns.Values(queries, func(q *statusQuery) string { return q.key.Caller }),
		columns.Values(queries, func(q *statusQuery) string { return q.key.Name }))
	if err := scanStatuses(rows, found, false); err != nil {
		return nil, fmt.Errorf("reading the intents of %d keys: %w", len(queries), err)
	}
	if !slices.Contains(found, nil) { // Most repeats have a known key.
		return found, nil
	}
	if err := readByParcel(ctx, tx, queries, found); err != nil {
		return nil, err
	}
	// This follows the other reads, so that it finds an intent that is archived between them.
	if err := readArchived(ctx, tx, queries, found); err != nil {
		return nil, err
	}
	return found, readOverlapping(ctx, tx, queries, found)
}

// readByParcel fills in the results that are still nil with the intent of the same parcel.
func readByParcel(ctx context.Context, tx pgx.Tx, queries []statusQuery, found []*status) error {
	var positions []int
	var unmatched []statusQuery
	for i, q := range queries {
		if found[i] == nil {
			positions, unmatched = append(positions, i+1), append(unmatched, q)
		}
	}
	rows, _ := tx.Query(ctx, statusByParcel, positions,
		columns.Values(unmatched, func(q *statusQuery) *int64 { return columns.NullIfZero(q.parcel.OrderID) }),
		columns.Values(unmatched, func(q *statusQuery) *string { return columns.NullIfZero(q.parcel.OrderText) }),
		columns.Values(unmatched, func(q *statusQuery) string { return q.parcel.Shop }),
		columns.Values(unmatched, func(q *statusQuery) int32 { return q.parcel.ParcelNo }),
		columns.Values(unmatched, func(q *statusQuery) int32 { return q.parcel.LabelVersion }))
	if err := scanStatuses(rows, found, true); err != nil {
		return fmt.Errorf("reading the intents of %d parcels: %w", len(positions), err)
	}
	return nil
}

// readOverlapping fills in the results that are still nil with an intent that shares one of the order's parcels. It takes
// two round trips for any number of orders, because the batch holds its parcels' locks meanwhile.
func readOverlapping(ctx context.Context, tx pgx.Tx, queries []statusQuery, found []*status) error {
	var positions []int
	var unmatched []statusQuery
	for i, q := range queries {
		if found[i] == nil && q.pieces > 0 {
			positions, unmatched = append(positions, i), append(unmatched, q)
		}
	}
	if len(unmatched) == 0 {
		return nil
	}
	t := queryTable(unmatched)
	rows, _ := tx.Query(ctx, `
		SELECT coalesce(overlapping_intent(caller_id, order_id, order_text, shop, parcel_no, pieces, label_version), `+query.NilUUID+`)
		FROM `+t.NumberedAs("t")+` ORDER BY t.n`, t.Args()...)
	ids, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	if err != nil {
		return fmt.Errorf("looking for the shipments that have %d parcels: %w", len(unmatched), err)
	}
	statuses, err := readByID(ctx, tx, ids...)
	if err != nil {
		return err
	}
	for n, i := range positions {
		if ids[n] != uuid.Nil() {
			found[i] = cmp.Or(statuses[n], archivedStatus(ids[n]))
			found[i].byParcel, found[i].overlaps = true, true
		}
	}
	return nil
}

// readByID returns the intent with each id, or nil where db does not have it.
func readByID(ctx context.Context, db archive.Querier, ids ...uuid.UUID) ([]*status, error) {
	found := make([]*status, len(ids))
	rows, _ := db.Query(ctx, statusByID, ids)
	if err := scanStatuses(rows, found, false); err != nil {
		return nil, fmt.Errorf("reading %d label intents: %w", len(ids), err)
	}
	return found, nil
}
