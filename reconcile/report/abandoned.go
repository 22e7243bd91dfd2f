package report

import (
	"os"
	"path/filepath"
	"regexp"

	"golang.org/x/sys/unix"
)

// temporaryName matches the names that [files.create] gives.
var temporaryName = regexp.MustCompile(`^\..+\.(csv|html|json|xlsx)\.\d+$`)

// RemoveAbandoned deletes the temporary files that a killed run has left in a report's folder. It does nothing while a run is
// writing there, or if the folder cannot be locked. Failures are ignored, because the files only waste space.
func RemoveAbandoned(dir string) {
	folder, err := os.Open(dir) //nolint:gosec // G304: the operator names the folder.
	if err != nil {
		return
	}
	defer func() { _ = folder.Close() }()
	if unix.Flock(int(folder.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil {
		return
	}
	names, _ := folder.Readdirnames(0)
	for _, name := range names {
		if temporaryName.MatchString(name) {
			_ = os.Remove(filepath.Join(dir, name))
		}
	}
}

// claimFolder removes abandoned files, and then protects new ones from [RemoveAbandoned] until the result is closed. The result
// is nil if the folder can be written but not read.
func claimFolder(dir string) *os.File {
	RemoveAbandoned(dir)
	folder, err := os.Open(dir) //nolint:gosec // G304: the operator names the folder.
	if err == nil {
		_ = unix.Flock(int(folder.Fd()), unix.LOCK_SH) // On a file system without locks, nothing is removed either.
	}
	return folder
}
