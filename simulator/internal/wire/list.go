package wire

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"
)

// PageParam parses a page size or page number from 1 to limit. Empty text gives the fallback.
func PageParam(text string, fallback, limit int) (int, error) {
	if text == "" {
		return fallback, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > limit {
		return 0, fmt.Errorf("%q is not a number from 1 to %d", text, limit)
	}
	return n, nil
}

// Page returns one page of items. Pages are numbered from 1.
func Page[T any](items []T, page, size int) []T {
	return items[min((page-1)*size, len(items)):min(page*size, len(items))]
}

// PageURL returns the request's URL with another page number.
func PageURL(r *http.Request, page int) string {
	query := r.URL.Query()
	query.Set("page", strconv.Itoa(page))
	return URL(r, r.URL.Path+"?"+query.Encode())
}

// Matches reports whether each field equals the query parameter of the same name, if that is set.
func Matches(query url.Values, fields map[string]string) bool {
	for name, value := range fields {
		if wanted := query.Get(name); wanted != "" && wanted != value {
			return false
		}
	}
	return true
}
