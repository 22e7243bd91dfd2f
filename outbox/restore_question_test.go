package outbox

import (
	"errors"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/storage/lineage"
)

var (
	reprinting = carrier.Capabilities{Search: &carrier.Search{Reprints: true}}

	// askable has every way in which an account can show a label.
	askable = map[string]carrier.Capabilities{
		"Lookup": byLookup, "KeyAndLookup": both, "Search": reprinting,
		"LookupByKey": {Key: keyed.Key, Lookup: &carrier.Lookup{Lag: time.Second, ByKey: true}, Search: reprinting.Search},
	}
)

// restart records a restart that no witness has confirmed.
func (r *restoreRig) restart() {
	r.t.Helper()
	r.exec(`DELETE FROM unconfirmed_restart`)
	r.exec(`INSERT INTO unconfirmed_restart (started_at, lost_since) VALUES (clock_timestamp(), now() - interval '1 hour')`)
}

// questions counts the lookups and searches at all accounts.
func (r *restoreRig) questions() (n int) {
	for _, s := range r.sellers {
		n += s.finds
	}
	return n
}

func (r *restoreRig) lostReason() string {
	r.t.Helper()
	reason, err := recoveries(r.box).Question(r.t.Context())
	require.NoError(r.t, err)
	return reason
}

func TestACarrierRevealsARestoreThatNobodyHasNoticed(t *testing.T) {
	t.Parallel()
	for name, caps := range askable {
		for history, order := range map[string]func(r *restoreRig, s accept.Submission) accept.Submission{
			"Waiting": func(r *restoreRig, s accept.Submission) accept.Submission {
				r.submit(s)
				r.backUp()
				r.drain()
				return s
			},
			"Repeated": func(r *restoreRig, s accept.Submission) accept.Submission {
				r.backUp()
				r.order(s)
				return s
			},
			"BoughtAtItsAlternative": func(r *restoreRig, s accept.Submission) accept.Submission {
				s = version(s, 1, "b", "sim")
				r.backUp()
				r.refuse(s, 1)
				r.order(s)
				clear(r.ledger.refused)
				return s
			},
			"BoughtAtAnEarlierDefault": func(r *restoreRig, s accept.Submission) accept.Submission {
				r.backUp()
				r.order(version(s, 1, "sim"))
				return version(s, 1, "b")
			},
		} {
			t.Run(name+"/"+history, func(t *testing.T) {
				t.Parallel()
				r := setupRestore(t, map[string]carrier.Capabilities{"sim": caps})
				r.search()
				s := order(r, submission())
				r.putBack()
				r.restart()

				got := r.order(s)
				require.Equal(t, []any{machine.Purchased, "sim"}, []any{got.State, got.Carrier})
				r.requireLedger(1, "T1")
				require.Contains(t, lineage.RemedyFor(r.lostReason()).Command, "recovery begin --lost-since 2")
				_, err := recoveries(r.box).Status(t.Context())
				require.ErrorIs(t, err, recovery.ErrNone, "the operator still has to begin one")

				r.beginRecovery()
				r.drain()
				require.Empty(t, r.lostReason())
			})
		}
	}
}

func TestNothingIsBoughtBetweenAMatchAndItsReport(t *testing.T) {
	t.Parallel()
	r, lost := setupRestore(t, nil), submission()
	r.backUp()
	r.order(lost)
	r.putBack()
	r.restart()
	id := r.submit(lost)
	for r.count(`SELECT count(*) FROM recoveries`) == 0 {
		require.True(t, r.round())
	}
	r.exec(`UPDATE unconfirmed_restart SET ask_until = now()`)
	requireSnooze(t, r.work(r.submit(submission())))
	require.Len(t, r.ledger.labels, 1)

	// The report does not wait for a label that cannot be fetched.
	require.Equal(t, machine.Pending, r.intent(id).State)
	r.exec(`UPDATE recoveries SET began_at = began_at - interval '11 seconds'`)
	r.must(r.box.AdvanceRecovery(t.Context()))
	require.NotEmpty(t, r.lostReason())

	// The worker learns of the report only at its next check of the lineage.
	requireSnooze(t, r.work(r.submit(submission())))
	require.Len(t, r.ledger.labels, 1)
}

