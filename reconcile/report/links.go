package report

import (
	"html"
	"net/url"
	"regexp"
	"strings"
)

// MaxKeptBytes is the size of the largest file that [Report.Files] returns.
const MaxKeptBytes = 4 << 20

// Files returns the files that the page links to, by name, so that they can be stored with it. Call it between
// Publish and Close. It leaves out files larger than [MaxKeptBytes], and dispute files, which a person creates anew
// so that their claims are tracked.
func (r *Report) Files() map[string][]byte {
	files := make(map[string][]byte)
	for _, o := range r.files.outputs {
		if o.placed && o.keeps {
			files[o.name] = o.kept
		}
	}
	return files
}

// isLinkedData reports whether a file is one that [Report.Files] may return.
func isLinkedData(name string) bool {
	return name != PageName && name != BalancesName && !isDisputes(name)
}

// DisputeCarrier returns the carrier in the name of a dispute file. It reports false for any other name.
func DisputeCarrier(name string) (string, bool) {
	escaped, _, _ := strings.Cut(strings.TrimPrefix(name, disputesPrefix), "-")
	carrier, err := url.PathUnescape(escaped)
	return carrier, err == nil && isDisputes(name)
}

// fileLink matches the links that this and earlier releases write. Text from files cannot match, because it is escaped.
var fileLink = regexp.MustCompile(`<a (?:class="id" )?href="([^"#]+)">[^<]*</a>`)

// ReplaceLinks replaces each link to a file in a report's page. replace gets the file's name and returns HTML.
// It is for a page that is shown away from its folder.
func ReplaceLinks(page []byte, replace func(name string) string) []byte {
	return fileLink.ReplaceAllFunc(page, func(link []byte) []byte {
		name, _ := url.PathUnescape(html.UnescapeString(string(fileLink.FindSubmatch(link)[1]))) // The page escaped it.
		return []byte(replace(name))
	})
}
