package imports

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/platform/command"
	"waybill/test/testfile"
)

var cover = regexp.MustCompile(`Covers for (?:a call of )?release (\d+\.\d+)(.*)`)

// endedCovers returns the covers in a text whose release can no longer run beside the given one. A cover for a direct upgrade
// does not end, because every release can be upgraded directly.
func endedCovers(t *testing.T, text, release string) (ended []string) {
	t.Helper()
	var major, minor int
	_, err := fmt.Sscanf(release, "%d.%d", &major, &minor)
	require.NoError(t, err)
	for _, match := range cover.FindAllStringSubmatch(text, -1) {
		if match[1] != fmt.Sprint(major, ".", minor-1) && !strings.Contains(match[2], "direct upgrade") {
			ended = append(ended, match[0])
		}
	}
	return ended
}

// This fails when the release's number is raised, and names the code to remove.
func TestNoCoverHasOutlivedItsRelease(t *testing.T) {
	t.Parallel()
	var ended []string
	require.NoError(t, fs.WalkDir(os.DirFS("../.."), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && matches(".git bin run test .../node_modules", name) {
			return fs.SkipDir
		}
		if err == nil && (path.Ext(name) == ".go" || name == "migrations/schema.sql") {
			for _, comment := range endedCovers(t, testfile.Read(t, "../../"+name), command.Release) {
				ended = append(ended, name+": "+comment)
			}
		}
		return err
	}))
	require.Empty(t, ended)
}

func TestACoverEndsUnlessItServesADirectUpgrade(t *testing.T) {
	t.Parallel()
	const text = "// Covers for release 0.7.0, which reads this.\n// Covers for release 0.2 during a direct upgrade.\n"
	require.Empty(t, endedCovers(t, text, "0.8.1"))
	require.Equal(t, []string{"Covers for release 0.7.0, which reads this."}, endedCovers(t, text, "0.9.0"))
}
