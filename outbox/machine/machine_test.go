package machine

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

var (
	keyed    = carrier.Capabilities{Key: &carrier.Key{Window: 24 * time.Hour, Margin: time.Hour}}
	byLookup = carrier.Capabilities{Lookup: &carrier.Lookup{Lag: time.Second, Processing: 2 * time.Second}}
	blind    = carrier.Capabilities{}
	both     = carrier.Capabilities{Key: keyed.Key, Lookup: byLookup.Lookup}

	unknown   = carrier.Result{Outcome: carrier.Unknown, Code: "timeout"}
	notBought = carrier.Result{Outcome: carrier.NotBought, Code: "busy"}
	rejected  = carrier.Result{Outcome: carrier.Rejected, Code: "bad_address"}

	t0     = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	policy = Policy{MaxCalls: 5}.WithDefaults()
)

func TestNext(t *testing.T) {
	t.Parallel()
	// A look-up carrier's quiet period is 3 s here, looked into every second.
	looked := func(n int, callEnded, lookedAt time.Duration) Progress {
		return Progress{
			State: InDoubt, Calls: 1, OpenCalls: 1, EmptyLookups: n,
			FirstCalledAt: t0, LastCallUntil: t0.Add(callEnded), LastLookupAt: t0.Add(lookedAt),
		}
	}
	tests := map[string]struct {
		p    Progress
		at   time.Duration
		caps carrier.Capabilities
		want Plan
	}{
		"first call": {Progress{State: Pending}, 0, blind, Plan{Step: CallStep, Reason: NothingOpen}},
		"again after a proved refusal": {
			Progress{State: Pending, Calls: 3, FirstCalledAt: t0},
			time.Hour, blind,
			Plan{Step: CallStep, Reason: NothingOpen},
		},
		"keyed repeats an open call": {
			Progress{State: Pending, Calls: 1, OpenCalls: 1, WithKey: true, FirstCalledAt: t0},
			time.Hour, keyed,
			Plan{Step: CallStep, Reason: SameKeyRepeat},
		},
		"keyed at the window's margin stops": {
			Progress{State: Pending, Calls: 1, OpenCalls: 1, WithKey: true, FirstCalledAt: t0},
			23 * time.Hour, keyed,
			Plan{Step: ReviewStep, Reason: NothingToAsk},
		},
		"keyed past its window is looked up": {
			Progress{State: Pending, Calls: 1, OpenCalls: 1, WithKey: true, FirstCalledAt: t0},
			24 * time.Hour, both,
			Plan{Step: LookupStep, Reason: LookUpFirst},
		},
		"keyed in doubt is looked up, not repeated": {
			Progress{State: InDoubt, Calls: 2, OpenCalls: 1, WithKey: true, FirstCalledAt: t0},
			time.Minute, both,
			Plan{Step: LookupStep, Reason: LookUpFirst},
		},
		"keyed for ever": {
			Progress{State: Pending, Calls: 1, OpenCalls: 1, WithKey: true, FirstCalledAt: t0},
			10_000 * time.Hour,
			carrier.Capabilities{Key: &carrier.Key{}},
			Plan{Step: CallStep, Reason: SameKeyRepeat},
		},
		"blind is left to a person": {
			Progress{State: Pending, Calls: 1, OpenCalls: 1, FirstCalledAt: t0},
			time.Hour, blind,
			Plan{Step: ReviewStep, Reason: NothingToAsk},
		},
		"keyed, but the open call bore no key": {
			Progress{State: Pending, Calls: 1, OpenCalls: 1, FirstCalledAt: t0},
			time.Minute, keyed,
			Plan{Step: ReviewStep, Reason: NothingToAsk},
		},
		"keyed, but the open call went elsewhere": {
			Progress{State: Pending, Calls: 1, OpenCalls: 1, Account: "SIM-2", WithKey: true, FirstCalledAt: t0},
			time.Minute, both,
			Plan{Step: ReviewStep, Reason: AnotherAccount},
		},
		"the carrier asked to wait": {
			Progress{State: Pending, Calls: 1, NotBefore: t0.Add(time.Minute), FirstCalledAt: t0},
			time.Second, keyed,
			Plan{Step: WaitStep, Reason: AskedToWait, Delay: 59 * time.Second},
		},
		"look-up looks at once":       {looked(0, 0, 0), 0, byLookup, Plan{Step: LookupStep, Reason: LookUpFirst}},
		"look-up waits between looks": {looked(1, 0, 0), 400 * time.Millisecond, byLookup, Plan{Step: WaitStep, Reason: LookUpLater, Delay: 350 * time.Millisecond}},
		"look-up looks again":         {looked(2, 0, time.Second), 2500 * time.Millisecond, byLookup, Plan{Step: LookupStep, Reason: LookUpFirst}},
		"never a call without a look": {looked(9, 0, time.Hour), 2 * time.Hour, byLookup, Plan{Step: LookupStep, Reason: LookUpFirst}},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tt.p.Now = t0.Add(tt.at)
			if tt.p.Account == "" {
				tt.p.Account = "SIM-1"
			}
			require.Equal(t, tt.want, Next(tt.p, "SIM-1", tt.caps, policy))
		})
	}
}