func TestAMatchThatCannotBePrintedNeedsReview(t *testing.T) {
	t.Parallel()
	r, s := setupRestore(t, map[string]carrier.Capabilities{"sim": {Search: &carrier.Search{Replace: true}}}), submission()
	r.search("sim")
	r.backUp()
	r.order(s)
	r.putBack()
	r.restart()
	require.Equal(t, machine.SettledByPerson, r.order(s).SettledBy)
	require.Equal(t, []string{"T1"}, r.ledger.live(), "it may be on a parcel")
	require.Len(t, r.ledger.labels, 1)
	require.NotEmpty(t, r.lostReason())
}

func TestALabelThatTheCarrierNoLongerPrintsIsAMatch(t *testing.T) {
	t.Parallel()
	r, s := setupRestore(t, map[string]carrier.Capabilities{"sim": askable["LookupByKey"]}), submission()
	r.search()
	r.backUp()
	r.order(s)
	r.putBack()
	r.restart()
	r.sellers["sim"].findErr = carrier.ErrInconclusive
	require.Equal(t, machine.SettledByPerson, r.order(s).SettledBy)
	require.Len(t, r.ledger.labels, 1)
	require.NotEmpty(t, r.lostReason())
}

func TestALabelWhoseRecipientCannotBeReadYetIsAMatch(t *testing.T) {
	t.Parallel()
	r := setupRestore(t, map[string]carrier.Capabilities{"sim": reprinting})
	r.search()
	id := r.loseWaiting()
	r.sellers["sim"].findErr = carrier.ErrRecipientUnknown
	requireSnooze(t, r.work(id))
	r.sellers["sim"].findErr = nil
	r.drain()
	r.requireLedger(1, "T1")
	require.Equal(t, machine.Purchased, r.intent(id).State)
}

func TestAfterAHarmlessRestartOrdersSell(t *testing.T) {
	t.Parallel()
	for name, caps := range askable {
		for response, err := range map[string]error{"Miss": nil, "Refusal": carrier.ErrSearchRefused, "Outage": errors.New("503")} {
			t.Run(name+"/"+response, func(t *testing.T) {
				t.Parallel()
				r := setupRestore(t, map[string]carrier.Capabilities{"sim": caps})
				r.search()
				r.sellers["sim"].findErr = err
				require.Equal(t, machine.Purchased, r.order(submission()).State)
				require.Zero(t, r.questions(), "in ordinary running")

				waiting := r.submit(submission())
				r.restart()
				require.Equal(t, machine.Purchased, r.order(submission()).State)
				require.Equal(t, machine.Purchased, r.intent(waiting).State)
				require.Equal(t, 4, r.questions(), "two orders ask two accounts once")
				restart, err := recoveries(r.box).Restart(t.Context())
				require.NoError(t, err)
				require.NotNil(t, restart)
				require.Empty(t, r.lostReason())
				require.Zero(t, r.count(`SELECT count(*) FROM recovery_checks`))
			})
		}
	}
}

// limit lets the named account take one request for each call of nextSlot, and none yet.
func (r *restoreRig) limit(name string) {
	accounts := map[string]purchase.Account{}
	for other, s := range r.sellers {
		accounts[other] = purchase.Account{Carrier: s, Timeout: time.Second}
	}
	accounts[name] = purchase.Account{Carrier: r.sellers[name], Timeout: time.Second, RequestsPerMinute: slowRate}
	r.use(accounts)
	r.checker = r.box.NewChecker(accounts)
	r.exec(`INSERT INTO carrier_request_slots VALUES ($1, now())`, name)
}

