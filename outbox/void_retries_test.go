package outbox

import (
	"context"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/purchase"
	"waybill/outbox/void"
)

const voidFailures = `SELECT max(void_failures) FROM labels`

// failLastAttempt uses up the attempts of a requested void.
func (v *voiding) failLastAttempt(id uuid.UUID) {
	v.t.Helper()
	v.exec(`UPDATE labels SET void_failures = $2 WHERE label_id = $1`, id, void.Retries.Attempts-1)
	v.carrier.voidAnswers = append([]carrier.VoidResult{{State: carrier.VoidUnknown, Code: "timeout"}}, v.carrier.voidAnswers...)
	require.NoError(v.t, v.work(id))
}

// windowCarrier accepts voids for 30 days.
type windowCarrier struct {
	*fakeCarrier
}

func (windowCarrier) TrackingRules() carrier.TrackingRules { return carrier.TrackingRules{} }

func (windowCarrier) Track(context.Context, []carrier.ParcelRef) ([]carrier.Scan, error) {
	return nil, nil
}

func (windowCarrier) RefundTerms(string) carrier.RefundTerms {
	return carrier.RefundTerms{Window: 30 * 24 * time.Hour}
}

// overTheLimit is an adapter whose void needs more requests than the account's limit allows.
type overTheLimit struct {
	*fakeCarrier
}

func (overTheLimit) Void(ctx context.Context, _ carrier.VoidRequest) carrier.VoidResult {
	for range 100 {
		if carrier.AwaitRequest(ctx) != nil {
			return carrier.VoidResult{State: carrier.VoidUnknown}
		}
	}
	return carrier.VoidResult{State: carrier.Voided}
}

func TestVoidRetries(t *testing.T) {
	t.Parallel()
	unknown := carrier.VoidResult{State: carrier.VoidUnknown}

	t.Run("IgnoreDowntime", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.ask(was.ID)
		v.exec(`UPDATE labels SET void_requested_at = now() - interval '20 days'`)
		v.carrier.voidAnswers = []carrier.VoidResult{unknown}
		requireSnooze(t, v.work(was.ID))
		require.NoError(t, v.work(was.ID))
		require.Equal(t, void.Voided, v.now(was.ID).VoidState)
	})

	// Each attempt here is the first of its job.
	t.Run("SurviveTheLossOfTheirJob", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.ask(was.ID)
		v.exec(`UPDATE labels SET void_failures = $1`, void.Retries.Attempts-2)
		v.carrier.voidAnswers = []carrier.VoidResult{unknown, unknown}
		require.GreaterOrEqual(t, requireSnooze(t, v.work(was.ID)), 30*time.Minute)
		require.Equal(t, void.Requested, v.now(was.ID).VoidState)
		require.NoError(t, v.work(was.ID))
		require.Equal(t, void.InDoubt, v.now(was.ID).VoidState)
		require.Len(t, v.carrier.voids, 2)
	})

	t.Run("IgnoreThrottling", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.ask(was.ID)
		v.exec(`UPDATE labels SET void_failures = $1`, void.Retries.Attempts-1)
		v.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidUnknown, AccountFault: carrier.Throttled, RetryAfter: time.Minute}}
		requireRetry(t, v.work(was.ID))
		requireSnooze(t, v.work(was.ID))
		require.Len(t, v.carrier.voids, 1)
		require.Equal(t, void.Requested, v.now(was.ID).VoidState)
		require.Equal(t, void.Retries.Attempts-1, v.count(voidFailures))
	})

	t.Run("IgnoreTheRequestLimit", func(t *testing.T) {
		t.Parallel()
		b, accounts := setupLimited(t, keyed)
		b.nextSlot()
		label := b.buyWith()
		account := accounts["sim"]
		account.Carrier = overTheLimit{b.carrier}
		v := &voiding{testBundle: b, order: submission(), voider: b.box.NewVoider(map[string]purchase.Account{"sim": account})}
		v.ask(label.ID)
		for range 2 {
			b.nextSlot()
			requireRetry(t, v.work(label.ID))
		}
		require.Zero(t, v.count(voidFailures))
		require.Equal(t, []string{"unknown"}, v.events(label.IntentID), "the timeline does not grow")
	})

	t.Run("WaitLongerForAnAccountThatStaysAway", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.ask(was.ID)
		v.voider = v.box.NewVoider(nil)
		require.Equal(t, purchase.UnknownAccountWait, requireSnooze(t, v.work(was.ID)))
		v.exec(`UPDATE labels SET void_requested_at = now() - interval '4 days'`)
		require.Equal(t, 5*time.Minute, requireSnooze(t, v.work(was.ID)))
		require.Zero(t, v.count(voidFailures))
	})

	t.Run("EndWhenTheNumberMayBeAnothers", func(t *testing.T) {
		t.Parallel()
		v, unsent := setupVoiding(t)
		_, sent := v.bought()
		v.ask(unsent.ID)
		v.ask(sent.ID)
		v.carrier.voidAnswers = []carrier.VoidResult{unknown}
		requireSnooze(t, v.work(sent.ID))
		v.ageLabels()
		v.exec(`UPDATE labels SET void_requested_at = bought_at`)
		for id, want := range map[uuid.UUID]string{unsent.ID: void.Refused, sent.ID: void.InDoubt} {
			require.NoError(t, v.work(id))
			require.Equal(t, want, v.now(id).VoidState)
			require.Contains(t, v.now(id).VoidMessage, "too long after the purchase")
		}
		v.ask(sent.ID)
		require.NoError(t, v.work(sent.ID))
		require.Equal(t, void.Refused, v.now(sent.ID).VoidState)
		require.Len(t, v.carrier.voids, 1)
	})

	t.Run("NameAWindowThatHasPassed", func(t *testing.T) {
		t.Parallel()
		v, _ := setupVoiding(t)
		v.voider = v.box.NewVoider(map[string]purchase.Account{"sim": {Carrier: windowCarrier{v.carrier}, Timeout: v.box.cfg.Lease / 3}})
		for _, tt := range []struct {
			days   int
			result carrier.VoidResult
			want   string
		}{
			{29, carrier.VoidResult{State: carrier.VoidRefused, Message: "no"}, "no"},
			{31, carrier.VoidResult{State: carrier.VoidRefused, Message: "no"}, "the carrier's usual 30-day void window has passed: no"},
			{31, carrier.VoidResult{State: carrier.Voided}, ""},
		} {
			_, label := v.bought()
			v.exec(`UPDATE labels SET bought_at = now() - make_interval(days => $1)`, tt.days)
			v.carrier.voidAnswers = []carrier.VoidResult{tt.result}
			v.ask(label.ID)
			require.NoError(t, v.work(label.ID))
			require.Equal(t, []string{string(tt.result.State), tt.want}, []string{v.now(label.ID).VoidState, v.now(label.ID).VoidMessage})
		}
	})
}

func TestVoidThatTheCarrierNeverSawCanBeRequestedAgain(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]string{"not_offered": void.Requested, "in_transit": void.Refused} {
		v, label := setupVoiding(t)
		v.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidRefused, Code: code}}
		v.ask(label.ID)
		require.NoError(t, v.work(label.ID))
		require.Equal(t, []string{"refused"}, v.events(label.IntentID))
		require.Equal(t, want, v.ask(label.ID).VoidState)
	}
}