func TestQuietPeriodSeen(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		emptyLookups int
		after        time.Duration
		want         bool
	}{
		"seen to its end":             {policy.MinLookups - 1, 3 * time.Second, true},
		"a moment too soon":           {policy.MinLookups - 1, 3*time.Second - 1, false},
		"one look-up is not enough":   {0, time.Hour, false},
		"one look-up less than asked": {policy.MinLookups - 2, time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := Progress{EmptyLookups: tt.emptyLookups, LastCallUntil: t0, Now: t0.Add(tt.after)}
			require.Equal(t, tt.want, quietPeriodSeen(p, *byLookup.Lookup, policy))
		})
	}
}

// TestQuietPeriodOverAJumpOfTheClock steps the clock forward before each lookup in turn. The step ends that wait at once, and
// makes the quiet period seem over. The lookups must still take the whole of it, and not much longer without a step.
func TestQuietPeriodOverAJumpOfTheClock(t *testing.T) {
	t.Parallel()
	lookup := carrier.Lookup{Processing: 2 * time.Minute, Lag: 10 * time.Second}
	caps, policy := carrier.Capabilities{Lookup: &lookup}, Policy{}.WithDefaults()
	for _, jump := range []time.Duration{0, time.Second, time.Minute, 5 * time.Hour} {
		for before := range policy.MinLookups {
			p := Progress{State: InDoubt, Calls: 1, OpenCalls: 1, Account: "SIM-1", FirstCalledAt: t0, LastCallUntil: t0, Now: t0}
			var took time.Duration
			for proved := false; !proved; p.EmptyLookups++ {
				if p.EmptyLookups == before {
					p.Now = p.Now.Add(jump)
				}
				wait := Next(p, "SIM-1", caps, policy).Delay
				took, p.Now = took+wait, p.Now.Add(wait)
				require.Equal(t, LookupStep, Next(p, "SIM-1", caps, policy).Step)
				proved, p.LastLookupAt = quietPeriodSeen(p, lookup, policy), p.Now
			}
			require.GreaterOrEqual(t, took, lookup.QuietPeriod(), "a step of %s before lookup %d", jump, before+1)
			require.LessOrEqual(t, took, lookup.QuietPeriod()*5/4)
		}
	}
}

// end is what matters of a conclusion.
type end struct {
	State  State
	Settle Settler
	Reason Reason
	Closes int
	Follow Follow
}

func endOf(c Conclusion) end { return end{c.State, c.SettledBy, c.Reason, c.Closes, c.Follow} }

