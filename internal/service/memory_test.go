package service

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestManageMemory(t *testing.T) { //nolint:paralleltest // The settings belong to the whole process.
	read := func(name string) int {
		samples := []metrics.Sample{{Name: name}}
		metrics.Read(samples)
		return int(samples[0].Value.Uint64())
	}
	const percent = "/gc/gogc:percent"
	defer debug.SetGCPercent(debug.SetGCPercent(123))
	limit := debug.SetMemoryLimit(-1)

	stop := ManageMemory(func(string) string { return "set" })
	require.Equal(t, 123, read(percent))
	require.Equal(t, limit, debug.SetMemoryLimit(-1))
	stop()

	stop = ManageMemory(func(string) string { return "" })
	for _, step := range []struct{ heap, least, most int }{
		{0, maxPercent, maxPercent}, {growth, 70, 100}, {4 * growth, minPercent, minPercent}, {0, maxPercent, maxPercent},
	} {
		live := make([]byte, step.heap)
		require.Eventually(t, func() bool {
			runtime.GC()
			return read(percent) >= step.least && read(percent) <= step.most
		}, time.Minute, time.Millisecond, "with %d bytes", step.heap)
		runtime.KeepAlive(live)
	}

	stop()
	runtime.GC()
	require.Equal(t, 123, read(percent))
	require.Equal(t, limit, debug.SetMemoryLimit(-1))
}
