// Package stack runs an installation of this build or of a release against simulated carriers, for test/compat and test/drills.
package stack

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
	"waybill/simulator"
	"waybill/storage/archive/archivetest"
	"waybill/test/load"
	"waybill/test/rig"
	"waybill/test/testdb"
)

// Current is this build's source tree. Like a release's tree, it has its programs in bin/.
const Current = "../.."

// PreviousTree returns the source tree of the previous release, even if RELEASES leaves it out.
func PreviousTree(t *testing.T) string {
	t.Helper()
	tree := os.Getenv("PREVIOUS_RELEASE")
	require.NotEmpty(t, tree, "PREVIOUS_RELEASE is not set: run make compat or make drills")
	return tree
}

// Stack is one database, and the build that currently runs on it.
type Stack struct {
	T        *testing.T
	Tree     string
	DB       *pgxpool.Pool
	Env      []string
	URL, Key string
	Running  []*daemon.Program
}

// New migrates the database at url with a build, and creates an API key. It starts no service.
func New(t *testing.T, url, tree, carriersFile string, env ...string) *Stack {
	t.Helper()
	s := &Stack{T: t, DB: testdb.Pool(t, url), Env: rig.Settings(url, carriersFile, "CARRIER_SECRET=s3cret", "WAYBILL_WEBHOOK_NETWORKS=127.0.0.0/8")}
	s.Env = append(s.Env, env...)
	s.SwitchTo(tree)
	s.UseKey(rig.CallerScopes)
	return s
}

// ShortenLease is for a test that interrupts a call, and then waits for another worker to take over.
func (s *Stack) ShortenLease() {
	s.Env = append(s.Env, "WAYBILL_LEASE=12s", "WAYBILL_CARRIER_TIMEOUT=9s")
}

// SwitchTo migrates with a build and uses its programs from then on.
func (s *Stack) SwitchTo(tree string) {
	s.Tree = tree
	s.Run(0, "api", "migrate")
}

// Stop kills all services.
func (s *Stack) Stop() {
	for _, running := range s.Running {
		running.Kill()
	}
	s.Running = nil
}

// Restart kills all services, then starts the API and a worker of a build.
func (s *Stack) Restart(tree string) {
	s.Stop()
	s.Tree = tree
	s.Start("api", "serve")
	s.Start("worker")
}

// Launcher runs the programs of a build. It saves CPU time with fewer threads and fewer garbage collections.
func (s *Stack) Launcher(tree string) rig.Launcher {
	env := []string{"WAYBILL_URL=" + s.URL, "WAYBILL_API_KEY=" + s.Key, fmt.Sprint("GOMAXPROCS=", load.Processors()), "GOGC=400"}
	return rig.Launcher{Bin: filepath.Join(tree, "bin"), Env: append(env, s.Env...)}
}

// Command prepares a program of a build.
func (s *Stack) Command(tree, program string, args ...string) *exec.Cmd {
	return s.Launcher(tree).Command(s.T.Context(), program, args...)
}

// Run runs a program to its end and returns its standard output.
func (s *Stack) Run(wantStatus int, program string, args ...string) string {
	s.T.Helper()
	out, err := s.Launcher(s.Tree).Run(s.T.Context(), program, args...)
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != wantStatus {
		require.NoError(s.T, err)
		require.Zero(s.T, wantStatus, "%s %s succeeded:\n%s", program, args, out)
	}
	return out
}

// UseKey creates the API key that the stack sends from then on.
func (s *Stack) UseKey(scopes string) {
	s.T.Helper()
	key, err := s.Launcher(s.Tree).CreateKey(s.T.Context(), "shop", scopes)
	require.NoError(s.T, err)
	s.Key = key
}

// Start starts an API or a worker, and returns once it listens.
func (s *Stack) Start(program string, args ...string) *daemon.Program {
	s.T.Helper()
	p := s.Launcher(s.Tree).Start(s.T, program, args...)
	require.NoError(s.T, p.AwaitService(s.T.Context()))
	s.URL, s.Running = cmp.Or(p.URL, s.URL), append(s.Running, p)
	return p
}

// Await allows for the quiet period of a USPS account, which a released configuration cannot shorten.
func (s *Stack) Await(what string, done func() bool) {
	s.T.Helper()
	wait := rig.Wait{Interval: 100 * time.Millisecond, Patience: 5 * time.Minute}
	require.NoError(s.T, wait.Until(s.T.Context(), what, func() (bool, error) { return done(), nil }))
}

