package ingest

import (
	"archive/zip"
	"cmp"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
	"waybill/reconcile/neutral"
)

const (
	header = "invoice_no,account,carrier,invoice_date,currency,line_no,kind,tracking_no,description,amount,invoice_total\n"
	charge = "7,42,acme,2026-03-16,USD,1,freight,AC1,Ground,12.40,12.40\n"
)

func gzipped(content string) string {
	var b strings.Builder
	w := gzip.NewWriter(&b)
	_, _ = io.WriteString(w, content)
	_ = w.Close()
	return b.String()
}

// zipped packs pairs of a name and its content.
func zipped(members ...string) string {
	var b strings.Builder
	w := zip.NewWriter(&b)
	for m := range slices.Chunk(members, 2) {
		f, _ := w.Create(m[0])
		_, _ = io.WriteString(f, m[1])
	}
	_ = w.Close()
	return b.String()
}

func inspect(t *testing.T, content string, o Options) []Preview {
	t.Helper()
	previews, err := Inspect(t.Context(), Input{Name: "file", Content: strings.NewReader(content)}, o)
	require.NoError(t, err)
	require.NotEmpty(t, previews)
	return previews
}

func TestEveryRowIsCounted(t *testing.T) {
	t.Parallel()
	with := func(from, to string) string { return strings.Replace(charge, from, to, 1) }
	for name, tt := range map[string]struct {
		content                 string
		read, skipped, rejected int64
	}{
		"Nested":          {zipped("a.pdf", "%PDF", "in/b.csv.gz", gzipped(header+charge)), 1, 0, 0},
		"JoinedDownloads": {"March\n\n" + header + charge + "\ufeff" + header + charge + "Total,24.80\nEnd of report\n", 2, 4, 0},
		"SortedHeader":    {charge + header + charge, 1, 0, 1},
		"TwoStrayQuotes":  {header + with("Ground", `"Ground`) + charge + with("Ground", `Box 12"`), 1, 0, 2},
		"OtherDelimiter":  {header + charge + strings.ReplaceAll(with("7", "INV 7"), ",", ";"), 1, 0, 1},
		"Truncated":       {header + charge + charge[:9], 1, 0, 1},
		"GuardedNumber":   {header + with("42", `="0042"`), 1, 0, 0},
	} {
		p := inspect(t, tt.content, Options{})[0]
		require.Nil(t, p.Refused, name)
		require.Equal(t, []int64{tt.read, tt.skipped, tt.rejected}, []int64{p.Rows, p.Skipped, p.Rejected}, name)
	}
}

func TestRefusalsNameTheCause(t *testing.T) {
	t.Parallel()
	book := func(xml string) string { return zipped("[Content_Types].xml", "", "xl/worksheets/sheet1.xml", xml) }
	var huge strings.Builder
	w := zip.NewWriter(&huge)
	_, err := w.CreateRaw(&zip.FileHeader{Name: "a.csv", UncompressedSize64: MaxBytes + 1})
	require.NoError(t, cmp.Or(err, w.Close()))
	for says, content := range map[string]string{
		"limit of 1024 MiB":         huge.String(),
		"limit of 3":                gzipped(gzipped(gzipped(gzipped(header)))),
		"limit of 1000":             zipped(slices.Repeat([]string{"a.csv", ""}, 1001)...),
		"row 3 is larger":           header + charge + strings.Repeat("x", 70_000),
		"limit of 1 MiB":            book("<worksheet><sheetData><row><c>" + strings.Repeat("x", 2<<20)),
		"limit of 64 levels":        book(strings.Repeat("<a>", 100)),
		"after 10000 rejected rows": header + strings.Repeat("1,2\n", 10_001),
		"unexpected EOF":            gzipped(header + charge)[:60],
		"no data file":              zipped("a.pdf", "%PDF"),
		"nearest format is neutral, but the header lacks line_no": strings.Replace(header, "line_no", "no", 1) + charge,
	} {
		refused := inspect(t, content, Options{})[0].Refused
		require.NotNil(t, refused, says)
		require.Contains(t, refused.Advice, says)
	}
}

func TestAmbiguityNamesItsSetting(t *testing.T) {
	t.Parallel()
	content := header + "7,42,acme,03/04/2026,USD,1,freight,AC1,Ground,1.240,1.240\n"
	var o Options
	require.Contains(t, inspect(t, content, o)[0].Rejections[0].Advice, `"03/04/2026" is ambiguous: set the date order`)
	o.DateOrder = sheet.DayFirst
	require.Contains(t, inspect(t, content, o)[0].Rejections[0].Advice, "set the decimal mark")
	o.DecimalMark = sheet.Comma
	line := inspect(t, content, o)[0].Sample[0]
	require.Equal(t, "2026-04-03 1240.00", line.InvoiceDate.String()+" "+line.Amount.Decimal())
}

