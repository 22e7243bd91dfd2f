package parcels

import (
	"cmp"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/accept"
	"waybill/outbox/jobs"
	"waybill/outbox/manifest"
	"waybill/outbox/query"
	"waybill/outbox/revise"
	"waybill/test/testdb"
)

const (
	callerID  = "shop"
	maxPieces = 3
)

var scopes = map[string]query.Scope{"caller": {CallerID: callerID}, "operator": {All: true}}

// The carrier's responses to a void.
var (
	granted         = carrier.VoidResult{State: carrier.Voided}
	nothingToRefund = carrier.VoidResult{State: carrier.Voided, Code: carrier.CodeNothingToRefund}
	refused         = carrier.VoidResult{State: carrier.VoidRefused, Code: "scanned"} // A carrier's code may be one of Waybill's too.
)

type action struct {
	name    string
	weight  int
	applies func(*version) bool
	do      func(*version)
}

func (w *warehouse) actions() []action {
	waiting := func(v *version) bool { return v.state == "waiting" && len(where(v.versions, open)) == 1 }
	voiding := func(v *version) bool { return v.void == "voiding" }
	held := func(v *version) bool { return v.heldBy != "" }
	unscanned := func(v *version) bool { return bought(v) && !v.scanned }
	return []action{
		{"order after", 7, func(v *version) bool { return v == last(v.versions) && !open(v) }, func(v *version) { w.orderAny(v.parcel) }},
		{"sell", 8, open, w.sell},
		{"refuse", 4, waiting, w.refuse},
		{"lose", 4, waiting, func(v *version) { v.state = "lost"; w.call(v, carrier.Unknown) }},
		{"caller cancels", 2, always, func(v *version) { w.cancel(v, "caller") }},
		{"operator cancels", 2, func(v *version) bool { return !bought(v) && v.cancelledBy == "" }, func(v *version) { w.cancel(v, "operator") }},
		{"operator stops", 2, bought, w.stop},
		{"stop the order", 1, always, w.stopOrder},
		{"resume the order", 5, func(v *version) bool { return v.orderStopped }, w.resumeOrder},
		{"caller voids", 3, bought, func(v *version) { w.void(v, "caller") }},
		{"operator voids", 2, bought, func(v *version) { w.void(v, "operator") }},
		{"grant the void", 3, voiding, func(v *version) { w.decideVoid(v, granted) }},
		{"have nothing to refund", 1, voiding, func(v *version) { w.decideVoid(v, nothingToRefund) }},
		{"refuse the void", 5, voiding, func(v *version) { w.decideVoid(v, refused) }},
		{"caller holds", 2, bought, func(v *version) { w.hold(v, "caller") }},
		{"operator holds", 2, bought, func(v *version) { w.hold(v, "operator") }},
		{"caller releases", 4, held, func(v *version) { w.release(v, "caller") }},
		{"operator releases", 2, held, func(v *version) { w.release(v, "operator") }},
		{"scan", 1, unscanned, w.scan},
		{"scan a stopped", 2, func(v *version) bool { return unscanned(v) && !v.ships() }, w.scan},
		{"scan late", 2, unscanned, w.scanLate},
		{"print", 1, (*version).prints, w.print},
		{"print a piece", 1, (*version).prints, w.printPiece},
		{"fetch", 2, (*version).prints, w.fetch},
		{"confirm", 4, (*version).unconfirmed, w.confirm},
		{"pull", 1, (*version).toPull, w.pull},
		{"acknowledge", 1, func(v *version) bool { return v.scanned || v.toPull() }, w.acknowledge},
	}
}

// step takes one random action that is possible for a parcel.
func (w *warehouse) step(p *parcel) {
	if len(p.versions) == 0 {
		w.orderAny(p)
		w.remember(p)
		return
	}
	var possible []action
	for _, a := range w.actions() {
		if slices.ContainsFunc(p.versions, a.applies) {
			possible = append(possible, slices.Repeat([]action{a}, a.weight)...)
		}
	}
	a := possible[w.rng.IntN(len(possible))]
	candidates := where(p.versions, a.applies)
	v := candidates[max(w.rng.IntN(len(candidates)), w.rng.IntN(len(candidates)))]
	p.steps = append(p.steps, fmt.Sprint(a.name, " ", v.number))
	a.do(v)
	w.remember(p)
}

// remember adds the present moment to the past of a parcel's labels.
func (w *warehouse) remember(p *parcel) {
	now := testdb.Value[time.Time](w.t, w.db, `SELECT now()`)
	for _, v := range where(p.versions, bought) {
		v.past = append(v.past, moment{now, v.mustStay()})
	}
}

