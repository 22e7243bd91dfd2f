package main

import (
	"fmt"

	"github.com/jackc/pgx/v5"
)

// spaceQuery lists each table's size with its indexes and free space, per label. Tables that hold under
// 10 bytes of a label are left out.
const spaceQuery = `
	SELECT * FROM (
		SELECT relname::text, pg_table_size(oid)::float8 / $1 AS rows, pg_indexes_size(oid)::float8 / $1 AS indexes
		FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace
	) AS sizes
	WHERE rows + indexes >= 10
	ORDER BY rows + indexes DESC`

type tableSpace struct {
	Name          string
	Rows, Indexes float64
}

func (s *stack) space(labels int64) ([]tableSpace, error) {
	rows, _ := s.db.Query(s.run.ctx, spaceQuery, labels)
	tables, err := pgx.CollectRows(rows, pgx.RowToStructByPos[tableSpace])
	if err != nil {
		return nil, fmt.Errorf("weighing the tables: %w", err)
	}
	return tables, nil
}

// weigh reports what is stored of a label.
func (s *stack) weigh() error {
	var labels int64
	if err := s.db.QueryRow(s.run.ctx, `SELECT count(*) FROM labels`).Scan(&labels); err != nil {
		return fmt.Errorf("counting labels: %w", err)
	}
	tables, err := s.space(labels)
	var total float64
	for _, t := range tables {
		total += t.Rows + t.Indexes
		s.run.report.add(
			figure{What: "on disk per label: " + t.Name, Value: t.Rows, Unit: "bytes"},
			figure{What: "on disk per label: " + t.Name + ", indexes", Value: t.Indexes, Unit: "bytes"},
		)
	}
	s.run.report.add(figure{What: "on disk per label: all tables", Value: total, Unit: "bytes"})
	return err
}
