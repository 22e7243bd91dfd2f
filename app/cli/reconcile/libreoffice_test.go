//go:build integration

package reconcile

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile/report"
)

// TestIntegrationLibreOffice opens each format in LibreOffice and saves it as XLSX and as CSV, in
// three locales. The result must be that of the original, unless lost digits are named as the cause.
func TestIntegrationLibreOffice(t *testing.T) {
	t.Parallel()
	names := strings.Fields(`acme-good fedex-good fedex-excel-short-year fedex-currency-cells fedex-intl-slash-dates ups-correction
		ups-excel-early-month ups-summary dhl-premium usps-good easypost-good easypost-shipment-id-only easypost-adjustments-1
		shipengine-adjustments`)
	for locale, delimiter := range map[string]byte{"en-US": ',', "en-GB": ',', "de-DE": ';'} {
		t.Run(locale, func(t *testing.T) {
			t.Parallel()
			b := withSampleLabels(t)
			// Long tracking numbers lose digits. They are shortened so that the other columns are compared.
			b.exec(`UPDATE labels SET tracking_no = 'T' || right(tracking_no, 6) WHERE length(tracking_no) > 20`)
			long := regexp.MustCompile(`\b9\d{15,}(\d{6})\b`)
			var inputs []string
			for _, name := range names {
				inputs = append(inputs, b.file(name+".csv", long.ReplaceAllString(sample(t, name+".csv"), "T$1")))
			}
			saved := roundTrip(t, locale, delimiter, append(inputs, b.file("usps-long.csv", sample(t, "usps-good.csv"))))
			read := func(path string) string {
				name, _, _ := strings.Cut(filepath.Base(path), "-")
				require.Empty(t, b.night("31 "+name+" --no-store "+path).stderr, path)
				text := b.outcome()
				for _, i := range b.table(report.InvoicesName) {
					text += " " + i["invoice_date"]
				}
				return text
			}
			for i, name := range names {
				want := read(inputs[i])
				for _, extension := range []string{".xlsx", ".csv"} {
					got := read(filepath.Join(saved, name+extension))
					if name+extension == "fedex-currency-cells.csv" && locale != "en-US" {
						// LibreOffice turned $ into the local sign, and FedEx does bill in other currencies.
						require.Contains(t, b.finding("row_rejected")["advice"], "sign")
						continue
					}
					require.Equal(t, want, got, name+extension)
				}
			}
			for _, name := range []string{"usps-long.xlsx", "usps-long.csv"} {
				require.Contains(t, read(filepath.Join(saved, name)), "id_corrupted")
			}
		})
	}
}

// libreOffice admits one process at a time. As root, all profiles write to the same cache of extensions.
var libreOffice sync.Mutex

// roundTrip returns a folder with each CSV file saved as XLSX, and that saved as CSV.
func roundTrip(t *testing.T, locale string, delimiter byte, files []string) string {
	t.Helper()
	profile, dir := t.TempDir(), t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(profile, "user"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(profile, "user/registrymodifications.xcu"), fmt.Appendf(nil,
		`<oor:items xmlns:oor="http://openoffice.org/2001/registry"><item oor:path="/org.openoffice.Setup/L10N">`+
			`<prop oor:name="ooSetupSystemLocale"><value>%s</value></prop></item></oor:items>`, locale), 0o600))
	convert := func(files []string, args ...string) {
		libreOffice.Lock()
		defer libreOffice.Unlock()
		out, err := exec.CommandContext(t.Context(), "soffice",
			slices.Concat([]string{"-env:UserInstallation=file://" + profile, "--headless"}, args, []string{"--outdir", dir}, files)...).CombinedOutput()
		require.NoError(t, err, string(out))
	}
	// Import as US English with dates and currency detected, so that cells get types.
	convert(files, "--infilter=CSV:44,34,76,1,,1033,false,true", "--convert-to", "xlsx")
	books, err := filepath.Glob(filepath.Join(dir, "*.xlsx"))
	require.NoError(t, err)
	convert(books, "--convert-to", fmt.Sprintf("csv:Text - txt - csv (StarCalc):%d,34,76,1,,0,false,true,true", delimiter))
	content, err := os.ReadFile(filepath.Join(dir, "acme-good.csv"))
	require.NoError(t, err)
	require.Equal(t, locale == "de-DE", strings.Contains(string(content), "1225,05"), "the locale took effect")
	return dir
}
