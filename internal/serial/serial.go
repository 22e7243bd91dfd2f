// Package serial orders ids that hold a serial number as text.
package serial

import "cmp"

// Compare orders ids by length and then as text. Ids that differ only in a number without leading zeros, such as C-99
// and C-100, are therefore in numeric order. In SQL, the same order is length(id), id COLLATE "C".
func Compare(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }
