package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/settle"
)

// timed is a carrier that quotes each service at the given rate. A quote of a service without a rate fails.
type timed struct {
	*fakeCarrier

	rates map[string]carrier.Rate
}

func (c timed) Rates(_ context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	rate, ok := c.rates[s.Service]
	if !ok {
		return nil, errPlanted
	}
	rate.Service = s.Service
	return []carrier.Rate{rate}, nil
}

func rateOf(cents int64, days int, date string) carrier.Rate {
	return carrier.Rate{Cost: carrier.Money{Cents: cents, Currency: "USD"}, DeliveryDays: days, DeliveryDate: date}
}

func TestMaxTransitDaysRanksTheChoices(t *testing.T) {
	t.Parallel()
	const thursday, saturday, monday, tuesday = "2099-01-01", "2099-01-03", "2099-01-05", "2099-01-06"
	type rates = map[string]carrier.Rate
	mixed := rates{"b": rateOf(100, 0, ""), "c": rateOf(200, 5, ""), "d": rateOf(900, 1, ""), "e": rateOf(700, 2, "")}
	for name, tt := range map[string]struct {
		maxDays       int
		rates         rates
		ranked, slows string
	}{
		"NoLimit":           {0, mixed, "b c e d a", ""},
		"CheapestThatMeets": {2, mixed, "e d c b a", "b c"},
		"NoneMeets": {
			1, rates{"b": rateOf(100, 0, ""), "c": rateOf(200, 5, ""), "d": rateOf(900, 2, ""), "e": rateOf(700, 2, "")}, "e d c b a", "b c d e",
		},
		"NoTransitTimes": {3, rates{"c": rateOf(200, 0, ""), "e": rateOf(100, 0, "")}, "e c a b d", "c e"},
		"OnlyDates": {
			2,
			rates{"b": rateOf(100, 0, tuesday), "c": rateOf(200, 0, monday), "d": rateOf(300, 0, saturday), "e": rateOf(50, 0, "2098-12-31")},
			"c d b e a", "b e",
		},
		"SaturdayCounts": {1, rates{"a": rateOf(100, 0, saturday), "b": rateOf(200, 0, thursday)}, "b a c d e", "a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, s := setup(t, blind), submission()
			b.use(map[string]purchase.Account{"sim": {Carrier: timed{b.carrier, tt.rates}, Timeout: time.Second}})
			s.Shipment.ShipDate = thursday
			s = version(s, 1, "sim/a", "sim/b", "sim/c", "sim/d", "sim/e")
			s.Fallbacks.Cheapest, s.Fallbacks.MaxTransitDays = true, tt.maxDays
			id := b.accept(s).IntentID
			requireSnooze(t, b.work(id))

			stored, err := b.box.StoredOrder(t.Context(), s.CallerID, id)
			require.NoError(t, err)
			ranked := []string{stored.Shipment.Service}
			for _, a := range stored.Alternatives {
				ranked = append(ranked, a.Service)
			}
			require.Equal(t, tt.ranked, strings.Join(ranked, " "))
			timeline, err := b.box.Timeline(t.Context(), s.CallerID, id)
			require.NoError(t, err)
			var slows []string
			for _, e := range timeline {
				if e.Outcome == "quoted" && e.Reason == "too_slow" {
					slows = append(slows, e.Service)
				}
			}
			require.Equal(t, tt.slows, strings.Join(slows, " "))
		})
	}
}

func TestALateQuoteIsRankedWithTheStoredTransitTimes(t *testing.T) {
	t.Parallel()
	for want, late := range map[string]carrier.Rate{"late": rateOf(500, 2, ""), "fast": rateOf(100, 3, "")} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			b, rates := setup(t, blind), map[string]carrier.Rate{"slow": rateOf(200, 5, ""), "fast": rateOf(900, 1, "")}
			b.use(map[string]purchase.Account{"sim": {Carrier: timed{b.carrier, rates}, Timeout: time.Second}})
			s := version(submission(), 1, "sim/slow", "sim/late", "sim/fast")
			s.Fallbacks.Cheapest, s.Fallbacks.MaxTransitDays = true, 2
			id := b.accept(s).IntentID
			requireSnooze(t, b.work(id))

			clear(rates)
			rates["late"] = late
			b.exec(`UPDATE label_intents SET choices = regexp_replace(choices::text, '"requote_at":"\d+', '"requote_at":"2000')::json`)
			b.workOn(id, 3)
			require.Equal(t, 2, b.count(`SELECT count(*) FROM carrier_calls WHERE outcome = 'ranked'`))
			require.Equal(t, want, b.label(s.CallerID, b.intent(id).LabelID).Service)
		})
	}
}

