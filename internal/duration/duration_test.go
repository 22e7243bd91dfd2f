package duration

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestParseTakesDays(t *testing.T) {
	t.Parallel()
	for text, hours := range map[string]string{
		"90d": "2160h", "1d12h": "36h", "1.5d": "36h", "12h1d": "36h", ".5d": "12h", "1.d": "24h", "0.1d": "2h24m",
		"010d": "240h", "-1d1h": "-25h", "0d": "0", "1d1d": "48h", "106751d": "2562024h",
	} {
		want, err := time.ParseDuration(hours)
		require.NoError(t, err)
		got, err := Parse(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
}

func TestParseExplainsARefusal(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "90", "d", ".d", "1.2.3d", "1dd", "1D", "1 d", "90days", "2w", "1d12", "1d-1h", "1e3d", "0x1d", "1d\n"} {
		_, err := Parse(text)
		require.ErrorIs(t, err, ErrSyntax, text)
	}
	for _, text := range []string{"106752d", "-106752d", "106751d24h", "2562048h", strings.Repeat("9", 40) + "d"} {
		_, err := Parse(text)
		require.ErrorIs(t, err, ErrTooLong, text)
	}
}

func TestParseAgreesWithGoWithoutDays(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`[-+]?(\d{0,8}\.?\d{0,3}(ns|us|µs|μs|ms|s|m|h|)){0,3}`).Draw(t, "text")
		want, wantErr := time.ParseDuration(text)
		got, err := Parse(text)
		require.Equal(t, wantErr == nil, err == nil)
		require.Equal(t, want, got)
	})
}
