//go:build compat

package compat

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/sjson"

	"waybill/test/testdb"
)

// stack is one database, and the build that currently runs on it.
type stack struct {
	t        *testing.T
	tree     string
	db       *pgxpool.Pool
	env      []string
	url, key string
	running  []service
}

func newStack(t *testing.T, tree, carriersFile string, env ...string) *stack {
	t.Helper()
	return newStackOn(t, testdb.Empty(t), tree, carriersFile, env...)
}

func newStackOn(t *testing.T, url, tree, carriersFile string, env ...string) *stack {
	t.Helper()
	s := &stack{t: t, db: testdb.Pool(t, url), env: []string{
		"DATABASE_URL=" + url, "WAYBILL_CARRIERS=" + carriersFile, "CARRIER_SECRET=s3cret",
		"WAYBILL_API_ADDR=127.0.0.1:0", "WAYBILL_ADMIN_ADDR=127.0.0.1:0", "WAYBILL_WEBHOOK_NETWORKS=127.0.0.0/8",
		"WAYBILL_LEASE=12s", "WAYBILL_CARRIER_TIMEOUT=9s",
	}}
	s.env = append(s.env, env...)
	s.switchTo(tree)
	s.key = s.run(0, "api", "keys", "create", "--caller=shop", "--scopes=labels:write,labels:read")
	return s
}

// switchTo migrates with a build and uses its programs from then on.
func (s *stack) switchTo(tree string) {
	s.tree = tree
	s.run(0, "api", "migrate")
}

// stop kills all services.
func (s *stack) stop() {
	for _, running := range s.running {
		running.kill()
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

func (s *stack) command(tree, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), filepath.Join(tree, "bin", program), args...)
	cmd.Env = append([]string{"WAYBILL_URL=" + s.url, "WAYBILL_API_KEY=" + s.key}, s.env...)
	return cmd
}

// run runs a program to its end and returns its standard output.
func (s *stack) run(wantStatus int, program string, args ...string) string {
	s.t.Helper()
	cmd, stderr := s.command(s.tree, program, args...), new(strings.Builder)
	cmd.Stderr = stderr
	out, err := cmd.Output()
	require.Equal(s.t, wantStatus, cmd.ProcessState.ExitCode(), "%s: %v\n%s%s", cmd, err, out, stderr)
	return strings.TrimSpace(string(out))
}

// service is a running API or worker.
type service struct {
	adminURL string
	kill     func()
	process  *os.Process
}

var listening = regexp.MustCompile(`(?:"api_addr":"([^"]+)",)?"admin_addr":"([^"]+)"`)

func (s *stack) start(program string, args ...string) service {
	s.t.Helper()
	log, err := os.CreateTemp(s.t.TempDir(), program)
	require.NoError(s.t, err)
	cmd := s.command(s.tree, program, args...)
	cmd.Stderr = log
	require.NoError(s.t, cmd.Start())
	require.NoError(s.t, log.Close())
	kill := sync.OnceFunc(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	s.t.Cleanup(func() {
		kill()
		if text := readFile(s.t, log.Name()); s.t.Failed() {
			s.t.Logf("end of the log of %s:\n%s", cmd, text[max(0, len(text)-1500):])
		}
	})
	var addrs []string
	s.await(program+" listens", func() bool {
		addrs = listening.FindStringSubmatch(readFile(s.t, log.Name()))
		return addrs != nil
	})
	if program == "api" {
		s.url = "http://" + addrs[1]
	}
	started := service{"http://" + addrs[2], kill, cmd.Process}
	s.running = append(s.running, started)
	return started
}

// await allows for the quiet period of a USPS account, which a released configuration cannot shorten.
func (s *stack) await(what string, done func() bool) {
	s.t.Helper()
	require.Eventually(s.t, done, 5*time.Minute, 50*time.Millisecond, what)
}

// query returns the single text column of a query.
func (s *stack) query(sql string, args ...any) []string {
	s.t.Helper()
	rows, _ := s.db.Query(s.t.Context(), sql, args...)
	found, err := pgx.CollectRows(rows, pgx.RowTo[string])
	require.NoError(s.t, err)
	return found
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

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(content)
}

func writeFile(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}
