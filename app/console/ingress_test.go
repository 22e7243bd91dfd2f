package console

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/order"
)

func TestChartAdmitsTheLargestAndSlowestRequest(t *testing.T) {
	t.Parallel()
	for pattern, needed := range map[string]float64{
		`body-size: (\d+)m`:          float64(max(maxForm+maxUpload, order.MaxBatchBody)) / (1 << 20),
		`proxy-\w+-timeout: "?(\d+)`: slowTimeout.Seconds(),
	} {
		for _, text := range declared(t, "deploy/helm/waybill/values.yaml", pattern) {
			limit, err := strconv.ParseFloat(text, 64)
			require.NoError(t, err)
			require.GreaterOrEqual(t, limit, needed, pattern)
		}
	}
}
