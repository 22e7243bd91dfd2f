//go:build faultinject

package crash

import (
	"slices"
	"strings"

	"github.com/google/uuid"

	"waybill/carrier"
	"waybill/outbox"
)

// scenario varies the standard story beyond the carrier's replies.
type scenario struct {
	replies []reply

	// cancelBefore and expireBefore are the number of the round before which the order is withdrawn, from 1.
	cancelBefore, expireBefore int

	// fallback gives the order a second carrier.
	fallback bool

	// objects stores documents in object storage, which outage makes unavailable until the purchase has ended.
	objects, outage bool

	// quickClass and quickEvents select the cells that make test-crash plays.
	quickClass  carrier.Class
	quickEvents []string
}

var (
	lost  = []reply{{charge: true, answer: unknown}}
	never = []reply{{answer: unknown}}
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
}

// covers reports whether a scenario is broken at a point.
func (sc scenario) covers(h hit) bool {
	event, _, _ := strings.Cut(h.point, ".")
	return slices.Contains(sc.quickEvents, event) || *full && !h.alike() && (!sc.objects || event == "complete" || event == "document")
}

func (s *story) vary(sc scenario) {
	s.scenario = sc
	s.witness.script = append(s.witness.script, sc.replies...)
	if sc.fallback {
		s.order.Fallbacks = &outbox.Fallbacks{Choices: []outbox.Choice{{Carrier: spare, Shipment: s.order.Shipment}}}
		s.deferred = 1 // The first carrier's refusal allows one more call.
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
		s.retry("the cancellation", func(p *process) error {
			_, err := p.box.Cancel(p.ctx, s.caller, id, "")
			return err
		})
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
	s.exec(`DELETE FROM label_documents AS d USING labels AS l WHERE l.label_id = d.label_id AND l.caller_id <> $1`, s.caller)
	s.retry("moving documents", func(p *process) error {
		_, err := p.box.Documents().Move(p.ctx)
		return err
	})
	s.wakeAll()
	var id uuid.UUID
	s.require().NoError(s.db.QueryRow(ctx, `SELECT label_id FROM label_documents WHERE content IS NULL`).Scan(&id))
	s.retry("reading the document", func(p *process) error {
		_, err := p.box.Document(p.ctx, s.caller, id)
		return err
	})
}

// requireVoided is the ledger's invariant for a cancelled order or a discarded label: whatever was sold
// is void without a further request, and the previous label is replaced only by a delivered one.
func (s *story) requireVoided(e end) {
	r := s.require()
	r.Equal(e.Labels, s.count(`
		SELECT count(*) FROM labels WHERE intent_id = $1 AND void_state = 'voided' AND (discarded IS NULL) = $2`,
		e.ID, e.State == "purchased"), "a paid label was not voided")
	want := e.Labels
	if e.State == "purchased" {
		want++
	}
	r.Equal(want, s.witness.voided())
}

// unwanted reports whether the caller never gets a label to use.
func (s *story) unwanted() bool {
	return s.scenario.cancelBefore > 0 ||
		s.count(`SELECT count(*) FROM labels WHERE caller_id = $1 AND discarded IS NOT NULL`, s.caller) > 0
}