func TestConcludeCall(t *testing.T) {
	t.Parallel()
	fresh := Progress{State: Pending, Now: t0}
	good := &carrier.Label{ID: "L1", TrackingNo: "T1", Cost: carrier.Money{Cents: 600, Currency: "USD"}}
	open := Progress{State: Pending, Calls: 1, OpenCalls: 1, WithKey: true, FirstCalledAt: t0, Now: t0.Add(time.Minute)}
	openWithout := open
	openWithout.WithKey = false
	spent := Progress{State: Pending, Calls: 4, FirstCalledAt: t0, Now: t0.Add(time.Minute)}
	spentOpen := Progress{State: Pending, Calls: 4, OpenCalls: 1, FirstCalledAt: t0, Now: t0.Add(time.Minute)}
	stale := Progress{State: Pending, Calls: 1, OpenCalls: 1, FirstCalledAt: t0, Now: t0.Add(24 * time.Hour)}
	dear := carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeOverPrice, Label: &carrier.Label{}}
	mismatch := carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeKeyMismatch}
	tests := map[string]struct {
		before Progress
		res    carrier.Result
		caps   carrier.Capabilities
		want   end
	}{
		"bought":                       {fresh, carrier.Result{Outcome: carrier.Bought, Label: good}, blind, end{Purchased, "", BoughtAtOnce, 1, Stop}},
		"rejected":                     {fresh, rejected, blind, end{Rejected, "", RefusedPermanently, 1, Stop}},
		"rejected after open, lookup":  {open, rejected, both, end{InDoubt, SettledByLookup, RefusedAfterOpen, 1, Later}},
		"rejected after open, keyed":   {open, rejected, keyed, end{InDoubt, SettledByPerson, RefusedAfterOpen, 1, Stop}},
		"not bought":                   {fresh, notBought, blind, end{Pending, "", ProvedNotBought, 1, Retry}},
		"not bought after open":        {open, notBought, keyed, end{Pending, "", ProvedNotBought, 1, Retry}},
		"not bought, spent":            {spent, notBought, blind, end{Failed, "", AttemptsSpent, 1, Stop}},
		"not bought, spent, open":      {spentOpen, notBought, keyed, end{InDoubt, SettledByPerson, AttemptsSpent, 1, Stop}},
		"not bought, spent, look up":   {spentOpen, notBought, both, end{InDoubt, SettledByLookup, AttemptsSpent, 1, Later}},
		"asked to wait":                {spent, carrier.Result{Outcome: carrier.NotBought, RetryAfter: time.Second}, blind, end{Pending, "", AskedToWait, 1, Later}},
		"unknown, keyed":               {fresh, unknown, keyed, end{Pending, "", OutcomeUnknown, 0, Retry}},
		"unknown, keyed, open without": {openWithout, unknown, keyed, end{InDoubt, SettledByPerson, OutcomeUnknown, 0, Stop}},
		"bought without a label":       {fresh, carrier.Result{Outcome: carrier.Bought}, blind, end{InDoubt, SettledByPerson, OutcomeUnknown, 0, Stop}},
		"unknown, keyed, spent":        {spent, unknown, keyed, end{InDoubt, SettledByPerson, AttemptsSpent, 0, Stop}},
		"unknown, keyed, window over":  {stale, unknown, keyed, end{InDoubt, SettledByPerson, OutcomeUnknown, 0, Stop}},
		"unknown, lookup":              {fresh, unknown, byLookup, end{InDoubt, SettledByLookup, OutcomeUnknown, 0, Later}},
		"unknown, blind":               {fresh, unknown, blind, end{InDoubt, SettledByPerson, OutcomeUnknown, 0, Stop}},
		"key names another order":      {open, mismatch, both, end{InDoubt, SettledByLookup, KeyMismatch, 0, Later}},
		"the same, nobody to ask":      {fresh, mismatch, keyed, end{InDoubt, SettledByPerson, KeyMismatch, 0, Stop}},
		"over price, whatever is left": {fresh, dear, both, end{InDoubt, SettledByPerson, BoughtOtherwise, 0, Stop}},
		"over price without a label":   {fresh, carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeOverPrice}, byLookup, end{InDoubt, SettledByLookup, OutcomeUnknown, 0, Later}},
		"an outcome that is none":      {fresh, carrier.Result{Outcome: "fine"}, blind, end{InDoubt, SettledByPerson, OutcomeUnknown, 0, Stop}},
		"no outcome at all":            {fresh, carrier.Result{}, keyed, end{Pending, "", OutcomeUnknown, 0, Retry}},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := ConcludeCall(tt.before, tt.res, tt.caps, policy)
			require.Empty(t, cmp.Diff(tt.want, endOf(c)))
			if c.State == Purchased {
				require.Empty(t, c.Evidence)
			} else {
				require.Len(t, c.Evidence, 1, "everything not bought at once leaves evidence")
			}
		})
	}
}

