package e2e

import (
	"archive/zip"
	"bufio"
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/order/settlement/history"
	"waybill/reconcile/books"
	"waybill/simulator"
	"waybill/test/testdb"
)

const (
	largestUpload = 64 << 20
	uploadColumns = "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,description,amount,invoice_total"
)

// TestUploadsDoNotExhaustMemory sends the largest file of each kind from several sessions at once, and opens each preview.
// Meanwhile, two other senders have stalled in the middle of their files.
//
//nolint:paralleltest // Each case can use every core.
func TestUploadsDoNotExhaustMemory(t *testing.T) {
	t.Parallel()
	if raceEnabled {
		t.Skip("the race detector multiplies a program's memory")
	}
	long := strings.Repeat("x", 600)
	for name, tt := range map[string]struct {
		copies     int
		path, want string
		file       func() []byte
	}{
		"InvoiceCSV": {7, "/uploads", "TRACK1<", func() []byte {
			return fillCSV(largestUpload, uploadColumns, "I1,2026-03-02,sim,SIM-1,USD,%[1]d,freight,TRACK%[1]d,"+long+",9.50,9.50")
		}},
		"InvoiceWorkbook": {4, "/uploads", "TRACK1<", func() []byte { return largestWorkbook(t) }},
		"Payments": {4, "/payments/import", "Check before importing", func() []byte {
			return fillCSV(books.MaxPaymentBytes, "invoice_no,amount,date,reference,note", "I%[1]d,9.50,2026-03-02,ACH%[1]d,"+long+long[:50])
		}},
		"History": {4, "/doubt/history", "Confirm settlements", func() []byte {
			return fillCSV(history.MaxBytes, "Reference,Tracking Number,Cost,Note", "R%[1]d,TRACK%[1]d,9.50,"+long[:330])
		}},
	} {
		t.Run(name, func(t *testing.T) {
			// The pool has its default size. With two connections, every page waits while an upload is being stored.
			s := newStack(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{database: testdb.URL(t), connections: 4, env: []string{"WAYBILL_CONSOLE=true"}})
			api, file := s.startAPI(), tt.file()
			key := s.createKeyFor("staff", "finance:read", "finance:write", "operator")
			var stalled, senders errgroup.Group
			rest, abort := io.Pipe()
			defer func() { _, _ = abort.Close(), stalled.Wait() }()
			for range 2 {
				u := signInUploader(t, api.URL, key)
				stalled.Go(func() error { return u.upload(tt.path, io.MultiReader(bytes.NewReader(file[:1<<20]), rest), "") })
			}
			for range tt.copies {
				u := signInUploader(t, api.URL, key)
				senders.Go(func() error { return u.upload(tt.path, bytes.NewReader(file), tt.want) })
			}
			require.NoError(t, senders.Wait())
			peak := peakMB(t, api)
			t.Logf("%d files of %d bytes: peak %d MB", tt.copies, len(file), peak)
			require.Less(t, peak, 512)
			require.NoError(t, s.submitAll(1, 2))
		})
	}
}

// uploader is a browser that is signed in to the console.
type uploader struct {
	t          *testing.T
	client     *http.Client
	root, csrf string
}

func signInUploader(t *testing.T, api, key string) uploader {
	t.Helper()
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	u := uploader{t: t, root: api + "/console", client: &http.Client{Jar: jar, Transport: new(http.Transport)}}
	t.Cleanup(u.client.CloseIdleConnections)
	page, err := u.post("/sign-in", "application/x-www-form-urlencoded", strings.NewReader(url.Values{"key": {key}}.Encode()))
	require.NoError(t, err)
	token := regexp.MustCompile(`name="csrf" value="([^"]+)"`).FindStringSubmatch(page)
	require.NotNil(t, token, page)
	u.csrf = token[1]
	return u
}

