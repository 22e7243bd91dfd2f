package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Without the lock, Ensure could return a program that another process has only partly installed.
func TestEnsureSearchesUnderTheInstallationLock(t *testing.T) {
	t.Parallel()
	path, err := Package{}.Ensure(t.Context(), t.Output(), func() (string, bool) {
		lock, err := os.Open(filepath.Join(os.TempDir(), fmt.Sprintf("waybill-install-%d.lock", os.Geteuid())))
		require.NoError(t, err)
		defer func() { _ = lock.Close() }()
		require.ErrorIs(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK)
		return "program", true
	})
	require.NoError(t, err)
	require.Equal(t, "program", path)
}
