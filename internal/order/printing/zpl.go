package printing

import (
	"bytes"
	"context"
)

// joinZPL concatenates the labels' files unchanged, and refuses the labels that are incomplete.
func joinZPL(_ context.Context, labels []*label) ([]byte, error) {
	var parts [][]byte
	for _, l := range labels {
		for _, f := range l.files {
			if !completeZPL(f.Content) {
				l.refuse(Unreadable, "%s is not complete ZPL.", f.name)
			}
		}
	}
	for _, l := range printable(labels) {
		for _, f := range l.files {
			parts = append(parts, f.Content)
			if !bytes.HasSuffix(f.Content, []byte("\n")) {
				parts = append(parts, []byte("\n"))
			}
		}
	}
	return bytes.Join(parts, nil), nil
}

// completeZPL reports whether the last format is closed. A printer would draw the next label into an open one.
func completeZPL(content []byte) bool {
	upper := bytes.ToUpper(content)
	start := bytes.LastIndex(upper, []byte("^XA"))
	return start >= 0 && bytes.Contains(upper[start:], []byte("^XZ"))
}
