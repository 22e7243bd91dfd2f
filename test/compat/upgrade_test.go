//go:build compat

package compat

import (
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/require"

	"waybill/carrier/sim/simserver"
)

// TestUpgrade stores intents in every state with the release, kills it with two calls open, and
// continues with this build.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	for _, k := range kinds {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			sim := startSimulator(t, k)
			s := newStack(t, released, sim.carriersFile)
			api, worker := s.start("api", "serve"), s.start("worker")
			history := storeHistory(s, sim, k)
			paid, unpaid, pending := k.order(11), k.order(12), k.order(13)
			paidCall := openCall(s, sim, paid, simserver.HangAfterCharge)
			unpaidCall := openCall(s, sim, unpaid, simserver.HangBeforeCharge)
			worker.kill()
			require.Equal(t, http.StatusAccepted, s.post(pending).status)

			s.switchTo(current)
			history.requireUnchanged(s) // The released API still serves during a rolling upgrade.
			api.kill()
			s.start("api", "serve")
			s.start("worker")
			history.requireUnchanged(s)
			s.finish(pending, http.StatusCreated)

			if k.class == simserver.Blind {
				for _, o := range []order{paid, unpaid, k.order(inDoubtOrder)} {
					require.Equal(t, "purchase_in_doubt", s.finish(o, http.StatusConflict).field("code"))
				}
			} else {
				s.finish(paid, http.StatusCreated)
				s.finish(unpaid, http.StatusCreated)
				resent := sim.takeCalls()
				require.Contains(t, resent, unpaidCall, "the same path, key and bytes")
				if k.class == simserver.Keyed {
					require.Contains(t, resent, paidCall, "the same path, key and bytes")
				}
			}
			require.ElementsMatch(t, s.query(`SELECT reference FROM label_intents WHERE state = 'purchased' OR idem_key = $1`, paid.key),
				sim.charged(), "one charge per label")

			require.NotEmpty(t, s.query(`DELETE FROM idempotency_keys WHERE state = 'completed' RETURNING idem_key`))
			history.requireUnchanged(s)
		})
	}
}

const inDoubtOrder = 5

// history holds responses that the release gave.
type history struct {
	replays map[order]response
	reads   map[string]response
}

func storeHistory(s *stack, sim *simulator, k kind) history {
	h := history{map[order]response{}, map[string]response{}}
	purchased, voided, rejected, failed := k.order(1), k.order(2), k.order(3), k.order(4)
	for _, o := range []order{purchased, voided} {
		h.replays[o] = s.finish(o, http.StatusCreated)
		label := h.replays[o].location
		s.await("the document is stored", func() bool { return s.get(s.url+label+"/document").status == http.StatusOK })
		if o == voided {
			s.await("the label is voided", func() bool {
				return s.send(http.MethodDelete, s.url+label, order{}).status == http.StatusOK
			})
			require.Contains(s.t, s.get(s.url+label).body, `"void_state":"voided"`)
		}
		h.reads[label], h.reads[label+"/document"] = s.get(s.url+label), s.get(s.url+label+"/document")
	}
	sim.failNext(s.t, simserver.Refuse)
	h.replays[rejected] = s.finish(rejected, http.StatusUnprocessableEntity)
	if k.class == simserver.Blind {
		for _, o := range []order{failed, k.order(inDoubtOrder)} {
			sim.failNext(s.t, simserver.ResetBeforeCharge)
			s.finish(o, http.StatusConflict)
		}
		intent := s.get(s.url + "/v1/intents?idempotency_key=" + failed.key)
		s.run(0, "api", "settle", intent.field("intent_id"), "--attempts", intent.field("attempts"),
			"--verdict=not_bought_give_up", "--actor=operator", "--why=ticket 7")
		h.replays[failed] = s.finish(failed, http.StatusBadGateway)
	}
	return h
}

