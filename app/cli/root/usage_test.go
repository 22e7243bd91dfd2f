package root

import (
	"maps"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
)

// helpPages returns the help of a command and of every command below it.
func helpPages(t *testing.T, name string) map[string]string {
	t.Helper()
	pages := map[string]string{name: run(t, 0, strings.Fields(name+" --help")...)}
	for word := range strings.FieldsSeq(run(t, 0, strings.Fields(command.CompleteArg+" "+name)...)) {
		child := strings.TrimSpace(name + " " + word)
		// demo and run print to the process's own output, and have no required flags.
		if strings.HasPrefix(word, "-") || child == "help" || child == "demo" || child == "run" {
			continue
		}
		maps.Copy(pages, helpPages(t, child))
	}
	return pages
}

func TestUsageLinesShowOnlyWhatMustBeTyped(t *testing.T) {
	t.Parallel()
	pages := helpPages(t, "")
	require.Greater(t, len(pages), 80)
	usageLine := regexp.MustCompile(`(?m)^(Usage:|  [a-z]+ ).*--.*\[flags\]$`)
	for name, page := range pages {
		for _, line := range usageLine.FindAllString(page, -1) {
			require.NotRegexp(t, `--(database-url|carriers|archive|actor)=`, line, name)
		}
	}
	for name, want := range map[string]string{
		"keys create":        "keys create --caller=NAME --scopes=SCOPE,... [flags]\n",
		"webhooks create":    "webhooks create (--url=URL | --kafka-topic=TOPIC) --caller=NAME [flags]\n",
		"webhooks redeliver": "webhooks redeliver (--event=ID | --since=TIME) <endpoint-id> [flags]\n",
		"recovery repeated":  "recovery repeated (--caller=NAME | --all) --why=TEXT [flags]\n",
	} {
		require.Contains(t, pages[name], "Usage: waybill "+want)
		require.Contains(t, pages[strings.Fields(name)[0]], "  "+want)
	}
	require.Contains(t, strings.Join(strings.Fields(pages["migrate"]), " "), "Required, as a flag or a variable. ($DATABASE_URL)")
	require.Contains(t, run(t, 2, "migrate"), "missing flags: --database-url")
	require.Contains(t, run(t, 2, "webhooks", "create", "--caller=shop"), "--url=URL or --kafka-topic=TOPIC")
}
