package settingsfile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseEnv(t *testing.T) {
	t.Parallel()
	got, err := ParseEnv([]byte("\ufeff# note\r\n\nA=1\r\nexport B='x $y' # why\nC=\"a\\\\\\$\\n\"\nD=\nE=a#b\n"))
	require.NoError(t, err)
	require.Equal(t, map[string]string{"A": "1", "B": "x $y", "C": `a\$\n`, "D": "", "E": "a#b"}, got)
	for _, line := range []string{"A = hunter2", "A=$hunter2", `A="hunter2`, "A=hunter2 b", "hunter2", "A=\"`hunter2`\""} {
		_, err := ParseEnv([]byte("\n" + line))
		require.ErrorContains(t, err, "line 2: ", line)
		require.NotContains(t, err.Error(), "hunter2")
	}
}