// Query returns the single text column of a query.
func (s *Stack) Query(sql string, args ...any) []string {
	s.T.Helper()
	return testdb.Column[string](s.T, s.DB, sql, args...)
}

// Response is an HTTP response. Two responses are equal if their status, body, ETag and Location are.
type Response struct {
	Status               int
	Body, etag, Location string
}

// Field returns a top-level field of the JSON body as text.
func (r Response) Field(name string) string {
	var fields map[string]any
	_ = json.Unmarshal([]byte(r.Body), &fields)
	return fmt.Sprint(fields[name])
}

// Send sends a request with the stack's API key.
func (s *Stack) Send(method, url string, o Order) Response {
	s.T.Helper()
	r, err := http.NewRequestWithContext(s.T.Context(), method, url, strings.NewReader(o.Body))
	require.NoError(s.T, err)
	r.Header = http.Header{"Authorization": {"Bearer " + s.Key}, "Content-Type": {"application/json"}, "Idempotency-Key": {o.Key}}
	got, err := http.DefaultClient.Do(r)
	if errors.Is(err, io.EOF) {
		// The API closes a connection whose header is late, as when this process stalls on a busy machine.
		s.T.Logf("repeating %s %s after: %v", method, url, err)
		r.Body, _ = r.GetBody() // It cannot fail for a string.
		got, err = http.DefaultClient.Do(r)
	}
	require.NoError(s.T, err)
	defer got.Body.Close()
	body, err := io.ReadAll(got.Body)
	require.NoError(s.T, err)
	return Response{got.StatusCode, string(body), got.Header.Get("ETag"), got.Header.Get("Location")}
}

// Post sends an order to the API.
func (s *Stack) Post(o Order) Response { return s.Send(http.MethodPost, s.URL+"/v1/labels", o) }

// Get reads a URL.
func (s *Stack) Get(url string) Response { return s.Send(http.MethodGet, url, Order{}) }

// Finish places an order and waits until it is final or needs manual review.
func (s *Stack) Finish(o Order, wantStatus int) Response {
	s.T.Helper()
	first := s.Post(o)
	require.NotEqual(s.T, http.StatusBadRequest, first.Status, first.Body)
	s.Await(o.Key+" finishes", func() bool {
		return len(s.Query(`SELECT '' FROM label_intents WHERE idem_key = $1 AND (finished_at IS NOT NULL OR settled_by = 'person')`, o.Key)) == 1
	})
	got := s.Post(o)
	require.Equal(s.T, wantStatus, got.Status, "%s: %s", o.Key, got.Body)
	return got
}

// Void repeats the request to void the label at a path until the label is voided.
func (s *Stack) Void(label string) {
	s.T.Helper()
	s.Await("the label is voided", func() bool { return s.Send(http.MethodDelete, s.URL+label, Order{}).Status == http.StatusOK })
}

// AwaitTrue waits until an SQL condition holds.
func (s *Stack) AwaitTrue(condition string) {
	s.T.Helper()
	s.Await(condition, func() bool { return len(s.Query(`SELECT '' WHERE `+condition)) == 1 })
}

// AwaitWaiting waits until an order says that it waits for the given reason.
func (s *Stack) AwaitWaiting(o Order, reason string) {
	s.T.Helper()
	s.Await(o.Key+" waits with "+reason, func() bool {
		return strings.Contains(s.Get(s.URL+"/v1/intents?idempotency_key="+o.Key).Body, `"reason":"`+reason+`"`)
	})
}

// OpenCall places an order and returns its purchase call, which the carrier leaves hanging.
func (s *Stack) OpenCall(sim *CarrierSim, o Order, fault simulator.Fault) Call {
	sim.FailNext(s.T, fault)
	require.Equal(s.T, http.StatusAccepted, s.Post(o).Status)
	s.Await("the call hangs", func() bool { return len(sim.hanging) > 0 })
	<-sim.hanging
	calls := sim.TakeCalls()
	return calls[len(calls)-1]
}

// Archive makes all orders old enough, and archives them with a build. It returns the command's output.
func (s *Stack) Archive(tree, folder string) string {
	s.T.Helper()
	s.Query(`DO $$ BEGIN ` + archivetest.Backdate + `; END $$`)
	out, err := s.Command(tree, "worker", "archive", "run", "--archive", folder, "--archive-after-days", "90", "--keep-personal-data-days", "90").Output()
	require.NoError(s.T, err, "%s", out)
	return string(out)
}
