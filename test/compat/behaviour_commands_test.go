//go:build compat

package compat

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/stack"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// try runs a command of the waybill program without a terminal. It counts as carried out if it exits with the given status.
func (s *installation) try(status int, args ...string) outcome {
	cmd := s.Command(s.Tree, "waybill", args...)
	out, err := cmd.CombinedOutput()
	o := outcome{response: fmt.Sprintf("%v: %s", err, out)}
	if cmd.ProcessState.ExitCode() == status {
		o.done = []string{"succeeded"}
	}
	return o
}

// observeInit sets up every kind of account with all flags, without each contact, and without random other flags.
func (b behaviour) observeInit(t *testing.T, tree string) {
	t.Helper()
	sim, random := stack.StartSimulator(t, stack.SimKind), rand.New(rand.NewPCG(82, 2))
	s := &installation{&stack.Stack{T: t, Tree: tree, Env: []string{"DATABASE_URL=" + testdb.Empty(t)}}}
	for name := range strings.FieldsSeq("CONNECTOR_SECRET EASYPOST_API_KEY EASYSHIP_TOKEN FEDEX_SECRET_KEY SHIPENGINE_API_KEY UPS_CLIENT_SECRET USPS_CLIENT_SECRET") {
		s.Env = append(s.Env, name+"=s3cret")
	}
	const sender = `--sender-phone=6175550100 --sender-email=dock@example.org --sender-name=Dispatch --sender-company=Depot
		--sender-street=Millgate --sender-city=Boston --sender-state=MA --sender-postal-code=02134 --sender-country=US --currency=USD `
	for _, account := range []struct{ kind, path, flags string }{
		{"sim", "", ""},
		{"http", "", "--account=A"},
		{"easypost", "/easypost/v2", "--account=A --option=carrier=USPS"},
		{"easyship", "/easyship/2023-01", "--account=A --option=services.ground=c3e97b11-2842-44f1-84d1-afaa6b3f0a7c"},
		{"fedex", "/fedex", "--account=040561073 --option=client_id=c"},
		{"shipengine", "/shipengine/v1", "--account=A --option=carrier_id=se-1"},
		{"ups", "/ups", "--account=A12345 --option=client_id=c"},
		{"usps", "/usps", "--account=1 --option=client_id=c --option=crid=012 --option=mid=012345 --option=manifest_mid=012345"},
	} {
		flags := strings.Fields(sender + account.flags)
		run := func(flags []string) outcome {
			return s.try(0, append([]string{"init", t.TempDir(), "--carrier", account.kind, "--base-url", sim.URL + account.path}, flags...)...)
		}
		complete := run(flags)
		require.NotEmpty(t, complete.done, complete.response)
		for _, i := range append([]int{0, 1}, random.Perm(len(flags))[:4]...) {
			omitted := flags[i][:strings.LastIndex(flags[i], "=")]
			b["init "+account.kind+" without "+omitted] = run(slices.Delete(slices.Clone(flags), i, i+1))
		}
	}
}

// observeScript runs the commands in testdata/script.txt on an installation with one label and its invoice.
func (b behaviour) observeScript(t *testing.T, tree string) {
	t.Helper()
	sim := stack.StartSimulator(t, stack.SimKind)
	s := newInstallation(t, tree, sim.CarriersFile)
	s.Restart(tree)
	invoice := stack.InvoiceFor(t, "2015-03-09", s.Finish(stack.SimKind.Order(1), http.StatusCreated))
	s.Query(`UPDATE labels SET bought_at = '2015-03-02T12:00:00Z' RETURNING ''`)
	if tree == stack.Current { // The installation must be older than its label, or a recovery takes it for a replacement.
		s.Query(`UPDATE installation SET named_at = '2015-01-01' RETURNING ''`)
	}
	value := func(name string) string {
		if name == "FINDING" {
			return strings.Join(s.Query(`SELECT finding_id FROM findings`), " ")
		}
		return map[string]string{"INVOICE": invoice, "DIR": t.TempDir(), "URL": sim.URL}[name]
	}
	for line := range strings.Lines(testfile.Read(t, "testdata/script.txt")) {
		var status int
		if _, err := fmt.Sscan(line, &status); err == nil {
			o := s.try(status, strings.Fields(os.Expand(line, value))[1:]...)
			if b["command "+line] = o; o.done == nil {
				t.Errorf("%s%s", line, o.response)
			}
		}
	}
}
