package position

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Index describes a queue with one lane.
type Index struct {
	Table, Name string

	// Head is a query for the key of the lane's oldest row, from $1 on.
	Head string
}

// ByTime returns an index whose rows match a condition, and are in the order of a timestamp column.
func ByTime(table, index, condition, column string) Index {
	return Index{Table: table, Name: index, Head: `
		SELECT ` + column + ` FROM ` + table + ` WHERE ` + condition + ` AND ` + column + ` BETWEEN $1 AND now() ORDER BY ` + column + ` LIMIT 1`}
}

// Single is the position of a periodic task that takes rows from the start of one index. The zero value stays at the start.
type Single struct{ tracker *Tracker[struct{}] }

// NewSingle returns the position in an index.
func NewSingle(db *pgxpool.Pool, index Index, now func() time.Time) Single {
	return Single{New(db, Queue[struct{}]{
		Name: index.Name, Tables: []string{index.Table}, Indexes: []string{index.Name},
		Heads: func(batch *pgx.Batch, from Positions[struct{}], found func(struct{}, *time.Time)) {
			batch.Queue(`SELECT (`+index.Head+`)`, from[struct{}{}]).QueryRow(func(row pgx.Row) error {
				var key *time.Time
				err := row.Scan(&key)
				found(struct{}{}, key)
				return err
			})
		},
	}, now)}
}

// Next advances the position, and returns the key from which to read the next batch.
func (s Single) Next(ctx context.Context) time.Time {
	if s.tracker == nil {
		return time.Time{}
	}
	return s.tracker.Next(ctx)[struct{}{}]
}
