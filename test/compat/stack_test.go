//go:build compat

package compat

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/sjson"

	"waybill/internal/daemon"
	"waybill/test/load"
	"waybill/test/rig"
	"waybill/test/testdb"
)

// stack is one database, and the build that currently runs on it.
type stack struct {
	t        *testing.T
	tree     string
	db       *pgxpool.Pool
	env      []string
	url, key string
	running  []*daemon.Program
}

func newStack(t *testing.T, tree, carriersFile string, env ...string) *stack {
	t.Helper()
	return newStackOn(t, testdb.Empty(t), tree, carriersFile, env...)
}

func newStackOn(t *testing.T, url, tree, carriersFile string, env ...string) *stack {
	t.Helper()
	s := &stack{t: t, db: testdb.Pool(t, url), env: rig.Settings(url, carriersFile, "CARRIER_SECRET=s3cret", "WAYBILL_WEBHOOK_NETWORKS=127.0.0.0/8")}
	s.env = append(s.env, env...)
	s.switchTo(tree)
	s.useKey(rig.CallerScopes)
	return s
}

// shortenLease is for a test that interrupts a call, and then waits for another worker to take over.
func (s *stack) shortenLease() {
	s.env = append(s.env, "WAYBILL_LEASE=12s", "WAYBILL_CARRIER_TIMEOUT=9s")
}

// switchTo migrates with a build and uses its programs from then on.
func (s *stack) switchTo(tree string) {
	s.tree = tree
	s.run(0, "api", "migrate")
}

// stop kills all services.
func (s *stack) stop() {
	for _, running := range s.running {
		running.Kill()
	}
	s.running = nil
}

// restart kills all services, then starts the API and a worker of a build.
func (s *stack) restart(tree string) {
	s.stop()
	s.tree = tree
	s.start("api", "serve")
	s.start("worker")
}

// upgrade migrates the database and replaces all services with this build's.
func (s *stack) upgrade() {
	s.switchTo(current)
	s.restart(current)
}

// launcher runs the programs of a build. It saves CPU time with fewer threads and fewer garbage collections.
func (s *stack) launcher(tree string) rig.Launcher {
	env := []string{"WAYBILL_URL=" + s.url, "WAYBILL_API_KEY=" + s.key, fmt.Sprint("GOMAXPROCS=", load.Processors()), "GOGC=400"}
	return rig.Launcher{Bin: filepath.Join(tree, "bin"), Env: append(env, s.env...)}
}

func (s *stack) command(tree, program string, args ...string) *exec.Cmd {
	return s.launcher(tree).Command(s.t.Context(), program, args...)
}

// run runs a program to its end and returns its standard output.
func (s *stack) run(wantStatus int, program string, args ...string) string {
	s.t.Helper()
	out, err := s.launcher(s.tree).Run(s.t.Context(), program, args...)
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != wantStatus {
		require.NoError(s.t, err)
		require.Zero(s.t, wantStatus, "%s %s succeeded:\n%s", program, args, out)
	}
	return out
}

// useKey creates the API key that the stack sends from then on.
func (s *stack) useKey(scopes string) {
	s.t.Helper()
	key, err := s.launcher(s.tree).CreateKey(s.t.Context(), "shop", scopes)
	require.NoError(s.t, err)
	s.key = key
}

// start starts an API or a worker, and returns once it listens.
func (s *stack) start(program string, args ...string) *daemon.Program {
	s.t.Helper()
	p := s.launcher(s.tree).Start(s.t, program, args...)
	require.NoError(s.t, p.AwaitService(s.t.Context()))
	s.url, s.running = cmp.Or(p.URL, s.url), append(s.running, p)
	return p
}

// await allows for the quiet period of a USPS account, which a released configuration cannot shorten.
func (s *stack) await(what string, done func() bool) {
	s.t.Helper()
	wait := rig.Wait{Interval: 100 * time.Millisecond, Patience: 5 * time.Minute}
	require.NoError(s.t, wait.Until(s.t.Context(), what, func() (bool, error) { return done(), nil }))
}

// query returns the single text column of a query.
func (s *stack) query(sql string, args ...any) []string {
	s.t.Helper()
	return testdb.Column[string](s.t, s.db, sql, args...)
}

type response struct {
	status               int
	body, etag, location string
}

func (r response) field(name string) string {
	var fields map[string]any
	_ = json.Unmarshal([]byte(r.body), &fields)
	return fmt.Sprint(fields[name])
}

// order is a request body with its idempotency key.
type order struct{ key, body string }

// with returns the order with one field set to a JSON value.
func (o order) with(name, value string) order {
	body, err := sjson.SetRaw(o.body, name, value)
	if err != nil {
		panic(err)
	}
	return order{o.key, body}
}

// without returns the order with one field removed.
func (o order) without(name string) order {
	body, err := sjson.Delete(o.body, name)
	if err != nil {
		panic(err)
	}
	return order{o.key, body}
}

func (s *stack) send(method, url string, o order) response {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), method, url, strings.NewReader(o.body))
	require.NoError(s.t, err)
	r.Header = http.Header{"Authorization": {"Bearer " + s.key}, "Content-Type": {"application/json"}, "Idempotency-Key": {o.key}}
	got, err := http.DefaultClient.Do(r)
	if errors.Is(err, io.EOF) {
		// The API closes a connection whose header is late, as when this process stalls on a busy machine.
		s.t.Logf("repeating %s %s after: %v", method, url, err)
		r.Body, _ = r.GetBody() // It cannot fail for a string.
		got, err = http.DefaultClient.Do(r)
	}
	require.NoError(s.t, err)
	defer got.Body.Close()
	body, err := io.ReadAll(got.Body)
	require.NoError(s.t, err)
	return response{got.StatusCode, string(body), got.Header.Get("ETag"), got.Header.Get("Location")}
}

func (s *stack) post(o order) response   { return s.send(http.MethodPost, s.url+"/v1/labels", o) }
func (s *stack) get(url string) response { return s.send(http.MethodGet, url, order{}) }

// finish places an order and waits until it is final or needs manual review.
func (s *stack) finish(o order, wantStatus int) response {
	s.t.Helper()
	first := s.post(o)
	require.NotEqual(s.t, http.StatusBadRequest, first.status, first.body)
	s.await(o.key+" finishes", func() bool {
		return len(s.query(`SELECT '' FROM label_intents WHERE idem_key = $1 AND (finished_at IS NOT NULL OR settled_by = 'person')`, o.key)) == 1
	})
	got := s.post(o)
	require.Equal(s.t, wantStatus, got.status, "%s: %s", o.key, got.body)
	return got
}

func (s *stack) void(label string) {
	s.t.Helper()
	s.await("the label is voided", func() bool { return s.send(http.MethodDelete, s.url+label, order{}).status == http.StatusOK })
}

// awaitTrue waits until an SQL condition holds.
func (s *stack) awaitTrue(condition string) {
	s.t.Helper()
	s.await(condition, func() bool { return len(s.query(`SELECT '' WHERE `+condition)) == 1 })
}

// awaitWaiting waits until an order says that it waits for the given reason.
func (s *stack) awaitWaiting(o order, reason string) {
	s.t.Helper()
	s.await(o.key+" waits with "+reason, func() bool {
		return strings.Contains(s.get(s.url+"/v1/intents?idempotency_key="+o.key).body, `"reason":"`+reason+`"`)
	})
}
