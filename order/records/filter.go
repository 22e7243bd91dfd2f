package records

import (
	"context"
	"strconv"
	"strings"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/trackingno"
	"waybill/internal/bykey"
	"waybill/outbox/query"
)

// Filter selects parcels. The zero value selects all, newest first.
type Filter struct {
	View          View
	Account, Shop string

	// From (inclusive) and To (exclusive) limit the time of acceptance, unless they are zero.
	From, To time.Time

	// Text is a complete order id, tracking number, barcode, reference, idempotency key, intent id or label id. With
	// Partial, it may also be a part of a searchable field.
	Text    string
	Partial bool

	// SearchPersonal also searches recipients and free text. Customers fills in [Parcel.Customer].
	SearchPersonal, Customers bool

	OldestFirst bool
}

// Parcels returns a page of the parcels that match.
func (s Store) Parcels(ctx context.Context, f Filter, cursor string) (Page[Parcel], error) {
	ids, err := s.Find(ctx, f, cursor, PageSize+1)
	if err != nil {
		return Page[Parcel]{}, err
	}
	items, err := s.Load(ctx, ids, f.Customers)
	return paginate(items, func(p Parcel) string { return formatCursor(p.CreatedAt, p.ID.String()) }), err
}

// Find returns the ids of up to limit intents that match.
func (s Store) Find(ctx context.Context, f Filter, cursor string, limit int) ([]uuid.UUID, error) {
	view, ok := views[f.View]
	at, id, err := parseCursor(cursor, uuid.Parse)
	if !ok || err != nil {
		return nil, ErrCursor
	}
	q := filterSQL{Filter: f, condition: view.condition, args: pgx.NamedArgs{
		"at": at, "id": id, "from": f.From, "to": f.To, "account": f.Account, "shop": f.Shop, "limit": limit, "view": string(f.View),
	}}
	switch {
	case f.Text != "":
		return s.search(ctx, q, limit)
	case view.unfinished != "":
		return s.run(ctx, q, view.unfinished)
	case view.expiry != "":
		if err := s.catchUp(ctx, f.View, f.From); err != nil {
			return nil, err
		}
	}
	where, _ := q.bounds()
	from, order, err := bykey.Walk{Sources: f.sources(), Columns: sortKey, Bounds: where, Descending: !f.OldestFirst}.Choose(ctx, s.DB, q.args)
	if err != nil {
		return nil, err
	}
	rows, _ := bykey.InOrder(s.DB).Query(ctx, `SELECT intent_id FROM `+from+` WHERE `+q.matches()+` ORDER BY `+order+` LIMIT @limit`, q.args)
	return pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
}

const sortKey = `created_at, intent_id`

// sources returns the index ranges that contain all of a filter's intents.
func (f Filter) sources() (sources []string) {
	all := `SELECT 0, ` + sortKey + ` FROM label_intents`
	ofAccount := bykey.Range("label_intents", bykey.Listed("carrier"), "@account", sortKey)
	ofShop := bykey.Range("label_intents", bykey.Listed("shop"), "@shop", sortKey)
	view := views[f.View]
	switch {
	case view.expiry != "":
		const member = `view = @view AND expires_at > now()`
		all = `SELECT 0, ` + sortKey + ` FROM order_views WHERE ` + member
		ofAccount = bykey.Range("order_views", "carrier", "@account", sortKey) + ` AND ` + member
		ofShop = bykey.Range("order_views", "shop", "@shop", sortKey) + ` AND ` + member
	case view.tracking != "":
		// The labels that a search found are left out, so that no intent is listed twice.
		member := view.tracking + ` AND (SELECT lost_no = 0 FROM labels WHERE label_id = lt.label_id)`
		all = `SELECT 0, ordered_at, intent_id FROM label_tracking AS lt WHERE ` + member
		ofAccount = bykey.Range("label_tracking AS lt", bykey.Listed("carrier"), "@account", `ordered_at, intent_id`) + ` AND ` + member
	}
	if f.Shop != "" {
		sources = append(sources, ofShop)
	}
	if f.Account != "" {
		sources = append(sources, ofAccount)
	} else if f.Shop == "" || view.tracking != "" {
		sources = append(sources, all)
	}
	return sources
}

// filterSQL is a filter as SQL.
type filterSQL struct {
	Filter
	condition string
	args      pgx.NamedArgs
}

