package migrations_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// definition matches the start of an object's statement, and the comment on the line above it. The comments are kept
// in schema.sql, because COMMENT ON would lock every table during an upgrade, and a released one could not be corrected.
var definition = regexp.MustCompile(`(?m)^(-- .*\n)?(CREATE (?:UNLOGGED |CONSTRAINT |OR REPLACE )?(TABLE|VIEW|TRIGGER|FUNCTION) (?:public\.)?(\w+))`)

// keepComments copies each object's comment from the previous schema.sql to a new dump.
func keepComments(dump, previous string) string {
	comments := map[string]string{}
	for _, m := range definition.FindAllStringSubmatch(previous, -1) {
		comments[m[3]+" "+m[4]] = m[1]
	}
	return definition.ReplaceAllStringFunc(dump, func(statement string) string {
		m := definition.FindStringSubmatch(statement)
		return comments[m[3]+" "+m[4]] + m[2]
	})
}

// decidingTriggers hold business rules, on which the previous release relies too. A new rule belongs in Go.
var decidingTriggers = []string{"label_intents_erase", "labels_pass_hold", "labels_return_hold"}

func TestEveryObjectHasAnOwnerAndAPurpose(t *testing.T) {
	t.Parallel()
	schema := testfile.Read(t, "schema.sql")
	objects := definition.FindAllStringSubmatch(schema, -1)
	require.Len(t, objects, strings.Count(schema, "\nCREATE ")-strings.Count(schema, " INDEX "), "definition misses a kind of statement")
	comment := regexp.MustCompile(`^-- ([a-z/]+): ([A-Z].+)\.\n$`)
	for _, object := range objects {
		kind, name := object[3], object[4]
		m := comment.FindStringSubmatch(object[1])
		require.NotNil(t, m, `write "-- PACKAGE: One sentence." above %s %s in schema.sql`, kind, name)
		owner, sentence := m[1], m[2]
		files, err := filepath.Glob(filepath.Join("..", owner, "*.go"))
		require.NoError(t, err)
		require.NotEmpty(t, files, "the owner of %s is not a package", name)
		require.NotContains(t, sentence, ". ", "%s needs only one sentence", name)
		if kind == "TRIGGER" && !slices.Contains(decidingTriggers, name) {
			require.Regexp(t, `^(Marks|Enforces|Covers) `, sentence, "say what kind of trigger %s is", name)
		}
	}
}

func TestRegeneratingKeepsComments(t *testing.T) {
	t.Parallel()
	const previous = "-- a: Gone.\nCREATE TABLE public.gone ();\n\n-- a: Kept.\nCREATE TABLE public.kept ();\n"
	require.Equal(t,
		"-- a: Kept.\nCREATE UNLOGGED TABLE public.kept (id int);\n\nCREATE TRIGGER kept BEFORE INSERT;\n",
		keepComments("CREATE UNLOGGED TABLE public.kept (id int);\n\nCREATE TRIGGER kept BEFORE INSERT;\n", previous))
}
