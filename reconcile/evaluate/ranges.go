package evaluate

import (
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/jackc/pgx/v5"
)

// inRanges reports whether the evaluation finds its rows by index, range by range. Otherwise it reads whole tables at once.
func (e *evaluation) inRanges() bool { return e.previous != nil || e.mode.checkpoints() }

// fill returns a step that makes the result of a query the only content of a temporary table.
func (e *evaluation) fill(table, query string) step {
	return func(ctx context.Context) error {
		if e.conn.tables[table] {
			if err := e.exec(ctx, "emptying "+table, `TRUNCATE `+table); err != nil {
				return err
			}
		}
		return e.extend(table, query)(ctx)
	}
}

// extend returns a step that adds the result of a query to a temporary table, which it creates on first use.
func (e *evaluation) extend(table, query string) step {
	return func(ctx context.Context) error {
		statement := `INSERT INTO ` + table + ` ` + query
		if !e.conn.tables[table] {
			e.conn.tables[table], statement = true, `CREATE TEMPORARY TABLE `+table+` AS `+query
		}
		return e.exec(ctx, "filling "+table, statement)
	}
}

// analyze returns a step that gives the planner the sizes of temporary tables, which autovacuum cannot see.
func (e *evaluation) analyze(tables string) step {
	return e.statements("analysing "+tables, `ANALYZE `+tables)
}

// column is an expression with its SQL type.
type column struct{ expression, kind string }

// pages describes how to read any number of rows in short transactions.
type pages struct {
	// columns, from and where are the parts of the query. An index must provide where and order, so that a page costs what it returns.
	columns, from, where string
	order                []column
	// writes are statements that use the relation "page".
	writes []string
	// args adds to the evaluation's parameters.
	args pgx.NamedArgs
	// then, if set, runs after each page, in its transaction.
	then step
}

// query returns the statement for a page. It yields the number of rows, and the position of the last one.
func (p pages) query(first bool) string {
	var order, selected, names, descending, after []string
	for i, c := range p.order {
		name := fmt.Sprint("position_", i)
		order, selected = append(order, c.expression), append(selected, c.expression+` AS `+name)
		names, descending = append(names, name), append(descending, name+` DESC`)
		after = append(after, fmt.Sprintf(`(@after::jsonb ->> %d)::%s`, i, c.kind))
	}
	list := func(items []string) string { return strings.Join(items, ", ") }
	where := p.where
	if !first {
		where += ` AND (` + list(order) + `) > (` + list(after) + `)`
	}
	query := `
		WITH page AS MATERIALIZED (
			SELECT ` + p.columns + `, ` + list(selected) + ` FROM ` + p.from + ` WHERE ` + where + `
			ORDER BY ` + list(order) + ` FETCH FIRST (@range_rows::bigint) ROWS WITH TIES
		)`
	for i, write := range p.writes {
		query += fmt.Sprintf(`, write_%d AS (%s)`, i, write)
	}
	return query + `
		SELECT count(*), (
			SELECT jsonb_build_array(` + list(names) + `)::text FROM (SELECT ` + list(names) + ` FROM page ORDER BY ` + list(descending) + ` LIMIT 1) AS last
		) FROM page`
}

// inIndexOrder keeps Postgres from reading and sorting all rows for each page if its statistics say that they are few.
var inIndexOrder = plannerSettings{"enable_sort": "off", "enable_bitmapscan": "off"}

// inPages returns a step that handles all pages.
func (e *evaluation) inPages(p pages) step {
	return func(ctx context.Context) error {
		var after *string
		for rows := e.conn.rangeRows; rows >= e.conn.rangeRows; {
			args := e.args()
			maps.Copy(args, p.args)
			args["after"] = after
			err := e.byIndex(e.conn.withPlanner(inIndexOrder, func(ctx context.Context) error {
				return e.conn.QueryRow(ctx, p.query(after == nil), args).Scan(&rows, &after)
			}))(ctx)
			if err != nil {
				return fmt.Errorf("reading a page of %s: %w", p.from, err)
			}
			if p.then != nil && rows > 0 {
				err = p.then(ctx)
			}
			if err == nil {
				err = e.conn.count(ctx, rows+1)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
}

// overLines returns a step that handles the lines of some copies in pages of whole rows. It reads the archive last, because
// lines may move there meanwhile.
func (e *evaluation) overLines(ids []int64, p pages) step {
	p.where, p.order = `invoice_id = @copy`, []column{{`row_no / 256`, "integer"}} // See the index invoice_lines_rows.
	args := pgx.NamedArgs{}
	maps.Copy(args, p.args)
	p.args = args
	return func(ctx context.Context) error {
		for _, id := range ids {
			p.from, args["copy"] = `invoice_lines`, id
			err := e.inPages(p)(ctx)
			if err == nil {
				err = e.load(ctx, `f.invoice_ids && $2::bigint[]`, []int64{id})
			}
			if p.from = e.archived.Loaded(); err == nil && p.from != "" {
				err = e.inPages(p)(ctx)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
}

// inBlocks is a condition on a table's rows for [evaluation.overBlocks].
const inBlocks = `ctid >= format('(%s,0)', @first_block::bigint)::tid AND ctid < format('(%s,0)', @next_block::bigint)::tid`

// overBlocks returns a step that runs a statement for successive parts of a table that has no useful index. It can miss a row
// that is updated meanwhile.
func (e *evaluation) overBlocks(table, statement string) step {
	const rowsPerBlock = 50
	return func(ctx context.Context) error {
		var blocks int64
		err := e.conn.QueryRow(ctx, `SELECT pg_relation_size($1::text::regclass) / current_setting('block_size')::bigint`, table).Scan(&blocks)
		args, length := e.args(), 1+e.conn.rangeRows/rowsPerBlock
		for first := int64(0); err == nil && first < blocks; first += length {
			args["first_block"], args["next_block"] = first, first+length
			if _, err = e.conn.Exec(ctx, statement, args); err == nil {
				err = e.conn.count(ctx, min(length, blocks-first)*rowsPerBlock)
			}
		}
		if err != nil {
			return fmt.Errorf("reading %s: %w", table, err)
		}
		return nil
	}
}
