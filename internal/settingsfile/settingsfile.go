// Package settingsfile reads the files that an operator names in settings, up to a size limit. A wrong
// path, such as that of a database dump or of /dev/zero, gives an error instead of exhausting memory.
package settingsfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// Limit is the largest size of a file, in bytes.
type Limit int64

// The limits also apply to devices and pipes, except those that a library opens itself, as for DATABASE_URL.
const (
	// YAML is lower because parsing takes several hundred times a file's size in memory.
	YAML Limit = 1 << 20
	// Credentials applies to secrets, keys, certificates and known hosts.
	Credentials Limit = 16 << 20
)

// ErrTooLarge is wrapped by the error for a file that exceeds its limit.
var ErrTooLarge = errors.New("the file is larger than the limit")

// Read returns a file's content. It also reads pipes and devices, and stops one byte after the limit.
func Read(path string, limit Limit) ([]byte, error) {
	f, err := os.Open(path) //nolint:gosec // G304: the operator names the file.
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // The file is only read.
	content, err := ReadAll(f, limit)
	if errors.Is(err, ErrTooLarge) {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return content, err
}

// ReadAll is [Read] for an open file.
func ReadAll(r io.Reader, limit Limit) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	if err != nil {
		return nil, err
	}
	if len(content) > int(limit) {
		return nil, fmt.Errorf("%w of %d MiB; check that it is the right file", ErrTooLarge, limit>>20)
	}
	return content, nil
}

// Check applies the [Credentials] limit to a file that a library will open itself, and leaves all
// other errors to that library. It skips a pipe, which can be read only once.
func Check(path string) error {
	if info, err := os.Stat(path); err == nil && info.Mode()&fs.ModeNamedPipe == 0 {
		if _, err := Read(path, Credentials); errors.Is(err, ErrTooLarge) {
			return err
		}
	}
	return nil
}

// CheckEnv calls [Check] for the paths in the named environment variables.
func CheckEnv(getenv func(string) string, names ...string) error {
	for _, name := range names {
		if err := Check(getenv(name)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}
