//go:build faultinject

package crash

import (
	"slices"
	"time"

	"waybill/carrier"
)

const formerAccount = "SIM-0"

// reconfigure makes the first call look as if it had gone to another account.
func (s *story) reconfigure() {
	if s.scenario.reconfigured {
		s.round()
		s.exec(`UPDATE label_intents SET called_account = $2 WHERE caller_id = $1 AND open_calls > 0`, s.caller, formerAccount)
	}
}

// reconsider rolls that change back, and lets a worker notice. It reports whether the scenario has one.
func (s *story) reconsider() bool {
	if !s.scenario.reconfigured {
		return false
	}
	s.exec(`UPDATE label_intents SET called_account = $2 WHERE caller_id = $1 AND called_account = $3`, s.caller, account, formerAccount)
	_ = s.ask(func(p *process) error { // The state tells.
		_, err := p.buyer.Reconsider(p.ctx)
		return err
	})
	return true
}

// pursue gives the searches for risked calls half a minute.
func (s *story) pursue() {
	s.witness.hideLabels(false)
	for idle := 0; s.scenario.takesRisk() && idle < 10; {
		if !s.round() {
			idle++
			s.turn(3 * time.Second)
		}
	}
}

// risks counts the calls that may excuse a second charge. A correct verdict is recorded as a risk too, but excuses none.
func (s *story) risks() int {
	return s.count(`
		SELECT count(*) FROM risked_calls JOIN label_intents USING (intent_id)
		WHERE caller_id = $1 AND (accepted_by <> 'operator' OR $2)`, s.caller, s.scenario.mistaken)
}

// withoutRisked removes the live labels that a risked call may leave behind. Each needs a recorded risk, and none is
// left unless a person has settled the order as bought or a process was paused.
func (s *story) withoutRisked(live []carrier.Label, e end) []carrier.Label {
	if !s.scenario.takesRisk() {
		return live
	}
	s.require().False(s.scenario.succeeded && len(s.decisions) > 0 && len(s.sleepers) == 0, "a replaced order needed review")
	own := slices.DeleteFunc(slices.Clone(live), func(l carrier.Label) bool { return l.ID != e.Label })
	extra := len(live) - len(own)
	s.require().LessOrEqual(extra+len(s.lostLabels()), s.risks(), "L2: a second charge without a recorded risk")
	if !s.settledAsBought() && len(s.sleepers) == 0 {
		s.require().Zero(extra, "the label of a risked call was not voided")
	}
	return own
}