// post returns the page that a form leads to.
func (u uploader) post(path, contentType string, body io.Reader) (string, error) {
	req, err := http.NewRequestWithContext(u.t.Context(), http.MethodPost, u.root+path, body)
	if err != nil {
		return "", err
	}
	req.Header.Set("Content-Type", contentType)
	res, err := u.client.Do(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	page, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: status %d: %s", res.Request.URL.Path, res.StatusCode, page)
	}
	return string(page), err
}

// upload sends a file, and checks that its preview contains want.
func (u uploader) upload(path string, file io.Reader, want string) error {
	var head bytes.Buffer
	form := multipart.NewWriter(&head)
	_, _ = form.WriteField("csrf", u.csrf), form.WriteField("carrier", "sim") // Writing to a buffer cannot fail.
	_, _ = form.CreateFormFile("file", "upload")
	page, err := u.post(path, form.FormDataContentType(), io.MultiReader(&head, file, strings.NewReader("\r\n--"+form.Boundary()+"--\r\n")))
	if err == nil && !strings.Contains(page, want) {
		err = fmt.Errorf("the preview lacks %q: %s", want, page)
	}
	return err
}

// fillCSV returns as many numbered rows as fit into size bytes.
func fillCSV(size int, header, row string) []byte {
	file := []byte(header + "\n")
	for n := 1; ; n++ {
		longer := fmt.Appendf(file, row+"\n", n)
		if len(longer) > size {
			return file
		}
		file = longer
	}
}

// largestWorkbook returns an invoice of nearly the largest size, with nearly as many shared strings as are allowed.
func largestWorkbook(t *testing.T) []byte {
	t.Helper()
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	part := func(name string, write func(io.Writer)) {
		w, err := archive.Create(name)
		require.NoError(t, err)
		buffered := bufio.NewWriter(w)
		write(buffered)
		require.NoError(t, buffered.Flush())
	}
	const relationships = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	for name, content := range map[string]string{
		"[Content_Types].xml":        `<Types/>`,
		"_rels/.rels":                `<Relationships><Relationship Id="r" Type="` + relationships + `/officeDocument" Target="xl/workbook.xml"/></Relationships>`,
		"xl/_rels/workbook.xml.rels": `<Relationships><Relationship Id="r" Type="` + relationships + `/worksheet" Target="worksheets/sheet1.xml"/></Relationships>`,
		"xl/workbook.xml":            `<workbook xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main" xmlns:r="` + relationships + `"><sheets><sheet name="Invoice" sheetId="1" r:id="r"/></sheets></workbook>`,
	} {
		content = strings.Replace(content, "<Types", `<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types"`, 1)
		content = strings.Replace(content, "<Relationships", `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships"`, 1)
		part(name, func(w io.Writer) { fmt.Fprint(w, content) })
	}
	part("xl/sharedStrings.xml", func(w io.Writer) {
		fmt.Fprint(w, "<sst><si><t>Freight</t></si>", strings.Repeat("<si/>", 1_990_000), "</sst>")
	})
	part("xl/worksheets/sheet1.xml", func(w io.Writer) {
		row := func(cells string) {
			const text = `<c t="inlineStr"><is><t>`
			cells = "<row>" + text + strings.ReplaceAll(cells, ",", "</t></is></c>"+text) + "</t></is></c></row>"
			fmt.Fprint(w, strings.Replace(cells, text+"*</t></is></c>", `<c t="s"><v>0</v></c>`, 1))
		}
		fmt.Fprint(w, "<worksheet><sheetData>")
		row(uploadColumns)
		row("I1,2026-03-02,sim,SIM-1,USD,1,freight,TRACK1,*,9.50,9.50")
		fmt.Fprint(w, "</sheetData></worksheet>")
	})
	// The workbook does not list this sheet, so it is unpacked but takes no time to parse.
	part("xl/worksheets/sheet2.xml", func(w io.Writer) {
		noise := make([]byte, 20_000)
		for file.Len() < largestUpload-1<<20 {
			_, _ = rand.Read(noise) // It never fails.
			fmt.Fprint(w, "<row>", base64.StdEncoding.EncodeToString(noise), "</row>")
		}
	})
	require.NoError(t, archive.Close())
	return file.Bytes()
}
