//go:build faultinject

package crash

import (
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/accept"
)

// scenario varies the standard story beyond the carrier's replies.
type scenario struct {
	replies []reply

	// cancelBefore and expireBefore are the number of the round before which the order is withdrawn, from 1.
	cancelBefore, expireBefore int

	// stops makes the cancellation a stop of the shop's whole order.
	stops bool

	// reconfigured makes the first call's account differ from the configured one, until manual review is requested.
	reconfigured bool

	// shipsAnyway turns that setting on, and hides the first label from searches until the next call.
	shipsAnyway bool

	// fallback gives the order a second carrier.
	fallback bool

	// objects stores documents in object storage, which outage makes unavailable until the purchase has ended.
	objects, outage bool

	// caps replace those of the class. The scenario is then played only in quickClass.
	caps *carrier.Capabilities

	// pieces makes the order a shipment of three.
	pieces bool

	// links makes the carrier's response link to the document.
	links bool

	// offline makes the two-step carrier prepare shipments without a request, so that the claim records the call.
	offline bool

	// connector makes the account one of kind http.
	connector bool

	// manifest, if not nil, puts the label on a manifest and scripts the carrier's replies.
	manifest []manifestReply

	dispatching
	risking
	doubting

	// quickClass and quickEvents select the cells that make test-crash plays.
	quickClass  carrier.Class
	quickEvents []string
}

var (
	lost  = []reply{{charge: true, answer: unknown}}
	never = []reply{{answer: unknown}}

	// These are UPS, FedEx with replacements, and USPS if it sells a second label for a repeated key.
	reprinting = &carrier.Capabilities{Void: true, Search: &carrier.Search{Reprints: true}}
	replacing  = &carrier.Capabilities{Void: true, Search: &carrier.Search{Replace: true}}
	byKey      = &carrier.Capabilities{Void: true, Key: &carrier.Key{}, Lookup: &carrier.Lookup{Lag: lag, Processing: processing, ByKey: true}}

	keyAndLookup = &carrier.Capabilities{Void: true, Key: &carrier.Key{}, Lookup: &carrier.Lookup{Lag: lag, Processing: processing}}
)

