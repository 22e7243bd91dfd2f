package tariff

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPrice(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		service string
		weightG int64
		want    int64
	}{
		"Gram":             {"ground", 1, 600},
		"Kilogram":         {"ground", 1000, 600},
		"KilogramAndAGram": {"ground", 1001, 645},
		"Heaviest":         {"overnight", 70_000, 2900 + 69*150},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Equal(t, tt.want, Price(tt.service, tt.weightG))
		})
	}
}
