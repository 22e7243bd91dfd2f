package console

import (
	"crypto/rand"
	"fmt"
	"html"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/reconcile"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
	"waybill/test/testfile"
)

// links returns the target of every link on a page.
func (r response) links() (targets []string) {
	for _, match := range regexp.MustCompile(`href="([^"]*)"`).FindAllStringSubmatch(r.body, -1) {
		targets = append(targets, html.UnescapeString(match[1]))
	}
	return targets
}

// followReportLinks requires that every link of a run's report works, and returns the files that it links to.
func (v *visitor) followReportLinks(run string) map[string]string {
	v.t.Helper()
	files := make(map[string]string)
	for _, target := range v.get(run+"report.html").requireStatus(v.t, http.StatusOK).links() {
		target, _, _ = strings.Cut(target, "#")
		if path, ok := strings.CutPrefix(target, root); ok {
			v.sees(path, "Dispute file", "TRACK1")
			continue
		}
		got := v.get(run+target).requireStatus(v.t, http.StatusOK)
		require.Contains(v.t, got.header.Get("Content-Disposition"), target)
		files[target] = got.body
	}
	return files
}

func TestEveryLinkOfAReportWorks(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	lines := []line{{"freight", "TRACK1", 1645}}
	for n := range 60 { // The report links to the findings and invoices that it has no room for.
		lines = append(lines, line{"freight", fmt.Sprint("STRAY", n), 900})
	}
	v.bill("A1", today(), "USD", lines...)
	v.decide(reconcile.OverBilled, store.Dispute)
	session, err := evaluate.Open(t.Context(), v.Books.Evaluator.Config, evaluate.Keep)
	require.NoError(t, err)
	defer session.Close(t.Context())
	request, err := session.Saved(t.Context(), "sim")
	require.NoError(t, err)
	request.AsOf = today()
	folder := t.TempDir()
	out, err := request.OpenReport(folder)
	require.NoError(t, err)
	_, err = session.Publish(t.Context(), request, out)
	require.NoError(t, err)
	require.NoError(t, out.Close())
	run := "/runs/" + v.value(`SELECT max(run_id) FROM reconcile_log`) + "/"

	files := v.followReportLinks(run)
	require.Len(t, files, 5)
	for name, content := range files {
		written := testfile.Read(t, filepath.Join(folder, name))
		require.Equal(t, written, content, name)
	}
	require.Contains(t, v.get(run+"report.html").body, `href="/console/disputes?carrier=sim#file"`)
	require.Empty(t, v.signIn(caller.FinanceRead).followReportLinks(run), "files need the finance role")
	for _, name := range []string{"disputes-sim-SIM-1.csv", "%2e", "%2e%2e%2fx", "%00"} {
		v.get(run+name).requireStatus(t, http.StatusNotFound)
	}

	later := func(carrierName string) {
		require.NoError(t, store.New(v.Books.DB).LogRun(t.Context(), store.Run{Carrier: carrierName, AsOf: today()}, []byte("x"), map[string][]byte{"x": nil}))
	}
	later("backup")
	for range store.RunsWithFiles - 1 {
		later("sim")
	}
	require.Len(t, v.followReportLinks(run), 5)
	later("sim")
	require.Empty(t, v.followReportLinks(run))
	require.Contains(t, v.get(run+"report.html").body, "exceptions.xlsx (only in the run's output folder)")
}

func TestLargeReportFilesAreNotKept(t *testing.T) {
	t.Parallel()
	out, err := evaluate.Request{Carrier: "sim", AsOf: today()}.OpenReport(t.TempDir())
	require.NoError(t, err)
	for range report.MaxKeptBytes / 10_000 {
		require.NoError(t, out.Find(reconcile.Finding{ID: rand.Text(), Kind: reconcile.Adjustment, Severity: reconcile.Info, Text: strings.Repeat("x", 10_000)}))
	}
	require.NoError(t, out.Publish(report.Run{}))
	require.NotContains(t, out.Files(), report.ExceptionsName)
	require.Contains(t, out.Files(), report.SummaryName)
	require.NoError(t, out.Close())
}
