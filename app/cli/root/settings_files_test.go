package root

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

func TestEndlessSettingsFilesAreRefused(t *testing.T) {
	t.Parallel()
	file := func(content string) string {
		return testfile.Temp(t, "settings.yaml", content)
	}
	account := func(setting string) string {
		return file(`carriers: [{name: sim, kind: sim, account: A, currency: USD, class: keyed, base_url: "https://127.0.0.1:1", ` + setting + `}]`)
	}
	const database = " --database-url=postgres://127.0.0.1:1/unused"
	reconcile := "reconcile run --carrier sim --as-of 2015-03-31 --allow-empty --out " + t.TempDir() + database
	for args, status := range map[string]int{
		reconcile + " --rules /dev/zero":                  2,
		reconcile + " --columns /dev/zero":                2,
		reconcile + " --carriers /dev/zero":               2,
		reconcile + "?sslrootcert=%2Fdev%2Fzero":          2,
		"reconcile nightly --config /dev/zero" + database: 2,
		"reconcile nightly --config " + file("{out: out, rules: /dev/zero, sources: [{folder: in}]}") + database: 2,
		"carriers check --carriers /dev/zero":                            1,
		"carriers check --carriers " + account("secret_file: /dev/zero"): 1,
		"carriers check --carriers " + account("ca_file: /dev/zero"):     1,
	} {
		out := run(t, status, strings.Fields(args)...)
		require.Contains(t, out, "/dev/zero: the file is larger than the limit", args)
		require.Equal(t, 1, strings.Count(out, "\n"), out)
	}
}
