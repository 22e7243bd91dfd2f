//go:build faultinject

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/fault"
	"waybill/simulator"
	"waybill/test/faultpoints"
)

// buildTags: the programs can be broken from their environment.
var buildTags = []string{"-tags", "faultinject"}

// deaths is how a class's first call ends, so that the intent passes every point that the class has.
var deaths = map[simulator.Mode]simulator.Fault{
	simulator.Keyed:  simulator.ErrorAfterCharge,
	simulator.Lookup: simulator.ErrorBeforeCharge,
	simulator.Blind:  simulator.ErrorAfterCharge,
}

// TestEveryPointKillsTheProcess: a program that sends itself SIGKILL at a fault point loses nothing and
// doubles nothing. Every point, every class that reaches it.
func TestEveryPointKillsTheProcess(t *testing.T) {
	t.Parallel()
	inCode, err := faultpoints.InCode("../..")
	require.NoError(t, err)
	require.NotEmpty(t, inCode)
	var killed atomic.Int64
	t.Run("Points", func(t *testing.T) { //nolint:paralleltest // Its parent counts what it did.
		for _, class := range classes {
			for _, point := range inCode {
				event, _, _ := strings.Cut(point, ".")
				if !reaches(class, event) {
					continue
				}
				t.Run(string(class)+"/"+point, func(t *testing.T) {
					t.Parallel()
					dieAt(t, class, event, point)
					killed.Add(1)
				})
			}
		}
	})
	t.Logf("%d points, %d deaths", len(inCode), killed.Load())
}

// reaches tells whether a class gets to an event: only some look up, only some need a person, and those have
// no label to change at first. This carrier gives documents with its labels, and a purchase is one call; for others,
// package crash dies there.
func reaches(class simulator.Mode, event string) bool {
	switch event {
	case "look_up", "record":
		return class == simulator.Lookup
	case "settle", "reconsider":
		return class == simulator.Blind
	case "revise", "void", "stop":
		return class != simulator.Blind
	case "archive": // TestArchiverIsKilledAtEveryPoint
		return false
	case "document", "link", "prepare", "cancel", "upload", "move", "search", "ask", "release",
		"manifest", "manifest_create", "manifest_claim", "manifest_call", "manifest_result":
		return false
	default:
		return true
	}
}

func dieAt(t *testing.T, class simulator.Mode, event, point string) {
	t.Helper()
	carrier := startCarrier(t, simulator.Faults{
		Mode: class, Rules: []simulator.Rule{{Fault: deaths[class], Count: 1}},
	}, hooks{})
	s := newStack(t, carrier, settings{
		class: class, lease: shortLease, timeout: shortTimeout, processing: time.Second, env: []string{allowLoopback},
	})
	s.listen("fulfilment", nil)
	switch event {
	case "accept", "look_up_key", "read_answers":
		dieInAPI(s, event, point)
	case "revise", "void":
		dieOverLabel(s, event, point)
	case "stop":
		dieInStopping(s, point)
	case "settle":
		dieInSettling(s, point)
	case "reconsider":
		dieInReconsidering(s, point)
	default:
		dieInWorker(s, event, point)
	}
	got := requireTruth(s)
	want := ended{purchased: 1}
	if class == simulator.Blind && event != "settle" && event != "reconsider" {
		want = ended{inDoubt: 1}
	}
	require.Equal(t, want, got)
	require.LessOrEqual(t, len(carrier.charges()), 1)
}

// broken starts a program that dies at the nth time that it reaches the point.
func (s *stack) broken(point string, n int, start func() *process) *process {
	whole := s.env
	defer func() { s.env = whole }()
	s.env = append(slices.Clone(whole), fmt.Sprintf("%s=%s=kill@%d", fault.Env, point, n))
	return start()
}

// requireKilled waits until the program has killed itself.
func (p *process) requireKilled() {
	p.t.Helper()
	require.NoError(p.t, p.AwaitExit())
	requireSIGKILL(p.t, p.Wait())
}

func requireSIGKILL(t *testing.T, state *os.ProcessState) {
	t.Helper()
	status, ok := state.Sys().(syscall.WaitStatus)
	require.True(t, ok)
	require.True(t, status.Signaled() && status.Signal() == syscall.SIGKILL, state.String())
}

func dieInAPI(s *stack, event, point string) {
	s.t.Helper()
	p := s.broken(point, 1, s.startAPI)
	o := orderOf(1)
	switch event {
	case "read_answers": // The answer is waited for.
		_, err := s.post(s.t.Context(), p, o, "Prefer", "wait=20")
		require.Error(s.t, err)
	case "look_up_key": // A body that is none is looked up by its key.
		_, err := s.post(s.t.Context(), p, o)
		require.NoError(s.t, err)
		_, err = s.do(s.t.Context(), "POST", p.URL+"/v1/labels", "{",
			"Idempotency-Key", o.key, "Content-Type", "application/json")
		require.Error(s.t, err)
	default:
		_, err := s.post(s.t.Context(), p, o)
		require.Error(s.t, err)
	}
	p.requireKilled()
	s.startAPI()
	s.startWorker()
	_, err := s.submit(s.t.Context(), o)
	require.NoError(s.t, err)
}

