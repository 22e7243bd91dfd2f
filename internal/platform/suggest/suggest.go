// Package suggest finds the valid name that a mistyped one was probably meant to be.
package suggest

import (
	"fmt"
	"strings"

	"github.com/hbollon/go-edlib"
)

// maxLength bounds the work for input from the network. No valid name is that long.
const maxLength = 100

// separators are ignored, so that shipTo, ship-to and "ship to" all match ship_to.
var separators = strings.NewReplacer("_", "", "-", "", " ", "")

// Nearest returns the name that is most like typed. It reports false if no name is close enough to be a likely
// typing mistake. Case and separators are ignored, and the first name wins a tie.
func Nearest(typed string, names []string) (string, bool) {
	if len(typed) > maxLength {
		return "", false
	}
	typed = fold(typed)
	nearest, least := "", min(len(typed)/3, 3)+1
	for _, name := range names {
		if distance := edlib.OSADamerauLevenshteinDistance(typed, fold(name)); distance < least {
			nearest, least = name, distance
		}
	}
	return nearest, nearest != ""
}

// Hint returns a sentence that suggests the nearest name, with a leading space, or "" if no name is close.
func Hint(typed string, names []string) string {
	if name, ok := Nearest(typed, names); ok {
		return fmt.Sprintf(" Did you mean %q?", name)
	}
	return ""
}

func fold(name string) string { return strings.ToLower(separators.Replace(name)) }