// loseWaiting returns an order that was waiting at the backup, has been bought since, and is waiting again.
func (r *restoreRig) loseWaiting() uuid.UUID {
	r.t.Helper()
	id := r.submit(submission())
	r.backUp()
	r.drain()
	r.putBack()
	r.restart()
	return id
}

func TestAQuestionWaitsForItsAccountsRequestLimit(t *testing.T) {
	t.Parallel()
	for name, order := range map[string]func(*restoreRig) uuid.UUID{
		"Lost": (*restoreRig).loseWaiting,
		"New": func(r *restoreRig) uuid.UUID {
			r.restart()
			return r.submit(submission())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := setupRestore(t, nil, frozen)
			id := order(r)
			r.limit("sim")
			for slots := 0; !r.intent(id).State.Final(); slots++ {
				require.Less(t, slots, 20)
				r.round()
				r.round()
				r.nextSlot()
			}
			r.requireLedger(1, "T1")
			require.Positive(t, r.sellers["sim"].finds)
		})
	}
}

func TestAnOrderDoesNotWaitForAnotherAccountsRequestLimit(t *testing.T) {
	t.Parallel()
	r := setupRestore(t, nil, frozen)
	r.restart()
	r.limit("b")
	require.NoError(t, r.work(r.submit(submission())))
	r.requireLedger(1, "T1")
	require.Equal(t, 1, r.questions())
}

func TestAnOrderAsksBeforeItEndsWithoutALabel(t *testing.T) {
	t.Parallel()
	cancel := func(r *restoreRig, id uuid.UUID) { r.cancel(id) }
	expire := func(r *restoreRig, id uuid.UUID) {
		r.exec(`UPDATE label_intents SET buy_by = now() WHERE intent_id = $1`, id)
	}
	for name, c := range map[string]struct {
		withdraw func(*restoreRig, uuid.UUID)
		state    machine.State
		live     []string
	}{"Cancelled": {cancel, machine.Rejected, nil}, "Expired": {expire, machine.Purchased, []string{"T1"}}} {
		t.Run(name+"/Lost", func(t *testing.T) {
			t.Parallel()
			r := setupRestore(t, nil)
			id := r.loseWaiting()
			c.withdraw(r, id)
			r.drain()
			require.NotEmpty(t, r.lostReason())
			r.beginRecovery()
			r.drain()
			require.Equal(t, c.state, r.intent(id).State)
			r.requireLedger(1, c.live...)
		})
		for account, change := range map[string]func(*restoreRig){
			"Healthy": func(*restoreRig) {},
			"Paused":  func(r *restoreRig) { r.pause("sim") },
			"Down":    func(r *restoreRig) { r.sellers["sim"].findErr = errors.New("503") },
			"Removed": func(r *restoreRig) {
				r.use(map[string]purchase.Account{"b": {Carrier: r.sellers["b"], Timeout: time.Second}})
			},
		} {
			t.Run(name+"/"+account, func(t *testing.T) {
				t.Parallel()
				r := setupRestore(t, nil)
				id := r.submit(submission())
				r.restart()
				change(r)
				c.withdraw(r, id)
				r.drain()
				require.Equal(t, machine.Rejected, r.intent(id).State)
				r.requireLedger(0)
			})
		}
	}
}

func TestAnOrderThatWasNotBoughtRepeatsItsFailedQuestion(t *testing.T) {
	t.Parallel()
	r := setupRestore(t, nil)
	id := r.loseWaiting()
	r.sellers["sim"].findErr, r.sellers["sim"].down = errors.New("503"), true
	for r.row(id).Calls == 0 {
		require.True(t, r.round())
	}
	r.sellers["sim"].findErr, r.sellers["sim"].down = nil, false
	r.drain()
	r.requireLedger(1, "T1")
	require.NotEmpty(t, r.lostReason())
}

