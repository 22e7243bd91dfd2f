package console

import (
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/carrier/carrierkind"
	"waybill/storage/accountid"
	"waybill/storage/document"
	"waybill/test/testdb"
)

// stock stores the orders from first to last, each with a ZPL label that holds its number. Their label ids ascend.
func (f *fixture) stock(first, last int) {
	f.t.Helper()
	f.exec(`
		WITH s AS (
			SELECT n, (lpad(to_hex(extract(epoch FROM current_date)::bigint * 1000), 12, '0') || lpad(n::text, 20, '0'))::uuid AS id
			FROM generate_series($1::integer, $2::integer) AS n
		), i AS (
			INSERT INTO label_intents (intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version, carrier,
				reference, request, state, label_id, finished_at)
			SELECT id, 'shop', n, sha256(''), '', n, 1, 1, 'sim', n, '{}', 'purchased', id, now() FROM s
			RETURNING *
		), l AS (
			`+testdb.InsertLabels(`i`, testdb.Columns{"label_format": "'zpl'"})+`
		)
		INSERT INTO label_documents (label_id, format, content) SELECT id, 'zpl', ('^XA' || n || '^XZ')::bytea FROM s`, first, last)
}

// take creates a wave, by default for a 203 dpi printer, and returns its path.
func (v *visitor) take(pairs ...string) string {
	v.t.Helper()
	got := v.post("/waves", append(pairs, "format", "zpl", "dpi", "203")...).requireStatus(v.t, http.StatusSeeOther)
	return strings.TrimPrefix(got.header.Get("Location"), root)
}

// prints returns the orders in a download.
func (v *visitor) prints(path string, pairs ...string) string {
	v.t.Helper()
	var orders []string
	for _, match := range regexp.MustCompile(`\^XA(\d+)\^XZ`).FindAllStringSubmatch(v.post(path, pairs...).requireStatus(v.t, http.StatusOK).body, -1) {
		orders = append(orders, match[1])
	}
	return strings.Join(orders, " ")
}

func (v *visitor) printsNext(pairs ...string) string {
	v.t.Helper()
	path := v.take(pairs...)
	return v.prints(path, "first", "1", "last", v.sees(path).input(v.t, "last"))
}

func (f *fixture) intentOf(order int) string {
	f.t.Helper()
	return f.value(`SELECT intent_id FROM label_intents WHERE order_id = $1`, order)
}

func TestSupervisorsNeverShareALabel(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	f.stock(1, 1020)
	together := func(path string, pairs ...string) []int {
		statuses := make([]int, 4)
		var supervisors sync.WaitGroup
		for i := range statuses {
			v := f.signIn(caller.Operator)
			supervisors.Go(func() { statuses[i] = v.post(path, pairs...).status })
		}
		supervisors.Wait()
		return statuses
	}
	require.ElementsMatch(t, []int{303, 303, 303, 409}, together("/waves", "format", "zpl", "dpi", "203"))
	require.Equal(t, "{1-500,501-1000,1001-1020}", f.value(`
		ARRAY(SELECT min(order_id) || '-' || max(order_id) FROM label_prints JOIN labels USING (label_id) GROUP BY wave_no ORDER BY wave_no)`))
	require.ElementsMatch(t, []int{200, 409, 409, 409}, together("/waves/3", "first", "1", "last", "20"))
}

func TestLabelsThatWaitForTheirDocumentsAreReported(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 3)
	v.exec(`UPDATE labels SET document_state = 'due', bought_at = now() WHERE order_id < 3`)
	for _, path := range []string{"/", "/manifests"} {
		require.NotContains(t, v.sees(path).text(), "cannot be printed", "a download normally takes seconds")
	}
	v.exec(`UPDATE labels SET bought_at = now() - interval '3 minutes'`)
	for _, path := range []string{"/", "/manifests"} {
		require.NotContains(t, v.sees(path, "2 labels cannot be printed yet").text(), "Nothing needs attention")
	}
}

func TestLateLabelsAreNotSkipped(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(2, 5)
	v.exec(`UPDATE labels SET document_state = 'due' WHERE order_id = 2`)
	const ancient = "00000000-0000-7000-8000-000000000003"
	v.exec(`
		SET LOCAL session_replication_role = replica;
		UPDATE label_documents SET label_id = '` + ancient + `' WHERE content = '^XA3^XZ';
		UPDATE label_intents SET label_id = '` + ancient + `', finished_at = now() - interval '40 days' WHERE order_id = 3;
		UPDATE labels SET label_id = '` + ancient + `', held = true WHERE order_id = 3`)
	require.Equal(t, "4 5", v.printsNext())

	v.stock(1, 1) // It commits after labels with higher ids were printed.
	v.exec(`UPDATE labels SET document_state = 'stored'`)
	v.does("/labels/release", "item", ancient, "seen."+ancient, "1", "why", "In stock")
	v.sees("/manifests", "3 labels not printed yet")
	require.Equal(t, "2 3 1", v.printsNext())
	require.NotContains(t, v.sees("/manifests").body, "not printed yet")
}

