package webhook

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"waybill/outbox/jobs"
	"waybill/outbox/revise"
	"waybill/test/rig"
)

// TestSend: what a receiver gets, to the byte.
func TestSend(t *testing.T) {
	t.Parallel()

	t.Run("APurchase", func(t *testing.T) {
		t.Parallel()
		w, r := newWorld(t), newReceiver(t)
		id, secret := w.endpoint(r.url)
		i := w.buy()
		w.ring(id)
		require.Len(t, r.all(), 1)
		got := r.all()[0]
		require.NoError(t, got.verify(secret))
		require.Equal(t, "application/json", got.header.Get("Content-Type"))
		require.Equal(t, byte(7), uuid.MustParse(got.id())[6]>>4, "the UUID's version")
		require.Equal(t, fmt.Sprintf(
			`{"type":"intent.purchased","timestamp":%q,"data":{"intent_id":%q,"order_id":1,"parcel_no":1,"label_version":1,`+
				`"carrier":"sim","label_id":%q,"service":"ground","tracking_no":%q,"cost_cents":612,"currency":"USD","revision":1}}`,
			timestamp(t, got), i.ID, i.LabelID, "TRK"+i.Reference), string(got.body), "no more than this: no name, no address, no key")
		w.ring(id)
		require.Len(t, r.all(), 1, "what was delivered is not sent again")
	})

	t.Run("AVoidWithTheRevisionThatFollowsIt", func(t *testing.T) {
		t.Parallel()
		w, r := newWorld(t), newReceiver(t)
		i := w.buy()
		id, secret := w.endpoint(r.url)
		_, err := w.box.Revisions.Revise(t.Context(), "fulfilment", i.LabelID, revise.Change{Void: true}, nil)
		require.NoError(t, err)
		require.NoError(t, w.voider.Work(t.Context(), job(jobs.VoidLabel{LabelID: i.LabelID, Carrier: "sim"})))
		w.ring(id)
		require.Len(t, r.all(), 1, "an endpoint hears of nothing that was before it")
		require.NoError(t, r.all()[0].verify(secret))
		var e Event
		require.NoError(t, json.Unmarshal(r.all()[0].body, &e))
		require.Equal(t, "label.voided", e.Type)
		require.EqualValues(t, 3, *e.Data.Revision)
	})

	t.Run("SignedWithBothSecretsWhileTheyChange", func(t *testing.T) {
		t.Parallel()
		w, r := newWorld(t), newReceiver(t)
		id, first := w.endpoint(r.url)
		second, err := w.endpoints.Rotate(t.Context(), id)
		require.NoError(t, err)
		w.buy()
		w.ring(id)
		require.NoError(t, r.all()[0].verify(first))
		require.NoError(t, r.all()[0].verify(second))
		w.exec(`UPDATE webhook_endpoints SET old_secret_until = now()`)
		w.buy()
		w.ring(id)
		require.Error(t, r.all()[1].verify(first))
		require.NoError(t, r.all()[1].verify(second))
	})
}

func timestamp(t *testing.T, h heard) string {
	t.Helper()
	var e Event
	require.NoError(t, json.Unmarshal(h.body, &e))
	require.WithinDuration(t, time.Now(), e.Timestamp, time.Minute)
	return e.Timestamp.Format(time.RFC3339Nano)
}

