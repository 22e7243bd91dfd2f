package policy

import (
	"slices"
	"strings"
	"time"
)

const (
	// several is the number of distinct orders whose failures are more than a coincidence.
	several = 3

	// maxRemembered bounds the failed orders and the failing kinds that an account remembers.
	maxRemembered = 20
)

// OrderID identifies an order among those that have recently failed.
type OrderID uint32

// failedOrder is an order whose purchase has failed. Disproved marks its traits that a later sale has had too.
type failedOrder struct {
	ID        OrderID          `json:"id"`
	At        time.Time        `json:"at"`
	Traits    Traits           `json:"traits"`
	Disproved [traitCount]bool `json:"disproved"`
}

// failingKinds are the kinds of order that fail while the account sells others. Their orders are set aside, and share one
// schedule of trials. Otherwise each sale would release them, and their failures would stop the account again.
type failingKinds struct {
	// LastFailure is the latest trial or its failure. It is zero if the next trial needs no backoff.
	Outage

	// LastUntried is the latest trial with an order that had not failed before.
	LastUntried time.Time `json:"last_untried,omitzero"`

	Kinds []kind `json:"kinds"`
}

type kind struct {
	Pattern Traits    `json:"pattern"`
	Found   time.Time `json:"found"`
	Tried   time.Time `json:"tried,omitzero"`

	// Refusal is the carrier's error code if it refuses the account for this kind. Found is then the latest refusal.
	Refusal string `json:"refusal,omitzero"`
}

func (f *failingKinds) describe() string {
	var names []string
	for _, k := range f.Kinds {
		names = append(names, k.Pattern.describe())
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), " and ")
}

// SetsAside reports whether an order is of a failing kind.
func (a *Account) SetsAside(t Traits) bool {
	return slices.ContainsFunc(a.Aside.Kinds, func(k kind) bool { return t.matches(k.Pattern) })
}

// asideOutage returns what the backoff of a failing kind's trial follows. Unless a failure costs a review, an untried order ignores
// the retries of others. A few bad orders would otherwise take every trial, and no good order could disprove their kind.
func (a *Account) asideOutage(need Need) Outage {
	o := a.Aside.Outage
	if need == Purchase|SetAside && !a.risksReview() && !o.CostsOrders && a.Aside.LastUntried.Before(o.LastFailure) {
		o.LastFailure = a.Aside.LastUntried
	}
	return o
}

// Classify returns the need under which work is queued now.
func (a *Account) Classify(w Work) Need {
	if w.Need.Buys() && a.SetsAside(w.Traits) {
		return w.Need | SetAside
	}
	return w.Need &^ SetAside
}

// ObserveOrder is [Account.Observe] for one order's response. An order that fails again is no further evidence.
func (a *Account) ObserveOrder(id OrderID, t Traits, v Verdict, now time.Time) {
	if v >= Failed || a.Tripped(now) { // Any other response may be for an order that was no trial.
		a.endTrial(v)
	}
	switch isAside := a.SetsAside(t) && !a.Tripped(now); {
	case isAside && v == Refused: // The next order takes over the trial.
		a.Aside.LastFailure = time.Time{}
	case v < Failed:
		a.Observe(v, 1, now)
	case isAside:
		a.Aside.LastFailure, a.Aside.LeftInDoubt = now, a.Aside.LeftInDoubt || v != Failed
		a.Aside.CostsOrders = a.Aside.CostsOrders || v == NeedsReview
		if !slices.ContainsFunc(a.failedInOutage(), func(o failedOrder) bool { return !a.SetsAside(o.Traits) }) {
			a.drain(1) // The earlier doubts were due to this kind as well.
		}
	default:
		a.observeFailedOrder(failedOrder{ID: id, At: now, Traits: t}, v, now)
	}
}

