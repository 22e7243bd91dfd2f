// Package records holds the searches and lists across callers. They read through indexes, so their
// cost depends on the page size and the unfinished work, not on the number of labels.
package records

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/bykey"
)

// PageSize is the number of rows in a page.
const PageSize = 50

// ErrCursor means that a cursor was not produced by the list it was given to.
var ErrCursor = errors.New("invalid page link: open the list again")

// Store runs the queries.
type Store struct{ DB *pgxpool.Pool }

// indexed returns the database for a query that must use a partial index, even if Postgres has no statistics.
func (s Store) indexed() bykey.DB { return bykey.DB{Pool: s.DB, Also: bykey.Replan} }

// Page is a part of a list. Next is the cursor of the following page, or empty.
type Page[T any] struct {
	Items []T
	Next  string
}

// paginate makes a page from up to PageSize+1 items.
func paginate[T any](items []T, cursor func(T) string) Page[T] {
	if len(items) <= PageSize {
		return Page[T]{Items: items}
	}
	return Page[T]{Items: items[:PageSize], Next: cursor(items[PageSize-1])}
}

func formatCursor(at time.Time, id string) string {
	return strconv.FormatInt(at.UnixMicro(), 10) + "_" + id
}

// parseCursor returns a nil time for the first page.
func parseCursor[ID any](cursor string, parseID func(string) (ID, error)) (at *time.Time, id ID, err error) {
	if cursor == "" {
		return nil, id, nil
	}
	left, right, _ := strings.Cut(cursor, "_")
	micros, timeErr := strconv.ParseInt(left, 10, 56)
	if id, err = parseID(right); err != nil || timeErr != nil {
		return nil, id, ErrCursor
	}
	return new(time.UnixMicro(micros)), id, nil
}

func list[T any](ctx context.Context, s Store, sql string, args ...any) ([]T, error) {
	rows, _ := s.DB.Query(ctx, sql, args...)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[T])
}