func TestEveryReprintSaysSo(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 5)
	single, selection := "/labels/"+v.intentOf(1)+"/files/0", []string{"format", "zpl", "item", v.intentOf(2)}
	require.Equal(t, "1 2", v.prints(single)+" "+v.prints("/orders/print", selection...))
	path := v.take("nonce", "same")
	require.Equal(t, path, v.take("nonce", "same"))
	require.Equal(t, "3 4", v.prints(path, "first", "1", "last", "2"))
	v.sees("/waves", "Wave 1 still has 1 label to print")

	for target, form := range map[string][]string{single: nil, "/orders/print": selection} {
		require.Contains(t, v.post(target, form...).requireStatus(t, http.StatusConflict).text(), "1 label was printed or fetched before")
	}
	require.Contains(t, v.post(path, "first", "1", "last", "2").requireStatus(t, http.StatusConflict).text(), "already printed")
	require.Equal(t, "5", v.prints(path, "first", "2", "last", "3"), "a download takes only what is left")
	v.sees(path, "This wave has been printed", "Reprint wave")
	v.sees("/orders/"+v.intentOf(3), "printed this label on", "wave 1", "Download again")
	require.Equal(t, "3 4 5", v.prints(path, "first", "1", "last", "3", "reprint", "1"))
	v.sees("/audit", "Reprinted labels", "Orders: 3, 4, 5", "Created wave")
	for _, bounds := range [][2]string{{"0", "1"}, {"3", "2"}, {"1", "4"}, {"x", ""}} {
		v.post(path, "first", bounds[0], "last", bounds[1]).requireStatus(t, http.StatusBadRequest)
	}

	delivered := v.value(`SELECT label_id FROM labels WHERE intent_id = $1`, v.orderIn("delivered", "6"))
	require.Contains(t, v.post("/labels/"+delivered+"/files/0").text(), "The carrier has scanned this label.")
}

// split gives an order's label further pieces. Piece n of order o prints the number on, and has the tracking number Pon.
func (f *fixture) split(order, pieces int) {
	f.t.Helper()
	f.exec(`
		WITH l AS (
			UPDATE labels SET pieces = $2::integer WHERE order_id = $1::integer RETURNING label_id
		), i AS (
			UPDATE label_intents SET pieces = $2 WHERE order_id = $1
		), p AS (
			INSERT INTO label_pieces (label_id, piece_no, tracking_no, carrier_piece_id) SELECT label_id, n, 'P' || $1 || n, n FROM l, generate_series(1, $2) AS n
		)
		INSERT INTO label_forms (label_id, file_no, kind, format, content)
		SELECT label_id, $3::integer + n - 2, $4, 'zpl', ('^XA' || $1 || n || '^XZ')::bytea FROM l, generate_series(2, $2) AS n`,
		order, pieces, document.PieceFile(2), document.PieceKind)
}

func TestAReprintContinuesFromTheScannedPiece(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 4)
	v.split(2, 3)
	require.Equal(t, "1 2 22 23 3 4", v.printsNext())
	v.exec(`UPDATE labels SET held = true WHERE order_id = 3`)
	v.exec(`UPDATE labels SET void_state = 'voided', voided_at = now() WHERE order_id = 1`)
	v.sees("/orders/"+v.intentOf(1), "This is label 1 of wave 1", "Reprint the wave after this label")

	scanned := v.get("/orders?q=P22").requireStatus(t, http.StatusSeeOther).header.Get("Location")
	require.Contains(t, v.sees(strings.TrimPrefix(scanned, root), "You scanned piece 2 of 3").body, `href="/console/waves/1?after=2&piece=2">Reprint the wave after piece 2`)
	v.sees("/waves/1?after=2&piece=2", "The reprint has 2 pages", "Waybill leaves out 1 label that must stay back")
	require.Equal(t, "23 4", v.prints("/waves/1", "after", "2", "piece", "2", "resume", "1"))
	v.sees("/waves/1?after=4", "Nothing followed label 4")

	v.exec(`UPDATE labels SET held = false`)
	v.sees("/waves", "Wave 1 still has 1 label to print")
	require.Equal(t, "3", v.prints("/waves/1", "first", "1", "last", "4"))
}

