package yamlconf

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

type config struct {
	Text  string            `yaml:"text"`
	List  []string          `yaml:"list"`
	Map   map[string]string `yaml:"map"`
	Days  *int              `yaml:"days"`
	Ratio float64           `yaml:"ratio"`
	On    bool              `yaml:"on"`
	Wait  time.Duration     `yaml:"wait"`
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
		"days: 0.50":            "line 1: days must be a whole number",
		"other: 1":              `line 1: unknown field "other". The fields here are days, list, map, on, ratio, text, wait`,
		"text: a\nlsit: [a]":    `line 2: unknown field "lsit". Did you mean "list"?`,
		"wait: 65":              "line 1: wait must be a duration with a unit",
		"days: many\non: maybe": "line 1: days must be a whole number, such as 30\nline 2: on must be true or false",
		"list: a":               "list must be a list",
		"list: [{a: b}]":        "each item of list must be text",
		"map: [a]":              "map must be a set of fields",
		"- a":                   "the file must be a set of fields",
		"text: a\n\tdays: 1":    "line 2: this is not valid YAML",
		"text: a\ntext: b":      "already defined",
		"# comment":             "empty",
		"text: a\n---\ntext: b": "more than one document",
	} {
		require.ErrorContains(t, Decode([]byte(content), new(config)), want)
	}
}

func TestErrorsHoldNoSecret(t *testing.T) {
	t.Parallel()
	const secret = "EZAK4f1c9be27d05a6"
	for _, content := range []string{
		"wait: %s", "days: %s", "ratio: %s", "on: %s", "list: %s", "%s", "{days:%s}", "%s: a", "text: *%s", "text: |%s",
		"text: [%s", `text: "%s`, "map: {%s: [a]}", "days: !!int %s", "<<: *%s", "text: &a %s\nwait: *a",
	} {
		err := Decode(fmt.Appendf(nil, content, secret), new(config))
		require.ErrorContains(t, err, "line ", content)
		require.NotRegexp(t, secret+"|Go |unmarshal|time.Duration", err.Error(), content)
	}
}

func TestLimits(t *testing.T) {
	t.Parallel()
	bomb := func(level string) string {
		text := "a0: &a0 {k: v}\n"
		for i := range 40 {
			text += fmt.Sprintf(level, i+1, i)
		}
		return text
	}
	for content, want := range map[string]string{
		bomb("a%[1]d: &a%[1]d [*a%[2]d, *a%[2]d, *a%[2]d]\n"):       "aliases expand",
		bomb("a%[1]d: &a%[1]d {<<: [*a%[2]d, *a%[2]d, *a%[2]d]}\n"): "aliases expand",
		strings.Repeat("[", 100_000):                                "nested deeper",
		strings.Repeat("-\n", 100_001):                              "the limit is 100000",
		strings.Repeat("{a: ", 1000):                                "nested deeper",
		strings.Repeat("- ", 1000) + "a":                            "nested deeper",
		strings.Repeat("k", 2000) + ": [a]":                         "key is longer",
	} {
		require.ErrorContains(t, Decode([]byte(content), new(any)), want)
	}
}

func TestManyEntriesMayShareDefaults(t *testing.T) {
	t.Parallel()
	var entries []config
	require.NoError(t, Decode([]byte("- &base\n  text: a\n  list: [b, c]\n"+strings.Repeat("- <<: *base\n  days: 3\n", 1000)), &entries))
	require.Equal(t, config{Text: "a", List: []string{"b", "c"}, Days: new(3)}, entries[1000])
}

func TestDurationsTakeDays(t *testing.T) {
	t.Parallel()
	for content, want := range map[string]config{
		"wait: 90d":                {Wait: 2160 * time.Hour},
		"wait: '1.5d' # a comment": {Wait: 36 * time.Hour},
		"wait: !!str 1d12h":        {Wait: 36 * time.Hour},
		"wait: >-\n  1d":           {Wait: 24 * time.Hour},
		"text: &a 1d\nwait: *a":    {Text: "1d", Wait: 24 * time.Hour},
		"wait: &a 60s\ntext: *a":   {Text: "60s", Wait: time.Minute},
		"wait: '0'":                {},
		"wait:":                    {},
	} {
		var c config
		require.NoError(t, Decode([]byte(content), &c), content)
		require.Equal(t, want, c, content)
	}
	require.EqualError(t, Decode([]byte("wait: 200000d"), new(config)), "line 1: wait must be at most 106751d")
	require.EqualError(t, Decode([]byte("wait: 2w"), new(config)), "line 1: wait must be a duration with a unit, such as 30s, 5m, 24h or 90d")
	require.EqualError(t, Decode([]byte("wait: 2d\non: maybe"), new(config)), "line 2: on must be true or false")
}
