package catalog

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"waybill/internal/settingsfile"
	"waybill/internal/suggest"
	"waybill/internal/yamlconf"
)

// checklist collects an error for each requirement that a section of the file does not meet.
type checklist struct {
	prefix string // starts every message
	errs   []error
}

func (c *checklist) require(ok bool, format string, args ...any) {
	if !ok {
		c.errs = append(c.errs, fmt.Errorf(c.prefix+format, args...))
	}
}

// notOneOf is the error for a field whose value is not among the valid ones.
func notOneOf(field, value string, valid []string) error {
	return fmt.Errorf("%s: must be one of %s.%s", field, strings.Join(valid, ", "), suggest.Hint(value, valid))
}

// leadingField matches the field that a message begins with, as in "class: must be" or "options: carrier is needed".
var leadingField = regexp.MustCompile(`^(?:options[:.] ?)?([a-z_]+)`)

// locate returns one error for each mistake in the entry at index i. Each begins with the line of its field, or
// with the entry's first line if the field is missing. lines comes from [yamlconf.Lines].
func locate(lines map[string]int, i int, e entry, err error) []error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var all []error
		for _, one := range joined.Unwrap() {
			all = append(all, locate(lines, i, e, one)...)
		}
		return all
	}
	path := fmt.Sprintf("carriers[%d]", i)
	line := lines[path]
	if option, ok := errors.AsType[*yamlconf.Mistake](err); ok { // Its own line refers to a copy of the options.
		line, err = cmp.Or(lines[path+".options."+option.Path], line), errors.New("options: "+option.Detail)
	} else if field := leadingField.FindStringSubmatch(err.Error()); field != nil {
		line = cmp.Or(lines[path+".options."+field[1]], lines[path+"."+field[1]], line)
	}
	if e.Name != "" && settingsfile.LooksLikeName(e.Name) {
		path = fmt.Sprintf("account %q", e.Name)
	}
	return []error{fmt.Errorf("line %d: %s: %w", line, path, err)}
}
