package simulator_test

import (
	"archive/zip"
	"bytes"
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/simulator/internal/simtest"
	"waybill/test/testfile"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// invoiceServer has five charges, of which the last is voided.
func invoiceServer(t *testing.T) *simtest.Server {
	t.Helper()
	s := simtest.New(t, nil)
	for _, reference := range []string{"REF1", "REF2", "REF3", "REF4"} {
		s.Buy(t, reference)
	}
	_, label := s.Buy(t, "REF5")
	s.Call(t, "POST", "/labels/"+label["label_id"].(string)+"/void", "")
	return s
}

func TestInvoice(t *testing.T) {
	t.Parallel()
	for _, plants := range []string{
		"", "double", "orphan", "wrong_amount", "unbilled", "after_void", "adjustment", "tax",
		"invoice_level", "not_footing", "double,orphan,wrong_amount,unbilled,after_void",
	} {
		name := strings.ReplaceAll(plants, ",", "-")
		if name == "" {
			name = "honest"
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := "/_sim/invoice?format=neutral&plant=" + plants
			s := invoiceServer(t)
			status, got := s.CallRaw(t, "GET", path, "")
			require.Equal(t, 200, status)
			_, again := s.CallRaw(t, "GET", path, "")
			require.Equal(t, string(got), string(again))
			golden := filepath.Join("testdata", "invoice-"+name+".csv")
			if *update {
				require.NoError(t, os.WriteFile(golden, got, 0o600))
			}
			want := testfile.Read(t, golden)
			require.Empty(t, cmp.Diff(want, string(got)))
		})
	}
}

func TestInvoiceRefuses(t *testing.T) {
	t.Parallel()
	s := invoiceServer(t)
	for name, tt := range map[string]struct {
		query  string
		status int
	}{
		"UnknownFormat":   {"format=dhl", 400},
		"UnknownPlant":    {"plant=typo", 422},
		"NothingToPlant":  {"plant=after_void,after_void", 422},
		"MorePlantsThan4": {"plant=double,double,double,double,double", 422},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			status, resp := s.Call(t, "GET", "/_sim/invoice?"+tt.query, "")
			require.Equal(t, tt.status, status)
			require.NotEmpty(t, resp["message"])
		})
	}
}

func TestInvoiceOfAnEmptyLedger(t *testing.T) {
	t.Parallel()
	invoice, err := simtest.New(t, nil).Invoice()
	require.NoError(t, err)
	require.Equal(t, "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,"+
		"reference,ship_date,description,amount,invoice_total\n", string(invoice))
	_, err = simtest.New(t, nil).Invoice("orphan")
	require.ErrorContains(t, err, "ledger is empty")
}

// mixedLedger has a charge of the reference protocol, a voided one at USPS, and one at EasyPost's sandbox.
const mixedLedger = `{"seq":1,"kind":"charge","label_id":"a","tracking_no":"NATIVE","amount_cents":100}
{"seq":2,"kind":"charge","label_id":"b","tracking_no":"POSTAL","amount_cents":200,"dialect":"usps","payer":"1000405525"}
{"seq":3,"kind":"void","label_id":"b","tracking_no":"POSTAL","amount_cents":200}
{"seq":4,"kind":"charge","label_id":"c","tracking_no":"SAMPLE","amount_cents":300,"dialect":"easypost","sandbox":true}
`

func TestEachDialectHasItsOwnInvoiceFile(t *testing.T) {
	t.Parallel()
	path := testfile.Temp(t, "ledger.jsonl", mixedLedger)
	s := simtest.New(t, func(c *simulator.Config) { c.LedgerPath = path })
	_, all := s.CallRaw(t, "GET", "/_sim/invoice", "")
	archive, err := zip.NewReader(bytes.NewReader(all), int64(len(all)))
	require.NoError(t, err)
	require.Len(t, archive.File, 2)
	for format, numbers := range map[string][]string{"neutral": {"NATIVE"}, "usps": {"POSTAL", "POSTAL"}} {
		member, err := fs.ReadFile(archive, format+".csv")
		require.NoError(t, err)
		require.Equal(t, numbers, regexp.MustCompile(`NATIVE|POSTAL|SAMPLE`).FindAllString(string(member), -1))
		_, alone := s.CallRaw(t, "GET", "/_sim/invoice?format="+format, "")
		require.Equal(t, string(member), string(alone))
	}
	for _, plant := range []string{"tax", "not_footing"} {
		status, _ := s.Call(t, "GET", "/_sim/invoice?format=usps&plant="+plant, "")
		require.Equal(t, 422, status)
	}
}

func TestADownloadEndsTheBillingPeriod(t *testing.T) {
	t.Parallel()
	s := invoiceServer(t)
	first, err := s.Invoice()
	require.NoError(t, err)
	s.Buy(t, "REF6")
	_, err = s.Invoice("typo") // A refused download ends no period.
	require.Error(t, err)
	s.Restart(t)
	s.Advance(24 * time.Hour)
	s.Buy(t, "REF7")

	second, err := s.Invoice()
	require.NoError(t, err)
	added, repeats := strings.CutPrefix(string(second), string(first))
	require.True(t, repeats, "%s", second)
	require.Regexp(t, `^SIM-1-000008,2026-12-01,.*,REF6,.*,12.90\nSIM-1-000008,2026-12-01,.*,REF7,.*,12.90\n$`, added)
}

func TestAPlantGoesOnTheLatestInvoiceThatSuitsIt(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	_, label := s.Buy(t, "REF1")
	s.Buy(t, "REF2")
	_, err := s.Invoice()
	require.NoError(t, err)
	s.Call(t, "POST", "/labels/"+label["label_id"].(string)+"/void", "")

	invoices, err := s.Invoice("double", "orphan")
	require.NoError(t, err)
	var lines []string
	for _, m := range regexp.MustCompile(`(?m)^SIM-1-(\d+),.*,(REF\d|ORPHAN\d+),`).FindAllStringSubmatch(string(invoices), -1) {
		lines = append(lines, m[1]+" "+m[2])
	}
	require.Equal(t, []string{"000002 REF1", "000002 REF2", "000002 REF2", "000003 REF1", "000003 ORPHAN002"}, lines)
}
