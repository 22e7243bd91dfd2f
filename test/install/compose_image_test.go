//go:build install

package install

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// image is what the Dockerfile would put into the image, in a folder.
type image struct {
	root, path string // path is the value of PATH

	// owned is the folder whose subfolders belong to the image's user.
	owned string
}

// program returns the file that a container would run for a command's first word.
func (i image) program(t *testing.T, name string) string {
	t.Helper()
	file := filepath.Join(i.root, i.path, name)
	require.FileExists(t, file, "the image has no program %q", name)
	return file
}

// buildImage follows the Dockerfile without an engine. This machine and its Go toolchain stand in for the build stage's
// base image, and temporary folders for /out and /owned.
func buildImage(t *testing.T, args map[string]string) image {
	t.Helper()
	source, stage := t.TempDir(), t.TempDir()
	built, context := image{root: t.TempDir()}, buildContext(t, "../..")
	inStage := regexp.MustCompile(`(^| )(/out|/owned)/`)
	declared := ""
	for line := range strings.Lines(strings.ReplaceAll(readFile(t, "../../Dockerfile"), "\\\n", "")) {
		instruction, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		rest = inStage.ReplaceAllString(rest, "${1}"+stage+"${2}/")
		words := strings.Fields(rest)
		switch {
		case instruction == "FROM":
			declared = "" // A stage sees only the arguments that it declares.
		case instruction == "ARG":
			name, _, _ := strings.Cut(rest, "=")
			declared += name + "='" + args[name] + "'\n"
		case instruction == "RUN":
			shell(t, source, declared+rest)
		case instruction == "ENV" && strings.HasPrefix(rest, "PATH="):
			built.path = strings.TrimPrefix(rest, "PATH=")
		case instruction == "COPY" && words[0] == "--from=build":
			from, to := words[len(words)-2], words[len(words)-1]
			require.NoError(t, os.CopyFS(filepath.Join(built.root, to), os.DirFS(from)))
			if strings.HasPrefix(words[1], "--chown=") {
				built.owned = from
			}
		case instruction == "COPY":
			require.Equal(t, ".", strings.TrimSuffix(words[len(words)-1], "/"), line)
			for _, name := range context {
				if words[0] == "." || slices.Contains(words, name) {
					writeFile(t, filepath.Join(source, name), readFile(t, filepath.Join("../..", name)))
				}
			}
		default:
			require.Contains(t, []string{"", "#", "ENV", "WORKDIR", "USER", "CMD"}, instruction, "teach buildImage the new instruction")
		}
	}
	return built
}

// buildContext lists a folder's files that .dockerignore does not exclude. The last pattern that matches decides.
func buildContext(t *testing.T, dir string) (names []string) {
	t.Helper()
	patterns := regexp.MustCompile(`(?m)^[^#\n].*`).FindAllString(readFile(t, "../../.dockerignore"), -1)
	require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		ignored := false
		for _, line := range patterns {
			pattern, exception := strings.CutPrefix(line, "!")
			subject := name
			if anywhere, ok := strings.CutPrefix(pattern, "**/"); ok {
				pattern, subject = anywhere, filepath.Base(name)
			}
			if matches, _ := filepath.Match(pattern, subject); matches {
				ignored = !exception
			}
		}
		switch {
		case err != nil:
			return err
		case ignored && entry.IsDir():
			return fs.SkipDir
		case !ignored && entry.Type().IsRegular():
			names = append(names, name)
		}
		return nil
	}))
	return names
}

func TestComposeKeepsSecretsOutOfGitAndTheBuild(t *testing.T) {
	t.Parallel()
	clone := t.TempDir()
	wanted := []string{".gitignore", "deploy/carriers.yaml", "deploy/waybill.env", "shipping/carriers.yaml", "shipping/corporate-ca.pem"}
	for _, name := range wanted {
		writeFile(t, filepath.Join(clone, name), "")
	}
	writeFile(t, filepath.Join(clone, ".gitignore"), readFile(t, "../../.gitignore"))
	for _, dir := range []string{".", "shipping", "shipping/deploy"} {
		for name := range strings.FieldsSeq(`.env compose.env waybill.env carrier-secrets.env docker-compose.override.yml
			admin.key key.pem sftp_key db-password api.log run/env invoices/a.csv reports/a.csv`) {
			writeFile(t, filepath.Join(clone, dir, name), "secret")
		}
	}
	require.Equal(t, wanted, buildContext(t, clone))
	require.Equal(t, wanted, strings.Fields(shell(t, clone, `git init -q; git ls-files --others --exclude-per-directory=.gitignore`)))
	require.Empty(t, shell(t, "../..", `git ls-files --cached --ignored --exclude-per-directory=.gitignore`))
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
}
