package httpapi

import (
	"encoding/json/v2"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"
)

// TestContractsSuitGenerators checks every published contract for what breaks generated code. "make test-install"
// runs the validators of a real generator.
func TestContractsSuitGenerators(t *testing.T) {
	t.Parallel()
	for _, path := range []string{
		"app/httpapi/openapi.json", "proto/connector/v1/openapi.yaml",
		"reconcile/report/summary.schema.json", "deploy/helm/waybill/values.schema.json",
	} {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(filepath.Join("../..", path))
			require.NoError(t, err)
			if filepath.Ext(path) == ".yaml" {
				text, err = yaml.YAMLToJSON(text)
				require.NoError(t, err)
			}
			require.Empty(t, generatorFaults(t, text))
		})
	}
}

func TestGeneratorFaultsAreFound(t *testing.T) {
	t.Parallel()
	for schema, want := range map[string]string{
		`{"type": ["integer", "string"], "format": "int64"}`: "format",
		`{"anyOf": [{}, {}], "format": "int64"}`:             "format",
		`{"pattern": "[^\u0000]"}`:                           "U+0000",
		`{"pattern": "[^\n]"}`:                               "U+000A",
		`{"examples": ["a\u202eb"]}`:                         "U+202E",
		`{"pattern": "\\u202a"}`:                             "JavaScript",
		`{"pattern": "\\x{202a}"}`:                           "JavaScript",
		`{"pattern": "\\p{Cc}"}`:                             "JavaScript",
		`{"pattern": "a\\-b"}`:                               "JavaScript",
		`{"pattern": "(?i)pdf"}`:                             "JavaScript",
		`{"pattern": "[[:alpha:]]"}`:                         "JavaScript",
		`{"pattern": "{id}"}`:                                "JavaScript",
		`{"pattern": "(a"}`:                                  "JavaScript",
	} {
		faults := generatorFaults(t, []byte(schema))
		require.Len(t, faults, 1, schema)
		require.Contains(t, faults[0], want, schema)
	}
}

// portableEscape matches the escapes that Go and JavaScript both accept, with and without JavaScript's u flag.
// The two languages share no escape for a character above U+00FF.
const portableEscape = `\\(x[0-9a-fA-F]{2}|[dDsSwWtnr^$\\.*+?()\[\]{}|/])`

// portablePattern matches a sequence of escapes, character classes, counts, plain groups and other characters.
var portablePattern = regexp.MustCompile(
	`^(` + portableEscape + `|\[(` + portableEscape + `|[^\\\[\]])+\]|\{\d+(,\d*)?\}|\(\?:|[^\\\[\]{}])*$`)

func isPortable(pattern string) bool {
	_, err := regexp.Compile(pattern)
	hasFlagsOrNames := strings.Contains(strings.ReplaceAll(pattern, "(?:", ""), "(?")
	return err == nil && !hasFlagsOrNames && portablePattern.MatchString(pattern)
}

// generatorFaults lists the parts of a JSON document that generators turn into wrong or unreadable code.
func generatorFaults(t *testing.T, document []byte) (faults []string) {
	t.Helper()
	var root any
	require.NoError(t, json.Unmarshal(document, &root))
	walkJSON("", root, func(at string, node any) {
		switch node := node.(type) {
		case string:
			isPattern := strings.HasSuffix(at, "/pattern")
			// Generators copy a pattern into a regular expression literal, and other text into comments.
			for _, r := range node {
				if unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) && (isPattern || r != '\n') {
					faults = append(faults, fmt.Sprintf("%s contains %U", at, r))
					break
				}
			}
			if isPattern && !isPortable(node) {
				faults = append(faults, at+" does not work in both Go and JavaScript")
			}
		case map[string]any:
			// Generators apply a format to every type of a union. They treat null separately.
			types, _ := node["type"].([]any)
			types = slices.DeleteFunc(slices.Clone(types), func(name any) bool { return name == "null" })
			if node["format"] != nil && (len(types) > 1 || node["anyOf"] != nil || node["oneOf"] != nil) {
				faults = append(faults, at+" has a format on a union type")
			}
		}
	})
	return faults
}

// walkJSON visits a decoded JSON value and every value inside it.
func walkJSON(at string, node any, visit func(at string, node any)) {
	visit(at, node)
	switch node := node.(type) {
	case map[string]any:
		for name, child := range node {
			walkJSON(at+"/"+name, child, visit)
		}
	case []any:
		for i, child := range node {
			walkJSON(fmt.Sprint(at, "/", i), child, visit)
		}
	}
}

// The server treats null in an optional field as omitted, so a generated validator must accept it too.
func TestContractAcceptsNullInOptionalRequestFields(t *testing.T) {
	t.Parallel()
	c := theContract()
	seen := map[string]bool{}
	var check func(at string, node any)
	check = func(_ string, node any) {
		object, _ := node.(map[string]any)
		to, _ := object["$ref"].(string)
		if to == "" || seen[to] {
			return
		}
		seen[to] = true
		schema := c.at(c.root, strings.Split(strings.TrimPrefix(to, "#/"), "/")...)
		required, _ := schema.object["required"].([]any)
		for name, field := range c.all(c.at(schema, "properties")) {
			if !slices.Contains(required, any(name)) && c.schema(field).Validate(nil) != nil {
				t.Errorf("%s refuses null in its optional field %s", to, name)
			}
		}
		walkJSON("", schema.object, check)
	}
	for _, operation := range c.operations() {
		walkJSON("", operation.object["requestBody"], check)
	}
	require.Contains(t, seen, "#/components/schemas/CustomsItem")
}

func TestContractNeedsOneListOfLabelsToPrint(t *testing.T) {
	t.Parallel()
	c := theContract()
	schema := c.schema(c.at(c.root, "components", "schemas", "PrintRequest"))
	const list = `["019cad3e-7a10-7c52-9f0b-4d1e8a6b2c31"]`
	for _, labelIDs := range []string{"", "null", list} {
		for _, ids := range []string{"", "null", list} {
			body := edit(map[string]string{"label_ids": labelIDs, "ids": ids})
			require.Equal(t, (labelIDs == list) != (ids == list), validate(t, schema, body) == nil, body)
		}
	}
}