func (w *warehouse) orderAny(p *parcel) {
	v := &version{parcel: p, pieces: cmp.Or(last(p.versions), &version{pieces: 1}).pieces, isReturn: w.chance(6), voidPrevious: len(p.versions) > 0 && w.chance(2)}
	if w.chance(3) {
		v.pieces = min(v.pieces+1, maxPieces)
	}
	p.steps = append(p.steps, fmt.Sprint(v.pieces, " pieces ", names(map[string]bool{"return": v.isReturn, "void_previous": v.voidPrevious})))
	if p.orderStopped && !v.isReturn {
		p.steps = append(p.steps, "refused")
		w.requireRefused(v)
	} else if w.order(v); !w.chance(3) {
		p.steps = append(p.steps, "sold")
		w.sell(v)
	}
}

func (v *version) submission() accept.Submission {
	address := carrier.Address{Name: "Dock 4", Street1: "1 Main St", City: "Springfield", PostalCode: "62701", Country: "US"}
	s := accept.Submission{
		CallerID: callerID, Key: fmt.Sprint(v.shop, "/", v.order, "/", v.no, "/", v.number), RequestID: "request", Carrier: "sim", VoidPrevious: v.voidPrevious,
		Parcel: query.Parcel{ParcelNo: v.no, LabelVersion: int32(v.number)}.WithOrder(v.shop, v.order, false),
		Shipment: carrier.Shipment{
			Service: "ground", WeightG: 900, Format: carrier.ZPL, ShipFrom: address, ShipTo: address, ShipDate: time.Now().AddDate(0, 0, 2).Format(time.DateOnly),
		},
	}
	if s.Shipment.Return = v.isReturn; v.pieces > 1 {
		s.Shipment.Pieces = new(slices.Repeat(carrier.Pieces{{WeightG: 300}}, v.pieces))
	}
	return s
}

func (w *warehouse) order(v *version) {
	v.versions = append(v.versions, v)
	v.number, v.state, v.endedStops, v.leftAfter = len(v.versions), "waiting", map[string]bool{}, map[string]bool{}
	answer, err := w.box.Orders.Accept(w.t.Context(), v.submission())
	require.NoError(w.t, err)
	require.Equal(w.t, accept.Accepted, answer.Kind, v)
	v.intentID = answer.IntentID
}

func job[T river.JobArgs](args T) *river.Job[T] {
	return &river.Job[T]{JobRow: &rivertype.JobRow{Attempt: 1}, Args: args}
}

func (w *warehouse) call(v *version, outcome carrier.Outcome) {
	w.account.outcome = outcome
	err := w.buyer.Work(w.t.Context(), job(jobs.BuyLabel{IntentID: v.intentID, Carrier: "sim"}))
	if outcome != carrier.Unknown {
		require.NoError(w.t, err, v)
	}
}

func (w *warehouse) refuse(v *version) {
	v.state, v.refused, v.everStopped = "ended", true, true
	w.call(v, carrier.Rejected)
}

func (w *warehouse) sell(v *version) {
	if v.state == "lost" {
		testdb.Exec(w.t, w.db, `UPDATE label_intents SET not_before = NULL, last_call_until = first_called_at WHERE intent_id = $1`, v.intentID)
	}
	w.call(v, carrier.Bought)
	v.sell()
	v.labelID = testdb.Value[uuid.UUID](w.t, w.db, `SELECT label_id FROM labels WHERE intent_id = $1`, v.intentID)
}

func (w *warehouse) cancel(v *version, by string) {
	intent, err := w.orders.Cancel(w.t.Context(), scopes[by], v.intentID, cmp.Or(scopes[by].CallerID, "supervisor"))
	require.NoError(w.t, err, v)
	if v.cancelledBy == "" {
		require.Equal(w.t, live(v) && v.scanned, intent.LastReason == "scanned", v)
	}
	v.cancel(by)
}

// stop is the console's cancellation of a purchased order. It is refused if it would leave a later version to ship.
func (w *warehouse) stop(v *version) {
	_, err := w.orders.StopParcel(w.t.Context(), v.intentID, "supervisor")
	if v.cancelled() || len(v.later(live))+len(v.later(expected)) > 0 {
		require.ErrorIs(w.t, err, revise.ErrRevised, v)
		return
	}
	require.NoError(w.t, err, v)
	v.cancel("operator")
}

func (w *warehouse) void(v *version, by string) {
	w.ok(w.orders.Revise(w.t.Context(), scopes[by], v.labelID, revise.Change{Void: true}, nil))
	v.askVoid(by)
}