var scenarios = map[string]scenario{
	"CancelledAtOnce": {cancelBefore: 1, quickClass: carrier.Blind, quickEvents: []string{"cancel"}},
	"CancelledLost":   {replies: lost, cancelBefore: 2, quickClass: carrier.Keyed, quickEvents: []string{"cancel", "call"}},
	"Expired":         {replies: never, expireBefore: 2, quickClass: carrier.ByLookup, quickEvents: []string{"call"}},
	"OverPrice":       {replies: []reply{{charge: true, overPrice: true}}, quickClass: carrier.Blind, quickEvents: []string{"complete"}},
	"FailedOver":      {replies: scripts["Refused"], fallback: true, quickClass: carrier.Keyed, quickEvents: []string{"complete"}},
	"FailoverLate":    {replies: scripts["Late"], fallback: true, quickClass: carrier.ByLookup, quickEvents: []string{"call"}},
	"Uploaded":        {objects: true, quickClass: carrier.Blind, quickEvents: []string{"upload"}},
	"Moved":           {objects: true, outage: true, quickClass: carrier.Keyed, quickEvents: []string{"upload", "move"}},

	"Linked": {links: true, caps: new(classes[carrier.ByLookup]), quickClass: carrier.ByLookup, quickEvents: []string{"link", "complete"}},

	"PreparedOffline": {
		offline: true, replies: lost, caps: new(classes[carrier.ByLookup]), quickClass: carrier.ByLookup, quickEvents: []string{"claim", "call"},
	},

	"ConnectorLost": {connector: true, replies: lost, quickClass: carrier.Keyed, quickEvents: []string{"call"}},
	"ConnectorNever": {
		connector: true, replies: never, caps: new(classes[carrier.ByLookup]), quickClass: carrier.ByLookup, quickEvents: []string{"call"},
	},

	"Found":          {replies: lost, caps: reprinting, quickClass: carrier.Blind, quickEvents: []string{"search", "enqueue_searches"}},
	"FoundLate":      {replies: scripts["Late"], caps: reprinting, quickClass: carrier.Blind},
	"NeverFound":     {replies: never, caps: replacing, quickClass: carrier.Blind, quickEvents: []string{"settle"}},
	"Replaced":       {replies: lost, caps: replacing, quickClass: carrier.Blind, quickEvents: []string{"search", "call", "void"}},
	"FoundCancelled": {replies: lost, cancelBefore: 2, caps: replacing, quickClass: carrier.Blind, quickEvents: []string{"cancel"}},
	"ShippedAnyway":  {replies: lost, shipsAnyway: true, caps: reprinting, quickClass: carrier.Blind, quickEvents: []string{"search", "call"}},
	"Reconsidered": {
		replies: lost, reconfigured: true, caps: new(classes[carrier.ByLookup]), quickClass: carrier.ByLookup, quickEvents: []string{"reconsider"},
	},
	"Reprinted":     {replies: lost, caps: byKey, quickClass: carrier.ByLookup, quickEvents: []string{"call"}},
	"ReprintedLate": {replies: scripts["Late"], caps: byKey, quickClass: carrier.ByLookup},
	"Resent":        {replies: never, caps: byKey, quickClass: carrier.ByLookup, quickEvents: []string{"record"}},

	"Asked": {
		doubting: doubting{restarted: true}, caps: reprinting, quickClass: carrier.Blind, quickEvents: []string{"ask"},
	},
	"Forgotten": {
		doubting: doubting{restarted: true, forgotten: true}, caps: new(classes[carrier.ByLookup]),
		quickClass: carrier.ByLookup, quickEvents: []string{"ask"},
	},
	"Rotated": {
		doubting: doubting{rotated: true}, replies: never, caps: new(classes[carrier.ByLookup]),
		quickClass: carrier.ByLookup, quickEvents: []string{"record"},
	},

	"StoppedAtOnce": stopped(carrier.ByLookup, 1, nil),
	"StoppedBought": stopped(carrier.Keyed, 2, nil, "stop"),
	"StoppedLost":   stopped(carrier.Blind, 2, lost),
	"StoppedLate":   stopped(carrier.ByLookup, 2, scripts["Late"]),

	"TriedAgain":  triedAgain,
	"NextVersion": cancelledForNextVersion,

	"Pieces":      {pieces: true, replies: lost, quickClass: carrier.ByLookup, quickEvents: []string{"complete", "document"}},
	"PiecesShort": {pieces: true, replies: []reply{{charge: true, short: true}}, quickClass: carrier.Blind, quickEvents: []string{"call", "settle"}},
	"PiecesMoved": {pieces: true, replies: scripts["Refused"], fallback: true, quickClass: carrier.Keyed, quickEvents: []string{"call"}},
	"PiecesFound": {pieces: true, replies: lost, caps: reprinting, quickClass: carrier.Blind, quickEvents: []string{"search"}},

	"ManifestLost":    {manifest: manifestLost, caps: new(classes[carrier.Keyed]), quickClass: carrier.Keyed, quickEvents: manifestEvents},
	"ManifestNever":   {manifest: manifestNever, caps: new(classes[carrier.Keyed]), quickClass: carrier.Keyed, quickEvents: []string{"manifest"}},
	"ManifestPending": {manifest: manifestPending, pieces: true, caps: new(classes[carrier.Blind]), quickClass: carrier.Blind},

	"Parked":   {replies: never, dispatching: dispatching{queued: true}, quickClass: carrier.ByLookup, quickEvents: []string{"account", "release"}},
	"Reserved": {replies: never, dispatching: dispatching{limited: true}, quickClass: carrier.Keyed, quickEvents: []string{"route", "call"}},
	"Returned": {
		replies: []reply{busy, busy, lost[0]}, fallback: true, dispatching: dispatching{returns: true},
		quickClass: carrier.Blind, quickEvents: []string{"route", "call"},
	},
	"Outage": {
		replies: []reply{busy, lost[0]}, dispatching: dispatching{down: true}, caps: new(classes[carrier.Keyed]),
		quickClass: carrier.Keyed, quickEvents: []string{"call"},
	},
	"LastCall": {
		replies: slices.Repeat(never, 3), dispatching: dispatching{down: true}, caps: new(classes[carrier.ByLookup]),
		quickClass: carrier.ByLookup, quickEvents: []string{"call"},
	},
	"LookedUpEarly": {
		replies: slices.Concat(never, never, scripts["Late"]), fallback: true, caps: keyAndLookup,
		quickClass: carrier.Keyed, quickEvents: []string{"look_up"},
	},
}

// covers reports whether a scenario is broken at a point.
func (sc scenario) covers(h hit) bool {
	switch event := h.event(); {
	case h.beforeBegin() && h.n > 1:
		return false
	case slices.Contains(sc.quickEvents, event):
		return true
	case sc.stops:
		return *full && slices.Contains(stopEvents, event)
	case !*full || h.alike():
		return false
	case sc.offline:
		return event == "look_up"
	case sc.connector:
		return event == "record" || event == "look_up" || h.point == "claim.after_commit" || h.point == "complete.before_commit"
	case sc.down:
		return h.point == "account.before_commit" || h.point == "complete.before_commit" || h.point == "complete.after_commit"
	case sc.restarted:
		return event == "claim" || event == "record" || event == "complete"
	case sc.reconfigured, sc.rotated:
		return event == "look_up"
	case sc.risking != risking{}:
		return event == "call" || event == "search" || event == "void"
	case sc.shipsAnyway:
		return event == "complete" || event == "void" || event == "enqueue_searches"
	case sc.manifest != nil:
		return slices.Contains(manifestEvents, event)
	case sc.pieces:
		return h.n == 1 && slices.Contains(pieceEvents, event)
	case sc.objects:
		return event == "complete" || event == "document"
	case sc.dispatching != dispatching{} || sc.caps == keyAndLookup:
		return h.dispatches() || event == "call" || h.point == "claim.after_commit" || h.point == "complete.after_commit"
	default:
		return !h.dispatches() || sc.fallback && event == "route"
	}
}

