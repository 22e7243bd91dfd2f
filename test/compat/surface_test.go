//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/tidwall/sjson"

	"waybill/carrier/catalog"
	"waybill/internal/daemon"
	"waybill/test/rig"
	"waybill/test/stack"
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

// missing returns the names that are in before, but not in now.
func missing(before, now []string) []string {
	return slices.DeleteFunc(slices.Clone(before), func(name string) bool { return slices.Contains(now, name) })
}

// plant writes a file of an imagined release, which has something that this build lacks. Each comparison must fail for that release.
func plant(t *testing.T, tree, name, content string) {
	t.Helper()
	path := filepath.Join(tree, name)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(content), 0o700)) // It may be a program.
}

func TestGoClient(t *testing.T) {
	t.Parallel()
	breaks := func(tree string) string {
		exports := filepath.Join(t.TempDir(), "exports")
		tool(t, tree, os.Getenv("APIDIFF"), "-w", exports, "waybill/client")
		return tool(t, stack.Current, os.Getenv("APIDIFF"), "-incompatible", exports, "waybill/client")
	}
	require.Empty(t, breaks(stack.PreviousTree(t)))

	imagined := t.TempDir()
	plant(t, imagined, "go.mod", "module waybill\n")
	plant(t, imagined, "client/client.go", "package client\nfunc Planted() {}\n")
	require.Contains(t, breaks(imagined), "Planted: removed")
}

// harmless matches the changes that oasdiff reports, but that no program of the release can meet. Only a caller that has sent a stop gets
// order_stopped. The dependent schema requires a service of every order without a method, as the release did of every order.
var harmless = regexp.MustCompile("^added the (new `order_stopped` enum value|dependent schema `order_id`) to ")

func TestHTTPContract(t *testing.T) {
	t.Parallel()
	breaks := func(contract string) []gjson.Result {
		all := gjson.Parse(tool(t, stack.Current, os.Getenv("OASDIFF"), "breaking", "--format=json", contract, "app/httpapi/openapi.json")).Array()
		return slices.DeleteFunc(all, func(change gjson.Result) bool { return harmless.MatchString(change.Get("text").Str) })
	}
	released := filepath.Join(stack.PreviousTree(t), "internal/transport/httpapi/openapi.json")
	require.Empty(t, breaks(released))

	imagined, err := sjson.SetRaw(testfile.Read(t, released), "paths./v1/planted", `{"get": {"responses": {"200": {"description": "OK"}}}}`)
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(breaks(testfile.Temp(t, "openapi.json", imagined))), "/v1/planted")
}

// TestGRPCContract applies the rules of proto/buf.yaml, which cover the wire format, JSON and generated code.
func TestGRPCContract(t *testing.T) {
	t.Parallel()
	breaks := func(tree string) error {
		_, err := rig.Launcher{Env: os.Environ()}.Run(t.Context(), os.Getenv("BUF"), "breaking", stack.Current+"/proto", "--against", tree+"/proto")
		return err
	}
	require.NoError(t, breaks(stack.PreviousTree(t)))

	imagined := t.TempDir()
	require.NoError(t, os.CopyFS(imagined+"/proto", os.DirFS(stack.PreviousTree(t)+"/proto")))
	const file = "proto/waybill/v1/order.proto"
	plant(t, imagined, file, testfile.Read(t, filepath.Join(imagined, file))+"message Planted {}\n")
	require.ErrorContains(t, breaks(imagined), `"Planted" was deleted`)
}

// lostOptions returns the commands, flags and variables that a release's help has, and this build's help lacks.
func lostOptions(t *testing.T, released string) (lost []string) {
	t.Helper()
	commands := regexp.MustCompile(`(?m)^  [a-z][a-z-]*( [a-z][a-z-]*)*`)
	names := regexp.MustCompile(`(?m)^ {6}--[a-z0-9-]+|\$[A-Z0-9_]+`)
	before, now := rig.Launcher{Bin: filepath.Join(released, "bin")}, rig.Launcher{Bin: filepath.Join(stack.Current, "bin")}
	programs, err := os.ReadDir(filepath.Join(released, "cmd"))
	require.NoError(t, err)
	for _, entry := range programs {
		program := entry.Name()
		overview, err := before.Run(t.Context(), program, "--help")
		require.NoError(t, err)
		for _, command := range append(commands.FindAllString(overview, -1), "") {
			args, name := append(strings.Fields(command), "--help"), strings.TrimSpace(program+" "+strings.TrimSpace(command))
			was, err := before.Run(t.Context(), program, args...)
			require.NoError(t, err)
			is, err := now.Run(t.Context(), program, args...)
			if err != nil {
				lost = append(lost, name)
				continue
			}
			for _, option := range missing(names.FindAllString(was, -1), names.FindAllString(is, -1)) {
				lost = append(lost, name+" "+strings.TrimSpace(option))
			}
		}
	}
	return lost
}

