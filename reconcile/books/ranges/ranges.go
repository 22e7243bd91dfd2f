// Package ranges says how much of a reconciliation one transaction handles.
package ranges

import "context"

// defaultRows takes about a second.
const defaultRows = 10_000

type key struct{}

// Rows returns the number of tracking numbers, or other rows, in one transaction.
func Rows(ctx context.Context) int64 {
	if rows, ok := ctx.Value(key{}).(int64); ok && rows > 0 {
		return rows
	}
	return defaultRows
}

// WithRows lets a test divide a small reconciliation into many ranges. 0 means the default.
func WithRows(ctx context.Context, rows int64) context.Context {
	return context.WithValue(ctx, key{}, rows)
}
