package settingsfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// namePattern matches short words, each in one case and with at most two digits at its end, that are joined by
// punctuation. Generated keys and tokens mix cases and digits, so they do not match.
var namePattern = regexp.MustCompile(`^(([A-Z]{0,20}|[A-Z]?[a-z]{0,20}([A-Z][a-z]{2,20}){0,3})[0-9]{0,2}([-_./ ]|$))+$`)

// LooksLikeName reports whether text from a settings file reads like the name of a field, a variable or a file.
// Error messages repeat only such text, because anything else may be a secret that was pasted in the wrong place.
func LooksLikeName(text string) bool { return namePattern.MatchString(text) }

// Variable returns the value of the environment variable that a settings file names. An empty value is an error.
func Variable(getenv func(string) string, name string) (string, error) {
	switch value := getenv(name); {
	case value != "":
		return value, nil
	case LooksLikeName(name) && !strings.ContainsAny(name, "-./ "):
		return "", fmt.Errorf("the environment variable %s is not set. Set it in the process's environment, or in waybill.env, which only the waybill program reads", name)
	}
	return "", errors.New("no environment variable of that name is set. If you wrote the secret itself here, " +
		"put it in a variable and write the variable's name instead")
}
