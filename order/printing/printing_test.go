package printing

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/order/printing/printingtest"
	"waybill/storage/document"
	"waybill/storage/document/documenttest"
	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(testdb.Lending{M: m}) }

type fixture struct {
	*Printer
	t       *testing.T
	db      *pgxpool.Pool
	objects *documenttest.Memory
}

func setup(t *testing.T) *fixture {
	t.Helper()
	db, objects := testdb.New(t), &documenttest.Memory{}
	return &fixture{New(db, document.NewStore(db, objects, time.Now)), t, db, objects}
}

func (f *fixture) label(pieces ...carrier.Document) uuid.UUID {
	return printingtest.Label(f.t, f.db, pieces)
}

func (f *fixture) exec(sql string, args ...any) {
	f.t.Helper()
	testdb.Exec(f.t, f.db, sql, args...)
}

func (f *fixture) try(r Request) (result Result, err error) {
	if r.CallerID == "" {
		r.CallerID = printingtest.Caller
	}
	err = f.Print(f.t.Context(), r, func(r Result) error { result = r; return nil })
	return result, err
}

func (f *fixture) run(r Request) Result {
	f.t.Helper()
	result, err := f.try(r)
	require.NoError(f.t, err)
	return result
}

func zpl(text string) carrier.Document {
	return carrier.Document{Format: carrier.ZPL, Content: []byte("^XA" + text + "^XZ")}
}

// wave is the ZPL stream of labels with the given texts, at 203 dpi.
func wave(texts ...string) (stream string) {
	for _, text := range texts {
		stream += string(resetZPL(DefaultDPI)) + "^XA" + text + "^XZ\n"
	}
	return stream
}

func reasons(r Result) (all []Reason) {
	for _, p := range r.Problems {
		all = append(all, p.Reason)
	}
	return all
}

func TestPrintsInTheOrderAsked(t *testing.T) {
	t.Parallel()
	f := setup(t)
	a := f.label(zpl("a"))
	b := printingtest.Label(t, f.db, []carrier.Document{zpl("b1"), zpl("b2"), zpl("b3")}, carrier.Form{Kind: carrier.CustomsForm, Document: zpl("form")})
	c := f.label(zpl("c"))
	f.exec(`UPDATE labels SET held = true, void_state = 'refused' WHERE label_id = $1`, a)
	pieces := []Piece{{c, 1}, {b, 1}, {b, 2}, {b, 3}, {a, 1}}
	require.NoError(t, f.db.QueryRow(t.Context(), `SELECT intent_id FROM labels WHERE label_id = $1`, c).Scan(&c))

	r := Request{IDs: []uuid.UUID{c, b, a}, Format: carrier.ZPL}
	require.Equal(t, Result{
		Document: carrier.Document{Format: carrier.ZPL, Content: []byte(wave("c", "b1", "b2", "b3", "a"))}, Pieces: pieces,
	}, f.run(r))
	part := f.run(Request{IDs: []uuid.UUID{b, a}, Only: map[uuid.UUID][]int{b: {2, 3}}, Format: carrier.ZPL})
	require.Equal(t, wave("b2", "b3", "a"), string(part.Document.Content))
	require.Equal(t, pieces[2:], part.Pieces)
	r.Forms = true
	require.Equal(t, wave("c", "b1", "b2", "b3", "form", "a"), string(f.run(r).Document.Content))
}

