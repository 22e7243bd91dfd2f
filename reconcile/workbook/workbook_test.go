package workbook_test

import (
	"archive/zip"
	"bytes"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"waybill/carrier/invoice"
	"waybill/reconcile/workbook"
)

// book is a workbook with the cells of one sheet; a value may be text, a number or a day.
func book(t *testing.T, since1904 bool, cells map[string]any) *bytes.Buffer {
	t.Helper()
	f := excelize.NewFile()
	defer func() { require.NoError(t, f.Close()) }()
	require.NoError(t, f.SetWorkbookProps(&excelize.WorkbookPropsOptions{Date1904: &since1904}))
	format := "dd.mm.yyyy"
	for at, value := range cells {
		require.NoError(t, f.SetCellValue("Sheet1", at, value))
		if _, isDay := value.(time.Time); isDay {
			style, err := f.NewStyle(&excelize.Style{CustomNumFmt: &format})
			require.NoError(t, err)
			require.NoError(t, f.SetCellStyle("Sheet1", at, at, style))
		}
	}
	var b bytes.Buffer
	require.NoError(t, f.Write(&b))
	return &b
}

func text(t *testing.T, file *bytes.Buffer) string {
	t.Helper()
	book, err := workbook.Open(bytes.NewReader(file.Bytes()), int64(file.Len()), workbook.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, book.Close()) }()
	rows, err := book.CSV("Sheet1")
	require.NoError(t, err)
	content, err := io.ReadAll(rows)
	require.NoError(t, err)
	require.NoError(t, rows.Close())
	return string(content)
}

func TestCellsAreWhatTheWorkbookHolds(t *testing.T) {
	t.Parallel()
	for _, since1904 := range []bool{false, true} {
		got := text(t, book(t, since1904, map[string]any{
			"A1": "tracking", "B1": "day", "C1": "amount", "D1": "account", "E1": "note",
			"A2": "9400100000000000000123", "B2": time.Date(2026, 3, 31, 0, 0, 0, 0, time.UTC), "C2": 8.4, "D2": "00042", "E2": "two\nlines",
			"A4": 9.4001e+21, "B4": "2026-03-31", "C4": 8.4000000000000004, "D4": 46112,
		}))
		require.Equal(t, "tracking,day,amount,account,note\n"+
			"9400100000000000000123,2026-03-31,8.4,00042,two lines\n,,,,\n"+
			"9.4001E+21,2026-03-31,8.4,46112,\n", got)
	}
}

func TestRefusesAWorkbook(t *testing.T) {
	t.Parallel()
	file := strings.NewReader("PK\x03\x04 and nothing of the kind")
	_, err := workbook.Open(file, file.Size(), workbook.Options{})
	var refused *invoice.FileError
	require.ErrorAs(t, err, &refused)
	require.Contains(t, refused.Advice, "no workbook")
}

// storedCell reads a cell whose stored value is exactly the given text.
func storedCell(t *testing.T, value, format string, numeric bool) string {
	t.Helper()
	f := excelize.NewFile()
	defer func() { require.NoError(t, f.Close()) }()
	set := f.SetCellStr
	if numeric {
		set = f.SetCellDefault
	}
	require.NoError(t, set("Sheet1", "A1", value))
	if format != "" {
		style, err := f.NewStyle(&excelize.Style{CustomNumFmt: &format})
		require.NoError(t, err)
		require.NoError(t, f.SetCellStyle("Sheet1", "A1", "A1", style))
	}
	var b bytes.Buffer
	require.NoError(t, f.Write(&b))
	return strings.TrimSuffix(text(t, &b), "\n")
}

var cellFormats = []string{"", "General", "@", "0", "#,##0.00", "0.00E+00", `_(* #,##0.00_);_(* \(#,##0.00\);_(* "-"??_);_(@_)`}

func TestNumbersWithAnExponent(t *testing.T) {
	t.Parallel()
	for stored, want := range map[string]string{
		"2.0260302E7": "20260302", "8.12300001E8": "812300001", "5.10087E8": "510087000", "7.70000000011E11": "770000000011",
		"7.70000000011e+11": "770000000011", "9.99999999999999E14": "999999999999999", "1E3": "1000", "0E0": "0",
		"1.24E1": "12.4", "-1.24E1": "-12.4", "5E-2": "0.05", "1240e-2": "12.4", "7.0000000000000007E-2": "0.07",
		"8.4000000000000004E0": "8.4", "1.234567891E7": "12345678.91",
	} {
		for _, format := range cellFormats {
			require.Equal(t, want, storedCell(t, stored, format, true), "%s as %s", stored, format)
		}
	}
	require.Equal(t, "2026-03-02", storedCell(t, "4.6083E4", "dd.mm.yyyy", true))
}

func TestNumbersThatLostDigitsAreCorrupted(t *testing.T) {
	t.Parallel()
	for _, stored := range []string{
		"9.4001118992231975E21", "9.4001118992232E+21", "9.4001E21", "1.234567890123456E15",
		"9400111899223190000000", "9400111899223197500000", "9400111899223197220864",
	} {
		for _, format := range []string{"", "General", "0.00E+00"} {
			got := storedCell(t, stored, format, true)
			require.True(t, invoice.Corrupted(got), "%s as %q gives %s", stored, format, got)
		}
	}
}

func TestTextCellsStayText(t *testing.T) {
	t.Parallel()
	for _, stored := range []string{"376E74425", "12E3", "1.24E1", "1E-5", "7.94E+11", "9400111899223197500000", "9400111899223197428490"} {
		for _, format := range cellFormats {
			require.Equal(t, stored, storedCell(t, stored, format, false), format)
		}
	}
}

func TestOnlyTheAPILimitsStringsAndStyles(t *testing.T) {
	t.Parallel()
	for part, content := range map[string]string{
		"xl/sharedStrings.xml": strings.Repeat("<si/>", 2_000_001),
		"xl/styles.xml":        strings.Repeat("<xf/>", 500_001),
	} {
		var b bytes.Buffer
		archive := zip.NewWriter(&b)
		w, err := archive.Create(part)
		require.NoError(t, err)
		_, err = io.WriteString(w, "<all>"+content+"</all>")
		require.NoError(t, err)
		require.NoError(t, archive.Close())
		for _, inAPI := range []bool{true, false} {
			book, err := workbook.Open(bytes.NewReader(b.Bytes()), int64(b.Len()), workbook.Options{SpareMemory: inAPI})
			if err == nil {
				require.NoError(t, book.Close())
			}
			require.Equal(t, inAPI, err != nil && strings.Contains(err.Error(), "an upload's limit"), "%s: %v", part, err)
		}
	}
}

// A [invoice.FileError] would be stored as the reading of the file, which then would not be read again.
func TestAMissingTemporaryFolderIsNoFaultOfAWorkbook(t *testing.T) {
	file, folder := book(t, false, map[string]any{"A1": "x"}), t.TempDir()
	t.Setenv("TMPDIR", folder)
	require.Equal(t, "x\n", text(t, file))
	require.NoError(t, os.Remove(folder), "no temporary file is left")
	_, err := workbook.Open(bytes.NewReader(file.Bytes()), int64(file.Len()), workbook.Options{})
	require.ErrorContains(t, err, "TMPDIR")
	require.NotErrorAs(t, err, new(*invoice.FileError))
}
