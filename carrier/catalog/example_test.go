package catalog

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/testfile"
)

// example is carriers.example.yaml with every block in use.
func example(t *testing.T) string {
	t.Helper()
	content := testfile.Read(t, "../../carriers.example.yaml")
	var lines []string
	for line := range strings.Lines(content) {
		if !strings.HasPrefix(line, "##") {
			line = strings.TrimPrefix(line, "# ")
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "")
}

// testKey returns a secret that the sandbox of each kind accepts.
func testKey(name string) string {
	return map[string]string{"EASYPOST_API_KEY": "EZTK", "SHIPENGINE_API_KEY": "TEST_"}[name] + "secret"
}

// TestExampleOfRealCarriers keeps the example true: whoever takes a block of it gets that carrier.
func TestExampleOfRealCarriers(t *testing.T) {
	t.Parallel()
	c, err := Load(write(t, example(t)), testKey)
	require.NoError(t, err)

	for name, want := range map[string]carrier.Capabilities{
		"usps": {
			Key:    &carrier.Key{Window: 7 * 24 * time.Hour, Margin: time.Hour},
			Lookup: &carrier.Lookup{Lag: 10 * time.Second, Processing: 2 * time.Minute, ByKey: true},
			Search: &carrier.Search{Reprints: true},
			Void:   true,
		},
		"ups":   {Void: true, Search: &carrier.Search{Reprints: true}},
		"dpd":   {Void: true},
		"fedex": {Void: true, Search: &carrier.Search{}},
		"easyship": {
			Key:    &carrier.Key{Window: 24 * time.Hour, Margin: time.Hour, ReplaysFailures: true},
			Lookup: &carrier.Lookup{Lag: 30 * time.Second, Processing: 3 * time.Minute},
			Void:   true,
		},
	} {
		got, ok := c.Carrier(name)
		require.True(t, ok, name)
		require.Equal(t, want, got.Capabilities(), name)
		require.Positive(t, c.Settings(name).Timeout, name)
	}
}

// TestExampleRefusesMore: a promise that the carrier does not keep is refused, whoever configures it.
func TestExampleRefusesMore(t *testing.T) {
	t.Parallel()
	all := example(t)
	for name, tt := range map[string]struct{ old, with, want string }{
		"USPSKeyed":       {"kind: usps", "kind: usps\n    class: keyed", "honours_key: true"},
		"USPSPriceType":   {"crid:", "price_type: cheap\n      crid:", "price_type must be"},
		"FedExTracking":   {"tracking_client_id: your-tracking-api-key", "", "tracking needs both"},
		"USPSOption":      {"crid:", "mailing_weeks: 1\n      crid:", `unknown field "mailing_weeks"`},
		"FedExKeyed":      {"kind: fedex", "kind: fedex\n    class: keyed", "class must be blind"},
		"EasyshipVersion": {"kind: easyship", "kind: easyship\n    base_url: https://carrier.invalid/2024-09", "must end in /2023-01"},
		"EasyshipWindow":  {"kind: easyship", "kind: easyship\n    key_window: 48h", "at most 24h"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Contains(t, all, tt.old)
			_, err := Load(write(t, strings.Replace(all, tt.old, tt.with, 1)), testKey)
			require.ErrorContains(t, err, tt.want)
			require.NotContains(t, err.Error(), "secret ")
		})
	}
}
