package rig

import (
	"io"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestWaitFailsOnlyWithoutProgress(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		wait, polls := Wait{Interval: Patience / 4}, 0
		require.NoError(t, wait.Drain(t.Context(), "slow work ends", func() (int, error) {
			polls++
			return 10 - polls/3, nil
		}))
		require.Equal(t, 30, polls)
		require.ErrorIs(t, wait.Drain(t.Context(), "endless retries end", func() (int, error) {
			polls++
			return 1 + polls%2, nil
		}), ErrStalled)
		require.ErrorIs(t, wait.Until(t.Context(), "a check fails", func() (bool, error) { return false, io.EOF }), io.EOF)
	})
}
