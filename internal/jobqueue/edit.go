package jobqueue

import (
	"fmt"
	"strings"
)

// Edit replaces a piece of text in one of River's statements.
type Edit struct{ Old, New string }

// Edited applies edits to a statement, in order. It fails unless each edit matches exactly once, because River does not
// keep its SQL stable, and an upgrade must not silently undo an edit.
func Edited(sql string, edits ...Edit) (string, error) {
	for _, edit := range edits {
		if n := strings.Count(sql, edit.Old); n != 1 {
			name, _, _ := strings.Cut(sql, "\n")
			return "", fmt.Errorf("this version of River is not supported: its statement %q contains %q %d times instead of once", name, edit.Old, n)
		}
		sql = strings.Replace(sql, edit.Old, edit.New, 1)
	}
	return sql, nil
}