func (a *Account) observeFailedOrder(o failedOrder, v Verdict, now time.Time) {
	same := func(other failedOrder) bool { return other.ID == o.ID }
	distinct := 1
	if slices.ContainsFunc(a.failedSinceSale(), same) {
		distinct = 0
	}
	i := slices.IndexFunc(a.Failed, same)
	if i < 0 || i < len(a.Failed)-1 {
		a.raiseFailureRate(1)
	}
	if i >= 0 {
		o.At, o.Disproved = a.Failed[i].At, a.Failed[i].Disproved
	}
	a.Failed = lastOf(append(slices.DeleteFunc(a.Failed, same), o), maxRemembered)
	if distinct > 0 || v != Failed || a.Tripped(now) { // One order's free retries must not postpone another's last call.
		a.observeFailures(v, 1, distinct, now)
	}
}

func (a *Account) failedSinceSale() []failedOrder { return lastOf(a.Failed, a.Failures) }

// failedInOutage also includes the orders that failed before a sale which did not end the outage.
func (a *Account) failedInOutage() []failedOrder {
	first := slices.IndexFunc(a.Failed, func(o failedOrder) bool { return !o.At.Before(a.FirstFailure) })
	if first < 0 {
		return a.failedSinceSale()
	}
	return lastOf(a.Failed, max(a.Failures, len(a.Failed)-first))
}

// Disprove records that a sold order's traits do not cause failures.
func (a *Account) Disprove(sold Traits) {
	if a.SetsAside(sold) {
		a.Aside.Kinds = slices.DeleteFunc(a.Aside.Kinds, func(k kind) bool { return sold.matches(k.Pattern) })
		a.Aside.LastFailure = time.Time{}
	}
	for i, o := range a.Failed {
		for position := range sold {
			a.Failed[i].Disproved[position] = o.Disproved[position] || o.Traits[position] == sold[position]
		}
	}
}

// FindKinds follows a sale. If several orders that had failed before its attempt began share a trait that no sale has had
// since, then all that those orders have in common becomes a failing kind.
func (a *Account) FindKinds(began, now time.Time) {
	type trait struct {
		position int
		value    string
	}
	var suspects []trait
	orders := map[trait][]failedOrder{}
	for position := range traitCount {
		for _, o := range a.Failed {
			if t := (trait{position, o.Traits[position]}); t.value != "" && !o.Disproved[position] && !o.At.After(began) {
				suspects, orders[t] = append(suspects, t), append(orders[t], o)
			}
		}
	}
	// The widest kind goes first, because it includes narrower ones.
	slices.SortStableFunc(suspects, func(x, y trait) int { return len(orders[y]) - len(orders[x]) })
	for _, t := range suspects {
		if pattern := commonTraits(orders[t]); len(orders[t]) >= several && !a.SetsAside(pattern) {
			a.setAside(pattern, now)
		}
	}
}

func (a *Account) setAside(pattern Traits, now time.Time) {
	if len(a.Aside.Kinds) == 0 {
		// The first trial goes at once, because the sale may have been the end of a complete outage.
		a.Aside.Outage = Outage{FirstFailure: a.FirstFailure, LeftInDoubt: a.LeftInDoubt}
	}
	a.Aside.Kinds = lastOf(append(a.Aside.Kinds, kind{Pattern: pattern, Found: now}), maxRemembered)
}

// Forget drops the failures that are too old to say anything. Call it after loading the account.
func (a *Account) Forget(now time.Time) {
	if a.Failures == 0 {
		a.Failed = slices.DeleteFunc(a.Failed, func(o failedOrder) bool { return now.Sub(o.At).Abs() > doubtLife })
	}
	a.Aside.Kinds = slices.DeleteFunc(a.Aside.Kinds, func(k kind) bool { return now.Sub(latest(k.Found, k.Tried)).Abs() > doubtLife })
	if len(a.Aside.Kinds) == 0 {
		a.Aside = failingKinds{}
	}
}

func commonTraits(orders []failedOrder) (common Traits) {
	for i, o := range orders {
		if i == 0 {
			common = o.Traits
		}
		common = common.shared(o.Traits)
	}
	return common
}

func lastOf[T any](values []T, n int) []T { return values[max(0, len(values)-n):] }