func TestCommandsFlagsAndSettings(t *testing.T) {
	t.Parallel()
	require.Empty(t, lostOptions(t, stack.PreviousTree(t)))

	imagined := t.TempDir()
	plant(t, imagined, "cmd/api/main.go", "")
	plant(t, imagined, "bin/api", "#!/bin/sh\nprintf 'Usage:\\n  planted\\n      --planted ($PLANTED)\\n'\n")
	require.Equal(t, []string{"api planted", "api --planted", "api $PLANTED"}, lostOptions(t, imagined))
}

// TestReleasedClientAndMetrics runs the release's Go client against both builds.
func TestReleasedClientAndMetrics(t *testing.T) {
	t.Parallel()
	released := stack.PreviousTree(t)
	metrics := map[string][]string{}
	defer func() { require.Subset(t, metrics[stack.Current], metrics[released]) }() // It names what is missing after a timeout.
	for _, tree := range []string{released, stack.Current} {
		s := newInstallation(t, tree, stack.StartSimulator(t, stack.SimKind).CarriersFile)
		services := []*daemon.Program{s.Start("api", "serve"), s.Start("worker")}
		out, err := s.Command(released, "example").CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Equal(t, []string{string(out)}, s.Query(`SELECT 'bought: ' || tracking_no || E'\n' FROM labels`))
		s.Finish(stack.SimKind.Order(1), http.StatusCreated)
		// Some gauges appear only after a periodic task has run.
		s.Await("all of the release's metrics are exported", func() bool {
			metrics[tree] = nil
			for _, running := range services {
				page := s.Get(running.AdminURL + "/metrics").Body
				metrics[tree] = append(metrics[tree], regexp.MustCompile(`# TYPE waybill_.*`).FindAllString(page, -1)...)
			}
			return !slices.ContainsFunc(metrics[released], func(m string) bool { return !slices.Contains(metrics[tree], m) })
		})
	}
	require.NotEmpty(t, metrics[released])
}

// TestReleasedExampleBuilds builds the source of the release's example program with this build's client, and buys a label with it.
func TestReleasedExampleBuilds(t *testing.T) {
	t.Parallel()
	tree := t.TempDir()
	tool(t, stack.Current, "go", "build", "-o", filepath.Join(tree, "bin/example"), filepath.Join(stack.PreviousTree(t), "client/example/main.go"))
	sim := stack.StartSimulator(t, stack.SimKind)
	s := newInstallation(t, stack.Current, sim.CarriersFile)
	s.Restart(stack.Current)
	out, err := s.Launcher(tree).Run(t.Context(), "example")
	require.NoError(t, err)
	require.Equal(t, []string{out}, s.Query(`SELECT 'bought: ' || tracking_no FROM labels`))
	s.requireBoughtOnce(sim)
}

// TestMetricAndVariableNames compares the names in the source, because many metrics appear only once their feature is used, and
// the help leaves out some variables.
func TestMetricAndVariableNames(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{`"waybill_[a-z0-9_]*[a-z0-9]"`, `"WAYBILL_[A-Z0-9_]*[A-Z0-9]"`} {
		names := func(revision ...string) []string {
			args := append([]string{"grep", "-ohE", pattern}, revision...)
			return strings.Fields(tool(t, stack.Current, "git", append(args, "--", "*.go", ":!*_test.go", ":!test", ":!bench")...))
		}
		released := names(commit(stack.PreviousTree(t)))
		require.Empty(t, missing(released, names()))
		require.NotEmpty(t, missing(released, names("d895741")), "the comparison must fail for a build that lacks names, as release 0.1 does")
	}
}

func TestReleasedConfigurationLoads(t *testing.T) {
	t.Parallel()
	released := stack.PreviousTree(t)
	// The example's entries are commented out.
	example := regexp.MustCompile(`(?m)^# (.*)`).ReplaceAllString(testfile.Read(t, filepath.Join(released, "carriers.example.yaml")), "$1")
	// They are sandbox accounts, which need test keys.
	prefixes := map[string]string{"EASYPOST_API_KEY": "EZTK", "SHIPENGINE_API_KEY": "TEST_"}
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

func TestReleasedClientTakesCancellationAndExpiryAsFinal(t *testing.T) {
	t.Parallel()
	released := stack.PreviousTree(t)
	for _, reason := range []string{"cancelled", "expired"} {
		s := newInstallation(t, stack.Current, stack.StartSimulator(t, stack.SimKind).CarriersFile)
		s.Start("api", "serve")
		client, out := s.Command(released, "example"), new(strings.Builder)
		client.Stderr = out
		require.NoError(t, client.Start())
		const ids = `SELECT intent_id::text FROM label_intents`
		s.Await("the order is stored", func() bool { return len(s.Query(ids)) == 1 })
		if reason == "cancelled" {
			s.Send(http.MethodDelete, s.URL+"/v1/intents/"+s.Query(ids)[0], stack.Order{})
		} else {
			s.Query(`UPDATE label_intents SET buy_by = created_at RETURNING ''`)
			s.Start("worker")
		}
		require.Error(t, client.Wait())
		require.Contains(t, out.String(), "carrier_rejected", "a code that the released client maps to ErrRefused")
		require.Equal(t, []string{reason}, s.Query(`SELECT end_reason FROM label_intents`))
	}
}
