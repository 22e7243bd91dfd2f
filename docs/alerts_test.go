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
	sections := map[string]string{}
	for text := range strings.SplitSeq(testfile.Read(t, "operators/runbook.md"), "\n## ") {
		title, _, _ := strings.Cut(text, "\n")
		sections[strings.ToLower(strings.ReplaceAll(title, " ", "-"))] = text
	}
	cases := testfile.Read(t, "../deploy/alerts_test.yml")
	rules := strings.Split(testfile.Read(t, "../deploy/alerts.yml"), "- alert: ")[1:]
	require.NotEmpty(t, rules)
	for _, rule := range rules {
		name, _, _ := strings.Cut(rule, "\n")
		_, link, _ := strings.Cut(rule, "runbook_url: docs/operators/runbook.md#")
		anchor, _, _ := strings.Cut(link, "\n")
		require.Regexp(t, "`"+name+"`|\n### "+name+"\n", sections[anchor])
		require.Contains(t, cases, `alertname="`+name+`", alertstate="firing"`)
	}
}

func TestEveryPageHasASymptomACommandAndACheck(t *testing.T) {
	t.Parallel()
	runbook := testfile.Read(t, "operators/runbook.md")
	for _, rule := range strings.Split(testfile.Read(t, "../deploy/alerts.yml"), "- alert: ")[1:] {
		if !strings.Contains(rule, "{severity: page}") {
			continue
		}
		name, _, _ := strings.Cut(rule, "\n")
		_, section, _ := strings.Cut(runbook, "\n### "+name+"\n")
		section, _, _ = strings.Cut(section, "\n#")
		require.Regexp(t, "(?s)\\*\\*Symptom\\.\\*\\*.*```.*```.*\\*\\*It worked\\*\\*", section, name)
	}
}
