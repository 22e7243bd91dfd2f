package outbox

import (
	"slices"
	"strings"
	"testing"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/void"
)

func unreadable() carrier.Result {
	return carrier.Result{
		Outcome: carrier.Unknown, Code: "bad_answer", Answered: true,
		Unreadable: &carrier.UnreadableResponse{Status: 200, Excerpt: "\x00" + strings.Repeat("é", carrier.MaxExcerpt)},
	}
}

func (b *testBundle) always(answer carrier.Result) {
	b.carrier.will(slices.Repeat([]reply{{answer: answer}}, 100)...)
}

func TestChargeableCallsAreCapped(t *testing.T) {
	t.Parallel()
	replaying := carrier.Capabilities{Key: &carrier.Key{ReplaysFailures: true}, Lookup: byLookup.Lookup}
	for name, tt := range map[string]struct {
		caps   carrier.Capabilities
		answer carrier.Result
		calls  int
	}{
		"Timeouts":              {byLookup, unknown, 3},
		"Unreadable":            {byLookup, unreadable(), 2},
		"UnreadableWithNewKeys": {replaying, unreadable(), 2},
		"UnreadableWithOneKey":  {keyed, unreadable(), 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, tt.caps)
			_, id := b.accepted()
			b.always(tt.answer)
			b.workOn(id, 40)
			if tt.answer.Unreadable != nil {
				require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
			} else {
				require.Equal(t, machine.Failed, b.row(id).State, "lookups have proved that nothing was sold")
			}
			require.Equal(t, tt.calls, b.carrier.callCount())
		})
	}
}

func TestUnusableLabelsAreVoided(t *testing.T) {
	t.Parallel()
	t.Run("OverPrice", func(t *testing.T) {
		t.Parallel()
		b := setup(t, canVoid(blind))
		s, id := b.accepted()
		label := *dearLabel()
		label.Document = carrier.Document{Format: carrier.PDF, Content: []byte("%PDF")}
		b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeOverPrice, Label: &label}})
		require.NoError(t, b.work(id))
		require.Contains(t, b.requireEnded(s, machine.EndOverPrice), "999.00 USD")
		stored := b.requireDiscarded(id, machine.EndOverPrice)

		b.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidRefused}}
		require.NoError(t, b.box.NewVoider(b.buyer.Accounts).Work(t.Context(), &river.Job[jobs.VoidLabel]{
			JobRow: &rivertype.JobRow{}, Args: jobs.VoidLabel{LabelID: stored.ID, Carrier: "sim"},
		}))
		open, _, err := b.box.AllDiscardedLabels(t.Context(), query.LabelFilter{VoidState: void.Refused}, query.Page{Limit: 5})
		require.NoError(t, err)
		require.EqualValues(t, 99900, open[0].CostCents)
		doc, _, err := b.box.Documents.Label(t.Context(), s.CallerID, stored.ID, 1)
		require.NoError(t, err)
		require.Equal(t, label.Document, doc)
		require.NoError(t, b.box.Maintenance.Gauge(t.Context()))
		require.InDelta(t, 1, value(b.box.cfg.Metrics.maintenance.Discarded), 0)
	})
	for why, spoil := range map[machine.EndReason]func(*carrier.Label){
		machine.EndOverPrice:     func(l *carrier.Label) { l.Cost.Cents = 1001 },
		machine.EndPaidButFailed: func(l *carrier.Label) { l.TrackingNo, l.Failure = "", "No house number." },
	} {
		t.Run("FoundByLookup/"+string(why), func(t *testing.T) {
			t.Parallel()
			b := setup(t, canVoid(byLookup))
			s := submission()
			s.Shipment.MaxCostCents = new(int64(1000))
			id := b.accept(s).IntentID
			b.carrier.will(reply{charge: true, answer: unknown})
			b.workOn(id, 1)
			spoil(&b.carrier.sold[referenceOf(s)][0])
			b.workOn(id, 5)
			b.requireDiscarded(id, why)
			b.requireEnded(s, why)
			require.Equal(t, 1, b.carrier.callCount())
		})
	}
}

func TestRepeatedRefusalEndsTheIntent(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup)
	s, id := b.accepted()
	b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.NotBought, AboutOrder: true, Message: "Try later."}})
	refuse := func(times int) {
		unclear := carrier.Result{Outcome: carrier.NotBought, AboutOrder: true, Message: "Invalid phone number."}
		b.carrier.will(slices.Repeat([]reply{{answer: unclear}}, times)...)
		for range times {
			b.exec(`UPDATE label_intents SET not_before = NULL, first_called_at = first_called_at - interval '30 seconds'`)
			_ = b.work(id)
		}
	}
	early, pass := b.inFlight()
	requireRetry(t, b.work(id))
	refuse(3)
	require.NoError(t, b.finish(early, pass))
	refuse(2)
	require.Equal(t, machine.Pending, b.row(id).State, "a sale that began before the refusal rules out no outage")

	b.attempted()
	refuse(2)
	require.Contains(t, b.requireEnded(s, machine.EndRefused), "Invalid phone number.")
}

func TestASaleDuringAPartialOutageRejectsNoOrder(t *testing.T) {
	t.Parallel()
	b := setup(t, carrier.Capabilities{Lookup: unhurried})
	for range 4 {
		_, other := b.accepted()
		b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.NotBought}})
		requireRetry(t, b.work(other))
	}
	s, id := b.accepted()
	refuse := func() {
		b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.NotBought, AboutOrder: true, Message: "No rates."}})
		b.exec(`UPDATE label_intents SET not_before = NULL, first_called_at = first_called_at - interval '30 seconds'`)
		_ = b.work(id)
	}
	refuse()
	b.attempted()
	refuse()
	refuse()
	require.Equal(t, machine.Pending, b.row(id).State)

	for range 5 {
		b.attempted()
	}
	refuse()
	refuse()
	b.requireEnded(s, machine.EndRefused)
}

func TestUnknownPriceAndTestModeAreShown(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	s, id := b.accepted()
	b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Bought, Label: &carrier.Label{
		ID: "L", TrackingNo: "T", Cost: carrier.Money{Currency: "USD"}, CostUnknown: true, Test: true,
	}}})
	require.NoError(t, b.work(id))
	body := string(b.accept(s).Body)
	require.Contains(t, body, `"cost_cents":null,"cost_unknown":true`)
	require.Contains(t, body, `"test":true`)
	b.exec(`DELETE FROM idempotency_keys`)
	require.Equal(t, body, string(b.accept(s).Body))
}
