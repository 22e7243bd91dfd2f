package docs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// TestEveryAlertHasARunbookSectionAndATest complements promtool, which make test-deploy runs.
func TestEveryAlertHasARunbookSectionAndATest(t *testing.T) {
	t.Parallel()
	sections := runbookSections(t)
	cases := testfile.Read(t, "../deploy/alerts_test.yml")
	rules := strings.Split(testfile.Read(t, "../deploy/alerts.yml"), "- alert: ")[1:]
	require.NotEmpty(t, rules)
	for _, rule := range rules {
		name, _, _ := strings.Cut(rule, "\n")
		_, link, _ := strings.Cut(rule, "runbook_url: docs/operators/runbook.md#")
		anchor, _, _ := strings.Cut(link, "\n")
		if strings.Contains(rule, "{severity: page}") {
			require.Equal(t, strings.ToLower(name), anchor)
			require.Regexp(t, "(?s)\\*\\*Symptom\\.\\*\\*.*```.*```.*\\*\\*It worked\\*\\*", sections[anchor], "%s pages", name)
		} else {
			require.Contains(t, sections[anchor], "`"+name+"`")
		}
		require.Contains(t, cases, `alertname="`+name+`", alertstate="firing"`)
	}
}

// runbookSections returns the text of each section and subsection by its anchor. A section includes its subsections.
func runbookSections(t *testing.T) map[string]string {
	t.Helper()
	sections := map[string]string{}
	for _, level := range []string{"\n## ", "\n### "} {
		for text := range strings.SplitSeq(testfile.Read(t, "operators/runbook.md"), level) {
			title, _, _ := strings.Cut(text, "\n")
			sections[strings.ToLower(strings.ReplaceAll(title, " ", "-"))], _, _ = strings.Cut(text, "\n## ")
		}
	}
	return sections
}
