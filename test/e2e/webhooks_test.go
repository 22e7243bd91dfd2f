package e2e

import (
	"encoding/json/v2"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/rig"
)

// allowLoopback lets workers call the endpoints of tests.
const allowLoopback = "WAYBILL_WEBHOOK_NETWORKS=127.0.0.0/8"

// listener is a caller's endpoint. It keeps every event that it could verify, by id.
type listener struct {
	url string

	// first is told of the first event, before it is answered; may be nil.
	first func()

	mu     sync.Mutex
	secret string
	heard  map[string][]event
	wrong  []error
}

// event is the part of a webhook that tests look at.
type event struct {
	Type string `json:"type"`
	Data struct {
		IntentID string `json:"intent_id"`
		LabelID  string `json:"label_id"`
	} `json:"data"`
}

// listen makes an endpoint of a caller's, as an operator does.
func (s *stack) listen(caller string, first func()) *listener {
	s.t.Helper()
	l := &listener{heard: map[string][]event{}, first: first}
	server := httptest.NewServer(l)
	s.t.Cleanup(server.Close)
	l.url = server.URL + "/"
	l.mu.Lock() // Nothing is heard before it can be verified.
	defer l.mu.Unlock()
	l.secret = s.operate("webhooks", "create", "--caller", caller, "--url", l.url)
	return l
}

func (l *listener) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // The worker has died.
	}
	if l.take(r.Header, body) == 1 && l.first != nil {
		l.first()
	}
	w.WriteHeader(http.StatusNoContent)
}

// take verifies an event and returns how many there have been.
func (l *listener) take(header http.Header, body []byte) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var e event
	verifier, err := standardwebhooks.NewWebhook(l.secret)
	if err == nil {
		err = verifier.Verify(body, header)
	}
	if err == nil {
		err = json.Unmarshal(body, &e)
	}
	if err != nil {
		l.wrong = append(l.wrong, err)
	}
	id := header.Get(standardwebhooks.HeaderWebhookID)
	l.heard[id] = append(l.heard[id], e)
	for _, events := range l.heard {
		n += len(events)
	}
	return n
}

// TestEvents: every label is announced to the endpoint of who ordered it, and to no other, though workers die:
// one after it has sent an event, and before anybody knows. That event comes again with the same id.
func TestEvents(t *testing.T) {
	t.Parallel()
	const orders = 60
	s := newStack(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{lease: takeoverLease, timeout: takeoverTimeout, env: []string{allowLoopback}})
	s.createKey("returns")
	sent, dead := make(chan struct{}), make(chan struct{})
	ours := s.listen("fulfilment", func() {
		close(sent)
		<-dead
	})
	theirs := s.listen("returns", nil)
	s.startAPI()
	first := s.startWorker()
	require.NoError(t, s.submitAll(1, orders+1))
	<-sent
	first.Kill()
	close(dead)

	s.startWorker()
	s.startWorker()
	require.Equal(t, ended{purchased: orders}, requireTruth(s))
	// What the dead one had taken is left to it for a minute: let that be over.
	s.exec(`UPDATE webhook_deliveries SET next_at = now() WHERE state = 'due'`)
	s.awaitCount(orders, `SELECT count(*) FROM webhook_deliveries WHERE state = 'delivered'`)

	ours.mu.Lock()
	defer ours.mu.Unlock()
	require.Empty(t, ours.wrong)
	require.Len(t, ours.heard, orders)
	labels, again := map[string]bool{}, 0
	for id, events := range ours.heard {
		for _, e := range events {
			require.Equal(t, "intent.purchased", e.Type)
			require.Equal(t, events[0], e, id)
		}
		labels[events[0].Data.LabelID] = true
		again += len(events) - 1
	}
	for _, id := range s.labels() {
		require.Contains(t, labels, id)
	}
	require.Positive(t, again, "what the dead one had sent came again")
	theirs.mu.Lock()
	defer theirs.mu.Unlock()
	require.Empty(t, theirs.heard)
}

// TestWebhookCommands: what an operator does with an endpoint, from its first test to its end.
func TestWebhookCommands(t *testing.T) {
	t.Parallel()
	s := newStack(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{env: []string{
		allowLoopback, "WAYBILL_WEBHOOK_ENCRYPTION_KEYS=" + strings.Repeat("A", 43) + "=",
	}})
	l := s.listen("fulfilment", nil)
	id := strings.Fields(strings.Split(s.operate("webhooks", "list"), "\n")[1])[0]
	s.startAPI()
	s.startWorker()
	require.Contains(t, s.operate("webhooks", "test", id), "accepted with 204")
	l.mu.Lock()
	l.secret = s.operate("webhooks", "rotate", id)
	l.mu.Unlock()
	require.NoError(t, s.submitAll(1, 2))
	s.awaitCount(2, `SELECT count(*) FROM webhook_deliveries WHERE state = 'delivered'`)
	log := strings.Split(s.operate("webhooks", "log", id), "\n")
	require.Regexp(t, `intent\.purchased .* delivered +1 +accepted with 204`, log[1])
	require.Regexp(t, ` test +- .* delivered`, log[2])
	event := strings.Fields(log[1])[0]
	s.operate("webhooks", "redeliver", id, "--event", event)
	rig.Await(t, "it comes again", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return len(l.heard[event]) == 2
	})
	s.operate("webhooks", "redeliver", id, "--since", "2015-01-01T00:00:00Z")
	s.operate("webhooks", "disable", id)
	require.Contains(t, s.operate("webhooks", "list"), "disabled 2")
	s.operate("webhooks", "enable", id)
	require.Contains(t, s.operate("webhooks", "list"), "enabled")
	l.mu.Lock()
	defer l.mu.Unlock()
	require.Empty(t, l.wrong)
}
