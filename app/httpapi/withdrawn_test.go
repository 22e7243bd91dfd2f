package httpapi

import (
	"net/http"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
)

func TestDownloadOfAVoidLabelIsCounted(t *testing.T) {
	t.Parallel()
	var downloads prometheus.Counter
	b := setup(t, func(a *api) { downloads = a.core.Metrics.VoidDownloads })
	_, id := b.purchase(t, b.accepted(t, b.order()), "%PDF")
	path := "/v1/labels/" + id.String()
	download := func() int {
		require.Equal(t, http.StatusOK, b.get(t, path+"/document").status)
		return int(testutil.ToFloat64(downloads))
	}
	require.Zero(t, download())
	b.void(t, path)
	require.Equal(t, 1, download())
	_, err := b.pool.Exec(t.Context(), `UPDATE labels SET void_state = 'refused'`)
	require.NoError(t, err)
	require.Equal(t, 1, download(), "the label is valid after all")
}