func TestAThrottledQuestionIsRepeatedAFewTimes(t *testing.T) {
	t.Parallel()
	throttled := &carrier.AccountError{Fault: carrier.Throttled}
	t.Run("UntilItIsAnswered", func(t *testing.T) {
		t.Parallel()
		r := setupRestore(t, map[string]carrier.Capabilities{"sim": reprinting})
		r.search()
		r.loseWaiting()
		for r.sellers["sim"].findErr = throttled; r.sellers["sim"].finds < 2 && len(r.ledger.labels) == 1; {
			require.True(t, r.round())
		}
		r.sellers["sim"].findErr = nil
		r.drain()
		r.requireLedger(1, "T1")
	})
	t.Run("AndThenTheOrderSells", func(t *testing.T) {
		t.Parallel()
		r := setupRestore(t, map[string]carrier.Capabilities{"sim": reprinting})
		r.sellers["sim"].findErr = carrier.ErrSearchThrottled
		r.restart()
		require.Equal(t, machine.Purchased, r.order(submission()).State)
		require.Equal(t, 4, r.sellers["sim"].finds)
	})
}

func TestAnotherRecipientsLabelRevealsNothing(t *testing.T) {
	t.Parallel()
	r, s := setupRestore(t, map[string]carrier.Capabilities{"sim": reprinting}), submission()
	foreign := carrier.Label{ID: "F", TrackingNo: "F", Reference: referenceOf(s), ShipTo: &carrier.Address{Name: "Grace Hopper"}}
	r.ledger.labels = []*sale{{Label: foreign, account: "sim"}}
	r.restart()
	require.Equal(t, machine.Purchased, r.order(s).State)
	r.requireLedger(2, "F", "T2")
	require.Empty(t, r.lostReason())
}

func TestASandboxIsNoWitnessOfARealOrder(t *testing.T) {
	t.Parallel()
	for name, sandbox := range map[string]purchase.Account{"Apart": {Apart: []string{"b"}}, "Invents": {Invents: true}} {
		for history, lose := range map[string]func(*restoreRig){"Restart": (*restoreRig).restart, "Recovery": (*restoreRig).beginRecovery} {
			t.Run(name+"/"+history, func(t *testing.T) {
				t.Parallel()
				r, s, sandbox := setupRestore(t, map[string]carrier.Capabilities{"sim": reprinting}), version(submission(), 1, "b"), sandbox
				sandbox.Carrier, sandbox.Timeout = r.sellers["sim"], time.Second
				r.checker = r.box.NewChecker(map[string]purchase.Account{"sim": sandbox, "b": {Carrier: r.sellers["b"], Timeout: time.Second}})
				r.ledger.labels = []*sale{{Label: carrier.Label{ID: "TEST", TrackingNo: "TEST", Reference: referenceOf(s)}, account: "sim"}}
				r.backUp()
				lose(r)
				got := r.order(s)
				require.Equal(t, []any{machine.Purchased, "b"}, []any{got.State, got.Carrier})
				require.Zero(t, r.sellers["sim"].finds)
			})
		}
	}
}

func TestALateResponseToAQuestionRevealsNothing(t *testing.T) {
	t.Parallel()
	r := setupRestore(t, map[string]carrier.Capabilities{"b": blind})
	r.restart()
	id := r.submit(submission())
	// Another attempt takes the lease over and buys the label while the question is on its way.
	r.sellers["sim"].beforeFind = func() {
		r.expireLease(id)
		require.NoError(t, r.work(id))
	}
	r.drain()
	r.requireLedger(1, "T1")
	require.Equal(t, 2, r.questions())
	require.Zero(t, r.count(`SELECT count(*) FROM recoveries`))
}

func TestQuestionsEndAfterEnoughOrders(t *testing.T) {
	t.Parallel()
	r := setupRestore(t, nil)
	r.restart()
	asking := func(orders int) bool {
		for range orders {
			r.accept(submission())
		}
		r.must(r.box.AdvanceRecovery(t.Context()))
		return r.count(`SELECT count(*) FROM unconfirmed_restart WHERE ask_until > now()`) == 1
	}
	require.True(t, asking(199))
	require.False(t, asking(1))
	require.NoError(t, r.work(r.submit(submission())))
	require.Len(t, r.ledger.labels, 1)
}

