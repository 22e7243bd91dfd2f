package imports

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// Packages command and yamlconf give every time.Duration field the parser that takes days. This test finds the code that
// could read a duration without them.
func TestNoSettingBypassesTheDurationParser(t *testing.T) {
	t.Parallel()
	otherParser := regexp.MustCompile(`\btime\.ParseDuration\b|\bflag\.Duration|\bkong\.(New|Must|Parse)\(|\byaml\.(Unmarshal|NewDecoder|NodeToValue)|format:units`)
	const allowed = "internal/duration internal/command internal/yamlconf " +
		"bench/carrier internal/fault" // Only the benchmark and the tests set these durations.

	var bypasses []string
	require.NoError(t, fs.WalkDir(os.DirFS("../.."), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && matches(".git bin run test .../node_modules "+allowed, name) {
			return fs.SkipDir
		}
		if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return err
		}
		source := testfile.Read(t, "../../"+name)
		for _, call := range otherParser.FindAllString(source, -1) {
			switch {
			case strings.HasPrefix(call, "kong.") && strings.Contains(source, "command.DurationMapper()"):
			case strings.HasPrefix(call, "yaml.") && name == "app/cli/dev/ownership.go": // It reads no duration.
			default:
				bypasses = append(bypasses, name+": "+call)
			}
		}
		return nil
	}))
	require.Empty(t, bypasses, "use command.Run, yamlconf.Decode or duration.Parse")
}
