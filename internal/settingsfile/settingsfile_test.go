package settingsfile

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func sparseFile(t *testing.T, size Limit) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, nil, 0o600))
	require.NoError(t, os.Truncate(path, int64(size)))
	return path
}

func TestLimitIsInclusive(t *testing.T) {
	t.Parallel()
	content, err := Read(sparseFile(t, YAML), YAML)
	require.NoError(t, err)
	require.Len(t, content, int(YAML))
	for _, path := range []string{sparseFile(t, YAML+1), sparseFile(t, 3<<30), "/dev/zero"} {
		_, err := Read(path, YAML)
		require.EqualError(t, err, path+": the file is larger than the limit of 1 MiB; check that it is the right file")
	}
}

func TestMissingFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "missing")
	_, err := Read(path, YAML)
	require.ErrorIs(t, err, fs.ErrNotExist)
	require.NoError(t, Check(path))
}

func TestProcessSubstitution(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer func() { require.NoError(t, r.Close()) }()
	_, err = w.WriteString("secret")
	require.NoError(t, err)
	path := fmt.Sprint("/dev/fd/", r.Fd())
	require.NoError(t, Check(path), "it must neither wait for the pipe nor drain it")
	require.NoError(t, w.Close())
	content, err := Read(path, Credentials)
	require.NoError(t, err)
	require.Equal(t, "secret", string(content))
}

func TestCheckEnv(t *testing.T) {
	t.Parallel()
	env := map[string]string{"EMPTY": os.DevNull, "FULL": sparseFile(t, Credentials), "ENDLESS": "/dev/zero"}
	getenv := func(name string) string { return env[name] }
	require.NoError(t, CheckEnv(getenv, "UNSET", "EMPTY", "FULL"))
	require.ErrorContains(t, CheckEnv(getenv, "EMPTY", "ENDLESS"), "ENDLESS: /dev/zero: the file is larger than the limit of 16 MiB")
}
