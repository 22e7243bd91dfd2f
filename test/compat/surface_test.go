//go:build compat

package compat

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/catalog"
	"waybill/internal/daemon"
	"waybill/test/testfile"
)

// tool runs a program in dir and returns its standard output.
func tool(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	cmd, stderr := exec.CommandContext(t.Context(), program, args...), new(strings.Builder)
	cmd.Dir, cmd.Stderr = dir, stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s%s", out, stderr)
	return string(out)
}

func testHTTPContract(t *testing.T, released string) {
	const contract = "cmd/api/openapi.json"
	old := contract
	if commit(released) == "e7ae5a9f" { // That path is a dangling link in this release.
		old = "app/httpapi/openapi.json"
	}
	requireOnlyAllowed(t, released, "oasdiff", `^(\d+ changes: |No (breaking )?changes)`,
		tool(t, current, os.Getenv("OASDIFF"), "breaking", "--format=singleline", "--color=never", filepath.Join(released, old), contract))
}

// testGRPCContract applies the rules of proto/buf.yaml, which cover the wire format, JSON and generated code.
func testGRPCContract(t *testing.T, released string) {
	tool(t, current, os.Getenv("BUF"), "breaking", "proto", "--against", filepath.Join(released, "proto"))
}

// requireOnlyAllowed fails for each line of a report that matches neither ignore nor a pattern in the
// optional file testdata/<release>/<name>.allowed.
func requireOnlyAllowed(t *testing.T, released, name, ignore, report string) {
	t.Helper()
	list, err := os.ReadFile(filepath.Join("testdata", commit(released), name+".allowed"))
	if err != nil {
		require.ErrorIs(t, err, os.ErrNotExist)
	}
	patterns := regexp.MustCompile(`(?m)^[^#\n].*`).FindAllString(string(list), -1)
	allowed := regexp.MustCompile(strings.Join(append(patterns, ignore, "^$"), "|"))
	for line := range strings.SplitSeq(report, "\n") {
		if !allowed.MatchString(line) {
			t.Error(line)
		}
	}
}

// currentHelp caches this build's help by command, because every release asks for mostly the same commands.
var currentHelp sync.Map

func testCommandsFlagsAndSettings(t *testing.T, released string) {
	commands := regexp.MustCompile(`(?m)^  [a-z][a-z-]*( [a-z][a-z-]*)*`)
	names := regexp.MustCompile(`(?m)^ {6}--[a-z0-9-]+|\$[A-Z0-9_]+`)
	before, after := &stack{t: t, tree: released}, &stack{t: t, tree: current}
	programs, err := os.ReadDir(filepath.Join(released, "cmd"))
	require.NoError(t, err)
	for _, entry := range programs {
		program := entry.Name()
		for _, command := range append(commands.FindAllString(before.run(0, program, "--help"), -1), "") {
			args := append(strings.Fields(command), "--help")
			help, known := currentHelp.Load(program + command)
			if !known {
				help = after.run(0, program, args...)
				currentHelp.Store(program+command, help)
			}
			require.Subset(t, names.FindAllString(help.(string), -1),
				names.FindAllString(before.run(0, program, args...), -1), "%s %s", program, command)
		}
	}
}

// testReleasedClientAndMetrics runs the release's Go client against both builds.
func testReleasedClientAndMetrics(t *testing.T, released string) {
	metrics := map[string][]string{}
	defer func() { require.Subset(t, metrics[current], metrics[released]) }() // It names what is missing after a timeout.
	for _, tree := range []string{released, current} {
		s := newStack(t, tree, startSimulator(t, simKind).carriersFile)
		services := []*daemon.Program{s.start("api", "serve"), s.start("worker")}
		out, err := s.command(released, "example").CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Equal(t, []string{string(out)}, s.query(`SELECT 'bought: ' || tracking_no || E'\n' FROM labels`))
		s.finish(simKind.order(1), http.StatusCreated)
		// Some gauges appear only after a periodic task has run.
		s.await("all of the release's metrics are exported", func() bool {
			metrics[tree] = nil
			for _, running := range services {
				page := s.get(running.AdminURL + "/metrics").body
				metrics[tree] = append(metrics[tree], regexp.MustCompile(`# TYPE waybill_.*`).FindAllString(page, -1)...)
			}
			return !slices.ContainsFunc(metrics[released], func(m string) bool { return !slices.Contains(metrics[tree], m) })
		})
	}
	require.NotEmpty(t, metrics[released])
}

// testMetricNames compares the names in the source, because many metrics appear only once their feature is used.
func testMetricNames(t *testing.T, released string) {
	names := func(revision ...string) []string {
		args := append([]string{"grep", "-ohE", `"waybill_[a-z0-9_]*[a-z0-9]"`}, revision...)
		return strings.Fields(tool(t, current, "git", append(args, "--", "*.go", ":!*_test.go", ":!test", ":!bench")...))
	}
	require.Subset(t, names(), names(commit(released)))
}

func testReleasedConfigurationLoads(t *testing.T, released string) {
	// The example's entries are commented out.
	example := regexp.MustCompile(`(?m)^# (.*)`).ReplaceAllString(testfile.Read(t, filepath.Join(released, "carriers.example.yaml")), "$1")
	prefixes := map[string]string{}
	if includes(t, released, "e7ae5a9f") { // Its examples are sandbox accounts, which need test keys.
		prefixes = map[string]string{"EASYPOST_API_KEY": "EZTK", "SHIPENGINE_API_KEY": "TEST_"}
	}
	for path, entries := range map[string]int{
		filepath.Join(released, "carriers.yaml"):        1,
		filepath.Join(released, "deploy/carriers.yaml"): 1,
		testfile.Temp(t, "carriers.yaml", example):      5,
	} {
		carriers, err := catalog.Load(path, func(name string) string { return prefixes[name] + "s3cret" })
		require.NoError(t, err)
		require.GreaterOrEqual(t, len(carriers.Names()), entries)
	}
}

func testReleasedClientTakesCancellationAndExpiryAsFinal(t *testing.T, released string) {
	for _, reason := range []string{"cancelled", "expired"} {
		s := newStack(t, current, startSimulator(t, simKind).carriersFile)
		s.start("api", "serve")
		client, out := s.command(released, "example"), new(strings.Builder)
		client.Stderr = out
		require.NoError(t, client.Start())
		const ids = `SELECT intent_id::text FROM label_intents`
		s.await("the order is stored", func() bool { return len(s.query(ids)) == 1 })
		if reason == "cancelled" {
			s.send(http.MethodDelete, s.url+"/v1/intents/"+s.query(ids)[0], order{})
		} else {
			s.query(`UPDATE label_intents SET buy_by = created_at RETURNING ''`)
			s.start("worker")
		}
		require.Error(t, client.Wait())
		require.Contains(t, out.String(), "carrier_rejected", "a code that the released client maps to ErrRefused")
		require.Equal(t, []string{reason}, s.query(`SELECT end_reason FROM label_intents`))
	}
}
