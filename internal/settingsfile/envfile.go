package settingsfile

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// An environment file is read by systemd and by shells too. These patterns accept only the lines that all three
// read alike. A dotenv library would expand variables and escapes in its own way, and so could change a secret.
var (
	ignoredLine = regexp.MustCompile(`^\s*(#.*)?$`)
	assignment  = regexp.MustCompile("^\\s*(?:export\\s+)?([A-Za-z_]\\w*)=(?:'([^']*)'|\"((?:[^\"\\\\$`]|\\\\.)*)\"|([^\\s'\"\\\\$`]*))(?:\\s+#.*|\\s*)$")

	escape   = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`, "`", "\\`")
	unescape = strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\$`, `$`, "\\`", "`")
)

// ParseEnv returns the variables that an environment file assigns. Its errors never quote the file.
func ParseEnv(content []byte) (map[string]string, error) {
	text, _, err := transform.String(unicode.BOMOverride(transform.Nop), string(content))
	// The decoder replaces damaged UTF-16 with U+FFFD instead of failing, which would change a secret.
	if err != nil || strings.Count(text, "\ufffd") > bytes.Count(content, []byte("\ufffd")) {
		return nil, errors.New("the file is not valid UTF-16: check its values, and save it as UTF-8")
	}
	variables := map[string]string{}
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSuffix(line, "\r")
		if ignoredLine.MatchString(line) {
			continue
		}
		parts := assignment.FindStringSubmatch(line)
		if parts == nil {
			return nil, fmt.Errorf("line %d: a setting is written as NAME='value', with no space around the = sign. "+
				"Variables and commands in a value are not expanded", i+1)
		}
		variables[parts[1]] = parts[2] + unescape.Replace(parts[3]) + parts[4]
	}
	return variables, nil
}

// QuoteEnv quotes a value of one line for an environment file.
func QuoteEnv(value string) string { return `"` + escape.Replace(value) + `"` }
