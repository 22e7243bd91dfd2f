package outbox

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/search"
	"waybill/outbox/settle"
	"waybill/outbox/void"
	"waybill/test/testdb"
)

// searchable is a blind carrier with a search. It fails the test if it sells a label while the parcel
// has a live one.
type searchable struct {
	*fakeCarrier

	cancelled []carrier.Label
	onSearch  func()
	searchErr error
}

func (c *searchable) Search(_ context.Context, q carrier.Query) ([]carrier.Label, error) {
	if c.onSearch != nil {
		c.onSearch()
	}
	if c.findErr != nil || c.hidden {
		return nil, c.findErr
	}
	var found []carrier.Label
	for _, l := range append(c.cancelled, c.sold[q.Reference]...) {
		l.Cost, l.CostUnknown, l.Service = carrier.Money{Currency: "USD"}, true, ""
		if !c.caps.Search.Reprints {
			l.Document = carrier.Document{}
		}
		found = append(found, l)
	}
	return found, c.searchErr
}

// Void keeps a cancelled label in the search's results, and shows it as live, like a lagging index.
func (c *searchable) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	result := c.fakeCarrier.Void(ctx, r)
	for reference, labels := range c.sold {
		if result.State == carrier.Voided && len(labels) == 1 && labels[0].ID == r.LabelID {
			c.cancelled = append(c.cancelled, labels[0])
			c.byKey[r.LabelID] = labels[0] // The next label gets another number.
			delete(c.sold, reference)
		}
	}
	return result
}

// searchBundle has one intent, whose first purchase call has ended as the test asked.
type searchBundle struct {
	*testBundle

	carrier  *searchable
	searcher *search.Searcher
	voider   *void.Voider
	order    accept.Submission
	id       uuid.UUID
}

func soldButLost() reply {
	return reply{charge: true, answer: carrier.Result{Outcome: carrier.Unknown}}
}
func neverSold() reply { return reply{answer: carrier.Result{Outcome: carrier.Unknown}} }

func setupSearch(t *testing.T, caps carrier.Search, replies ...reply) *searchBundle {
	t.Helper()
	b := &searchBundle{testBundle: setup(t, carrier.Capabilities{Void: true, Search: &caps})}
	b.carrier = &searchable{fakeCarrier: b.testBundle.carrier}
	accounts := map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: 20 * time.Second}}
	b.use(accounts)
	b.searcher, b.voider = b.box.NewSearcher(accounts), b.box.NewVoider(accounts)
	b.exec(`INSERT INTO callers (caller_id) VALUES ('fulfilment')`)
	b.exec(`
		INSERT INTO webhook_endpoints (endpoint_id, caller_id, url, types, secret)
		VALUES (gen_random_uuid(), 'fulfilment', 'http://127.0.0.1/', '{}', repeat('s', 32)::bytea)`)
	b.carrier.will(replies...)
	b.order, b.id = b.accepted()
	if len(replies) > 0 {
		require.NoError(t, b.work(b.id))
	}
	return b
}

func (b *searchBundle) runSearch() {
	b.t.Helper()
	job := &river.Job[jobs.SearchLabel]{JobRow: &rivertype.JobRow{}, Args: jobs.SearchLabel{IntentID: b.id, Carrier: "sim"}}
	require.NoError(b.t, b.searcher.Work(b.t.Context(), job))
}

// step moves the clock to the search's next step and runs it.
func (b *searchBundle) step() query.Intent {
	b.t.Helper()
	b.exec(`DELETE FROM river_job`)
	b.exec(`UPDATE intent_searches SET began_at = began_at - (next_at - now()), next_at = now() WHERE next_at > now()`)
	b.runSearch()
	return b.intent()
}

func (b *searchBundle) intent() query.Intent {
	b.t.Helper()
	intent, err := b.box.AnyIntent(b.t.Context(), b.id)
	require.NoError(b.t, err)
	return intent
}

func (b *searchBundle) discarded() []query.Label {
	b.t.Helper()
	labels, _, err := b.box.AllDiscardedLabels(b.t.Context(), query.LabelFilter{}, query.Page{Limit: 10})
	require.NoError(b.t, err)
	return labels
}

