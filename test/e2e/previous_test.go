package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

const noPreviousRelease = "PREVIOUS_RELEASE is not set: run make test-long or make chaos in a clone with its history"

// previousRelease returns the folder of the previous release's programs, or "" if none was named.
func previousRelease(t *testing.T) string {
	t.Helper()
	tree := os.Getenv("PREVIOUS_RELEASE")
	if tree == "" {
		return ""
	}
	require.FileExists(t, filepath.Join(tree, "bin", "worker"))
	return filepath.Join(tree, "bin")
}