func (h history) requireUnchanged(s *stack) {
	s.t.Helper()
	for o, want := range h.replays {
		require.Equal(s.t, want, s.post(o), o.key)
	}
	for path, want := range h.reads {
		require.Equal(s.t, want, s.get(s.url+path), path)
	}
}

// openCall places an order and returns its purchase call, which the carrier leaves hanging.
func openCall(s *stack, sim *simulator, o order, fault simserver.Fault) call {
	sim.failNext(s.t, fault)
	require.Equal(s.t, http.StatusAccepted, s.post(o).status)
	s.await("the call hangs", func() bool { return len(sim.hanging) > 0 })
	<-sim.hanging
	calls := sim.takeCalls()
	return calls[len(calls)-1]
}

func TestUndeliveredWebhookSurvives(t *testing.T) {
	t.Parallel()
	type delivery struct {
		header http.Header
		body   []byte
	}
	var refused, accepted atomic.Pointer[delivery]
	var upgraded atomic.Bool
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if upgraded.Load() {
			accepted.Store(&delivery{r.Header, body})
			return
		}
		refused.Store(&delivery{r.Header, body})
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	t.Cleanup(endpoint.Close)
	s := newStack(t, released, startSimulator(t, simKind).carriersFile)
	verifier, err := standardwebhooks.NewWebhook(s.run(0, "api", "webhooks", "create", "--caller=shop", "--url", endpoint.URL))
	require.NoError(t, err)
	s.start("api", "serve")
	worker := s.start("worker")
	s.finish(simKind.order(1), http.StatusCreated)
	s.await("a delivery fails", func() bool { return len(s.query(`SELECT '' FROM webhook_deliveries WHERE failures > 0`)) > 0 })
	worker.kill()

	s.switchTo(current)
	upgraded.Store(true)
	s.start("worker")
	s.await("the event is delivered", func() bool { return accepted.Load() != nil })
	before, after := refused.Load(), accepted.Load()
	require.Equal(t, string(before.body), string(after.body))
	require.Equal(t, before.header.Get("Webhook-Id"), after.header.Get("Webhook-Id"))
	require.NoError(t, verifier.Verify(after.body, after.header))
}

func TestInvoicesAndDecisionsSurvive(t *testing.T) {
	t.Parallel()
	sim := startSimulator(t, simKind)
	s := newStack(t, released, sim.carriersFile)
	s.start("api", "serve")
	s.start("worker")
	for id := range 4 {
		s.finish(simKind.order(id+1), http.StatusCreated)
	}
	invoice := writeFile(t, "invoice.csv", s.get(sim.url+"/_sim/invoice?plant=double,orphan,wrong_amount").body)
	today, rules := time.Now().UTC().Format(time.DateOnly), writeFile(t, "rules.yaml", "carriers:\n  sim: {}\n")
	reconcile := func(wantStatus int) (columns string) {
		out := t.TempDir() + "/report"
		s.run(wantStatus, "reconcile", "run", "--carrier=sim", "--as-of", today, "--rules", rules, "--out", out, invoice)
		columns, _, _ = strings.Cut(readFile(t, out, "exceptions.csv"), "\n")
		return strings.TrimSpace(columns)
	}
	list := func() string { return s.run(0, "reconcile", "findings", "list", "--state=all") }
	columns := reconcile(1)
	ids := regexp.MustCompile(`(?m)^F-\S+`).FindAllString(list(), -1)
	require.Len(t, ids, 3)
	for i, decision := range []string{"ack", "dispute", "credit"} {
		s.run(0, "reconcile", "findings", decision, ids[i], "--actor=finance", "--why=claim 4711")
	}
	reconcile(0)
	decided := list()

	s.switchTo(current)
	require.Equal(t, decided, list())
	require.Regexp(t, "^"+regexp.QuoteMeta(columns), reconcile(0), "new report columns come last")
	require.Equal(t, decided, list(), "reading the invoice again changes nothing")
	for _, id := range ids {
		require.Contains(t, s.run(0, "reconcile", "findings", "show", id), "claim 4711")
	}
}