// byMethod returns the order that the API makes of a method with the given choices.
func (r *restoreRig) byMethod(first accept.Submission, choices ...string) accept.Submission {
	s := version(first, 1, choices...)
	s.Fallbacks = cmp.Or(s.Fallbacks, &accept.Fallbacks{})
	for name := range r.sellers {
		if !slices.ContainsFunc(choices, func(c string) bool { return strings.Split(c, "/")[0] == name }) {
			s.Fallbacks.Unlisted = append(s.Fallbacks.Unlisted, name)
		}
	}
	slices.Sort(s.Fallbacks.Unlisted)
	return s
}

func TestALostOrderIsNotBoughtAgainAfterItsMethodHasChanged(t *testing.T) {
	t.Parallel()
	searched := carrier.Capabilities{Search: &carrier.Search{Reprints: true}}
	for name, tt := range map[string]struct {
		caps    carrier.Capabilities
		service string
		hidden  bool
		review  bool
	}{
		"Lookup":       {byLookup, "ground", false, false},
		"OtherService": {byLookup, "express", false, true},
		"LookupsFail":  {byLookup, "ground", true, false},
		"Search":       {searched, "ground", false, false},
		"SearchMisses": {searched, "ground", true, true},
		"Keyed":        {keyed, "ground", false, true},
		"Blind":        {blind, "ground", false, true},
	} {
		for _, now := range [][]string{{"sim"}, {"sim", "b"}} {
			t.Run(fmt.Sprint(name, now), func(t *testing.T) {
				t.Parallel()
				r, first := setupRestore(t, map[string]carrier.Capabilities{"old": tt.caps}), submission()
				r.search()
				r.backUp()
				require.Equal(t, "old", r.order(r.byMethod(first, "old/"+tt.service)).Carrier)
				r.putBack()
				if tt.hidden {
					r.sellers["old"].hidden, r.sellers["old"].findErr = true, errors.New("unavailable")
				}
				id := r.submit(r.byMethod(first, now...)) // A caller may repeat its order before the recovery begins.
				r.beginRecovery()
				for i := 0; i < 60 && r.intent(id).SettledBy != machine.SettledByPerson && r.round(); i++ {
					r.exec(`UPDATE recovery_checks SET expires_at = now() WHERE brief AND $1`, i > 10)
					if i == 25 { // The outage has outlasted the recovery's brief checks.
						r.sellers["old"].findErr = nil
					}
				}
				r.requireLedger(1, "T1")
				require.Equal(t, tt.review, r.intent(id).SettledBy == machine.SettledByPerson)
				if tt.review {
					require.NoError(t, settleWithoutKey(t.Context(), r.box, settle.Settlement{
						IntentID: id, Verdict: settle.Bought, Account: "OLD", Label: &r.ledger.labels[0].Label, Actor: "ops", Why: "portal",
					}))
				}
				got := r.intent(id)
				require.Equal(t, []any{machine.Purchased, "old"}, []any{got.State, got.Carrier})
			})
		}
	}
}

func TestARecoveryStillBuysAMethodsUnsoldOrders(t *testing.T) {
	t.Parallel()
	t.Run("RuledOutEverywhere", func(t *testing.T) {
		t.Parallel()
		r := setupRestore(t, map[string]carrier.Capabilities{"c": byLookup})
		r.backUp()
		r.restore()
		require.Equal(t, "b", r.order(r.byMethod(submission(), "b")).Carrier)
		r.requireLedger(1, "T1")
	})
	t.Run("NeverAtAnUnlistedAccount", func(t *testing.T) {
		t.Parallel()
		r := setupRestore(t, nil)
		s := r.byMethod(submission(), "sim")
		r.backUp()
		r.restore()
		r.refuse(s, 1)
		require.Equal(t, machine.Rejected, r.order(s).State)
		r.requireLedger(0)
	})
	t.Run("ChoicesAreInTheBackup", func(t *testing.T) {
		t.Parallel()
		r := setupRestore(t, map[string]carrier.Capabilities{"blind": blind})
		id := r.submit(r.byMethod(submission(), "sim"))
		r.backUp()
		r.restore()
		r.drain()
		require.Equal(t, machine.Purchased, r.intent(id).State)
		r.requireLedger(1, "T1")
	})
}
