package docs

import (
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// By default, an interactive zsh has no comments, and refuses a pattern that matches no file.
func TestCommandsCanBePastedIntoZsh(t *testing.T) {
	t.Parallel()
	commands := regexp.MustCompile("(?s)```(?:sh|bash)\n(.*?)```|\n *\\$ ((?:\\\\\n|[^\n])*)")
	quoted := regexp.MustCompile(`(?s)<<'?END'?.*?\n *END\n|'[^']*'|"(\\.|[^"\\])*"`)
	found := 0
	for _, page := range walk(t, "..", foreignDir, 0, `\.md$`) {
		for _, match := range commands.FindAllStringSubmatch(testfile.Read(t, filepath.Join("..", page)), -1) {
			require.NotRegexp(t, `(^|\s)#|\w[?[]`, quoted.ReplaceAllString(match[1]+match[2], "_"), page)
			found++
		}
	}
	require.Greater(t, found, 100)
}
