package docs

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
	"waybill/test/testfile"
)

// A test binary is built without linker flags, so its version comes from the file.
func TestTheChartAndTheChangelogHaveTheReleaseNumber(t *testing.T) {
	t.Parallel()
	require.Regexp(t, `^\d+\.\d+\.\d+$`, command.Version)
	require.Contains(t, testfile.Read(t, "../deploy/helm/waybill/Chart.yaml"), "\nversion: "+command.Version+"\nappVersion: "+command.Version+"\n")

	migrations, err := filepath.Glob("../migrations/[0-9]*.sql")
	require.NoError(t, err)
	require.NotEmpty(t, migrations)
	schema := strings.TrimLeft(filepath.Base(migrations[len(migrations)-1])[:4], "0")
	require.Contains(t, testfile.Read(t, "../CHANGELOG.md"), "\n## "+command.Version+"\n\nSchema "+schema+".")
}