func (s *story) vary(sc scenario) {
	s.scenario = sc
	s.witness.script = append(s.witness.script, sc.replies...)
	s.witness.manifestScript, s.witness.links, s.witness.shipsAnyway = sc.manifest, sc.links, sc.shipsAnyway
	s.witness.offline, s.asks = sc.offline, sc.restarted
	s.witness.hideLabels(sc.risking != risking{})
	if sc.caps != nil {
		s.witness.caps = *sc.caps
	}
	if sc.connector {
		s.witness.connector, s.order.Shipment.ShipDate = true, pastShipDate
	}
	if sc.pieces {
		s.order.Shipment = s.order.Shipment.WithPieces(carrier.Pieces{{WeightG: 700}, {WeightG: 500}, {WeightG: 250}})
	}
	if sc.fallback {
		s.order.Fallbacks = &accept.Fallbacks{Choices: []accept.Choice{{Carrier: spare, Shipment: s.order.Shipment}}}
		s.deferred = max(1, len(sc.replies)-1) // Each call that proves no sale allows one more.
	}
	if sc.objects {
		s.bucket.Down.Store(sc.outage)
		s.objects = &s.bucket
	}
}

// withdraw cancels or expires the order if the scenario does so before this round.
func (s *story) withdraw(round int, id uuid.UUID) {
	if round == s.scenario.expireBefore {
		s.exec(`UPDATE label_intents SET buy_by = now() WHERE intent_id = $1`, id)
	}
	if round == s.scenario.cancelBefore {
		s.retry("the cancellation", func(p *process) error { return s.cancel(p, id) })
		s.requireStopped()
	}
}

func (s *story) retry(what string, do func(*process) error) {
	for range 20 {
		if s.ask(do) == nil {
			return
		}
	}
	s.require().Fail(what + " never succeeds")
}

// moveDocuments ends an outage of object storage. Every document must then be there, intact.
func (s *story) moveDocuments() {
	if !s.scenario.objects {
		return
	}
	s.bucket.Down.Store(false)
	for _, table := range []string{"label_documents", "label_forms"} { // The mover would take those of earlier cells too.
		s.exec(`DELETE FROM `+table+` AS d USING labels AS l WHERE l.label_id = d.label_id AND l.caller_id <> $1`, s.caller)
	}
	s.retry("moving documents", func(p *process) error {
		_, err := p.box.Documents.Files.Move(p.ctx)
		return err
	})
	s.wakeAll()
	var id uuid.UUID
	s.require().NoError(s.db.QueryRow(ctx, `SELECT label_id FROM label_documents WHERE content IS NULL`).Scan(&id))
	s.retry("reading the document", func(p *process) error {
		_, _, err := p.box.Documents.Label(p.ctx, s.caller, id, 1)
		return err
	})
}

// requireVoided is the ledger's invariant for a cancelled order or a discarded label: whatever was sold
// is void without a further request, and the previous label is replaced only by a delivered one.
func (s *story) requireVoided(e end) {
	r := s.require()
	r.Equal(e.Labels, s.count(`
		SELECT count(*) FROM labels WHERE intent_id = $1 AND lost_no = 0 AND void_state = 'voided' AND (discarded IS NULL) = $2`,
		e.ID, e.State == "purchased"), "a paid label was not voided")
	want := e.Labels
	if e.State == "purchased" || s.scenario.stops {
		want++
	}
	r.Equal(want+len(s.lostLabels()), s.witness.voided())
}

// unwanted reports whether the caller never gets a label to use.
func (s *story) unwanted() bool {
	return s.scenario.cancelBefore > 0 ||
		s.count(`SELECT count(*) FROM labels WHERE caller_id = $1 AND discarded IS NOT NULL AND lost_no = 0`, s.caller) > 0
}

// lostLabels returns the carrier's ids of the labels that a search found and discarded.
func (s *story) lostLabels() []string {
	rows, _ := s.db.Query(ctx, `
		SELECT carrier_label_id FROM labels WHERE caller_id = $1 AND lost_no > 0 AND discarded = 'response_lost'`, s.caller)
	ids, err := pgx.CollectRows(rows, pgx.RowTo[string])
	s.require().NoError(err)
	return ids
}

// kept returns the sold labels that have not been discarded as lost.
func (s *story) kept(sold []carrier.Label) []carrier.Label {
	discarded := s.lostLabels()
	return slices.DeleteFunc(sold, func(l carrier.Label) bool { return slices.Contains(discarded, l.ID) })
}

// cancelling reports whether the carrier has yet to confirm the void of a lost label.
func (s *story) cancelling() bool {
	return s.count(`SELECT count(*) FROM labels WHERE caller_id = $1 AND lost_no > 0 AND void_state <> 'voided'`, s.caller) > 0
}
