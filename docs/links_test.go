package docs

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

var (
	codeBlock   = regexp.MustCompile("(?s)```.*?```")
	localLink   = regexp.MustCompile(`\]\(([^):#\s]*)(?:#([^)]+))?\)`)
	manualPath  = regexp.MustCompile(`\b(docs/[\w/-]+\.md)(?:#([\w-]+))?`)
	heading     = regexp.MustCompile(`(?m)^#+ (.*)`)
	punctuation = regexp.MustCompile(`[^\pL\pN _-]`)
)

func TestLinks(t *testing.T) {
	t.Parallel()
	checkLinks(t, "..")
}

// TestSymbolicLinks requires each link to lead to a file or folder inside the repository.
func TestSymbolicLinks(t *testing.T) {
	t.Parallel()
	root, err := os.OpenRoot("..")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, root.Close()) })
	for _, link := range walk(t, "..", foreignDir, fs.ModeSymlink, "") {
		if _, err := root.Stat(link); err != nil {
			t.Errorf("broken symbolic link: %v", err)
		}
	}
}

func TestInstalledManual(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "sh", "scripts/install-manual", dir)
	cmd.Dir = ".."
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Equal(t, files(t, ".", `\.md$`), files(t, filepath.Join(dir, "docs"), `\.md$`))
	require.Equal(t, testfile.Read(t, "README.md"), testfile.Read(t, filepath.Join(dir, "docs/README.md")), "the index lost a link")
	checkLinks(t, dir)
}

func TestEveryPageIsListed(t *testing.T) {
	t.Parallel()
	for _, page := range files(t, ".", `\.md$`) {
		if page == "README.md" {
			continue
		}
		require.Contains(t, prose(t, "README.md"), "("+page+")")
	}
	// The README links to the first page that leads to production, and to the index for the rest.
	guide, _, found := strings.Cut(prose(t, "README.md"), "## Reference")
	require.True(t, found)
	pages := localLink.FindAllStringSubmatch(guide, -1)
	require.LessOrEqual(t, len(pages), 6)
	require.Contains(t, prose(t, "../README.md"), "(docs/"+pages[0][1]+")")
	require.Contains(t, prose(t, "../README.md"), "(docs/README.md)")
}

// TestPathsInSource checks the pages that comments, messages and deployment files name.
func TestPathsInSource(t *testing.T) {
	t.Parallel()
	for _, file := range files(t, "..", `^Makefile$|^(deploy|scripts|make)/|\.(go|html|json|pml|ya?ml)$`) {
		for _, path := range manualPath.FindAllStringSubmatch(testfile.Read(t, filepath.Join("..", file)), -1) {
			checkTarget(t, file, filepath.Join("..", path[1]), path[2])
		}
	}
}

// checkLinks checks every local link and anchor in the Markdown files under root.
func checkLinks(t *testing.T, root string) {
	t.Helper()
	for _, name := range walk(t, root, foreignDir, 0, `\.md$`) {
		page := filepath.Join(root, name)
		for _, link := range localLink.FindAllStringSubmatch(prose(t, page), -1) {
			target := page
			if link[1] != "" {
				target = filepath.Join(filepath.Dir(page), link[1])
			}
			checkTarget(t, name, target, link[2])
		}
	}
}

func checkTarget(t *testing.T, source, target, anchor string) {
	t.Helper()
	isAnchor := func(h []string) bool {
		return anchor == strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-")
	}
	if _, err := os.Stat(target); err != nil {
		t.Errorf("%s: %v", source, err)
	} else if anchor != "" && !slices.ContainsFunc(heading.FindAllStringSubmatch(prose(t, target), -1), isAnchor) {
		t.Errorf("%s: %s has no heading %s", source, target, anchor)
	}
}

func prose(t *testing.T, page string) string {
	t.Helper()
	return codeBlock.ReplaceAllString(lines(t, page), "")
}

// ignoredDir matches build output, hidden folders, dependencies and fixtures.
var ignoredDir = regexp.MustCompile(`^(bin|dist|run|vendor)$|(^|/)(\.[^/]+|node_modules|testdata)$`)

// foreignDir matches the folders that hold no tracked file: build output, Git's data and dependencies.
var foreignDir = regexp.MustCompile(`^(bin|dist|run|vendor)$|(^|/)(\.git|\.venv|node_modules)$`)

// files returns the source files under root that match pattern, relative to root.
func files(t *testing.T, root, pattern string) []string {
	t.Helper()
	return walk(t, root, ignoredDir, 0, pattern)
}

// walk returns the paths of one file type under root that match pattern, outside the skipped folders. Type 0 is a regular file.
func walk(t *testing.T, root string, skipped *regexp.Regexp, fileType fs.FileMode, pattern string) []string {
	t.Helper()
	wanted := regexp.MustCompile(pattern)
	var paths []string
	require.NoError(t, fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && skipped.MatchString(path):
			return fs.SkipDir
		case entry.Type() == fileType && wanted.MatchString(path):
			paths = append(paths, path)
		}
		return nil
	}))
	require.NotEmpty(t, paths)
	return paths
}
