package s3bucket

import (
	"context"
	"io/fs"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test/gcsrig"
)

func TestEveryOperationWorksOnGoogleCloudStorage(t *testing.T) {
	t.Parallel()
	b, err := Open(gcsrig.Start(t).Location("prod"), echo)
	require.NoError(t, err)
	// The client's ordinary upload would send the second object in parts.
	for key, size := range map[string]int{"a": 1, "b": 17 << 20, "c": 1} {
		require.NoError(t, b.Put(t.Context(), key, make([]byte, size)))
		content, err := b.Get(t.Context(), key)
		require.NoError(t, err)
		require.Len(t, content, size)
	}
	keys, err := b.List(t.Context(), "a", 1)
	require.NoError(t, err)
	require.Equal(t, []string{"b"}, keys)
	for range 2 {
		require.NoError(t, b.Delete(t.Context(), "b"))
	}
	_, err = b.Get(t.Context(), "b")
	require.ErrorIs(t, err, fs.ErrNotExist)
}

func TestDeletingFromAMissingBucketFails(t *testing.T) {
	t.Parallel()
	b, err := Open(gcsrig.Start(t).URL+"/typo?region=auto", echo)
	require.NoError(t, err)
	require.ErrorContains(t, b.Delete(t.Context(), "key"), "NoSuchBucket")
}

func TestAWriteWaitsOutTheRateLimitOfAnObject(t *testing.T) {
	t.Parallel()
	server := gcsrig.Start(t)
	var waited atomic.Int64
	server.Refuse(func(*http.Request) (int, string) {
		if time.Duration(waited.Load()) < time.Second {
			return http.StatusTooManyRequests, "SlowDown"
		}
		return 0, ""
	})
	b, err := Open(server.Location("prod"), echo)
	require.NoError(t, err)
	b.wait = func(_ context.Context, d time.Duration) error {
		waited.Add(int64(d))
		return nil
	}
	require.NoError(t, b.Put(t.Context(), "marker", []byte("2")))
	require.Equal(t, []string{"prod/marker"}, server.Keys())
}