func TestARecoveryAsksEveryAccount(t *testing.T) {
	t.Parallel()
	for name, caps := range askable {
		for _, declaredEarly := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				r, first := setupRestore(t, map[string]carrier.Capabilities{"sim": caps}), submission()
				r.search()
				r.backUp()
				r.order(version(first, 1, "sim"))
				r.restore()
				if declaredEarly {
					require.NoError(t, recoveries(r.box).DeclareRepeated(t.Context(), recovery.Repeated{AllCallers: true, Actor: "ops", Why: "a test"}))
				}
				got := r.order(version(first, 1, "b")) // The default account has changed.
				require.Equal(t, []any{machine.Purchased, "sim"}, []any{got.State, got.Carrier})
				r.requireLedger(1, "T1")

				r.sellers["sim"].findErr = carrier.ErrSearchRefused
				require.Equal(t, machine.Purchased, r.order(version(submission(), 1, "b")).State, "a new order")
				require.Empty(t, r.lostReason(), "the operator knows of the loss")
			})
		}
	}
}

func TestANewDatabaseAdoptsTheLostInstallationsName(t *testing.T) {
	t.Parallel()
	for _, lostName := range []query.Installation{"", "7K2M9Q"} {
		t.Run(string(lostName), func(t *testing.T) {
			t.Parallel()
			r, early, late := setupRestore(t, map[string]carrier.Capabilities{"sim": keyed}), submission(), version(submission(), 1, "b")
			r.exec(`UPDATE installation SET name = $1`, lostName)
			r.backUp()
			reference := r.order(early).Reference
			r.order(late)
			r.putBack()
			r.exec(`UPDATE installation SET name = 'A0A0A0', named_at = now() + interval '1 second'`)
			r.submit(early)
			begin := func(reference string) error {
				return recoveries(r.box).Begin(t.Context(), recovery.Restore{LostSince: r.savedAt, Actor: "ops", Why: "a test", Reference: reference})
			}
			require.ErrorIs(t, begin(""), recovery.ErrNeedsReference)
			require.ErrorIs(t, begin("T1"), recovery.ErrNotAReference)
			require.ErrorIs(t, begin("WBY8"+query.Installation("7K2M9Q").Reference(early.Parcel)[4:]), recovery.ErrNotAReference)

			require.NoError(t, begin(query.Installation("B0B0B0").Reference(early.Parcel)), "another installation's reference")
			require.NoError(t, begin(strings.ToLower(reference)), "its correction")
			require.ErrorIs(t, begin(reference), recovery.ErrOpen)
			require.Equal(t, machine.Purchased, r.order(early).State)
			require.Equal(t, machine.Purchased, r.order(late).State)
			r.requireLedger(2, "T1", "T2")
		})
	}
}

func TestABackupKeepsItsName(t *testing.T) {
	t.Parallel()
	r, s := setupRestore(t, nil), submission()
	r.order(s)
	begin := func(ago time.Duration, reference string) error {
		return recoveries(r.box).Begin(t.Context(), recovery.Restore{LostSince: time.Now().Add(-ago), Actor: "ops", Why: "a test", Reference: reference})
	}
	require.ErrorIs(t, begin(time.Hour, query.Installation("").Reference(s.Parcel)), recovery.ErrOtherName)
	require.NoError(t, begin(time.Hour, referenceOf(s)))

	r.exec(`UPDATE installation SET named_at = now(), adopted = false`)
	require.ErrorIs(t, begin(2*time.Hour, ""), recovery.ErrNeedsReference, "it could be a replacement that has bought a label")
	require.ErrorIs(t, begin(2*time.Hour, referenceOf(s)), recovery.ErrNeedsReference, "that label may be the newest in the carrier's portal")
	require.NoError(t, begin(0, ""))
}
