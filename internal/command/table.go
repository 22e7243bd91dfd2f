package command

import (
	"fmt"
	"io"
	"text/tabwriter"
)

// Table prints left-aligned columns. Nothing is printed until Flush is called.
type Table struct{ *tabwriter.Writer }

// NewTable returns a table that begins with the header row, if one is given.
func NewTable(out io.Writer, header ...any) Table {
	t := Table{tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)}
	if len(header) > 0 {
		t.Row(header...)
	}
	return t
}

// Row adds a row. Each cell is formatted as by [fmt.Print].
func (t Table) Row(cells ...any) {
	for i, cell := range cells {
		if i > 0 {
			fmt.Fprint(t, "\t")
		}
		fmt.Fprint(t, cell)
	}
	fmt.Fprintln(t)
}
