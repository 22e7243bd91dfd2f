package console

import (
	"archive/zip"
	"bytes"
	"fmt"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

// upload sends today's invoice for one label, and returns the path of its preview.
func (v *visitor) upload(number, reference string) string {
	v.t.Helper()
	return v.uploadFile(number+".csv", invoiceHeader+fmt.Sprintf("%[1]s,%[2]s,sim,SIM-1,USD,1,freight,TRACK%[1]s,%[3]s,%[2]s,Freight,9.50,9.50\n",
		number, time.Now().UTC().Format(time.DateOnly), reference))
}

const invoiceHeader = "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,reference,ship_date,description,amount,invoice_total\n"

func (v *visitor) uploadFile(name, content string) string {
	v.t.Helper()
	return v.postFile("/uploads", name, content).location(v.t)
}

// location returns the path below root that a response redirects to.
func (r response) location(t *testing.T) string {
	t.Helper()
	return strings.TrimPrefix(r.requireStatus(t, http.StatusSeeOther).header.Get("Location"), root)
}

func (v *visitor) postFile(path, name, content string) response {
	v.t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	require.NoError(v.t, form.WriteField("csrf", derive("csrf", v.cookie.Value)))
	file, err := form.CreateFormFile("file", name)
	require.NoError(v.t, err)
	fmt.Fprint(file, content)
	require.NoError(v.t, form.Close())
	sender := *v
	sender.header = http.Header{"Content-Type": {form.FormDataContentType()}}
	return sender.send(http.MethodPost, path, &body)
}

func TestImportedInvoicesCountAtOnce(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.AllScopes()...)
	id := v.doubtful("1", "")
	reference := v.value(`SELECT reference FROM label_intents`)
	replaced, first := v.upload("A0", ""), v.upload("A1", reference)
	v.post(replaced).requireStatus(t, http.StatusNotFound)
	v.signIn(caller.AllScopes()...).get(first).requireStatus(t, http.StatusNotFound)
	v.post(first).requireStatus(t, http.StatusSeeOther)
	require.Contains(t, v.get("/invoices").body, ">A1</a>", "before any run")
	require.Contains(t, v.get("/doubt/"+id).body, `value="TRACKA1"`, "the invoice is evidence")

	v.post(v.upload("A1", reference))
	require.Contains(t, v.get("/invoices").body, "already imported")

	v.exec(`UPDATE reconcile_runs SET as_of = as_of - 3`)
	v.post(v.upload("A2", ""))
	require.Contains(t, v.get("/invoices").body, ">A2</a>", "dated after the latest run")

	v.exec(`DELETE FROM reconcile_checkpoints`)
	v.post(v.upload("A3", ""))
	require.Contains(t, v.get("/invoices").body, "after the next reconciliation run", "the rules of earlier runs are unknown")
	require.Equal(t, "3", v.value(`SELECT count(*) FROM invoice_lines`))
}

func TestARejectedRowSaysHowToReadItsFileAgain(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.AllScopes()...)
	v.does(v.uploadFile("a.csv", invoiceHeader+
		"A1,2015-03-15,sim,SIM-1,USD,1,freight,TRACK1,,,Freight,9.50,19.00\n"+
		"A1,2015-03-15,sim,SIM-1,USD,2,freight,TRACK2,,,Freight,nine,19.00\n"))
	const remedy = "Upload the file in the console to choose its date order"
	v.sees("/findings", remedy)
	v.sees("/findings/"+v.value(`SELECT finding_id FROM findings WHERE kind = 'row_rejected'`), "an amount is digits", remedy)
}

func TestImportingAFileAgainClearsItsUnassignedFindings(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.AllScopes()...)
	const unassigned = `SELECT count(*) FROM findings WHERE carrier = 'unassigned' AND state IN ('new', 'open')`
	file := invoiceHeader + "A1,03/04/2015,sim,SIM-1,USD,1,freight,TRACK1,,,Freight,9.50,9.50\n"
	v.does(v.uploadFile("a.csv", file))
	require.Equal(t, "1", v.value(unassigned))

	v.does(v.uploadFile("a.csv", file) + "?dates=day-first")
	v.sees("/invoices", "Imported 1 line")
	require.Equal(t, "0", v.value(unassigned))
}

func TestAWorkbookThatNeedsMuchMemoryIsRefused(t *testing.T) {
	t.Parallel()
	var book strings.Builder
	archive := zip.NewWriter(&book)
	for name, content := range map[string]string{"[Content_Types].xml": "", "xl/styles.xml": strings.Repeat("<xf/>", 500_001)} {
		w, err := archive.Create(name)
		require.NoError(t, err)
		_, err = w.Write([]byte(content))
		require.NoError(t, err)
	}
	require.NoError(t, archive.Close())
	v := setup(t, Settings{}).signIn(caller.AllScopes()...)
	for _, path := range []string{"/uploads", "/payments/import"} {
		preview := v.postFile(path, "a.xlsx", book.String()).location(t)
		require.Contains(t, v.get(preview).body, "limit of 500000", path)
	}
}
