package neutral

import (
	"fmt"
	"slices"
	"strings"

	"waybill/carrier/sheet"
)

var signs = map[string]func(int64) int64{
	"keep":     func(n int64) int64 { return n },
	"invert":   func(n int64) int64 { return -n },
	"positive": func(n int64) int64 { return max(n, -n) },
	"negative": func(n int64) int64 { return min(n, -n) },
}

func (m Map) checkValues() error {
	for column, values := range m.Values {
		if !slices.Contains([]string{"kind", "account", "currency"}, column) {
			return fmt.Errorf("values.%s: only kind, account and currency can be translated", column)
		}
		for theirs, ours := range values {
			if column == "kind" && !slices.Contains(kindNames, ours) {
				return fmt.Errorf("values.kind.%s is %q: use one of %s", theirs, ours, strings.Join(kindNames, ", "))
			}
		}
	}
	for key, sign := range m.Signs {
		if key != "default" && !slices.Contains(kindNames, key) && lookup(m.Values["kind"], key)+lookup(m.Amounts, key) == "" {
			return fmt.Errorf("signs.%s: use default, a kind, or a key of values.kind or amounts", key)
		}
		if signs[sign] == nil {
			return fmt.Errorf("signs.%s is %q: use keep, invert, positive or negative", key, sign)
		}
	}
	return nil
}

// translated returns a column that holds our value for the row's cell.
func (m Map) translated(r *sheet.Row, name string, c sheet.Col) sheet.Col {
	if len(m.Values) > 0 {
		if ours := lookup(m.Values[name], r.Text(c)); ours != "" {
			return sheet.Constant(name, ours)
		}
	}
	return c
}

// signed applies the sign rule of the first key that has one.
func (m Map) signed(cents int64, keys ...string) int64 {
	for _, key := range keys {
		if apply := signs[lookup(m.Signs, key)]; apply != nil {
			return apply(cents)
		}
	}
	return cents
}

// lookup finds a key, ignoring case.
func lookup(values map[string]string, key string) string {
	if value, ok := values[key]; ok {
		return value
	}
	for k, value := range values {
		if strings.EqualFold(k, key) {
			return value
		}
	}
	return ""
}