func (w *warehouse) decideVoid(v *version, response carrier.VoidResult) {
	w.account.voidResult, w.account.hasParcel = response, v.scanned
	require.NoError(w.t, w.voider.Work(w.t.Context(), job(jobs.VoidLabel{LabelID: v.labelID, Carrier: "sim"})), v)
	if v.spared = v.scanned && v.implied; v.spared || v.scanned && response == nothingToRefund {
		response = refused
	}
	v.endVoid(string(response.State))
}

func (w *warehouse) hold(v *version, by string) {
	l, err := w.orders.Revise(w.t.Context(), scopes[by], v.labelID, revise.Change{Held: new(true)}, nil)
	require.NoError(w.t, err)
	v.hold(by)
	require.Equal(w.t, v.doNotShip(), w.decode(l).DoNotShip, v)
}

func (w *warehouse) release(v *version, by string) {
	w.ok(w.orders.Revise(w.t.Context(), scopes[by], v.labelID, revise.Change{Held: new(false)}, nil))
	v.release(by)
}

// scan gives some scans no time, as carriers do that report only a local one.
func (w *warehouse) scan(v *version) {
	now, wasToPull := moment{mustStay: v.mustStay()}, v.toPull()
	if w.chance(2) {
		now.at = testdb.Value[time.Time](w.t, w.db, `SELECT now()`)
	}
	w.recordScan(v, now)
	require.True(w.t, !wasToPull || v.left(), "a scan has taken a box off both lists: %s", v)
}

func (w *warehouse) scanLate(v *version) {
	i := w.rng.IntN(len(v.past))
	v.steps = append(v.steps, fmt.Sprint(len(v.past)-1-i, " steps ago"))
	w.recordScan(v, v.past[i])
}

func (w *warehouse) recordScan(v *version, at moment) {
	testdb.Exec(w.t, w.db, `INSERT INTO label_tracking (label_id, carrier, caller_id, ship_date, ships_at, rank) VALUES ($1, 'sim', $2, now(), now(), 1)`, v.labelID, callerID)
	testdb.Exec(w.t, w.db, `UPDATE label_tracking SET state = 'scanned', scan_recorded_at = now(), scanned_at = $2, histories = $3 WHERE label_id = $1`,
		v.labelID, columns.NullIfZero(at.at), slices.Repeat([]carrier.History{{Events: []carrier.Event{{Kind: carrier.EventInTransit}}}}, v.pieces))
	v.scan(at)
}

func (w *warehouse) confirm(v *version) {
	w.ok(w.waves.Confirm(w.t.Context(), []uuid.UUID{v.intentID}))
	v.confirmed, v.seen, v.seenRefusals = true, v.later(bought), v.later(rejected)
	clear(v.endedStops)
	if v.pulled { // Its box needs a new printout.
		v.printed, v.pulled = false, false
		for i := range v.boxes {
			v.boxes[i].recorded, v.boxes[i].printouts = false, 0
		}
	}
}

func (w *warehouse) pull(v *version) {
	w.ok(w.waves.MarkPulled(w.t.Context(), []uuid.UUID{v.intentID}))
	v.pulled = true
	for i := range v.boxes {
		v.boxes[i].fetched = false
	}
}

func (w *warehouse) acknowledge(v *version) {
	n, err := w.waves.Acknowledge(w.t.Context(), []uuid.UUID{v.intentID})
	require.NoError(w.t, err)
	require.Equal(w.t, v.left(), n == 1, v)
	v.acknowledged = v.acknowledged || v.left()
}

// requireNotCancelled checks the model itself. Once a supervisor has cancelled a purchased order, only a later order may leave.
func (w *warehouse) requireNotCancelled(leaving *version) {
	for _, v := range append(leaving.later(bought), leaving) {
		require.False(w.t, v.cancelledBy == "operator" && !v.scanned, leaving)
	}
}

func (w *warehouse) manifest(versions []*version) {
	request := manifest.Request{Key: uuid.New().String()}
	var eligible bool
	for _, v := range versions {
		request.LabelIDs = append(request.LabelIDs, v.labelID)
		if v.ships() && !v.isReturn && !v.manifested {
			w.requireNotCancelled(v)
			v.manifested, eligible = true, true
		}
	}
	if _, _, err := w.box.Manifests(catalog{w.account}).Create(w.t.Context(), scopes["caller"], request); eligible {
		require.NoError(w.t, err)
	}
	for _, id := range testdb.Column[uuid.UUID](w.t, w.db, `SELECT batch_id FROM manifest_batches WHERE next_at IS NOT NULL`) {
		require.NoError(w.t, w.manifester.Work(w.t.Context(), job(jobs.SendManifest{BatchID: id, Carrier: "sim"})))
	}
}