// bounds returns the conditions of the cursor and the dates, and the order.
func (q filterSQL) bounds() (where, order string) {
	// An index scan starts at only one bound, so the first page's position is its date.
	first, last := `'-infinity'`, `'infinity'`
	if !q.From.IsZero() {
		first, where = `@from`, where+` AND created_at >= @from`
	}
	if !q.To.IsZero() {
		last, where = `@to`, where+` AND created_at < @to`
	}
	if q.OldestFirst {
		return `(created_at, intent_id) > (coalesce(@at::timestamptz, ` + first + `), @id)` + where, `created_at, intent_id`
	}
	return `(created_at, intent_id) < (coalesce(@at::timestamptz, ` + last + `), @id)` + where, `created_at DESC, intent_id DESC`
}

// window returns a source of the rows that meet a condition, among the first windowSize of the search index.
func (q filterSQL) window(condition string) string {
	where, order := q.bounds()
	return `SELECT created_at, intent_id FROM (
		SELECT * FROM order_search WHERE ` + where + ` ORDER BY ` + order + ` LIMIT ` + strconv.Itoa(windowSize) + `
	) AS s WHERE ` + condition
}

// matches returns the condition that the intent of a source's row s meets the filter.
func (q filterSQL) matches() string {
	return `EXISTS (
		SELECT FROM label_intents AS i
		WHERE i.intent_id = s.intent_id AND @account IN ('', i.carrier) AND @shop IN ('', i.shop) AND ` + q.condition + ` OFFSET 0)`
}

// run merges the intents of the sources that meet the filter. A source selects created_at and intent_id.
func (s Store) run(ctx context.Context, q filterSQL, sources ...string) ([]uuid.UUID, error) {
	where, order := q.bounds()
	archived := `false`
	if q.Text != "" && q.View == All {
		archived = `EXISTS (SELECT FROM archived_orders AS a WHERE a.intent_id = s.intent_id AND @account IN ('', a.carrier) AND @shop IN ('', a.shop) OFFSET 0)`
	}
	parts := make([]string, len(sources))
	for i, source := range sources {
		parts[i] = `(
			SELECT * FROM (SELECT * FROM (` + source + `) AS s WHERE ` + where + ` ORDER BY ` + order + `) AS s
			WHERE ` + q.matches() + ` OR ` + archived + `
			ORDER BY ` + order + ` LIMIT @limit)`
	}
	rows, _ := s.indexed().Query(ctx, `SELECT intent_id FROM (`+strings.Join(parts, ` UNION `)+`) AS s ORDER BY `+order+` LIMIT @limit`, q.args)
	return pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
}

// exactMatches is a source of the intents that the text identifies, including archived ones.
func (q filterSQL) exactMatches() string {
	id, _ := uuid.Parse(q.Text) // Other text matches no id.
	order := strings.TrimPrefix(q.Text, "#")
	var spellings []string
	for _, text := range []string{order, strings.ToUpper(order), strings.ToLower(order)} {
		spellings = append(spellings, text, "#"+text)
	}
	q.args["uuid"], q.args["text"], q.args["orders"] = id, q.Text, spellings
	q.args["numbers"] = append(trackingno.Candidates(q.Text), q.Text)
	q.args["order_no"], q.args["upper"] = query.Parcel{}.WithOrder("", order, false).OrderID, strings.ToUpper(strings.Join(strings.Fields(q.Text), ""))
	return `SELECT created_at, intent_id FROM all_intents WHERE intent_id = ANY (ARRAY(
		SELECT @uuid::uuid
		UNION ALL SELECT intent_id FROM all_intents WHERE order_id = @order_no OR order_text = ANY (@orders) OR reference = @upper
		UNION ALL SELECT intent_id FROM all_labels
			WHERE label_id = ANY (@uuid::uuid || ARRAY(SELECT label_id FROM label_pieces WHERE tracking_no = ANY (@numbers)))
		UNION ALL SELECT intent_id FROM all_labels WHERE tracking_no = ANY (@numbers)
		UNION ALL SELECT found.intent_id FROM callers AS c, LATERAL (
			SELECT intent_id FROM all_intents WHERE caller_id = c.caller_id AND idem_key = @text OFFSET 0
		) AS found
	)) OFFSET 0`
}
