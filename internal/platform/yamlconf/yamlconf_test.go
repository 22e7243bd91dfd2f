package yamlconf

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type config struct {
	Text  string            `yaml:"text"`
	List  []string          `yaml:"list"`
	Map   map[string]string `yaml:"map"`
	Days  *int              `yaml:"days"`
	Ratio float64           `yaml:"ratio"`
	On    bool              `yaml:"on"`
}

func TestTextIsKeptAsTyped(t *testing.T) {
	t.Parallel()
	for _, s := range []string{"02134", "0089", "20.00", "0x1F", "1_000", "+15035550142", "1e3", "TRUE", ".inf", "NO", "123456789012345678901234"} {
		var c config
		require.NoError(t, Decode([]byte("\ufefftext: &a "+s+"\r\nlist: [*a, "+s+"]\r\nmap: {"+s+": "+s+"}"), &c))
		require.Equal(t, config{Text: s, List: []string{s, s}, Map: map[string]string{s: s}}, c)
	}
}

func TestNumbersAreDecimal(t *testing.T) {
	t.Parallel()
	var c config
	require.NoError(t, Decode([]byte("days: 030\nratio: 010\non: True"), &c))
	require.Equal(t, config{Days: new(30), Ratio: 10, On: true}, c)
}

func TestErrors(t *testing.T) {
	t.Parallel()
	for content, want := range map[string]string{
		"days: 0.50":            "[1:7] days must be a whole number",
		"other: 1":              "unknown field",
		"text: a\ntext: b":      "already defined",
		"# comment":             "empty",
		"text: a\n---\ntext: b": "more than one document",
	} {
		require.ErrorContains(t, Decode([]byte(content), new(config)), want)
	}
}
