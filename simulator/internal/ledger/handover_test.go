package ledger

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"

	"waybill/simulator/internal/wire"
)

func TestAScanWithoutAKindIsPhysical(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "prepared")
	line := wire.Encode(preparedLine{"_scan", []byte(`{"tracking_no": "T1", "at": "2026-03-02T10:00:00Z"}`)})
	require.NoError(t, os.WriteFile(path, append(line, '\n'), 0o600))
	store, err := OpenPrepared(path, zap.NewNop())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, store.Close()) })

	want := Event{TrackingNo: "T1", Kind: EventInTransit, At: time.Date(2026, 3, 2, 10, 0, 0, 0, time.UTC)}
	require.Equal(t, []Event{want}, OpenHandovers(store).EventsOf("T1"))
}