func TestAJamBeforeStoppedLabelsOnlyMarksThemAsNotPrinted(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 3)
	require.Equal(t, "1 2 3", v.printsNext())
	v.exec(`UPDATE labels SET held = true WHERE order_id > 1`)
	v.sees("/waves/1?after=1", "Mark the rest as not printed")
	v.post("/waves/1", "after", "1", "resume", "1").requireStatus(t, http.StatusSeeOther)
	v.sees("/waves/1", "Marked 2 labels as not printed")
	v.exec(`UPDATE labels SET held = false`)
	require.Equal(t, "2 3", v.prints("/waves/1", "first", "1", "last", "3"))
}

func TestFetchedLabelsAreOfferedSeparately(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 5)
	v.split(3, 2)
	fetch := func(orders ...int) {
		v.exec(`INSERT INTO piece_fetches (label_id, piece_no) SELECT label_id, 1 FROM labels WHERE order_id = ANY ($1)`, orders)
	}
	fetch(1, 2, 3)
	v.sees("/waves", "Not in a wave yet Format Labels Oldest label Action ZPL, 203 dpi 3", "Fetched by an application")
	v.sees("/orders/"+v.intentOf(1), "The application fetched this label", "Label fetched by the application")
	path := v.take()
	fetch(4)
	require.Equal(t, "32 5", v.prints(path, "first", "1", "last", "3"))
	v.sees(path, "The application has fetched 2 labels of this wave")
	require.Equal(t, "3 4", v.prints(path, "first", "1", "last", "3", "fetched", "1"))

	v.exec(`UPDATE labels SET void_state = 'voided', voided_at = now() WHERE order_id = 2`)
	require.Equal(t, []string{v.intentOf(2)}, v.listed("/orders?view=to_pull"))
	require.Equal(t, "1", v.printsNext("fetched", "1"), "one choice prints what an application only archives")
}

func TestWaveWarnsOfAPrintedLabelThatItReplaces(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 1)
	v.printsNext()
	v.stock(2, 4)
	v.follow(v.intentOf(1), v.intentOf(3))
	v.follow(v.intentOf(2), v.intentOf(4))
	require.Equal(t, 1, strings.Count(v.sees(v.take(), "Order 1, label 1 : An earlier version was printed").body, "Find the box"))
}

func TestASelectionWarnsOfOtherVersions(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 1)
	v.printsNext()
	v.stock(2, 2)
	later := v.intentOf(2)
	v.follow(v.intentOf(1), later)
	page := v.post("/orders/print", "format", "zpl", "item", later).requireStatus(t, http.StatusConflict)
	require.Regexp(t, "Order 1, parcel 1 : An earlier version was printed.*Print 1 label", page.text())
	require.Equal(t, "2", v.prints("/orders/print", "format", "zpl", "item", later, "warned", page.input(t, "warned")))
}

func TestVoidingAVersionWarnsThatTheEarlierLabelReturns(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 2)
	earlier, later := v.intentOf(1), v.intentOf(2)
	v.follow(earlier, later)
	require.Equal(t, []string{earlier}, v.listed("/orders?view=replaced"))
	v.sees("/orders/"+earlier, "This parcel has a newer label: version 2", "is put on hold too")
	require.Equal(t, "2", v.printsNext())
	v.sees("/orders/"+later, "The label of version 1 is not voided, so it becomes valid again", "This label is printed. Find its box")

	v.exec(`UPDATE labels SET void_state = 'voided', voided_at = now() WHERE intent_id = $1`, later)
	require.Empty(t, v.listed("/orders?view=replaced"))
	v.sees("/", "1 parcel to pull", "1 parcel waiting for confirmation")
	v.sees("/manifests", "Boxes to pull", "A later label was voided")
	v.sees("/waves", "No labels are waiting")
	v.does("/labels/pulled", "item", later)
	v.does("/labels/confirm", "item", earlier, "item", later)
	v.sees("/audit", "1 label confirmed. Skipped 1 label", "Pulled box", "Confirmed label")
	require.Equal(t, "1", v.printsNext())
	v.connectWorker()
	v.sees("/", "Nothing needs attention")
}

func TestASelectionInTheWrongFormatOffersTheRightOne(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 1)
	page := v.post("/orders/print", "format", "pdf", "item", v.intentOf(1)).requireStatus(t, http.StatusConflict)
	require.Contains(t, page.body, `<button name="format" value="zpl">Print 1 label as ZPL</button>`)
	require.Equal(t, "1", v.prints("/orders/print", "format", "zpl", "item", page.input(t, "item")))
}