func TestReportsEveryLabelThatIsLeftOut(t *testing.T) {
	t.Parallel()
	f := setup(t)
	good := f.label(zpl("good"))
	r := Request{IDs: []uuid.UUID{good}, Format: carrier.ZPL, Forms: true}
	var want []Reason
	add := func(reason Reason, id uuid.UUID, changes ...string) {
		for _, sql := range changes {
			f.exec(sql+` = $1`, id)
		}
		r.IDs, want = append(r.IDs, id), append(want, reason)
	}
	set := func(reason Reason, columns string) {
		add(reason, f.label(zpl("bad")), `UPDATE labels SET `+columns+` WHERE label_id`)
	}
	add(NotFound, uuid.New())
	add(Duplicate, good)
	add(Pending, printingtest.Intent(t, f.db))
	add(NotPurchased, printingtest.Intent(t, f.db), `UPDATE label_intents SET state = 'rejected', finished_at = now() WHERE intent_id`)
	set(Discarded, `discarded = 'cancelled'`)
	set(Voided, `void_state = 'voided', voided_at = now()`)
	set(Voiding, `void_state = 'requested'`)
	set(Voiding, `void_state = 'in_doubt'`)
	replaced := f.label(zpl("bad"))
	printingtest.Replace(t, f.db, replaced, f.label(zpl("later")))
	add(Replaced, replaced)
	set(Pending, `document_state = 'due', forms_due = true`)
	set(NoDocument, `warning = 'forms_not_recovered'`)
	add(Expired, f.label(zpl("bad")), `DELETE FROM label_documents WHERE label_id`)
	add(NoDocument, f.label(zpl("bad")), `DELETE FROM label_documents WHERE label_id`, `UPDATE labels SET document_state = 'none' WHERE label_id`)
	add(Pending, f.label(zpl("bad"), zpl("bad")), `DELETE FROM label_forms WHERE label_id`, `UPDATE labels SET document_state = 'due' WHERE label_id`)
	add(NoDocument, f.label(zpl("bad"), zpl("bad")), `DELETE FROM label_forms WHERE label_id`)
	add(Incompatible, f.label(page(1, "")))
	add(Incompatible, printingtest.Label(t, f.db, []carrier.Document{zpl("bad")}, carrier.Form{Kind: carrier.CustomsForm, Document: page(1, "")}))
	add(Unreadable, f.label(zpl("bad"), carrier.Document{Format: carrier.ZPL, Content: []byte("^XA^XZ^XA^FDcut")}))

	result := f.run(r)
	require.Equal(t, want, reasons(result))
	require.Subset(t, want, []Reason{
		NotFound, Duplicate, Pending, NotPurchased, Discarded, Voided, Voiding, Replaced, NoDocument, Expired, Incompatible, Unreadable,
	})
	for i, p := range result.Problems {
		require.Equal(t, i+1, p.Index)
		require.Equal(t, r.IDs[i+1], p.ID)
	}
	require.Equal(t, Result{Problems: result.Problems}, result, "nothing is printed")
	require.Equal(t, wave("good"), string(f.printOthers(r, result)))

	r.Forms = false
	require.Len(t, f.run(r).Problems, len(r.IDs)-4, "forms matter only on request")
}

func TestALabelIsReplacedOnlyWhileALaterVersionIsLive(t *testing.T) {
	t.Parallel()
	f := setup(t)
	for _, c := range printingtest.Reprints {
		first, second := f.label(zpl("1")), f.label(zpl("2"))
		printingtest.Replace(t, f.db, first, second)
		f.exec(`UPDATE labels SET `+c.Change+` WHERE label_id = $1`, second)
		r := Request{IDs: []uuid.UUID{first, second}, Format: carrier.ZPL}
		result := f.run(r)
		require.Equal(t, []Reason{Reason(c.Obstacle)}, reasons(result), c.Change)
		require.Equal(t, wave(strconv.Itoa(c.Ships)), string(f.printOthers(r, result)), c.Change)
	}

	first, second, third := f.label(zpl("1")), f.label(zpl("2")), f.label(zpl("3"))
	printingtest.Replace(t, f.db, first, second)
	printingtest.Replace(t, f.db, second, third)
	f.exec(`UPDATE labels SET void_state = 'voided', voided_at = now() WHERE label_id = $1`, second)
	require.Equal(t, []Reason{Replaced, Voided}, reasons(f.run(Request{IDs: []uuid.UUID{first, second, third}, Format: carrier.ZPL})))

	archivedLater := f.label(zpl("1"))
	f.exec(`
		WITH l AS (UPDATE labels SET replaced_at = now() WHERE label_id = $1 RETURNING *)
		INSERT INTO archived_orders (created_at, intent_id, label_id, file_id, parcel_no, label_version, row_no, lost_no, pieces,
			caller_id, idem_key, shop, order_text, reference)
		SELECT now(), gen_random_uuid(), gen_random_uuid(), 1, parcel_no, 2, 0, 0, 1, caller_id, 'v2', shop, order_text, 'V2' FROM l`, archivedLater)
	r := Request{IDs: []uuid.UUID{archivedLater}, Format: carrier.ZPL}
	require.Equal(t, []Reason{Replaced}, reasons(f.run(r)))
	f.exec(`UPDATE archived_orders SET voided_at = now()`)
	require.Empty(t, f.run(r).Problems)
}

// printOthers repeats a request without the labels that were reported.
func (f *fixture) printOthers(r Request, refused Result) []byte {
	r.IDs = slices.Clone(r.IDs)
	for _, p := range slices.Backward(refused.Problems) {
		r.IDs = slices.Delete(r.IDs, p.Index, p.Index+1)
	}
	return f.run(r).Document.Content
}