// TestSendAgain: whatever is no 2xx is tried again later, with the same id and the same body.
func TestSendAgain(t *testing.T) {
	t.Parallel()

	for name, answer := range map[string]func(http.ResponseWriter, *http.Request){
		"Error":    status(http.StatusInternalServerError),
		"Redirect": status(http.StatusTemporaryRedirect, "Location", "/elsewhere"),
		"HangsUp":  func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	} {
		t.Run("After"+name, func(t *testing.T) {
			t.Parallel()
			w, r := newWorld(t), newReceiver(t)
			r.will(answer)
			id, secret := w.endpoint(r.url)
			w.buy()
			for range 3 {
				w.ring(id)
			}
			require.Len(t, r.all(), 1)
			w.later()
			w.ring(id)
			r.will(nil)
			w.later()
			w.ring(id)
			all := r.all()
			require.Len(t, all, 3)
			for _, h := range all {
				require.NoError(t, h.verify(secret))
				require.Equal(t, all[0].id(), h.id())
				require.Equal(t, string(all[0].body), string(h.body))
			}
			log, err := w.endpoints.Log(t.Context(), id, false, 10)
			require.NoError(t, err)
			require.Len(t, log, 1)
			require.Equal(t, "delivered", log[0].State)
			require.Len(t, log[0].Tries, 3)
			require.True(t, log[0].Tries[2].Delivered())
			require.Zero(t, w.count(`SELECT failures FROM webhook_endpoints`), "it is well again")
		})
	}

	t.Run("WithTheSameBodyThoughItsLabelIsBoughtMeanwhile", func(t *testing.T) {
		t.Parallel()
		w, r := newWorld(t), newReceiver(t)
		i := w.buy()
		id, _ := w.endpoint(r.url)
		w.exec(`
			INSERT INTO webhook_deliveries (event_id, endpoint_id, type, intent_id)
			VALUES (gen_random_uuid(), $1, 'intent.in_doubt', $2)`, id, i.ID) // before a person settled it
		w.ring(id)
		require.Len(t, r.all(), 1)
		require.Contains(t, string(r.all()[0].body), i.ID.String())
		require.NotContains(t, string(r.all()[0].body), "label_id")
	})

	t.Run("WhenItIsNotWrittenDownWhatBecameOfIt", func(t *testing.T) {
		t.Parallel()
		w, r := newWorld(t), newReceiver(t)
		id, _ := w.endpoint(r.url)
		w.buy()
		due, err := w.sender.take(t.Context(), id, wanted{places: [lanes]int{newEvents: 1}}) // and dies
		require.NoError(t, err)
		require.Len(t, due, 1)
		w.ring(id)
		require.Empty(t, r.all(), "it is left to whoever has taken it")
		w.later()
		w.ring(id)
		require.Equal(t, due[0].eventID.String(), r.all()[0].id())
	})

	t.Run("NotBeforeItIsAskedTo", func(t *testing.T) {
		t.Parallel()
		w, r := newWorld(t), newReceiver(t)
		r.will(status(http.StatusServiceUnavailable, "Retry-After", "7200"))
		id, _ := w.endpoint(r.url)
		w.buy()
		w.ring(id)
		const rests = `SELECT count(*) FROM webhook_endpoints WHERE rests_until > now() + interval '119 minutes'`
		require.Equal(t, 1, w.count(rests))
		require.Equal(t, 1, w.count(`SELECT count(*) FROM webhook_deliveries WHERE next_at > now() + interval '119 minutes'`))
		w.buy()
		w.ring(id)
		require.Len(t, r.all(), 1, "others wait too")
	})

	t.Run("NeverOnceItIsGone", func(t *testing.T) {
		t.Parallel()
		w, r := newWorld(t), newReceiver(t)
		r.will(status(http.StatusGone))
		id, _ := w.endpoint(r.url)
		w.buy()
		w.ring(id)
		w.later()
		w.buy()
		w.ring(id)
		require.Len(t, r.all(), 1)
		require.Equal(t, 1, w.count(`SELECT count(*) FROM webhook_endpoints WHERE disabled_at IS NOT NULL`))
		require.Equal(t, 1, w.count(`SELECT count(*) FROM webhook_deliveries`), "it hears of nothing more")
		r.will(nil)
		require.NoError(t, w.endpoints.Enable(t.Context(), id))
		w.later()
		w.ring(id)
		require.Len(t, r.all(), 2, "gone by mistake")
	})
}

// TestABacklog: what has gathered is sent in several rounds, each event once, however many send.
func TestABacklog(t *testing.T) {
	t.Parallel()
	events := 3*atOnce + 1
	w, r := newWorld(t), newReceiver(t)
	id, _ := w.endpoint(r.url)
	w.exec(`
		INSERT INTO webhook_deliveries (event_id, endpoint_id, type)
		SELECT gen_random_uuid(), $1, 'test' FROM generate_series(1, $2)`, id, events)
	r.will(status(http.StatusInternalServerError))
	w.ring(id)
	require.Len(t, r.all(), atOnce)
	w.later()
	w.ring(id)
	require.Len(t, r.all(), atOnce+2, "a new event and a retry find out whether it is back")
	r.will(nil)
	w.later()
	other := w.newSender(zap.NewNop(), loopback...)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = other.Work(t.Context(), job(jobs.SendEvents{EndpointID: id}))
	}()
	w.ring(id)
	<-done
	require.Len(t, r.all(), atOnce+2+events)
	require.Equal(t, events, w.count(`SELECT count(*) FROM webhook_deliveries WHERE state = 'delivered'`))
}

// hanging is an endpoint whose first request stays open until release is called.
func (w *world) hanging() (id uuid.UUID, r *receiver, release func()) {
	r = newReceiver(w.t)
	hangs, goOn := make(chan struct{}), make(chan struct{})
	r.will(func(_ http.ResponseWriter, req *http.Request) {
		r.will(nil)
		close(hangs)
		select {
		case <-goOn:
		case <-req.Context().Done(): // The test has failed.
		}
	})
	id, _ = w.endpoint(r.url)
	w.buy()
	var working sync.WaitGroup
	working.Go(func() { _ = w.sender.Work(w.t.Context(), job(jobs.SendEvents{EndpointID: id})) })
	<-hangs
	return id, r, func() {
		close(goOn)
		working.Wait()
	}
}

func TestAnEventThatHangsHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	w, other := newWorld(t), newReceiver(t)
	otherID, _ := w.endpoint(other.url)
	id, r, release := w.hanging()
	w.queue(id, 100)
	w.ring(id)
	w.ring(otherID)
	require.Len(t, other.all(), 1)
	rig.Drain(t, "the other events", func() int { return w.count(countDue) - 1 })
	require.Equal(t, 1, w.count(countDue+` AND failures = 0`), "the first request is still open")
	release()
	require.Len(t, r.all(), 101)
	require.Zero(t, w.count(countDue))
}