func TestConcludeLookup(t *testing.T) {
	t.Parallel()
	limit := int64(1000)
	ship := carrier.Shipment{
		Service: "ground", WeightG: 500, MaxCostCents: &limit, ShipTo: carrier.Address{PostalCode: "62565"},
	}
	label := func(change func(*carrier.Label)) carrier.Label {
		l := carrier.Label{
			ID: "L1", TrackingNo: "T1", Reference: "WB1", Service: "ground", WeightG: 500,
			Cost: carrier.Money{Cents: 600, Currency: "USD"}, ShipTo: &carrier.Address{PostalCode: "62565"},
		}
		if change != nil {
			change(&l)
		}
		return l
	}
	good := label(nil)
	other := func(change func(*carrier.Label)) []carrier.Label { return []carrier.Label{label(change)} }
	second := label(func(l *carrier.Label) { l.ID = "L2" })
	voided := label(func(l *carrier.Label) { l.Voided = true })
	tests := map[string]struct {
		found []carrier.Label
		want  end
		adopt string
	}{
		"none":                         {nil, end{InDoubt, SettledByLookup, LookupFoundNone, 0, Later}, ""},
		"one":                          {[]carrier.Label{good}, end{Purchased, "", FoundByLookup, 1, Stop}, "L1"},
		"two":                          {[]carrier.Label{good, second}, end{Purchased, "", LookupFoundSeveral, 1, Stop}, "L1"},
		"a voided and a live":          {[]carrier.Label{voided, second}, end{Purchased, "", LookupFoundSeveral, 1, Stop}, "L2"},
		"only voided":                  {[]carrier.Label{voided}, end{InDoubt, SettledByPerson, LookupFoundVoided, 0, Stop}, ""},
		"another reference":            {other(func(l *carrier.Label) { l.Reference = "WB2" }), end{InDoubt, SettledByPerson, LookupFoundOther, 0, Stop}, ""},
		"another service":              {other(func(l *carrier.Label) { l.Service = "express" }), end{InDoubt, SettledByPerson, LookupFoundOther, 0, Stop}, ""},
		"another weight":               {other(func(l *carrier.Label) { l.WeightG = 501 }), end{InDoubt, SettledByPerson, LookupFoundOther, 0, Stop}, ""},
		"another address":              {other(func(l *carrier.Label) { l.ShipTo.PostalCode = "1" }), end{InDoubt, SettledByLookup, OtherRecipient, 0, Later}, ""},
		"an address written otherwise": {other(func(l *carrier.Label) { l.ShipTo.PostalCode = " 625-65" }), end{Purchased, "", FoundByLookup, 1, Stop}, "L1"},
		"no tracking number":           {other(func(l *carrier.Label) { l.TrackingNo = "" }), end{InDoubt, SettledByPerson, LookupFoundOther, 0, Stop}, ""},
		"too dear":                     {other(func(l *carrier.Label) { l.Cost.Cents = 1001 }), end{InDoubt, SettledByPerson, LookupOverPrice, 0, Stop}, ""},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			before := Progress{State: InDoubt, Calls: 1, OpenCalls: 1, LastCallUntil: t0, Now: t0.Add(time.Second)}
			c := ConcludeLookup(before, ship, "WB1", tt.found, nil, *byLookup.Lookup, policy)
			require.Empty(t, cmp.Diff(tt.want, endOf(c)))
			require.Len(t, c.Evidence, max(1, len(tt.found)))
			if tt.adopt != "" {
				require.Equal(t, tt.adopt, c.Label.ID)
			} else {
				require.Nil(t, c.Label)
			}
		})
	}
}

// Absence is proved by enough look-ups of which the last saw the end of the quiet period, 3 s here.
func TestConcludeEmptyLookup(t *testing.T) {
	t.Parallel()
	before := func(empty int, at time.Duration) Progress {
		return Progress{State: InDoubt, Calls: 1, OpenCalls: 1, EmptyLookups: empty, LastCallUntil: t0, Now: t0.Add(at)}
	}
	spent := before(9, time.Hour)
	spent.Calls = 5
	last := before(9, time.Hour)
	last.WrittenOff = 2
	cancelled, claimed := last, last
	cancelled.Cancelled, claimed.Unreadable = true, true
	putOff := spent
	putOff.Calls, putOff.Deferrals = 7, 3
	tests := map[string]struct {
		before Progress
		want   end
	}{
		"first look":                         {before(0, 0), end{InDoubt, SettledByLookup, LookupFoundNone, 0, Later}},
		"enough looks, not enough time":      {before(9, 2999*time.Millisecond), end{InDoubt, SettledByLookup, LookupFoundNone, 0, Later}},
		"enough time, not enough looks":      {before(1, time.Hour), end{InDoubt, SettledByLookup, LookupFoundNone, 0, Later}},
		"the look that sees the end":         {before(5, 3*time.Second), end{InDoubt, SettledByLookup, QuietPeriodOver, 0, Later}},
		"the end, but the calls are spent":   {spent, end{Failed, "", AttemptsSpent, AllCalls, Stop}},
		"the last chargeable call":           {last, end{Failed, "", ChargeableCallsSpent, AllCalls, Stop}},
		"the last call of a cancelled order": {cancelled, end{Rejected, "", Withdrawn, AllCalls, Stop}},
		"a response has claimed a sale":      {claimed, end{InDoubt, SettledByPerson, ChargeableCallsSpent, 0, Stop}},
		"calls put off are not spent":        {putOff, end{InDoubt, SettledByLookup, QuietPeriodOver, 0, Later}},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := ConcludeLookup(tt.before, carrier.Shipment{}, "WB1", nil, nil, *byLookup.Lookup, policy)
			require.Empty(t, cmp.Diff(tt.want, endOf(c)))
		})
	}
}