// voidLatest sends the void of the label that was discarded last.
func (b *searchBundle) voidLatest() error {
	b.t.Helper()
	id := testdb.Value[uuid.UUID](b.t, b.db, `SELECT label_id FROM labels WHERE void_state = 'requested'`)
	return b.voider.Work(b.t.Context(), &river.Job[jobs.VoidLabel]{JobRow: &rivertype.JobRow{Attempt: 1}, Args: jobs.VoidLabel{LabelID: id, Carrier: "sim"}})
}

func (b *searchBundle) events() []string {
	b.t.Helper()
	return testdb.Value[[]string](b.t, b.db, `SELECT ARRAY(SELECT type FROM webhook_deliveries ORDER BY event_id)`)
}

func (b *searchBundle) verdict(v settle.Verdict, attempts int) error {
	return settleWithoutKey(b.t.Context(), b.box, settle.Settlement{IntentID: b.id, Verdict: v, Attempts: attempts, Actor: "ops", Why: "checked"})
}

func TestSearchDeliversTheOriginalLabel(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Reprints: true}, soldButLost())
	require.Equal(t, machine.SettledByLookup, b.intent().SettledBy)
	require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job WHERE kind = 'search_label'`))
	require.Zero(t, b.count(`SELECT count(*) FROM river_job WHERE kind = 'buy_label'`))

	intent := b.step()
	require.Equal(t, machine.Purchased, intent.State)
	require.Nil(t, intent.NextSearch)
	label, err := b.box.AnyLabel(t.Context(), intent.LabelID)
	require.NoError(t, err)
	require.True(t, label.CostUnknown)
	require.Equal(t, "ground", label.Service)
	doc, _, err := b.box.Documents.Label(t.Context(), b.order.CallerID, label.ID, 1)
	require.NoError(t, err)
	require.Equal(t, "%PDF for "+intent.Reference, string(doc.Content))
	require.Equal(t, 1, b.carrier.callCount())
	require.Equal(t, []string{"intent.purchased"}, b.events(), "nobody was asked to review it")
}

func TestSearchBeginsAfterACrash(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Reprints: true})
	c := b.claim(b.id)
	b.carrier.Buy(t.Context(), carrier.Purchase{Reference: c.Order.Reference, Shipment: b.order.Shipment})
	b.expireLease(b.id)
	require.NoError(t, b.work(b.id))
	require.NoError(t, b.work(b.id), "a repeated job changes nothing")
	require.Equal(t, machine.Purchased, b.step().State)
	require.Equal(t, 1, b.carrier.callCount())
}

func TestSearchMissesNeverAllowAPurchase(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]error{
		"Missed":     nil,
		"Failed":     errors.New("503"),
		"Unlicensed": &carrier.AccountError{Fault: carrier.BadCredentials},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupSearch(t, carrier.Search{Replace: true}, soldButLost())
			b.carrier.hidden, b.carrier.findErr = true, fail
			var settlers []machine.Settler
			for intent := b.intent(); intent.NextSearch != nil && len(settlers) < 20; {
				intent = b.step()
				require.NoError(t, b.work(b.id))
				settlers = append(settlers, intent.SettledBy)
			}
			require.Len(t, settlers, 10)
			require.Equal(t, []machine.Settler{machine.SettledByLookup, machine.SettledByLookup, machine.SettledByLookup, machine.SettledByPerson}, settlers[:4])
			require.Equal(t, "searches_spent", b.intent().LastReason)
			require.Equal(t, 10, b.count(`SELECT count(*) FROM carrier_calls WHERE kind = 'find'`))
			require.Equal(t, 1, b.carrier.callCount())
			require.Equal(t, 1, b.row(b.id).OpenCalls)
			require.Equal(t, []string{"intent.in_doubt"}, b.events())
			require.Zero(t, b.count(`SELECT count(*) FROM carrier_accounts WHERE fault IS NOT NULL OR throttled_until IS NOT NULL`))
		})
	}
}

func TestSearchGoesOnDuringManualReview(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Reprints: true}, soldButLost())
	b.carrier.hidden = true
	for range 5 {
		b.step()
	}
	b.carrier.hidden = false
	require.Equal(t, machine.Purchased, b.step().State)
	require.Equal(t, []string{"intent.in_doubt", "intent.purchased"}, b.events())
}

func TestSearchKeepsToItsSchedule(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{}, neverSold())
	for range 6 {
		b.step()
	}
	b.exec(`DELETE FROM river_job`)
	b.exec(`UPDATE idempotency_keys SET created_at = created_at - interval '1 hour'`)
	b.runSearch()
	require.Equal(t, 6, b.count(`SELECT count(*) FROM carrier_calls WHERE kind = 'find'`), "an early job does nothing")
	jobs := func() int {
		_, err := requeueOrphans(t.Context(), b.box)
		require.NoError(t, errors.Join(err, b.box.EnqueueSearches(t.Context())))
		return b.count(`SELECT count(*) FROM river_job`)
	}
	require.Zero(t, jobs(), "a waiting search has no job")
	b.exec(`UPDATE intent_searches SET next_at = now()`)
	require.Equal(t, 1, jobs())
	require.Equal(t, 1, jobs())
}

func TestOperatorSettlesDuringASearch(t *testing.T) {
	t.Parallel()
	t.Run("BeforeReviewIsRequested", func(t *testing.T) {
		t.Parallel()
		b := setupSearch(t, carrier.Search{Reprints: true}, neverSold())
		intent := b.step()
		require.True(t, intent.Settleable)
		require.NoError(t, b.verdict(settle.TryAgain, intent.Attempts), "a miss does not outdate the verdict")
		require.NoError(t, b.work(b.id))
		require.Equal(t, machine.Purchased, b.step().State)
		require.Zero(t, b.count(`SELECT count(*) FROM intent_searches WHERE next_at IS NOT NULL`))
	})
	t.Run("AMatchOutdatesTheVerdict", func(t *testing.T) {
		t.Parallel()
		b := setupSearch(t, carrier.Search{}, soldButLost())
		seen := b.intent().Attempts
		b.step()
		require.ErrorIs(t, b.verdict(settle.TryAgain, seen), settle.ErrNotSettleable)
	})
	t.Run("AMatchAfterGivingUpIsLogged", func(t *testing.T) {
		t.Parallel()
		b := setupSearch(t, carrier.Search{Reprints: true}, soldButLost())
		core, logs := observer.New(zap.WarnLevel)
		logging := setupOn(t, b.db, b.testBundle.carrier, func(c *Config) { c.Logger = zap.New(core) })
		b.searcher = logging.box.NewSearcher(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: time.Minute}})
		b.carrier.onSearch = func() { require.NoError(t, b.verdict(settle.GiveUp, 0)) }
		require.Equal(t, machine.Failed, b.step().State)
		require.Equal(t, 1, logs.FilterMessageSnippet("found a label after").Len())
		require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls WHERE reason = 'too_late' AND tracking_no <> ''`))
	})
	t.Run("AMatchStopsTheRetry", func(t *testing.T) {
		t.Parallel()
		b := setupSearch(t, carrier.Search{Reprints: true}, soldButLost())
		b.carrier.onSearch = func() { require.NoError(t, b.verdict(settle.TryAgain, 0)) }
		b.step()
		require.NoError(t, b.work(b.id))
		require.Equal(t, machine.SettledByPerson, b.intent().SettledBy)
		require.Equal(t, 1, b.carrier.callCount())
	})
}

