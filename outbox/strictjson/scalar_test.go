package strictjson

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseIntegerIsExact(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int64{"0.0": 0, "-20.0": -20, "1.45e3": 1450, "0.01e2": 1, "9007199254740991.0": 1<<53 - 1} {
		got, err := ParseInteger([]byte(text))
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"0.1", "1.5", "1.00000000000000000001", "0.99999999999999999999", "1e-999999", "1.135550142765432e16"} {
		_, err := ParseInteger([]byte(text))
		require.Error(t, err, text)
	}
}
