package root

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

func TestEnvFileSaysWhetherItIsUsed(t *testing.T) {
	t.Parallel()
	path := testfile.Temp(t, envFile, "DATABASE_URL=ours\nWAYBILL_CARRIERS=ours\n")
	const ignored = "Ignoring FILE, because DATABASE_URL is set. To use the file, unset DATABASE_URL.\n"
	for name, tt := range map[string]struct {
		args, database, carriers, log string
		added                         int
	}{
		"used":              {"migrate", "", "", "Using the settings in FILE.\n", 2},
		"overridden":        {"migrate", "", "demo", "Using the settings in FILE. The environment overrides WAYBILL_CARRIERS.\n", 1},
		"another database":  {"migrate", "demo", "demo", ignored, 0},
		"only the database": {"migrate", "ours", "", ignored, 0},
		"flag":              {"migrate --database-url=x", "", "", "Ignoring FILE, because --database-url is given.\n", 0},
		"already loaded":    {"worker", "ours", "ours", "", 0},
		"not needed":        {"version", "demo", "", "", 0},
	} {
		env := map[string]string{"DATABASE_URL": tt.database, "WAYBILL_CARRIERS": tt.carriers}
		var log strings.Builder
		added, err := envFileSettings(strings.Fields(tt.args), func(name string) string { return env[name] }, &log, path+".missing", path)
		require.NoError(t, err, name)
		require.Len(t, added, tt.added, name)
		require.Equal(t, tt.log, strings.ReplaceAll(log.String(), path, "FILE"), name)
	}
}

func TestUnreadableEnvFileMattersOnlyIfItIsNeeded(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	_, err := envFileSettings([]string{"worker"}, noEnv, &log, t.TempDir())
	require.ErrorContains(t, err, "was not loaded")
	_, err = envFileSettings([]string{"worker"}, func(string) string { return "set" }, &log, t.TempDir())
	require.NoError(t, err)
	require.Empty(t, log.String())
}