func dieInWorker(s *stack, event, point string) {
	s.t.Helper()
	n := 1
	if strings.HasPrefix(event, "ring") || event == "revive" || event == "sweep" || event == "enqueue_searches" {
		n = 2 // The first time comes before the worker says that it is ready.
	}
	s.startAPI()
	p := s.broken(point, n, s.startWorker)
	_, err := s.post(s.t.Context(), s.api(), orderOf(1))
	require.NoError(s.t, err)
	p.requireKilled()
	s.startWorker()
}

// dieOverLabel has a label void that was bought: the API dies while it is asked to, or the worker at it.
func dieOverLabel(s *stack, event, point string) {
	s.t.Helper()
	var p *process
	if event == "void" {
		s.startAPI()
		p = s.broken(point, 1, s.startWorker)
	} else {
		p = s.broken(point, 1, s.startAPI)
		s.startWorker()
	}
	_, err := s.post(s.t.Context(), s.api(), orderOf(1))
	require.NoError(s.t, err)
	s.awaitCount(1, `SELECT count(*) FROM labels`)
	void := func() error {
		_, err := s.do(s.t.Context(), "DELETE", s.api().URL+"/v1/labels/"+s.labels()[0], "")
		return err
	}
	require.Equal(s.t, event == "void", void() == nil)
	p.requireKilled()
	if event == "void" {
		s.startWorker()
	} else {
		s.startAPI()
		require.NoError(s.t, void())
	}
	s.awaitCount(1, `SELECT count(*) FROM labels WHERE void_state = 'voided'`)
}

// dieInStopping kills the API while it stops an order that has a label. The caller's repeat must finish the stop.
func dieInStopping(s *stack, point string) {
	s.t.Helper()
	p := s.broken(point, 1, s.startAPI)
	s.startWorker()
	_, err := s.post(s.t.Context(), p, orderOf(1))
	require.NoError(s.t, err)
	s.awaitCount(1, `SELECT count(*) FROM labels`)
	stop := func() (answer, error) {
		return s.do(s.t.Context(), "PUT", s.api().URL+"/v1/shop-order/stop?shop=&order_id=1", `{"on": true}`, "Content-Type", "application/json")
	}
	a, err := stop()
	require.Error(s.t, err, "%s", a.body)
	p.requireKilled()
	s.startAPI()
	a, err = stop()
	require.NoError(s.t, err)
	require.Contains(s.t, []int{http.StatusOK, http.StatusAccepted}, a.status, "%s", a.body)
	s.awaitCount(1, `SELECT count(*) FROM order_stops WHERE stopped`)
	s.awaitCount(1, `SELECT count(*) FROM labels WHERE void_state = 'voided'`)
}

// dieInReconsidering gives lookups to a blind account whose order needs manual review, which ends that review.
func dieInReconsidering(s *stack, point string) {
	s.t.Helper()
	s.startAPI()
	blind := s.startWorker()
	_, err := s.post(s.t.Context(), s.api(), orderOf(1))
	require.NoError(s.t, err)
	s.awaitSettled()
	blind.Kill()
	require.NoError(s.t, s.carrier.sim.SetFaults(simulator.Faults{Mode: simulator.Lookup}))
	s.env = append(s.env, "WAYBILL_CARRIERS="+writeCarriers(s.t, s.carrier.url, simulator.Lookup, time.Second))
	// The worker may die before it says that it is ready.
	s.broken(point, 1, func() *process { return start(s.t, s.envOf("worker"), "worker") }).requireKilled()
	s.startWorker()
	s.awaitCount(1, `SELECT count(*) FROM labels`)
}

func dieInSettling(s *stack, point string) {
	s.t.Helper()
	s.startAPI()
	s.startWorker()
	_, err := s.post(s.t.Context(), s.api(), orderOf(1))
	require.NoError(s.t, err)
	s.awaitSettled()
	i := s.intents()[orderOf(1).key]
	label := s.carrier.charges()[i.Reference][0]
	settle := func(env ...string) (*exec.Cmd, string) {
		cmd := command(s.t, slices.Concat(s.env, env), "api", "settle", i.ID.String(),
			"--verdict", "bought", "--actor", "ops", "--why", "invoice 4711", "--account", "SIM-1",
			"--carrier-label-id", label.LabelID, "--tracking-no", label.TrackingNo, "--service", "ground",
			"--cost-cents", strconv.FormatInt(label.AmountCents, 10), "--currency", "USD")
		out, _ := cmd.CombinedOutput() // How it ended, it shows itself.
		return cmd, string(out)
	}
	cmd, _ := settle(fault.Env + "=" + point + "=kill")
	requireSIGKILL(s.t, cmd.ProcessState)
	if s.intents()[orderOf(1).key].State == "in_doubt" {
		cmd, out := settle()
		require.True(s.t, cmd.ProcessState.Success(), fmt.Sprint(out))
	}
}
