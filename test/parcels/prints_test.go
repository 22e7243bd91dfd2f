package parcels

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/order/printing"
	"waybill/order/wave"
	"waybill/test/testdb"
)

// page is the printout of one box.
type page struct {
	*version
	no int
}

func (p page) box() *box { return &p.boxes[p.no-1] }

// stack is a wave, and what its printer has done.
type stack struct {
	wave.Wave

	// lastGood is the page before a jam that nobody has dealt with yet, and lost has the pages after it.
	lastGood page
	lost     []page
}

var printedPiece = regexp.MustCompile(`\^FD(\S+) piece (\d)\^FS`)

// pagesOf reads a document, so that the model counts what a printer would really produce.
func (w *warehouse) pagesOf(doc carrier.Document) (pages []page) {
	for _, match := range printedPiece.FindAllStringSubmatch(string(doc.Content), -1) {
		id := testdb.Value[uuid.UUID](w.t, w.db, `SELECT label_id FROM labels WHERE tracking_no = $1`, match[1])
		pages = append(pages, page{w.versions(func(v *version) bool { return v.labelID == id })[0], int(match[2][0] - '0')})
	}
	return pages
}

// printByHand notes a deliberate print. The packer destroys any earlier copy.
func (w *warehouse) printByHand(p page) {
	p.box().recorded, p.box().printouts, p.printed, p.pulled = true, 1, true, false
	for _, s := range w.stacks {
		s.lost = slices.DeleteFunc(s.lost, func(lost page) bool { return lost == p })
	}
}

func (w *warehouse) print(v *version) {
	j := wave.Job{Intents: []uuid.UUID{v.intentID}, Format: carrier.ZPL, Warned: true}
	var pages []page
	deliver := func(doc carrier.Document) { pages = w.pagesOf(doc) }
	if j.Reprint = v.scanned || v.anyBox(func(b box) bool { return b.recorded || b.fetched }); j.Reprint {
		unwarned := j
		unwarned.Reprint = false
		require.ErrorAs(w.t, w.waves.Print(w.t.Context(), unwarned, deliver), new(*wave.RefusalError), v)
	}
	require.NoError(w.t, w.waves.Print(w.t.Context(), j, deliver), v)
	require.Len(w.t, pages, v.pieces, v)
	for _, p := range pages {
		w.printByHand(p)
	}
}

func (w *warehouse) printPiece(v *version) {
	p := page{v, 1 + w.rng.IntN(v.pieces)}
	j := wave.Job{Intents: []uuid.UUID{v.intentID}, Reprint: v.scanned || p.box().recorded || p.box().fetched}
	require.NoError(w.t, w.waves.Record(w.t.Context(), j, printing.Piece{LabelID: v.labelID, No: p.no}), v)
	w.printByHand(p)
}

// fetch is an application's download of one piece, or its print request for the whole label.
func (w *warehouse) fetch(v *version) {
	pieces := []printing.Piece{{LabelID: v.labelID, No: 1 + w.rng.IntN(v.pieces)}}
	if w.chance(2) {
		request := printing.Request{CallerID: callerID, IDs: []uuid.UUID{v.labelID}, Format: carrier.ZPL}
		require.NoError(w.t, w.waves.Printer.Print(w.t.Context(), request, func(r printing.Result) error {
			pieces = r.Pieces
			return nil
		}))
		require.Len(w.t, pieces, v.pieces, v)
	}
	w.fetches.Add(pieces...)
	require.NoError(w.t, w.fetches.Flush(w.t.Context()))
	for _, p := range pieces {
		v.boxes[p.No-1].fetched = true
	}
}

// takeWave takes a wave of the labels that an application has fetched, or of the others.
func (w *warehouse) takeWave(fetched bool) {
	var taken wave.Wave
	kind := wave.Kind{Format: carrier.ZPL, DPI: printing.DefaultDPI, Fetched: fetched}
	no, err := w.waves.Take(w.t.Context(), wave.Filter{}, kind, uuid.New().String(), "supervisor")
	if !errors.Is(err, wave.ErrEmpty) {
		require.NoError(w.t, err)
		taken, err = w.waves.Get(w.t.Context(), no)
		require.NoError(w.t, err)
		w.stacks = append(w.stacks, &stack{Wave: taken})
	}
	joins := func(v *version) bool { return v.joinsWave() && v.fetched() == fetched }
	w.requireListed("in the wave", taken.Intents, joins)
	for _, v := range w.versions(joins) {
		w.requireNotCancelled(v)
		v.inWave = true
	}
}

// work deals with a wave's jam, and downloads what is left. If mayJam is true, that download may jam after any page.
func (w *warehouse) work(s *stack, withFetched, mayJam bool) {
	w.recoverFromJam(s)
	var want, got []page
	for _, id := range s.Intents {
		v := w.versions(func(v *version) bool { return v.intentID == id })[0]
		for i, b := range v.boxes {
			if v.mayLeave() && !b.recorded && (withFetched || !b.fetched) {
				want = append(want, page{v, i + 1})
			}
		}
	}
	j := wave.Job{Intents: s.Intents, Format: carrier.ZPL, Wave: true, Fetched: withFetched, Warned: true}
	if err := w.waves.Print(w.t.Context(), j, func(doc carrier.Document) { got = w.pagesOf(doc) }); len(want) == 0 {
		require.ErrorIs(w.t, err, wave.ErrNothingLeft)
		return
	}
	require.Equal(w.t, fmt.Sprint(want), fmt.Sprint(got))
	good := len(got)
	if mayJam && w.chance(2) {
		good = 1 + w.rng.IntN(len(got))
		s.lastGood, s.lost = got[good-1], got[good:]
	}
	for i, p := range got {
		if p.box().recorded, p.printed, p.pulled = true, true, false; i < good {
			p.box().printouts++
		}
	}
}

// recoverFromJam scans the last good page. Anything may have happened to the wave's labels since the jam.
func (w *warehouse) recoverFromJam(s *stack) {
	if s.lastGood.version == nil {
		return
	}
	position := slices.Index(s.Intents, s.lastGood.intentID) + 1
	w.ok(w.waves.Discard(w.t.Context(), s.Wave, "supervisor", func(all wave.Pieces) wave.Pieces { return all.After(position, s.lastGood.no) }))
	for _, p := range s.lost {
		p.box().recorded = false
	}
	s.lastGood, s.lost = page{}, nil
}

func (p page) String() string { return fmt.Sprint("piece ", p.no, " of ", p.version, "\n") }

// finishPrinting prints everything that waves offer, and checks the promise: every box that may ship has exactly one label.
// If the application prints what it fetches, the supervisor leaves those pieces alone.
func (w *warehouse) finishPrinting(applicationPrints bool) {
	if w.takeWave(false); !applicationPrints {
		w.takeWave(true)
	}
	for _, s := range w.stacks {
		w.work(s, !applicationPrints, false)
	}
	for _, v := range w.versions((*version).mayLeave) {
		for i, b := range v.boxes {
			if !applicationPrints || !b.fetched {
				require.Equal(w.t, 1, b.printouts, page{v, i + 1})
			}
		}
	}
}
