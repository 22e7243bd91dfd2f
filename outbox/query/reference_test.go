package query

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestNamesNeverChange pins the bytes, because carriers remember them.
func TestNamesNeverChange(t *testing.T) {
	t.Parallel()
	numeric := Parcel{OrderID: 9001, ParcelNo: 1, LabelVersion: 1}
	text := numeric.WithOrder("a", "#1001", true)
	for name, want := range map[Installation][]string{
		"": {
			"WB0000000000HII000000G000004", "WBX4D63QK1RCTC4CEI9K20U00O6P",
			"carrier:shop:k", "carrier::2:shop:k", "carrier::void:shop:k", "carrier::void2:shop:k",
		},
		"7K2M9Q": {
			"WBY7K2M9Q8CR5R8NC6MEDKJRF9DK", "WBY7K2M9Q4D63QK1RCTC4CEI9K28",
			"carrier:7K2M9Q:shop:k", "carrier::2:7K2M9Q:shop:k", "carrier::void:7K2M9Q:shop:k", "carrier::void2:7K2M9Q:shop:k",
		},
	} {
		require.Equal(t, want, []string{
			name.Reference(numeric), name.Reference(text),
			name.PurchaseKey("shop", "k", 1), name.PurchaseKey("shop", "k", 2), name.VoidKey("shop", "k", 0), name.VoidKey("shop", "k", 1),
		})
		for _, reference := range want[:2] {
			require.Equal(t, name, InstallationOf(reference))
			require.False(t, Mistyped(reference))
		}
	}
}

func TestOneMistypedCharacterIsNoticed(t *testing.T) {
	t.Parallel()
	reference := Installation("7K2M9Q").Reference(Parcel{OrderID: 1, ParcelNo: 1, LabelVersion: 1})
	for i := len(namedPrefix); i < referenceLength; i++ {
		for _, typed := range alphabet {
			changed := reference[:i] + string(typed) + reference[i+1:]
			require.Equal(t, changed != reference, Mistyped(changed), changed)
		}
	}
}
