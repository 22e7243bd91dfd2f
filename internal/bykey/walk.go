package bykey

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// NoSort is a value of [DB.Also] with which a query reads an index in the order of its ORDER BY, instead of sorting all matching rows.
const NoSort = Replan + `, set_config('enable_sort', 'off', true), set_config('enable_incremental_sort', 'off', true)`

// InOrder returns a DB with [NoSort].
func InOrder(pool *pgxpool.Pool) DB { return DB{Pool: pool, Also: NoSort} }

// Listed returns a text column as the indexes of lists have it. Their collation hides them from all other queries.
func Listed(column string) string { return column + ` COLLATE "POSIX"` }

// VoidState is a label's [Listed] void state. With the plain column, Postgres may read all voided labels to find the open voids.
const VoidState = `void_state COLLATE "POSIX"`

// Range returns a source for a [Walk]: the rows of a table whose column has a value. An index must begin with that column,
// and end with sortColumns. Further conditions may be appended.
func Range(table, column, value, sortColumns string) string {
	return `SELECT ` + column + `, ` + sortColumns + ` FROM ` + table + ` WHERE ` + Match(column, value)
}

// Walk reads a list through the best of several indexes. Statistics cannot make that choice, because they may be stale, and
// do not say in which part of the history a value is common.
type Walk struct {
	// Sources each select a superset of the list, as a constant followed by Columns. The list is sorted by that constant
	// first, so that only the index of a [Range] can provide its order.
	Sources []string

	// Columns names the sort key, and Bounds is a condition on it.
	Columns, Bounds string
	Descending      bool
}

// sampleSize is the number of rows by which sources are compared.
const sampleSize = 100

// Choose returns a FROM item s for the source with the fewest rows at the start of the list, and the list's ORDER BY.
// Run the list's query with [InOrder].
func (w Walk) Choose(ctx context.Context, pool *pgxpool.Pool, args pgx.NamedArgs) (from, order string, err error) {
	reversed := strings.ReplaceAll(w.Columns, ",", " DESC,") + " DESC"
	order, farthest := `prefix, `+w.Columns, reversed
	if w.Descending {
		order, farthest = `prefix DESC, `+reversed, w.Columns
	}
	var items, samples []string
	for i, source := range w.Sources {
		items = append(items, `(SELECT * FROM (`+source+`) AS s (prefix, `+w.Columns+`) WHERE `+w.Bounds+`) AS s`)
		samples = append(samples, fmt.Sprintf(`SELECT %d AS no, %s FROM (SELECT) AS one LEFT JOIN (SELECT * FROM %s ORDER BY %s OFFSET %d LIMIT 1) AS s ON true`,
			i, w.Columns, items[i], order, sampleSize))
	}
	var best int
	if len(items) > 1 {
		err = InOrder(pool).QueryRow(ctx, `
			SELECT (array_agg(no ORDER BY (`+w.Columns+`) IS NOT NULL, `+farthest+`, no))[1]
			FROM (`+strings.Join(samples, ` UNION ALL `)+`) AS samples`, args).Scan(&best)
	}
	return items[best], order, err
}