func TestAStoppingWorkerRecordsItsOpenRequests(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id, r, release := w.hanging()
	w.sender.Stop()
	w.buy()
	w.ring(id)
	impatient, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorContains(t, w.sender.Close(impatient), "requests open")

	next := w.newSender(zap.NewNop(), loopback...)
	require.NoError(t, next.Work(t.Context(), job(jobs.SendEvents{EndpointID: id})))
	require.Len(t, r.all(), 2, "the next worker leaves the open request alone")
	release()
	require.NoError(t, w.sender.Close(t.Context()))
	require.Len(t, r.all(), 2)
	require.Zero(t, w.count(countDue))
}

func TestARedeliveryWaitsForTheOpenRequest(t *testing.T) {
	t.Parallel()
	for _, failures := range []int{0, eventRetries.Attempts - 1} {
		t.Run(fmt.Sprint(failures, " failures"), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			id, _ := w.endpoint(newReceiver(t).url)
			w.buy()
			w.exec(`UPDATE webhook_deliveries SET failures = $1`, failures)
			take := func() []delivery {
				due, err := w.sender.take(t.Context(), id, wanted{places: [lanes]int{1, 1, 1}})
				require.NoError(t, err)
				return due
			}
			open := take()
			require.NoError(t, w.endpoints.Redeliver(t.Context(), id, open[0].eventID))
			require.Empty(t, take())

			failed := try{delivery: open[0], answer: answer{outcome: timedOut}, last: eventRetries.Spent(failures + 1)}
			require.NoError(t, w.sender.record(t.Context(), id, []try{failed}))
			require.Equal(t, 1, w.count(countDue+` AND next_at <= now() + $1::interval`, lease), "the redelivery still follows")
		})
	}
}

func TestARetryAfterATimeoutHasItsOwnLane(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id, _ := w.endpoint(newReceiver(t).url)
	w.queue(id, 2)
	take := func(l lane) (due []delivery) {
		var want wanted
		want.places[l] = 2
		due, err := w.sender.take(t.Context(), id, want)
		require.NoError(t, err)
		return due
	}
	due := take(newEvents)
	require.NoError(t, w.sender.record(t.Context(), id, []try{
		{delivery: due[0], answer: answer{outcome: refused, status: http.StatusInternalServerError}},
		{delivery: due[1], answer: answer{outcome: timedOut}},
	}))
	w.later()
	for i, l := range []lane{retries, slowRetries} {
		again := take(l)
		require.Len(t, again, 1)
		require.Equal(t, due[i].eventID, again[0].eventID)
		require.Equal(t, l, again[0].lane())
	}
}

func TestTheLogOfUndeliveredEventsBeginsWithTheFailedOnes(t *testing.T) {
	t.Parallel()
	w, r := newWorld(t), newReceiver(t)
	r.will(status(http.StatusInternalServerError))
	id, _ := w.endpoint(r.url)
	w.buy()
	w.ring(id)
	w.buy()
	for undelivered, want := range map[bool][]int{true: {1, 0}, false: {0, 1}} {
		log, err := w.endpoints.Log(t.Context(), id, undelivered, 10)
		require.NoError(t, err)
		require.Len(t, log, 2)
		require.Equal(t, want, []int{len(log[0].Tries), len(log[1].Tries)})
	}
}

func TestAJobThatArrivesDuringTheLastStepIsNotForgotten(t *testing.T) {
	t.Parallel()
	c := newCourier(nil, uuid.Nil(), time.Now, zap.NewNop())
	require.True(t, c.wake())
	require.False(t, c.wake())
	require.False(t, c.retire())
	<-c.woken
	require.True(t, c.retire())
	require.True(t, c.wake())
}

// TestNothingSecretIsLogged: an endpoint's path may be a password.
func TestNothingSecretIsLogged(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	core, logs := observer.New(zap.DebugLevel)
	w.sender = w.newSender(zap.New(core), loopback...)
	r := newReceiver(t)
	r.will(status(http.StatusGone))
	for _, url := range []string{"http://127.0.0.1:1/s3cret", strings.Replace(r.url, "/events", "/s3cret", 1)} {
		id, secret := w.endpoint(url)
		w.buy()
		w.ring(id)
		w.exec(`UPDATE webhook_endpoints SET url = 'http://127.0.0.1:bad/s3cret', rests_until = NULL, disabled_at = NULL WHERE endpoint_id = $1`, id)
		w.buy()
		w.ring(id)
		w.exec(`UPDATE webhook_endpoints SET disabled_at = now()`)
		for _, entry := range logs.All() {
			text := fmt.Sprint(entry.Message, entry.ContextMap())
			require.NotContains(t, text, "s3cret")
			require.NotContains(t, text, secret)
		}
	}
	require.NotZero(t, logs.Len())
	require.Zero(t, w.count(`SELECT count(*) FROM river_job WHERE args::text LIKE '%s3cret%'`))
	require.Zero(t, w.count(`SELECT count(*) FROM webhook_deliveries WHERE tries::text LIKE '%s3cret%'`))
}
