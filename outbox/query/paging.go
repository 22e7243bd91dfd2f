package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/outbox/internal/txn"
	"waybill/storage/archive"
)

// ErrNoSuchPlace means that a cursor names a row that does not exist or belongs to another caller.
var ErrNoSuchPlace = errors.New("no such place in the list")

// Page selects a part of a list. A row that existed when the first page was read appears exactly
// once, and a newer row at most once.
type Page struct {
	// After is the id of the previous page's last row, or uuid.Nil for the first page.
	After uuid.UUID

	// Limit is the maximum number of rows.
	Limit int
}

// listing builds a keyset-paginated query.
type listing struct {
	table, id, at string
	all           string  // the view of the table that includes archived rows
	callerID      *string // nil lists all callers
	byParcel      bool    // sort by parcel and version
	byShop        bool    // with byParcel, sort by shop first
	byCaller      bool    // sort by caller first, like the index of intents in doubt
	descending    bool    // sort by time, newest first
	broad         bool    // the query may read many rows to fill a page

	// join and joinedAt add a table whose index on an equal timestamp drives the query.
	join, joinedAt string

	// sources are those of a [bykey.Walk], which then drives the query.
	sources []string

	// bounds are the conditions on the sort key.
	conditions, bounds []string
	args               pgx.NamedArgs

	// archived selects the archived orders that may be in the list. Without it, the list has none.
	archived     string
	archivedArgs []any
}

// equal adds a condition unless the value is empty.
func (l *listing) equal(column, value string) {
	if value != "" {
		l.where(column+" = ?", value)
	}
}

// orderFilter holds the fields of a filter that select a shop or an order. An order is a number or a text.
type orderFilter struct {
	shop    string
	number  int64
	text    string
	anyShop bool
}

// ofOrder restricts the list to a shop, or to one order.
func (l *listing) ofOrder(ctx context.Context, r *Reader, f orderFilter) (err error) {
	if f.number != 0 {
		f.text = strconv.FormatInt(f.number, 10)
	}
	p := (Parcel{}).WithOrder(f.shop, f.text, false)
	if l.byParcel = f.text != ""; l.byParcel && f.anyShop && f.shop == "" {
		if l.byShop, err = r.onlyInShops(ctx, l.callerID, p); err != nil {
			return err
		}
	}
	switch {
	case f.text == "":
		l.equal("shop", f.shop)
	case l.byShop:
		l.where("order_text = ?", f.text)
		l.archived, l.archivedArgs = `a.order_text = $1`, []any{f.text}
	case p.OrderID != 0:
		l.where("order_id = ?", p.OrderID)
		l.archived, l.archivedArgs = `a.order_id = $1`, []any{p.OrderID}
	default:
		l.where("order_text = ? AND shop = ?", f.text, f.shop)
		l.archived, l.archivedArgs = `a.order_text = $1 AND a.shop = $2`, []any{f.text, f.shop}
	}
	return nil
}

// onlyInShops reports whether the caller, or any caller for nil, has no order without a shop under the parcel's
// order id. If there is one, a list must not mix it with the unrelated orders that have the same id in a shop.
func (r *Reader) onlyInShops(ctx context.Context, callerID *string, p Parcel) (none bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	err = r.db.QueryRow(ctx, `
		SELECT count(*) = 0 FROM all_intents
		WHERE (order_id = $2 OR order_text = $3 AND shop = '') AND caller_id || '' = coalesce($1, caller_id)`,
		callerID, p.OrderID, p.OrderText).Scan(&none)
	return none, txn.ReadError("order", err)
}

// bind returns SQL in which parameters with the values replace the question marks.
func (l *listing) bind(sql string, values ...any) string {
	if l.args == nil {
		l.args = pgx.NamedArgs{}
	}
	for _, v := range values {
		name := "p" + strconv.Itoa(len(l.args))
		l.args[name], sql = v, strings.Replace(sql, "?", "@"+name, 1)
	}
	return sql
}

// where adds a condition in which question marks stand for the values.
func (l *listing) where(condition string, values ...any) {
	l.conditions = append(l.conditions, l.bind(condition, values...))
}

func (l *listing) bound(condition string, values ...any) {
	l.bounds = append(l.bounds, l.bind(condition, values...))
}

// through adds a table's index on a column to the sources, unless the value is empty. more is appended to the source's condition.
func (l *listing) through(table, column, value, more string) {
	if value != "" {
		l.sources = append(l.sources, bykey.Range(table, bykey.Listed(column), l.bind("?", value), l.at+", "+l.id)+more)
	}
}

// timeKey returns the columns that sort the list by time. Call it after all sources have been added.
func (l *listing) timeKey() (at, id string) {
	if len(l.sources) > 0 {
		return "source_at", "source_id"
	}
	return cmp.Or(l.joinedAt, l.at), l.id
}

