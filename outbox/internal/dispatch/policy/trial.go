package policy

import (
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// TrialCandidates is the number of orders at each end of a queue among which a trial is chosen.
	TrialCandidates = 600

	// maxSpared is the number of trials that may spare a more urgent order before that order gets one. The less urgent
	// orders may all fail for a reason that their traits do not show.
	maxSpared = 5
)

// Sparing is the state of the rule that a trial takes the least urgent order.
type Sparing struct {
	// Spared counts the trials that have spared a more urgent order since such an order last failed as a trial.
	Spared int `json:"spared,omitzero"`

	// UrgentTrial is true if the latest trial took a more urgent order than it could have, until its result is known.
	UrgentTrial bool `json:"urgent_trial,omitzero"`
}

// ChoosesTrial reports whether work with this need goes by its fitness as a trial, rather than in its turn.
func (a *Account) ChoosesTrial(need Need, now time.Time) bool {
	return need&SetAside != 0 || need.Buys() && a.Tripped(now) || need == LastCall && a.losesCalls()
}

// chooseTrial returns the position of the parked purchase that is the best trial now, or -1. A failed trial may send its
// order to review, so the least urgent order takes it, unless a more urgent one has a better chance of a sale.
func (a *Account) chooseTrial(parked []Work, now time.Time) int {
	random := rand.New(rand.NewPCG(uint64(now.UnixNano()), 0)) //nolint:gosec // It only varies the choice.
	chosen, common, failsForAll := -1, commonTraits(a.failedInOutage()), a.failsForAll(now)
	var best []int64
	for i, w := range parked {
		if !a.ChoosesTrial(w.Need, now) || a.Obstacle(w.Need, now) != "" {
			continue
		}
		need, resemblance, urgency := w.Need&^SetAside, a.resemblance(w.Traits), w.urgency()
		if need != Purchase { // An order that always fails would otherwise be chosen each time.
			resemblance = random.Int64()
		}
		if a.Spared >= maxSpared && !failsForAll {
			urgency = -urgency
		}
		// Lower is better, and each criterion breaks the ties of those above it.
		rank := []int64{
			penalty(need == LastCall),
			a.kindTried(w.Traits).UnixMilli(),
			penalty(w.Traits.matches(common) || failsForAll),
			penalty(need != Purchase),
			urgency,
			penalty(w.Traits.matches(common)),
			resemblance,
			-w.Since.UnixMicro(), // Orders that fail often arrive together, and the oldest have failed.
		}
		if chosen < 0 || slices.Compare(rank, best) < 0 {
			chosen, best = i, rank
		}
	}
	return chosen
}

// urgency is higher for an order that is served earlier. An order whose call is open counts as a normal one, because a repeat
// cannot put it in doubt again.
func (w Work) urgency() int64 {
	if w.Class == Resolve {
		return -int64(Normal)
	}
	return -int64(w.Class)
}

// failsForAll reports whether the outage must be assumed to apply to every order, because no probe has shown otherwise.
// An account whose failures leave nothing in doubt has no probes, and needs no such caution.
func (a *Account) failsForAll(now time.Time) bool {
	return a.Tripped(now) && a.LeftInDoubt && !a.ProbeResponded
}

// noteSparing records whether a trial was more or less urgent than the other orders that could have taken it.
func (a *Account) noteSparing(trial Work, parked []Work) {
	var spared, risked bool
	for _, w := range parked {
		if w.Need == trial.Need {
			spared, risked = spared || w.urgency() > trial.urgency(), risked || w.urgency() < trial.urgency()
		}
	}
	if a.UrgentTrial = risked; spared && !risked {
		a.Spared = min(a.Spared+1, maxSpared)
	}
}

// endTrial ends the turn of the urgent orders if their trial has failed. While they sell, they keep taking the trials.
func (s *Sparing) endTrial(v Verdict) {
	if s.UrgentTrial && v >= Failed {
		s.Spared = 0
	}
	s.UrgentTrial = false
}

// ProbeSubject returns the position of a parked order that would go before less urgent ones if the carrier quoted it, or -1.
// A probe with another order could keep failing because of that order alone.
func (a *Account) ProbeSubject(parked []Work, now time.Time) int {
	var leastUrgent Class
	for _, w := range parked {
		if w.Need == Purchase {
			leastUrgent = max(leastUrgent, w.Class)
		}
	}
	var subjects []int
	for i, w := range parked {
		if w.Need == Purchase && (a.Untested(w.Traits, now) || a.Spared >= maxSpared && w.Class < leastUrgent) {
			subjects = append(subjects, i)
		}
	}
	if len(subjects) == 0 {
		return -1
	}
	return subjects[rand.New(rand.NewPCG(uint64(now.UnixNano()), 0)).IntN(len(subjects))] //nolint:gosec // It only varies the choice.
}

