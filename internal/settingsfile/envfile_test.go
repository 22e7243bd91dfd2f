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

func TestParseEnvNeverAltersASecret(t *testing.T) {
	t.Parallel()
	for content, want := range map[string]string{
		"A='p\xe4ss'":                            "p\xe4ss",
		"\ufeffA='p\xe4ss'":                      "p\xe4ss",
		"A='\ufeff\ufffd'":                       "\ufeff\ufffd",
		"\xff\xfeA\x00=\x00\xe4\x00\r\x00\n\x00": "ä",
		"\xfe\xff\x00A\x00=\x00\xe4":             "ä",
	} {
		got, err := ParseEnv([]byte(content))
		require.NoError(t, err, "%q", content)
		require.Equal(t, map[string]string{"A": want}, got, "%q", content)
	}
	for _, damaged := range []string{"\xff\xfeA\x00=\x00\x00\xd8b\x00", "\xff\xfeA\x00=\x00b"} {
		_, err := ParseEnv([]byte(damaged))
		require.ErrorContains(t, err, "save it as UTF-8", "%q", damaged)
	}
}
