package store

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"

	"waybill/carrier/invoice"
)

// Paging selects a page of a list.
type Paging struct {
	// Limit is the page size: 50 by default, at most [MaxLimit].
	Limit int
	// Cursor is the Next of the previous page.
	Cursor string
}

// MaxLimit is the largest page.
const MaxLimit = 1000

// Page is a part of a list. Next is empty on the last page.
type Page[T any] struct {
	Items []T
	Next  string
}

// cursor is a position in one sort order.
type cursor struct {
	sort string
	key  int64
	id   string
}

func (p Paging) limit() int { return min(cmp.Or(max(p.Limit, 0), 50), MaxLimit) }

func (p Paging) after(sort string) (c cursor, err error) {
	if p.Cursor == "" {
		return c, nil
	}
	text, err := base64.RawURLEncoding.DecodeString(p.Cursor)
	if err == nil {
		_, err = fmt.Sscan(string(text), &c.sort, &c.key, &c.id)
	}
	if err != nil || c.sort != sort || invoice.Damaged(c.id) {
		return c, fmt.Errorf("%w: cursor is not from this list", ErrInvalid)
	}
	return c, nil
}

// pageOf makes a page of up to one more item than the limit.
func pageOf[T any](items []T, p Paging, position func(T) cursor) Page[T] {
	if len(items) <= p.limit() {
		return Page[T]{Items: items}
	}
	c := position(items[p.limit()-1])
	return Page[T]{Items: items[:p.limit()], Next: base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, "%s %d %s", c.sort, c.key, c.id))}
}

func checkText(values ...string) error {
	if slices.ContainsFunc(values, invoice.Damaged) {
		return fmt.Errorf("%w: text must be UTF-8 without control characters", ErrInvalid)
	}
	return nil
}
