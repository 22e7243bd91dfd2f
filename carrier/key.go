package carrier

import (
	"strconv"
	"strings"
)

// FormatKey returns a [Purchase.CarrierKey]: "carrier:NAME" for generation 1, and "carrier::N:NAME" for generation N.
// name must not begin with a colon. The format never changes, because carriers remember the keys.
func FormatKey(name string, generation int) string {
	if generation <= 1 {
		return "carrier:" + name
	}
	return "carrier::" + strconv.Itoa(generation) + ":" + name
}

// ParseKey reverses [FormatKey], so that a [Searcher] can try an order's other keys. ok is false if key does not begin
// with "carrier:". The generation is 0 if it is not a number.
func ParseKey(key string) (name string, generation int, ok bool) {
	if rest, later := strings.CutPrefix(key, "carrier::"); later {
		number, name, _ := strings.Cut(rest, ":")
		generation, _ = strconv.Atoi(number)
		return name, generation, true
	}
	name, ok = strings.CutPrefix(key, "carrier:")
	return name, 1, ok
}
