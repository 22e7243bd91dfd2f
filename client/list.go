package client

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"time"
)

// put sets a query parameter, unless its value is zero.
func put[T comparable](q url.Values, name string, value T) {
	if value == *new(T) {
		return
	}
	text := fmt.Sprint(value)
	if at, ok := any(value).(time.Time); ok {
		text = at.Format(time.RFC3339Nano)
	}
	q.Set(name, text)
}

// list iterates over a list, and fetches its pages as needed.
func list[Item any, Page answer](
	ctx context.Context, c *Client, what string, filter url.Values, open func(Page) ([]Item, string),
) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		q := maps.Clone(filter) // The iterator may be used twice.
		for {
			page, err := ask[Page](ctx, c, request{
				doing: "listing " + what, method: http.MethodGet, path: "/v1/" + what, query: q,
			})
			if err != nil {
				var none Item
				yield(none, err)
				return
			}
			items, next := open(page)
			for _, item := range items {
				if !yield(item, nil) {
					return
				}
			}
			if next == "" {
				return
			}
			q.Set("cursor", next)
		}
	}
}