func (l *listing) between(from, to time.Time) {
	at, _ := l.timeKey()
	if !from.IsZero() {
		l.bound(at+" >= ?", from)
	}
	if !to.IsZero() {
		l.bound(at+" < ?", to)
	}
}

func allOf(conditions []string) string { return cmp.Or(strings.Join(conditions, " AND "), "true") }

// order is the sort key, which is unique and immutable.
func (l *listing) order() string {
	switch {
	case l.byShop:
		return "shop, parcel_no, label_version"
	case l.byParcel:
		return "parcel_no, label_version"
	case l.byCaller:
		return "caller_id, " + l.at + ", " + l.id
	default:
		at, id := l.timeKey()
		return at + ", " + id
	}
}

// behind reads the sort key of the cursor's row, so that the page's query starts there in the index.
func (l *listing) behind(ctx context.Context, r *Reader, id uuid.UUID) error {
	var callerID, shop string
	var at time.Time
	var parcelNo, version int32
	err := r.db.QueryRow(ctx, `
		SELECT caller_id, `+l.at+`, shop, parcel_no, label_version FROM `+l.all+`
		WHERE caller_id = coalesce($1, caller_id) AND `+l.id+` = $2`, l.callerID, id).Scan(&callerID, &at, &shop, &parcelNo, &version)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return ErrNoSuchPlace
	case err != nil:
		return txn.ReadError("place in a list", err)
	case l.byShop:
		l.bound("("+l.order()+") > (?, ?, ?)", shop, parcelNo, version)
	case l.byParcel:
		l.bound("("+l.order()+") > (?, ?)", parcelNo, version)
	case l.byCaller:
		l.bound("("+l.order()+") > (?, ?, ?)", callerID, at, id)
	case l.descending:
		l.bound("("+l.order()+") < (?, ?)", at, id)
	default:
		l.bound("("+l.order()+") > (?, ?)", at, id)
	}
	return nil
}

// source returns the database with the list's archived orders.
func (l *listing) source(ctx context.Context, r *Reader) (archive.Querier, error) {
	if l.archived == "" {
		return bykey.DB{Pool: r.db, Also: bykey.Replan}, nil
	}
	db, _, err := archive.View(ctx, r.db, fmt.Sprintf(`(%s) AND a.caller_id = coalesce($%d, a.caller_id)`, l.archived, len(l.archivedArgs)+1),
		append(l.archivedArgs, l.callerID)...)
	return db, err
}

// listed reads a page and reports whether more rows follow.
func listed[T any](
	ctx context.Context, r *Reader, l listing, page Page, columns string, scan pgx.RowToFunc[T],
) ([]T, bool, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	if l.broad {
		leave, err := r.scans.Acquire(ctx, *cmp.Or(l.callerID, new(string)))
		if err != nil {
			return nil, false, err
		}
		defer leave()
	}
	if page.After != uuid.Nil() {
		if err := l.behind(ctx, r, page.After); err != nil {
			return nil, false, err
		}
	}
	db, err := l.source(ctx, r)
	if err != nil {
		return nil, false, txn.ReadError("list", err)
	}
	order := l.order()
	if l.descending {
		order = strings.ReplaceAll(order, ",", " DESC,") + " DESC"
	}
	from := l.table + l.join
	if len(l.sources) > 0 {
		walk := bykey.Walk{Sources: l.sources, Columns: l.order(), Bounds: allOf(l.bounds), Descending: l.descending}
		if from, order, err = walk.Choose(ctx, r.db, l.args); err != nil {
			return nil, false, txn.ReadError("list", err)
		}
		table, alias, _ := strings.Cut(l.table, " AS ")
		from += `, LATERAL (SELECT * FROM ` + table + ` WHERE ` + l.id + ` = source_id LIMIT 1) AS ` + alias
		db, l.bounds = bykey.InOrder(r.db), nil
	}
	limit := l.bind("?", page.Limit+1)
	sql := `SELECT ` + columns + ` FROM ` + from + ` WHERE ` + allOf(l.conditions) + ` AND ` + allOf(l.bounds) + ` ORDER BY ` + order + ` LIMIT ` + limit
	sql, args, err := l.args.RewriteQuery(ctx, nil, sql, nil) // The archive's view takes only positional arguments.
	if err != nil {
		return nil, false, txn.ReadError("list", err)
	}
	rows, _ := db.Query(ctx, sql, args...)
	found, err := pgx.CollectRows(rows, scan)
	if err != nil {
		return nil, false, txn.ReadError("list", err)
	}
	more := len(found) > page.Limit
	return found[:min(len(found), page.Limit)], more, nil
}
