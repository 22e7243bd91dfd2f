package columns

import (
	"strings"

	"github.com/jackc/pgx/v5"
)

// Target is a column of a query's result, and the variable that receives it.
type Target struct {
	expr string
	dest any
}

// Read declares that the value of an SQL expression is scanned into dest, which must be a pointer.
func Read(expr string, dest any) Target { return Target{expr, dest} }

// List is the select list of a query.
type List []Target

// SQL returns the expressions, separated by commas.
func (l List) SQL() string {
	return strings.Join(Values(l, func(t *Target) string { return t.expr }), ", ")
}

// Scan reads a row of a query that selects [List.SQL].
func (l List) Scan(row pgx.Row) error { return row.Scan(l.dests()...) }

// ForEach scans each row and then calls fn, and closes the rows. All rows are scanned into the same variables.
func (l List) ForEach(rows pgx.Rows, fn func() error) error {
	_, err := pgx.ForEachRow(rows, l.dests(), fn)
	return err
}

func (l List) dests() []any { return Values(l, func(t *Target) any { return t.dest }) }