func penalty(applies bool) int64 {
	if applies {
		return 1
	}
	return 0
}

// resemblance compares an order with the failed ones. A trait that most of them have outweighs all rarer ones.
func (a *Account) resemblance(t Traits) (sum int64) {
	for position := range t {
		weight := int64(1)
		for _, o := range a.Failed {
			if o.Traits[position] == t[position] && !o.Disproved[position] {
				weight *= traitCount
			}
		}
		sum += weight
	}
	return sum
}

// kindTried returns when an order's failing kind last had a trial, or zero.
func (a *Account) kindTried(t Traits) (at time.Time) {
	for _, k := range a.Aside.Kinds {
		if t.matches(k.Pattern) {
			at = latest(at, k.Tried)
		}
	}
	return at
}

// startTrial schedules the next trial, if the work is one.
func (a *Account) startTrial(w Work, now time.Time) {
	if a.TrialsOnly(w.Need, now) != "" {
		a.TrialAt = now.Add(TrialEvery)
	}
	if w.Need == Purchase|SetAside {
		a.Aside.LastUntried = now
	}
	for i, k := range a.Aside.Kinds {
		if w.Traits.matches(k.Pattern) {
			a.Aside.Kinds[i].Tried, a.Aside.LastFailure = now, now
		}
	}
}

// Untested reports whether the account is down, but only for orders that share a trait which this one lacks. If such an order
// fails too, the trait is no longer shared, so a complete outage has few of them.
func (a *Account) Untested(t Traits, now time.Time) bool {
	return a.Tripped(now) && len(a.failedInOutage()) >= several && !t.matches(commonTraits(a.failedInOutage())) && !a.SetsAside(t)
}

// Admits reports whether work that has just arrived, or woken, may go now. A packer's order leaves the choice of a trial to
// the next round, because it is routed before the less urgent orders that arrive with it.
func (a *Account) Admits(w Work, now time.Time) bool {
	seen := a
	if at, ok := a.OwnTrialAt(w); ok && len(a.Aside.Kinds) > 1 && !at.After(now) {
		seen = new(*a)
		seen.Aside.LastFailure, seen.Waiting = time.Time{}, nil
	} else if w.Need == Purchase {
		seen = a.facing(w.Traits, now)
	}
	need := a.Classify(w)
	return seen.Check(need, now) == "" && (seen != a || w.Class != High || !a.ChoosesTrial(need, now))
}

// OwnTrialAt returns when a set-aside order that has failed before may test its kind outside the shared schedule. Another
// kind's untried orders could otherwise take every trial. Trials that may cost a review keep to the schedule, where the kinds take turns.
func (a *Account) OwnTrialAt(w Work) (at time.Time, ok bool) {
	need := w.Need &^ SetAside
	if !need.Buys() || need == Purchase || need != LastCall && (a.risksReview() || a.Aside.CostsOrders) {
		return at, false
	}
	for _, k := range a.Aside.Kinds {
		if w.Traits.matches(k.Pattern) {
			at, ok = latest(at, k.Found, k.Tried), true
		}
	}
	return at.Add(max(maxBackoff, a.backoff(a.Aside.Outage, need))), ok
}

// facing returns the account as an arriving order sees it, which must not be modified. An untested order skips the backoff,
// and goes before the parked ones, unless the outage seems to apply to every order.
func (a *Account) facing(t Traits, now time.Time) *Account {
	if !a.Untested(t, now) || a.failsForAll(now) || now.Sub(a.FirstFailure) < 2*shortBackoff { // Until then, trials are frequent anyway.
		return a
	}
	seen := *a
	seen.SkipBackoff, seen.Waiting = true, nil
	if a.InFlight <= 1 && a.Fault == "" && a.TrialAt.Sub(a.LastPurchase) <= TrialEvery { // Only another order's trial has set it.
		seen.TrialAt = time.Time{}
	}
	return &seen
}

// StandingFor is [Account.Standing] for one order.
func (a *Account) StandingFor(t Traits, now time.Time) Standing {
	s := a.Standing(now)
	switch {
	case a.SetsAside(t) && s.Reason == "":
		s.Reason, s.Trial = CarrierDown, a.Obstacle(Purchase|SetAside, now) == ""
		o := a.asideOutage(Purchase | SetAside)
		for class := range Class(classes) {
			s.Avoid[class] = o.after(a.optionalBackoff(o, class), now).After(now)
		}
	case a.ProbeFailed: // The order would wait for a quote or a purchase that is likely to fail.
	case !a.risksReview(), slices.ContainsFunc(a.Waiting, Need.Buys): // Parked orders would otherwise take every trial.
		s = a.facing(t, now).Standing(now)
	}
	return s
}
