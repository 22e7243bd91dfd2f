package docs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/test/testfile"
)

// TestMigratingNamesRealFields checks the page's Waybill column against the contract. TestMigratingGuide in
// test/e2e sends the page's order.
func TestMigratingNamesRealFields(t *testing.T) {
	t.Parallel()
	contract := gjson.Parse(testfile.Read(t, "../app/httpapi/openapi.json"))
	page := testfile.Read(t, "integrators/migrating.md")
	for heading, schema := range map[string]string{"Orders": "LabelRequest", "Addresses": "Address", "Customs": "Customs", "Labels": "Label"} {
		for _, name := range waybillColumn(t, page, heading, 3) {
			field := contract.Get("components.schemas." + schema)
			for part := range strings.SplitSeq(strings.ReplaceAll(name, "[]", ""), ".") {
				field = objectOf(contract, field).Get("properties." + part)
			}
			require.True(t, field.Exists(), "%s has no field %s", schema, name)
		}
	}
	for _, route := range waybillColumn(t, page, "Requests", 4) {
		method, path, _ := strings.Cut(route, " ")
		require.True(t, contract.Get("paths").Map()[path].Get(strings.ToLower(method)).Exists(), route)
	}
}

// waybillColumn returns one column, counted from 1, of the table under a heading.
func waybillColumn(t *testing.T, page, heading string, column int) []string {
	t.Helper()
	_, text, _ := strings.Cut(page, "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	var cells []string
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "| ") {
			cells = append(cells, strings.Trim(strings.Split(line, "|")[column], " `"))
		}
	}
	require.Greater(t, len(cells), 1, heading)
	require.Equal(t, "Waybill", cells[0], heading)
	return cells[1:]
}

// objectOf follows references, nullable alternatives and array items to the schema that has the fields.
func objectOf(contract, schema gjson.Result) gjson.Result {
	if ref := schema.Get("$ref"); ref.Exists() {
		return contract.Get(strings.ReplaceAll(strings.TrimPrefix(ref.String(), "#/"), "/", "."))
	}
	for _, inner := range []string{"oneOf.0", "items"} {
		if schema.Get(inner).Exists() {
			return objectOf(contract, schema.Get(inner))
		}
	}
	return schema
}
