package docs

import (
	"slices"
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
	for heading, schema := range map[string]string{
		"Orders": "LabelRequest", "Addresses": "Address", "Customs": "Customs", "Labels": "Label", "From karrio": "LabelRequest",
	} {
		for _, name := range waybillColumn(t, page, heading) {
			field := contract.Get("components.schemas." + schema)
			for part := range strings.SplitSeq(strings.ReplaceAll(name, "[]", ""), ".") {
				field = objectOf(contract, field).Get("properties." + part)
			}
			require.True(t, field.Exists(), "%s has no field %s", schema, name)
		}
	}
	for _, route := range waybillColumn(t, page, "Requests") {
		method, path, _ := strings.Cut(route, " ")
		require.True(t, contract.Get("paths").Map()[path].Get(strings.ToLower(method)).Exists(), route)
	}
}

// waybillColumn returns the names in the column "Waybill" of the table under a heading.
func waybillColumn(t *testing.T, page, heading string) (names []string) {
	t.Helper()
	_, text, _ := strings.Cut(page, "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	column := -1
	for line := range strings.Lines(text) {
		switch cells := strings.Split(line, "|"); {
		case !strings.HasPrefix(line, "| "):
		case column < 0:
			column = slices.Index(cells, " Waybill ")
		default:
			names = append(names, strings.Split(strings.Trim(cells[column], " `"), "`, `")...)
		}
	}
	require.NotEmpty(t, names, heading)
	return names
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
