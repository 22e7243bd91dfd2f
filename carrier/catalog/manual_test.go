package catalog

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/carrierkind"
	"waybill/carrier/easypost"
	"waybill/carrier/easyship"
	"waybill/carrier/fedex"
	"waybill/carrier/shipengine"
	"waybill/carrier/ups"
	"waybill/carrier/usps"
	"waybill/internal/egress"
	"waybill/internal/yamlconf"
	"waybill/test/testfile"
)

func manualPage(t *testing.T, name string) (page, firstYAML string) {
	t.Helper()
	content := testfile.Read(t, "../../docs/operators/"+name)
	_, block, _ := strings.Cut(content, "```yaml\n")
	block, _, _ = strings.Cut(block, "```")
	return content, block
}

func TestManualListsEveryFieldAndDefault(t *testing.T) {
	t.Parallel()
	page, _ := manualPage(t, "carriers-yaml.md")
	for _, section := range []any{
		file{},
		entry{},
		defaults{},
		methodSection{},
		trackingSection{},
		egress.Settings{},
		easypost.Config{},
		easyship.Config{},
		easyship.Contents{},
		fedex.Config{},
		shipengine.Config{},
		ups.Config{},
		usps.Config{},
	} {
		for field := range reflect.TypeOf(section).Fields() {
			if name, _, _ := strings.Cut(field.Tag.Get("yaml"), ","); name != "" && name != "-" && field.Type != reflect.TypeFor[yamlconf.Refused]() {
				require.Contains(t, page, "`"+name+"`")
			}
		}
	}
	for _, name := range carrierkind.Names() {
		kind, _ := carrierkind.Named(name)
		sandbox := "`" + kind.SandboxURL + "`"
		if kind.SandboxURL == kind.URL {
			sandbox = "The same"
		}
		row := fmt.Sprintf("| `%s` | `%s` | %s | %s |", name, kind.URL, sandbox, kind.Class)
		if kind.URL == "" {
			row = fmt.Sprintf("| `%s` | Required | The same | %s |", name, kind.Class)
		}
		for _, d := range []time.Duration{kind.LookupLag, kind.LookupProcessing, kind.Timeout, kind.Lease} {
			if d > 0 {
				row += fmt.Sprintf(" %.0fs", d.Seconds())
			}
			row += " |"
		}
		require.Contains(t, page, row+"\n")
	}
}

func TestManualExamplesLoad(t *testing.T) {
	t.Parallel()
	_, whole := manualPage(t, "carriers-yaml.md")
	_, entry := manualPage(t, "carriers.md")
	for _, content := range []string{whole, "carriers:\n" + entry} {
		c, err := Load(write(t, content), testKey)
		require.NoError(t, err)
		require.Equal(t, []string{"ups"}, c.Names())
	}
}