func TestPrintsOnlyTheCallersLabels(t *testing.T) {
	t.Parallel()
	f := setup(t)
	r := Request{CallerID: "other", IDs: []uuid.UUID{f.label(zpl("a")), printingtest.Intent(t, f.db)}, Format: carrier.ZPL}
	require.Equal(t, []Reason{NotFound, NotFound}, reasons(f.run(r)))
	r.AllCallers = true
	require.Equal(t, wave("a"), string(f.printOthers(r, f.run(r))))
}

func TestReadsObjectStorage(t *testing.T) {
	t.Parallel()
	f := setup(t)
	r := Request{IDs: []uuid.UUID{f.label(zpl("a")), f.label(zpl("b"))}, Format: carrier.ZPL}
	f.exec(`UPDATE label_documents SET object_key = label_id, sha256 = sha256(content), content = NULL`)
	require.NoError(t, f.objects.Put(t.Context(), r.IDs[0].String(), zpl("a").Content))
	require.NoError(t, f.objects.Put(t.Context(), r.IDs[1].String(), zpl("damaged").Content))
	result := f.run(r)
	require.Equal(t, wave("a"), string(f.printOthers(r, result)))
	require.Equal(t, []Reason{Unreadable}, reasons(result))

	f.objects.Down.Store(true)
	_, err := f.try(r)
	require.ErrorIs(t, err, ErrUnavailable)
}

func TestCopiesSurviveAMoveToObjectStorage(t *testing.T) {
	t.Parallel()
	f := setup(t)
	id := printingtest.Label(t, f.db, []carrier.Document{zpl("a")}, carrier.Form{Kind: carrier.CommercialInvoice, Document: zpl("form"), Copies: 3})
	moved, err := f.files.Move(t.Context())
	require.NoError(t, err)
	require.Equal(t, 2, moved)
	require.Len(t, f.objects.Keys(), 2)
	require.Equal(t, wave("a", "form", "form", "form"), string(f.run(Request{IDs: []uuid.UUID{id}, Format: carrier.ZPL, Forms: true}).Document.Content))
}

func TestRefusesRequestsPastALimit(t *testing.T) {
	t.Parallel()
	f := setup(t)
	one := []uuid.UUID{f.label(zpl("a"))}
	var pieces, large []uuid.UUID
	for range MaxPieces/carrier.MaxPieces + 1 {
		pieces = append(pieces, f.label(slices.Repeat([]carrier.Document{zpl("a")}, carrier.MaxPieces)...))
	}
	for range 9 {
		large = append(large, f.label(carrier.Document{Format: carrier.ZPL, Content: bytes.Repeat([]byte("a"), MaxBytes/8)}))
	}
	copied := printingtest.Label(t, f.db, []carrier.Document{zpl("a")}, carrier.Form{
		Kind: carrier.CustomsForm, Document: zpl(strings.Repeat("a", MaxBytes/carrier.MaxCopies)), Copies: carrier.MaxCopies,
	})
	for message, r := range map[string]Request{
		"exceed 64":      {IDs: []uuid.UUID{copied}, Format: carrier.ZPL, Forms: true},
		"pdf or zpl":     {IDs: one, Format: carrier.PNG},
		"has 0":          {Format: carrier.ZPL},
		"has 501":        {IDs: slices.Repeat(one, MaxLabels+1), Format: carrier.ZPL},
		"labels have 20": {IDs: pieces, Format: carrier.ZPL},
		"exceed 64 MiB":  {IDs: large, Format: carrier.ZPL},
	} {
		_, err := f.try(r)
		require.ErrorIs(t, err, ErrInvalid)
		require.ErrorContains(t, err, message)
	}
}

func TestLimitsConcurrentRequests(t *testing.T) {
	t.Parallel()
	f := setup(t)
	r := Request{AllCallers: true, IDs: []uuid.UUID{f.label(zpl("a"))}, Format: carrier.ZPL}
	f.admitted, f.running = make(chan struct{}, 2), make(chan struct{}, 1)
	stop := errors.New("the client has gone")
	require.ErrorIs(t, f.Print(t.Context(), r, func(Result) error {
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		require.ErrorIs(t, f.Print(gone, r, nil), context.Canceled, "the second request waits")
		f.admitted <- struct{}{}
		require.ErrorIs(t, f.Print(t.Context(), r, nil), ErrBusy)
		<-f.admitted
		return stop
	}), stop)
	require.Empty(t, f.run(r).Problems)
}
