//go:build faultinject

package crash

import (
	"slices"

	"waybill/carrier"
	"waybill/outbox/settle"
)

// risking holds the ways in which people leave a doubt without proof. Searches miss until the order has ended.
type risking struct {
	// mistaken makes the operator order another call although the first has bought a label.
	mistaken bool

	// succeeded gives the cancelled order a next version.
	succeeded bool
}

var (
	triedAgain = scenario{
		replies: lost, risking: risking{mistaken: true}, caps: reprinting, quickClass: carrier.Blind, quickEvents: []string{"settle"},
	}
	cancelledForNextVersion = scenario{
		replies: lost, cancelBefore: 2, risking: risking{succeeded: true}, caps: reprinting, quickClass: carrier.Blind, quickEvents: []string{"settle"},
	}
)

// takesRisk reports whether the scenario closes a call that has bought a label.
func (sc scenario) takesRisk() bool { return sc.shipsAnyway || sc.risking != risking{} }

func (w *witness) hideLabels(hidden bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hidden = hidden
}

// orderNextVersion stores the parcel's next version as refused, so that the ledger has only the charges of the story's order.
func (s *story) orderNextVersion() {
	if !s.scenario.succeeded {
		return
	}
	s.exec(`
		INSERT INTO label_intents (
			intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version, carrier,
			reference, request, state, end_reason, finished_at
		)
		VALUES (gen_random_uuid(), $1, 'next', $3, 'r', $2::bigint, 1, 3, 'sim', 'NEXT' || $2::bigint, '{}', 'rejected', 'refused', now())`,
		s.caller, s.order.Parcel.OrderID, s.order.Fingerprint[:])
}

// overlooksSale reports whether the operator's next verdict ignores the ledger.
func (s *story) overlooksSale() bool { return s.scenario.mistaken && s.risks() == 0 }

func (s *story) settledAsBought() bool {
	return slices.ContainsFunc(s.decisions, func(d decision) bool { return d.settlement.Verdict == settle.Bought })
}
