// Package finance keeps the books that follow from reconciliation: payments, the progress of disputes,
// and closed months with their journals. The command line, the console and the API all call it.
//
// Payments and closed months are append-only. Errors caused by a request wrap those of package store.
package finance

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"waybill/carrier"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/invoice"
	"waybill/reconcile/store"
)

// Books is safe for concurrent use if its DB is a pool.
type Books struct {
	DB        store.DB
	Evaluator *evaluate.Service
	Now       func() time.Time
}

const maxWhy = 2000

// Signature says who makes a change, and why.
type Signature struct{ Actor, Why string }

// checked returns the signature as it is stored.
func (s Signature) checked(needsWhy bool) (Signature, error) {
	s.Actor, s.Why = strings.TrimSpace(carrier.Sanitise(s.Actor)), strings.Join(strings.Fields(s.Why), " ")
	switch {
	case s.Actor == "":
		return s, invalid("actor must name who makes the change")
	case needsWhy && s.Why == "":
		return s, invalid("why must give a reason")
	case utf8.RuneCountInString(s.Why) > maxWhy || invoice.Damaged(s.Why):
		return s, invalid("why must be text of at most %d characters", maxWhy)
	}
	return s, nil
}

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %s", store.ErrInvalid, fmt.Sprintf(format, args...))
}

func conflict(format string, args ...any) error {
	return fmt.Errorf("%w: %s", store.ErrConflict, fmt.Sprintf(format, args...))
}

func amount(cents int64, currency string) string {
	return carrier.Money{Cents: cents, Currency: currency}.Decimal() + " " + currency
}

// day is the SQL for a date argument that is given as an [invoice.Date].
func day(placeholder string) string { return `(date '1970-01-01' + ` + placeholder + `::integer)` }
