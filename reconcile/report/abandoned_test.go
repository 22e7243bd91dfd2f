package report

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyAbandonedTemporaryFilesAreRemoved(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	others := filepath.Join(dir, ".notes.csv")
	require.NoError(t, os.WriteFile(others, nil, 0o600))
	run := &files{dir: dir, claim: claimFolder(dir)}
	o, err := run.create(ExceptionsName)
	require.NoError(t, err)
	require.NoError(t, o.close())

	RemoveAbandoned(dir)
	require.FileExists(t, o.file.Name(), "its run is alive")

	require.NoError(t, run.claim.Close()) // The kernel does this for a killed process.
	require.NoError(t, claimFolder(dir).Close())
	require.NoFileExists(t, o.file.Name())
	require.FileExists(t, others)
}
