package carrierhttp

import (
	"encoding/json/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestAnyEstimateDecodes(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{
		`3`: 3, `3.0`: 3, `"3 Days"`: 3, `"2-day"`: 2, `"Military"`: 0, `null`: 0, `-1`: 0, `{"min": 1}`: 0, `99999999999999999999`: 0,
	} {
		var days Days
		require.NoError(t, json.Unmarshal([]byte(text), &days), text)
		require.Equal(t, want, carrier.NewDelivery(int(days), "").Days, text)
	}
}
