package columns

import (
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype/zeronull"
)

// RowTo returns a function for [pgx.CollectRows] that scans the list into *value and returns a copy. The list
// must read into *value. It is built once, however many rows there are, so the function serves one query at a time.
func RowTo[T any](list List, value *T) pgx.RowToFunc[T] {
	dests, initial := list.dests(), *value
	return func(row pgx.CollectableRow) (T, error) {
		*value = initial // A scanner must not reuse a slice or map of the previous row.
		err := row.Scan(dests...)
		return *value, err
	}
}

// ZeroIfNull returns a destination for [Read] that reads NULL as the zero time.
func ZeroIfNull(t *time.Time) *zeronull.Timestamptz { return (*zeronull.Timestamptz)(t) }
