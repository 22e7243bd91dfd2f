package outbox

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accountstate"
	"waybill/outbox/machine"
)

func TestAccountFaultHoldsEveryWorker(t *testing.T) {
	t.Parallel()
	for want, answer := range map[accountstate.State]carrier.Result{
		accountstate.OutOfFunds:     {AccountFault: carrier.OutOfFunds},
		accountstate.BadCredentials: {AccountFault: carrier.BadCredentials},
		accountstate.Throttled:      {AccountFault: carrier.Throttled, RetryAfter: 10 * time.Minute},
	} {
		t.Run(string(want), func(t *testing.T) {
			t.Parallel()
			b := setup(t, blind, func(c *Config) { c.Policy.MaxCalls, c.Policy.MaxDeferrals = 1, 1 })
			other := setupOn(t, b.db, b.carrier)
			_, first := b.accepted()
			s, second := b.accepted()
			answer.Outcome = carrier.NotBought
			for range 3 {
				b.age(first, time.Hour)
				b.carrier.will(reply{answer: answer})
				requireSnooze(t, b.work(first))
			}
			b.age(second, -time.Minute)
			requireSnooze(t, other.work(second))
			require.Zero(t, b.row(second).Attempts)
			require.Equal(t, want, b.intent(second).Hold)
			require.Equal(t, want, b.accept(s).Hold)
			require.NoError(t, b.box.Maintenance.Gauge(t.Context()))
			require.InDelta(t, 1, value(b.box.cfg.Metrics.maintenance.AccountState.WithLabelValues("sim", string(want))), 0)

			b.age(first, time.Hour)
			require.NoError(t, other.work(second))
			require.NoError(t, b.work(first))
			require.Equal(t, 2, b.carrier.charges())
		})
	}
}

func TestUnreadableSuccessesPauseTheAccount(t *testing.T) {
	t.Parallel()
	b := setup(t, blind, func(c *Config) { c.PauseAfterUnreadable = 2 })
	b.carrier.will(reply{answer: unreadable()}, reply{charge: true}, reply{answer: unreadable()}, reply{answer: unreadable()})
	for range 4 {
		b.attempted()
	}
	_, id := b.accepted()
	b.age(id, time.Hour)
	requireSnooze(t, b.work(id))
	require.Equal(t, accountstate.Paused, b.intent(id).Hold)
	records, err := b.box.Accounts.UnreadableResponses(t.Context(), "sim", 10)
	require.NoError(t, err)
	require.Len(t, records, 3)
	require.LessOrEqual(t, len(records[0].Excerpt), carrier.MaxExcerpt)
	for range 2 {
		require.NoError(t, b.box.Accounts.Resume(t.Context(), "sim", "ops", "adapter fixed"))
	}
	require.NoError(t, b.work(id))
	require.Equal(t, 2, b.count(`SELECT count(*) FROM audit_log`))
}

func TestPausedAccountLooksUpButDoesNotBuy(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup)
	_, sold := b.accepted()
	_, unsold := b.accepted()
	b.carrier.will(reply{charge: true, answer: unknown}, reply{answer: unknown})
	b.workOn(sold, 1)
	b.workOn(unsold, 1)
	require.NoError(t, b.box.Accounts.Pause(t.Context(), "sim", "ops", "test"))
	b.workOn(sold, 8)
	b.workOn(unsold, 8)
	require.Equal(t, machine.Purchased, b.row(sold).State)
	require.Equal(t, machine.Pending, b.row(unsold).State)
	require.Equal(t, 2, b.carrier.callCount())
}

func TestOrderThatCausesAnAccountFault(t *testing.T) {
	t.Parallel()
	for name, othersSucceed := range map[string]bool{"IsRejectedOnceOthersSucceed": true, "WaitsIfNoOtherSucceeds": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, blind)
			_, id := b.accepted()
			for round := range 3 {
				if round > 0 && othersSucceed {
					_, other := b.accepted()
					b.age(other, time.Hour)
					require.NoError(t, b.work(other))
				} else {
					require.NoError(t, b.box.Accounts.Resume(t.Context(), "sim", "ops", "retry"))
				}
				b.exec(`UPDATE label_intents SET not_before = NULL`)
				b.carrier.will(reply{answer: carrier.Result{
					Outcome: carrier.NotBought, Code: "120121", AccountFault: carrier.BadCredentials, FaultMayBeOrder: true,
				}})
				if err := b.work(id); round < 2 || !othersSucceed {
					requireSnooze(t, err)
				}
			}
			want, faulty := machine.Pending, 1
			if othersSucceed {
				want, faulty = machine.Rejected, 0
			}
			require.Equal(t, want, b.row(id).State)
			require.Equal(t, faulty, b.count(`SELECT count(*) FROM carrier_accounts WHERE fault IS NOT NULL`))
		})
	}
}
