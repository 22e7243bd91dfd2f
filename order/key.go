package order

import (
	"fmt"
	"strings"

	"waybill/outbox/problem"
)

const maxKeyLen = 255

// ParseKey returns the one idempotency key among the values sent. missing is the error detail if
// there is none.
//
// A key is bare (k) or, as in the IETF draft, an RFC 8941 string ("k"). Both are the same key. A value
// that starts with a quotation mark must be a complete string. A later mark is part of a bare key.
func ParseKey(values []string, missing string) (string, error) {
	if len(values) == 0 {
		return "", problem.Refuse(problem.IdempotencyKeyMissing, missing)
	}
	if len(values) > 1 {
		// Joining them would make a third key, and a retry with one value would be a new order.
		return "", invalidKey("The key was sent more than once; send it once.")
	}
	key := values[0]
	if strings.HasPrefix(key, `"`) {
		unquoted, ok := unquote(key)
		if !ok {
			return "", invalidKey(`The value begins with a quotation mark but is not one whole quoted ` +
				`string; send it bare, or as "key" with \" and \\ as the only escapes.`)
		}
		key = unquoted
	}
	switch {
	case key == "":
		return "", invalidKey("The key is empty; send 1 to 255 characters.")
	case len(key) > maxKeyLen:
		return "", invalidKey(fmt.Sprintf("The key has %d characters; at most %d are allowed.", len(key), maxKeyLen))
	case strings.ContainsFunc(key, func(r rune) bool { return r < '!' || r > '~' }):
		return "", invalidKey("The key may hold visible ASCII characters only, and no spaces.")
	}
	return key, nil
}

// unquote reads a whole quoted string of RFC 8941, section 3.3.3.
func unquote(s string) (string, bool) {
	if len(s) < 2 || s[len(s)-1] != '"' {
		return "", false
	}
	inner := s[1 : len(s)-1]
	var out strings.Builder
	for i := 0; i < len(inner); i++ {
		switch inner[i] {
		case '"':
			return "", false
		case '\\':
			i++
			if i == len(inner) || inner[i] != '"' && inner[i] != '\\' {
				return "", false
			}
		}
		out.WriteByte(inner[i])
	}
	return out.String(), true
}

func invalidKey(detail string) error {
	return problem.Refuse(problem.IdempotencyKeyInvalid, detail)
}
