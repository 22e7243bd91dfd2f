// Package columns builds the column lists of SQL statements. Each column is declared once, on one line, together
// with the Go value that it is written from or read into, so the SQL and its values cannot get out of step.
//
// Names, types and expressions become SQL text and must be constants. Values are always sent as parameters.
package columns

import (
	"slices"
	"strconv"
	"strings"
)

// Table is a batch of rows that one statement receives as an array parameter per column.
type Table struct {
	names, arrays []string
	args          []any
}

// Column is one column of a [Table] whose rows are made from items of type T.
type Column[T any] struct {
	name, sqlType string
	values        func([]T) any
}

// Of declares a column by its name, its SQL type and its value in an item.
func Of[T, V any](name, sqlType string, value func(*T) V) Column[T] {
	return Column[T]{name, sqlType, func(items []T) any { return Values(items, value) }}
}

// Unnest returns a table with one row for each item.
func Unnest[T any](items []T, columns ...Column[T]) *Table {
	return UnnestAfter(nil, items, columns...)
}

// UnnestAfter is [Unnest] for a statement that already has parameters.
func UnnestAfter[T any](params []any, items []T, columns ...Column[T]) *Table {
	t := &Table{args: slices.Clone(params)}
	for _, c := range columns {
		t.names = append(t.names, c.name)
		t.arrays = append(t.arrays, t.Param(c.values(items))+"::"+c.sqlType+"[]")
	}
	return t
}

// As returns the table as an item of a FROM clause, such as "unnest($1::uuid[]) AS t (intent_id)".
func (t *Table) As(alias string) string {
	return "unnest(" + strings.Join(t.arrays, ", ") + ") AS " + alias + " (" + t.Names() + ")"
}

// NumberedAs is [Table.As] with a further column, n, that numbers the rows from 1.
func (t *Table) NumberedAs(alias string) string {
	return "unnest(" + strings.Join(t.arrays, ", ") + ") WITH ORDINALITY AS " + alias + " (" + t.Names() + ", n)"
}

// Names returns the column names, separated by commas.
func (t *Table) Names() string { return strings.Join(t.names, ", ") }

// Param adds a parameter that is not a column, and returns its placeholder.
func (t *Table) Param(value any) string {
	t.args = append(t.args, value)
	return "$" + strconv.Itoa(len(t.args))
}

// Args returns the statement's parameters. Call it after the last [Table.Param].
func (t *Table) Args() []any { return t.args }

// Values returns one value per item.
func Values[T, V any](items []T, value func(*T) V) []V {
	values := make([]V, len(items))
	for i := range items {
		values[i] = value(&items[i])
	}
	return values
}

// NullIfZero returns nil, which is sent as NULL, for the zero value.
func NullIfZero[T comparable](v T) *T {
	var zero T
	if v == zero {
		return nil
	}
	return &v
}
