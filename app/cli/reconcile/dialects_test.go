package reconcile

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile/ingest"
)

// TestOneDialectKnowsAFile: what no dialect knows is refused, and what two know would depend on their order.
func TestOneDialectKnowsAFile(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../../../carrier/*/testdata/*.csv")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		content, err := os.ReadFile(file)
		require.NoError(t, err)
		var known []string
		for _, d := range ingest.Formats() {
			if d.Detect(content) {
				known = append(known, d.Name())
			}
		}
		require.Len(t, known, 1, "%s is known as %v", file, known)
	}
}

func TestHelpNamesEveryFormat(t *testing.T) {
	t.Parallel()
	var out, errs bytes.Buffer
	require.Equal(t, exitClean, Program{}.Run(t.Context(), []string{"run", "--help"}, func(string) string { return "" }, &out, &errs))
	words := string(bytes.Join(bytes.Fields(out.Bytes()), []byte(" ")))
	for _, d := range ingest.Formats() {
		require.Contains(t, words, d.Name())
	}
}

func TestColumnMapErrors(t *testing.T) {
	t.Parallel()
	b := setup(t)
	good := "--columns=" + b.rulesFile("columns: {amount: Netto}")
	require.Contains(t, b.run(good, "--format=ups").stderr, "only the neutral format")
	require.Contains(t, b.run(good+"x").stderr, "--columns: ")
	require.Contains(t, b.run("--columns="+b.rulesFile("columns: {amont: Netto}")).stderr, "amont")
}
