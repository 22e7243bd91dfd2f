package mutants_test

import (
	"encoding/json/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// overlay writes the mutant's files to dir, and returns the value for go test -overlay.
func (m mutant) overlay(dir string) (string, error) {
	sources, err := m.withoutOtherTests()
	if err != nil {
		return "", err
	}
	if sources[m.file], err = m.apply(); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for file, source := range sources {
		path := filepath.Join(dir, strconv.Itoa(len(replace))+filepath.Base(file))
		if err := os.WriteFile(path, source, 0o600); err != nil {
			return "", err
		}
		replace[file] = path
	}
	content, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, content, 0o600)
}

var testFunc = regexp.MustCompile(`(?m)^func Test\w+\(t `)

// withoutOtherTests returns the package's test files, by their path in the module, with every test except the mutant's
// renamed to _. The compiler generates no code for such a function, which halves the build time of a large package.
func (m mutant) withoutOtherTests() (map[string][]byte, error) {
	files, err := filepath.Glob(filepath.Join(module, m.pkg, "*_test.go"))
	if err != nil {
		return nil, err
	}
	name, _, _ := strings.Cut(m.red, "/")
	sources := map[string][]byte{}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		sources[filepath.Join(m.pkg, filepath.Base(file))] = testFunc.ReplaceAllFunc(source, func(header []byte) []byte {
			if string(header) == "func "+name+"(t " {
				return header
			}
			return []byte("func _(t ")
		})
	}
	return sources, nil
}