func TestSearchReplacesOnlyAfterAConfirmedVoid(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Replace: true}, soldButLost())
	b.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidUnknown}}
	b.step()
	first := b.discarded()[0]
	require.Equal(t, machine.EndReason("response_lost"), first.Discarded)
	require.ErrorIs(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
		IntentID: b.id, Verdict: settle.Bought, Account: "SIM-1", Label: &b.carrier.sold[b.intent().Reference][0], Actor: "ops", Why: "portal",
	}), settle.ErrLabelKnown)

	require.Error(t, b.voidLatest())
	require.Equal(t, machine.InDoubt, b.step().State)
	require.NoError(t, b.work(b.id))
	require.Equal(t, 1, b.carrier.callCount())

	require.NoError(t, b.voidLatest())
	require.Equal(t, machine.Pending, b.step().State)
	require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job WHERE kind = 'buy_label'`))
	require.NoError(t, b.work(b.id))
	label, err := b.box.AnyLabel(t.Context(), b.intent().LabelID)
	require.NoError(t, err)
	require.NotEqual(t, first.TrackingNo, label.TrackingNo)
	require.Equal(t, void.Voided, b.discarded()[0].VoidState)
	require.Equal(t, []string{"intent.purchased"}, b.events(), "the caller never had the first label")
	listed, _, err := b.box.Labels(t.Context(), b.order.CallerID, query.LabelFilter{OrderID: b.order.Parcel.OrderID}, query.Page{Limit: 10})
	require.NoError(t, err)
	require.Equal(t, []query.Label{label}, listed)
}

func TestSearchReplacesALimitedNumberOfTimes(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Replace: true}, soldButLost(), soldButLost(), soldButLost())
	for range 2 {
		b.step()
		require.NoError(t, b.voidLatest())
		require.Equal(t, machine.Pending, b.step().State)
		require.NoError(t, b.work(b.id))
	}
	intent := b.step()
	require.Equal(t, machine.SettledByPerson, intent.SettledBy)
	require.Equal(t, "search_found_label", intent.LastReason)
	require.Len(t, b.discarded(), 2)
}

func TestSearchLeavesAMatchForReview(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		caps    carrier.Search
		arrange func(*searchBundle)
		reason  string
	}{
		"NoReplacements": {arrange: func(*searchBundle) {}, reason: "search_found_label"},
		"Scanned": {carrier.Search{Replace: true}, func(b *searchBundle) {
			b.carrier.searchErr = fmt.Errorf("scanned: %w", carrier.ErrInconclusive)
		}, "search_found_label"},
		"Restored": {carrier.Search{Replace: true}, func(b *searchBundle) {
			require.NoError(b.t, recoveries(b.box).Begin(b.t.Context(), recovery.Restore{LostSince: time.Now(), Actor: "ops", Why: "restored"}))
			require.NoError(b.t, b.work(b.id))
		}, "search_found_label"},
		"Several": {carrier.Search{Reprints: true}, func(b *searchBundle) {
			b.carrier.cancelled = []carrier.Label{{ID: "other", TrackingNo: "other", Reference: b.intent().Reference}}
		}, "lookup_found_several"},
		"AnotherShipment": {carrier.Search{Replace: true}, func(b *searchBundle) {
			b.carrier.sold[b.intent().Reference][0].WeightG = 1
		}, "lookup_found_another_shipment"},
		"AnotherIntentsLabel": {carrier.Search{Replace: true}, func(b *searchBundle) {
			b.attempted()
			b.exec(`UPDATE labels SET tracking_no = $1`, b.carrier.sold[b.intent().Reference][0].TrackingNo)
		}, "lookup_found_another_shipment"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupSearch(t, tt.caps, soldButLost())
			tt.arrange(b)
			intent := b.step()
			require.Equal(t, machine.SettledByPerson, intent.SettledBy)
			require.Equal(t, tt.reason, intent.LastReason)
			require.Nil(t, intent.NextSearch)
			require.Empty(t, b.discarded())
			require.Contains(t, b.events(), "intent.in_doubt")
			require.Positive(t, b.count(`SELECT count(*) FROM carrier_calls WHERE intent_id = $1 AND outcome = 'found' AND tracking_no <> ''`, b.id))
		})
	}
}

func TestSearchBuysNothingAfterARefusedVoid(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Replace: true}, soldButLost())
	b.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidRefused}}
	b.step()
	require.NoError(t, b.voidLatest())
	intent := b.step()
	require.Equal(t, machine.SettledByPerson, intent.SettledBy)
	require.Equal(t, "lost_label_not_cancelled", intent.LastReason)
	require.NoError(t, b.verdict(settle.GiveUp, intent.Attempts))
	require.Equal(t, void.Refused, b.discarded()[0].VoidState)
}

func TestLabelThatWasNotCancelledCanBeSettledAsBought(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Replace: true}, soldButLost())
	b.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidRefused, Code: "not_cancelled"}}
	b.step()
	require.NoError(t, b.voidLatest())
	b.step()
	lost, sold := b.discarded()[0], b.carrier.sold[b.intent().Reference][0]
	sold.Document = carrier.Document{}
	settled, err := b.box.Settlements.Settle(t.Context(), settle.Key{}, settle.Settlement{
		IntentID: b.id, Verdict: settle.Bought, Account: "SIM-1", Label: &sold, Actor: "ops", Why: "it has shipped",
	}, nil)
	require.NoError(t, err)
	require.Equal(t, []uuid.UUID{lost.ID, lost.ID}, []uuid.UUID{settled.LabelID, b.intent().LabelID})
	require.Empty(t, b.discarded())
	require.Equal(t, 1, b.count(`
		SELECT count(*) FROM labels
		WHERE lost_no = 0 AND void_state = 'none' AND void_code = '' AND cost_cents = 600 AND NOT cost_unknown`))
	require.Equal(t, []string{"intent.in_doubt", "intent.purchased"}, b.events())
}

func TestCancellingVoidsAMatchInManualReview(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{}, soldButLost())
	require.Nil(t, b.step().NextSearch)
	_, err := b.box.Cancel(t.Context(), b.order.CallerID, b.id, "")
	require.NoError(t, err)
	require.Equal(t, machine.EndCancelled, b.step().End)
	require.Equal(t, void.Requested, b.discarded()[0].VoidState)
}

func TestSearchVoidsTheLabelOfACancelledOrder(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{}, soldButLost())
	_, err := b.box.Cancel(t.Context(), b.order.CallerID, b.id, "")
	require.NoError(t, err)
	intent := b.step()
	require.Equal(t, machine.EndCancelled, intent.End)
	require.Equal(t, intent.DiscardedLabelID, b.discarded()[0].ID)
	require.Equal(t, void.Requested, b.discarded()[0].VoidState)
}

func TestNoReplacementAfterTheDeadline(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Replace: true}, soldButLost())
	b.exec(`UPDATE label_intents SET buy_by = now()`)
	b.step()
	require.NoError(t, b.voidLatest())
	b.step()
	require.NoError(t, b.work(b.id))
	require.Equal(t, machine.EndExpired, b.intent().End)
	require.Equal(t, 1, b.carrier.callCount())
}

func TestSearchOfARemovedAccountWaitsForIt(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Reprints: true}, soldButLost())
	b.exec(`UPDATE intent_searches SET began_at = began_at - interval '4 days', next_at = next_at - interval '4 days'`)
	job := &river.Job[jobs.SearchLabel]{JobRow: &rivertype.JobRow{}, Args: jobs.SearchLabel{IntentID: b.id, Carrier: "sim"}}
	requireSnooze(t, b.box.NewSearcher(nil).Work(t.Context(), job))
	require.Equal(t, machine.SettledByLookup, b.intent().SettledBy)
	require.True(t, b.intent().Settleable)
	require.Equal(t, machine.Purchased, b.step().State)
}

func TestAThrottledSearchDoesNotCount(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Replace: true}, soldButLost())
	b.carrier.findErr = &carrier.AccountError{Fault: carrier.Throttled, RetryAfter: time.Hour}
	requireSnooze(t, b.searcher.Work(t.Context(), &river.Job[jobs.SearchLabel]{JobRow: &rivertype.JobRow{}, Args: jobs.SearchLabel{IntentID: b.id, Carrier: "sim"}}))
	require.Zero(t, b.count(`SELECT steps FROM intent_searches`))
	require.Equal(t, 1, b.row(b.id).OpenCalls)
	require.Zero(t, b.count(`SELECT count(*) FROM carrier_accounts WHERE throttled_until IS NOT NULL`))
}

func TestDowntimeUsesUpNoSearch(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Reprints: true}, neverSold())
	b.step()
	b.exec(`UPDATE intent_searches SET began_at = began_at - interval '4 days', next_at = next_at - interval '4 days'`)
	require.Equal(t, machine.SettledByLookup, b.step().SettledBy)
	for range 8 {
		require.NotNil(t, b.intent().NextSearch)
		b.step()
	}
	require.Equal(t, "searches_spent", b.intent().LastReason)
	require.Equal(t, 10, b.count(`SELECT count(*) FROM carrier_calls WHERE kind = 'find' AND outcome = 'none'`))
}

func TestProgramWithoutASearcherRequestsReviewAtOnce(t *testing.T) {
	t.Parallel()
	b := setup(t, carrier.Capabilities{Search: &carrier.Search{Reprints: true}})
	b.carrier.will(soldButLost())
	id := b.attempted()
	require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
}