func TestWaveKeepsTheLabelsThatItCouldNotPrint(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 3)
	v.exec(`DELETE FROM label_documents WHERE content = '^XA1^XZ'; UPDATE labels SET document_state = 'none' WHERE order_id = 1`)
	path := v.take()
	v.exec(`UPDATE labels SET held = true WHERE order_id = 2`)
	page := v.post(path, "first", "1", "last", "3").requireStatus(t, http.StatusConflict)
	require.Regexp(t, "1 label cannot be printed.*Print it from the carrier's site", page.text())
	v.sees(path, "1 label must stay back")
	require.Equal(t, "3", v.prints(path, "item", page.input(t, "item")))
	v.does("/waves/1/skip", "why", "Printed at the carrier")
	require.NotContains(t, v.sees("/waves", "Marked 1 label as printed").body, "still has")
	v.exec(`UPDATE labels SET held = false`)
	v.sees("/waves", "Wave 1 still has 1 label to print")
	require.Equal(t, "2", v.prints(path, "first", "2", "last", "2"))
}

func TestWaveSuitsOnePrinterAndFilter(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 60)
	v.exec(`
		UPDATE label_intents SET finished_at = now() - interval '2 days' WHERE order_id = 1;
		UPDATE label_intents SET request = '{"label_dpi": 300}' WHERE order_id = 2;
		UPDATE label_documents SET format = 'png' WHERE content = '^XA3^XZ';
		UPDATE labels SET shop = 'outlet' WHERE order_id = 4;
		UPDATE labels SET carrier = 'other' WHERE order_id = 5;
		UPDATE labels SET pieces = 40 WHERE order_id > 5`)
	require.NotContains(t, v.sees("/waves").body, "already on boxes", "every fetch of these labels is on record")
	v.exec(`UPDATE labels SET bought_at = now() - interval '1000 days' WHERE order_id = 1`)
	v.sees("/waves", "already on boxes", "PDF 1", "ZPL, 203 dpi 58", "ZPL, 300 dpi 1")
	require.NotContains(t, v.sees("/manifests").body, "not printed yet", "this warehouse may print elsewhere")
	v.post("/waves/skip", "before", "2999-01-01T00:00", "why", "Typo").requireStatus(t, http.StatusBadRequest)
	v.does("/waves/skip", "before", "2001-01-01T00:00", "why", "Too early")
	v.sees("/waves", "No label was marked")
	v.does("/waves/skip", "before", time.Now().UTC().AddDate(0, 0, -1).Format(localMinute), "why", "Printed by the shop")
	require.Equal(t, []string{"2", "4", "5"}, []string{v.printsNext("dpi", "300"), v.printsNext("shop", "outlet"), v.printsNext("carrier", "other")})
	rest := v.listed(v.take())
	require.Len(t, rest, 50, "a file takes 2,000 pieces")
	require.Equal(t, v.intentOf(6), rest[0])

	require.NotContains(t, v.sees("/waves").body, "already on boxes")
	v.beginRecovery()
	v.sees("/waves", "the database was restored")

	v.stock(61, 2061)
	v.sees("/waves", "PDF 1 or more", "ZPL, 300 dpi Not counted")
}

func TestTestLabelsStayOutOfWavesAndManifestsBesideRealOnes(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	start := func(other carrierkind.Environment) {
		_, err := accountid.Register(t.Context(), v.owner, []accountid.Account{
			{Name: "sim", Kind: carrierkind.Simulator, Fingerprint: "1", Environment: carrierkind.InSimulator},
			{Name: string(other), Fingerprint: string(other), Environment: other},
		}, "test")
		require.NoError(t, err)
	}
	v.stock(1, 3)
	v.exec(`UPDATE labels SET test_mode = true WHERE order_id = 2`)
	start(carrierkind.InSandbox)
	v.sees("/manifests", "Manifest 3 labels at")

	start(carrierkind.InProduction)
	v.sees("/orders/"+v.intentOf(1), "Do not ship with this label.", "It is a test label")
	require.NotContains(t, v.sees("/manifests").text(), "Manifest 3 labels at")

	start(carrierkind.OnThisMachine)
	v.sees("/manifests", "Manifest 2 labels at")
	require.Equal(t, "1 3", v.printsNext())
	v.sees(v.manifest(), "1 label left off", "Test label")

	start(carrierkind.InSandbox)
	require.Equal(t, "2", v.printsNext())
}