func TestTheManualsMapTranslatesValuesAndSigns(t *testing.T) {
	t.Parallel()
	manual, err := os.ReadFile("../../docs/finance/invoice-formats.md")
	require.NoError(t, err)
	_, block, _ := strings.Cut(string(manual), "```yaml\n")
	block, _, _ = strings.Cut(block, "```")
	m, err := neutral.ReadMap(strings.NewReader(block))
	require.NoError(t, err)
	var got []string
	for _, l := range inspect(t, "ID,Date,Type,Tracking,Shipment,Amount\n"+
		"1,2/3/2026,label,A,S,-6.40\n2,2/3/2026,Refund,A,S,-6.40\n3,2/3/2026,Top-up,,,50.00\n", Options{Map: &m})[0].Sample {
		require.Equal(t, "transactions-2026-03-02 feed", l.InvoiceNo+" "+string(l.Origin))
		got = append(got, string(l.Kind)+" "+l.Amount.Decimal())
	}
	require.Equal(t, []string{"freight 6.40", "void_credit -6.40", "transfer -50.00"}, got)

	refused := inspect(t, "ID,Date,Type,Tracking,Shipment,Net\n1,2/3/2026,label,A,S,-6.40\n", Options{Map: &m})[0].Refused
	require.Equal(t, "the file does not match the column map: the header lacks Amount", refused.Advice)
}

func TestRoute(t *testing.T) {
	t.Parallel()
	o := Options{Entries: []Entry{
		{Name: "fedex", Kind: "fedex", Accounts: []string{"1"}},
		{Name: "europe", Kind: "fedex", Accounts: []string{"002"}},
		{Name: "brown", Kind: "ups", Accounts: []string{"2"}},
		{Name: "post", Kind: "easypost", Accounts: []string{"main"}},
	}}
	for given, want := range map[[2]string]string{
		{"fedex", "1"}: "fedex 1", {"fedex", "2"}: "europe 2", {"fedex", "9"}: "fedex 9", {"ups", "2"}: "brown 2",
		{"dhl", "2"}: "dhl 2", {"easypost", "easypost"}: "post main",
	} {
		entry, account := o.route(given[0], given[1], true)
		require.Equal(t, want, entry+" "+account)
	}
}

// FuzzInspect checks that any bytes give lines or advice, and that compression changes nothing.
func FuzzInspect(f *testing.F) {
	for _, seed := range []string{header + charge, "Title\r" + header + `"` + charge, gzipped(header + charge), zipped("a", header+charge), "\xff\xfea\x00"} {
		f.Add(seed)
	}
	files, _ := filepath.Glob("../../carrier/*/testdata/*.csv")
	for _, file := range files {
		content, _ := os.ReadFile(file)
		f.Add(string(content))
	}
	f.Fuzz(func(t *testing.T, content string) {
		p := inspect(t, content, Options{})[0]
		require.True(t, p.Format != "" || p.Refused.Advice != "")
		for _, r := range p.Rejections {
			require.False(t, r.Source.Row < 1 || r.Advice == "" || invoice.Damaged(r.Advice), r)
		}
		for _, l := range p.Sample {
			require.False(t, l.InvoiceDate <= 0 || invoice.Damaged(l.Carrier+l.Account+l.InvoiceNo+l.LineNo+l.TrackingNo+l.Text), l)
		}
		require.Equal(t, p.Sample, inspect(t, gzipped(content), Options{})[0].Sample)
	})
}

func TestANamedEncoding(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ encoding, mark, text, want string }{
		"Western":       {"windows-1252", "", "Zuschl\xe4ge \x80", "Zuschläge €"},
		"Cyrillic":      {"CP1251", "", "\xc4\xc4\xd1", "ДДС"},
		"MarkOverrides": {"windows-1252", "\ufeff", "Zuschläge", "Zuschläge"},
		"OnlyShown":     {"", "", "Zuschl\xe4ge", "Zuschl\uFFFDge"},
	} {
		o := Options{Encoding: tt.encoding}
		p := inspect(t, tt.mark+header+strings.Replace(charge, "Ground", tt.text, 1), o)[0]
		require.Equal(t, tt.want, p.Sample[0].Text, name)
		require.Equal(t, name == "OnlyShown", p.Undecoded, name)
	}
}

func TestUndecodedTextNamesItsCauseAndCures(t *testing.T) {
	t.Parallel()
	const cures = "is not UTF-8: convert the file to UTF-8, or name its encoding"
	importVAT := header + strings.NewReplacer("freight", "duty", "Ground", "\xc4\xc4\xd1").Replace(charge)
	mapped := &neutral.Map{Columns: map[string]string{"currency": "Währung"}}
	wide := strings.Join(strings.Split(header+charge, ""), "\x00") + "\x00"
	for name, tt := range map[string]struct {
		content string
		options Options
		says    string
	}{
		"MayBeATax":     {importVAT, Options{}, "description " + cures},
		"WrongEncoding": {importVAT, Options{Encoding: "utf-8"}, "is not valid in the encoding utf-8"},
		"Amount":        {header + strings.Replace(charge, "12.40", "1\xa0012.40", 1), Options{}, "amount " + cures},
		"MappedHeading": {strings.Replace(header, "currency", "W\xe4hrung", 1) + charge, Options{Map: mapped}, cures},
		"UnknownFormat": {"Nr,W\xe4hrung\n1,EUR\n", Options{}, cures},
		"UTF16":         {wide, Options{}, cures},
	} {
		p := inspect(t, tt.content, tt.options)[0]
		require.Zero(t, p.Lines, name)
		require.True(t, p.Undecoded, name)
		require.Contains(t, fmt.Sprint(p.Refused, p.Rejections), tt.says, name)
	}
	require.EqualValues(t, 1, inspect(t, wide, Options{Encoding: "utf-16le"})[0].Lines)
	require.True(t, inspect(t, "Nr,Name\n1,M\xfcller\n", Options{})[0].Refused.Unrecognised, "its columns can be mapped")
}
