// Package settle applies an operator's or an invoice's verdict to an intent in doubt. It owns
// the settlement keys, the rules on dismissed labels, and the recording of risked calls. It never calls a carrier.
package settle

import (
	"errors"
	"fmt"
	"strings"
	"uuid"

	"waybill/carrier"
	"waybill/internal/errdetail"
	"waybill/outbox/machine"
)

// The refusals of a settlement. None changes anything.
var (
	ErrNotSettleable = errors.New("the intent is not waiting for manual review")
	ErrLabelKnown    = errors.New("the label belongs to another intent")
	ErrOtherAccount  = errors.New("the carrier was called for another account")
	ErrPieces        = errors.New("the tracking numbers do not match the order's pieces")
	ErrKeyReused     = errors.New("the key names another settlement")
)

// Verdict says whether the carrier sold a label and, if not, what to do.
type Verdict string

// The verdicts.
const (
	Bought   Verdict = "bought"
	TryAgain Verdict = "not_bought_try_again"
	GiveUp   Verdict = "not_bought_give_up"
)

var stateAfter = map[Verdict]machine.State{Bought: machine.Purchased, TryAgain: machine.Pending, GiveUp: machine.Failed}

// Settlement resolves an intent in doubt that no call or lookup can resolve.
type Settlement struct {
	IntentID uuid.UUID
	Verdict  Verdict

	// Attempts is the intent's attempt count when it was investigated. The settlement is refused if the
	// count has changed, because it says nothing about later calls. Zero skips this check.
	Attempts int

	// Account and Label say what was bought, if anything.
	Account string
	Label   *carrier.Label

	// OtherPieces lists the tracking numbers of a multi-piece label after the first, separated by spaces or commas.
	OtherPieces string

	// Carrier names the choice that sold the label, for an order with fallbacks. Default: the current one.
	Carrier string

	// Actor and Why are required, and appear in the timeline.
	Actor string
	Why   string
}

// Settled is the result of a settlement.
type Settled struct {
	IntentID uuid.UUID
	Verdict  Verdict

	// LabelID is set if a label was bought.
	LabelID uuid.UUID

	// Replayed is true if an earlier request with the same key made the settlement.
	Replayed bool
}

// State returns the state in which the settlement left the intent.
func (s Settled) State() machine.State {
	state, ok := stateAfter[s.Verdict]
	if !ok {
		panic(fmt.Sprintf("outbox: label intent %s: unknown verdict %q", s.IntentID, s.Verdict))
	}
	return state
}

// withPieces returns the settlement with OtherPieces in its label.
func (s Settlement) withPieces() Settlement {
	others := strings.Fields(strings.ReplaceAll(s.OtherPieces, ",", " "))
	if s.Label == nil || len(others) == 0 {
		return s
	}
	label := *s.Label
	label.Pieces = []carrier.LabelPiece{{TrackingNo: label.TrackingNo}}
	for _, number := range others {
		label.Pieces = append(label.Pieces, carrier.LabelPiece{TrackingNo: number})
	}
	s.Label = &label
	return s
}

// checkPieces refuses a label unless it has its own number for each of the order's pieces.
func checkPieces(l *carrier.Label, pieces int) error {
	distinct := map[string]bool{l.TrackingNo: true}
	for _, p := range l.Pieces {
		distinct[p.TrackingNo] = true
	}
	if len(distinct) != pieces || !machine.HasAllPieces(l, pieces) {
		return errdetail.Wrap(ErrPieces, "give %d different numbers, including the first", pieces)
	}
	if l.ID != l.TrackingNo && distinct[l.ID] {
		return errdetail.Wrap(ErrPieces, "the label's id is the number of a later piece; give the shipment's main number first")
	}
	return nil
}

const reason machine.Reason = "settled_by_hand"

// conclusion validates the settlement and returns the change that it makes to the intent.
func (s Settlement) conclusion() (machine.Conclusion, error) {
	c := machine.Conclusion{
		State: stateAfter[s.Verdict], Reason: reason, Closes: machine.AllCalls,
		Evidence: []machine.Evidence{{
			Kind: "settle", Outcome: string(s.Verdict), Reason: reason, Message: s.Why, Label: s.Label, Actor: s.Actor,
		}},
	}
	switch {
	case s.Actor == "" || s.Why == "":
		return c, errors.New("a settlement needs who decided, and why")
	case c.State == "":
		return c, fmt.Errorf("unknown verdict %q", s.Verdict)
	case s.Verdict == GiveUp:
		c.End = machine.EndGivenUp
	case s.Verdict == Bought:
		if !machine.Storable(s.Label) || s.Account == "" {
			return c, errors.New("a label that was bought needs its account, carrier id, tracking number and cost")
		}
		c.Label, c.LearnedBy = s.Label, machine.LearnedByPerson
	}
	return c, nil
}
