package txn

// Column returns one value per item, as an array parameter for unnest.
func Column[T, V any](items []T, value func(*T) V) []V {
	column := make([]V, len(items))
	for i := range items {
		column[i] = value(&items[i])
	}
	return column
}
