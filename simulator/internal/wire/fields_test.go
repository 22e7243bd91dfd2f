package wire

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDecimal(t *testing.T) {
	t.Parallel()
	for cents, want := range map[int64]string{0: "0.00", 5: "0.05", 600: "6.00", -7: "-0.07", -1234: "-12.34"} {
		require.Equal(t, want, Decimal(cents))
	}
}
