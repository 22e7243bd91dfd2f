package source

import (
	"io/fs"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAwaitWaitsOnlyForAFileThatHasJustChanged(t *testing.T) {
	t.Parallel()
	const quiet = 2 * time.Second
	for name, tt := range map[string]struct {
		// The file changes until lastChange, by a clock that is ahead of ours.
		lastChange, ahead, wantWait time.Duration
	}{
		"Old":         {-time.Hour, 0, 0},
		"JustWritten": {0, 0, quiet},
		"Arriving":    {5 * time.Second, 0, 4 * quiet},
		"ClockAhead":  {-time.Minute, time.Hour, quiet},
		"NeverQuiet":  {time.Hour, 0, maxArrival},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				f := File{stat: func() (fs.FileInfo, error) {
					return fstest.MapFS{"a": {ModTime: start.Add(min(time.Since(start), tt.lastChange) + tt.ahead)}}.Stat("a")
				}}
				err := f.Await(t.Context(), quiet)
				require.Equal(t, tt.wantWait, time.Since(start))
				require.Equal(t, name == "NeverQuiet", err != nil, err)
				info, _ := f.stat()
				require.Equal(t, version(info), f.Version)
			})
		})
	}
}
