package neutral

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// YAML returns the text that [ReadMap] reads as this map. Every name and value is quoted, because they come from a file.
func (m Map) YAML() string {
	var b strings.Builder
	section := func(indent, name string, values map[string]string) {
		if len(values) > 0 {
			fmt.Fprintf(&b, "%s%s:\n", indent, name)
		}
		for _, key := range slices.Sorted(maps.Keys(values)) {
			fmt.Fprintf(&b, "%s  %s: %s\n", indent, strconv.Quote(key), strconv.Quote(values[key]))
		}
	}
	section("", "columns", m.Columns)
	section("", "amounts", m.Amounts)
	section("", "constants", m.Constants)
	if len(m.Values) > 0 {
		b.WriteString("values:\n")
	}
	for _, column := range slices.Sorted(maps.Keys(m.Values)) {
		section("  ", column, m.Values[column])
	}
	section("", "signs", m.Signs)
	if m.Dates != "" {
		fmt.Fprintf(&b, "dates: %q\n", m.Dates)
	}
	if m.Decimals != "" {
		fmt.Fprintf(&b, "decimals: %q\n", m.Decimals)
	}
	return b.String()
}
