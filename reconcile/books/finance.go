// Package books keeps the books that follow from reconciliation: payments, the progress of disputes,
// and closed months with their journals. Each operation is one method of [Books], which the command line, the console
// and the API all call. Requests may name an account by its current or a former name.
//
// Payments and closed months are append-only. Errors caused by a request wrap those of package store.
//
// Design decisions:
//
//   - A withheld amount that has been paid is not a credit. The carrier has granted nothing yet, so deducting it would underpay the next
//     invoice.
//   - A payment or a close fixes the allocations that it relies on, so that a later file or decision cannot reopen a settled invoice.
//   - Withholding a whole invoice does not remove its cost, because it only delays the payment.
//   - The checklist warns and never blocks, so that scripts keep working. The latest month can be reopened instead, and its earlier
//     journal is kept.
//   - A journal is the difference between two cumulative positions. Any late fact becomes an adjustment without a rule of its own.
//   - Decisions are not dated, except the write-off of an accrual. Finance reviews a month's findings in the days after it, before
//     closing.
package books

import (
	"strings"
	"time"
	"unicode/utf8"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/internal/errdetail"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

// Books is safe for concurrent use if its DB is a pool.
type Books struct {
	DB        store.DB
	Evaluator *evaluate.Service
	Turns     *Turns
	Now       func() time.Time
	// PreferIDs reads an account in a request as an id if it is one, and only otherwise as a name. The console's links
	// need this, because they hold ids, and the name that an id was made from may have passed to another account.
	PreferIDs bool
	// Full makes a preview or a close examine all history, instead of resuming from the latest reconciliation.
	Full bool
	// Progress shows the phases of each evaluation for a preview or a close. OnStep is told which evaluation begins. Both are optional.
	Progress *report.Progress
	OnStep   func(description string)
}

// Limits of a request.
const (
	// MaxWhy is the length of a reason, in characters.
	MaxWhy = 2000
	// MaxShares is the number of findings in one allocation.
	MaxShares = 1000
)

// Signature says who makes a change, and why.
type Signature struct{ Actor, Why string }

// checked returns the signature as it is stored.
func (s Signature) checked(needsWhy bool) (Signature, error) {
	s.Actor, s.Why = strings.TrimSpace(carrier.Sanitise(s.Actor)), strings.Join(strings.Fields(s.Why), " ")
	switch {
	case s.Actor == "":
		return s, invalid("%w", audit.ErrNoActor)
	case needsWhy && s.Why == "":
		return s, invalid("why must give a reason")
	case utf8.RuneCountInString(s.Why) > MaxWhy || invoice.Damaged(s.Why):
		return s, invalid("why must be text of at most %d characters", MaxWhy)
	}
	return s, nil
}

// CheckWhy refuses a reason that a change would refuse.
func CheckWhy(why string) error {
	_, err := Signature{Actor: "anyone", Why: why}.checked(true)
	return err
}

func invalid(format string, args ...any) error {
	return errdetail.Wrap(store.ErrInvalid, format, args...)
}

func conflict(format string, args ...any) error {
	return errdetail.Wrap(store.ErrConflict, format, args...)
}

func amount(cents int64, currency string) string {
	return carrier.Money{Cents: cents, Currency: currency}.Decimal() + " " + currency
}

// day is the SQL for a date argument that is given as an [invoice.Date].
func day(placeholder string) string { return `(date '1970-01-01' + ` + placeholder + `::integer)` }
