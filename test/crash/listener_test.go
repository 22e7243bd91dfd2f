//go:build faultinject

package crash

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"uuid"

	"github.com/jackc/pgx/v5"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"waybill/webhook"
)

// listener is the client's endpoint: it hears what becomes of the story's label.
type listener struct {
	server *httptest.Server
	secret string

	mu     sync.Mutex
	bodies map[string]string // by the event's id
	wrong  []string
}

func listen(w *world) *listener {
	l := &listener{bodies: map[string]string{}}
	l.server = httptest.NewServer(l)
	w.exec(`INSERT INTO callers (caller_id) VALUES ($1)`, w.caller)
	var err error
	_, l.secret, err = webhook.NewEndpoints(w.db, nil).Create(ctx, w.caller, l.server.URL, nil)
	w.require().NoError(err)
	return l
}

func (l *listener) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // Whoever sent it has died.
	}
	verifier, err := standardwebhooks.NewWebhook(l.secret)
	if err == nil {
		err = verifier.Verify(body, r.Header)
	}
	id := r.Header.Get(standardwebhooks.HeaderWebhookID)
	switch before, known := l.bodies[id]; {
	case err != nil:
		l.wrong = append(l.wrong, err.Error())
	case known && before != string(body):
		l.wrong = append(l.wrong, "one id for "+before+" and "+string(body))
	}
	l.bodies[id] = string(body)
}

// requireEvents: each end was announced in the transaction that made it, and has been heard, with one id
// however often it was sent.
func (s *story) requireEvents(e end) {
	r := s.require()
	rows, err := s.db.Query(ctx, `
		SELECT type, event_id, state, intent_id = $1 FROM webhook_deliveries ORDER BY occurred_at`, e.ID)
	r.NoError(err)
	type event struct {
		Type  string
		ID    uuid.UUID
		State string
		Ours  bool // else of the label before
	}
	events, err := pgx.CollectRows(rows, pgx.RowToStructByPos[event])
	r.NoError(err)
	s.listener.mu.Lock()
	defer s.listener.mu.Unlock()
	r.Empty(s.listener.wrong)
	r.Len(s.listener.bodies, len(events), "an event without its change")
	var ends, before []string
	for _, ev := range events {
		r.Equal("delivered", ev.State, ev.Type)
		r.Contains(s.listener.bodies, ev.ID.String(), "%s was not heard", ev.Type)
		switch {
		case !ev.Ours:
			before = append(before, ev.Type)
		case ev.Type != "intent.in_doubt":
			ends = append(ends, ev.Type)
		}
	}
	want := []string{"intent." + e.State}
	if e.State == "purchased" {
		want = append(want, "label.voided")
	}
	wantBefore := want[1:]
	if s.scenario.stops {
		wantBefore = []string{"label.voided"}
	}
	r.ElementsMatch(wantBefore, before, "the void of the label before was not announced, or without one")
	if e.State != "purchased" && e.Labels > 0 {
		want = append(want, "label.voided") // The discarded label.
	}
	r.Equal(want, ends, "L1: a change without its event, or one that is announced twice")
}
