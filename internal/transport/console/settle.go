package console

import (
	"errors"
	"net/http"
	"strings"

	"waybill/internal/records"
	"waybill/internal/settlement"
	"waybill/outbox"
)

func (c *Console) settler() settlement.Settler {
	return settlement.Settler{Outbox: c.Outbox, Records: c.Records, Carriers: c.Carriers}
}

// selection reads the orders that a form names. single is true if the form describes one order's settlement itself,
// instead of leaving it to a plan.
func (r *request) selection() (items []settlement.Item, single bool, err error) {
	if items, err = r.items(); err == nil && len(items) > records.PageSize {
		err = invalid("Select 1 to %d orders.", records.PageSize)
	}
	return items, len(items) == 1 && items[0].Digest == "", err
}

// proposal is the settlement of a single order that a form asks for.
type proposal struct {
	Doubt      *doubt
	settlement outbox.Settlement
	// Problem says why the settlement cannot be applied, or is nil.
	Problem error
	// Warnings need a confirmation.
	Warnings []string
}

// Confirmation is the value that confirms the warnings. It confirms no other label than this one.
func (p proposal) Confirmation() string { return settlement.Digest(p.settlement, p.Warnings) }

// propose returns a settlementError if the settlement cannot be applied.
func (c *Console) propose(r *request, item settlement.Item) (p proposal, err error) {
	if p.Doubt, err = c.loadDoubt(r, item.IntentID); err != nil {
		return p, err
	}
	if p.settlement, p.Problem = p.Doubt.settlement(r, item.Attempts); p.Problem == nil && p.settlement.Label != nil {
		previews, err := c.settler().Preview(r.Context(), p.settlement)
		if err != nil {
			return p, err
		}
		p.Problem, p.Warnings = previews[0].Refusal, previews[0].Warnings
	}
	if p.Problem != nil {
		return p, &settlementError{p}
	}
	return p, nil
}

func (d *doubt) settlement(r *request, attempts int) (s outbox.Settlement, err error) {
	if !d.Settleable || d.Attempts != attempts {
		return s, errStale
	}
	s = outbox.Settlement{IntentID: d.ID, Attempts: d.Attempts, Verdict: outbox.Verdict(r.field("verdict")), Actor: r.user.Actor}
	if s.Why, err = r.reason(); err != nil {
		return s, err
	}
	switch s.Verdict {
	case outbox.VerdictBought:
		s.Carrier, s.Account, s.OtherPieces = d.Draft.Carrier, d.Draft.Account, d.Draft.OtherPieces
		s.Label, err = d.Draft.label()
		if given, want := len(strings.Fields(strings.ReplaceAll(s.OtherPieces, ",", " "))), max(d.Pieces-1, 0); err == nil && given != want {
			err = invalid("Enter %s for the other pieces, each without spaces.", count(want, "tracking number"))
		}
	case outbox.VerdictTryAgain, outbox.VerdictGiveUp:
	default:
		err = invalid("Choose whether a label was bought.")
	}
	return s, err
}

// reviewSettlements states the consequences and changes nothing.
func (c *Console) reviewSettlements(r *request) error {
	items, single, err := r.selection()
	if err != nil {
		return err
	}
	if !single {
		return c.previewSelection(r, items)
	}
	p, err := c.propose(r, items[0])
	if err != nil {
		return err
	}
	verdict := p.settlement.Verdict
	return c.render(r, "review", "Confirm settlement", data{"P": p, "Verdict": string(verdict), "Consequence": settlement.Consequence(verdict)})
}

// settle applies what reviewSettlements showed. The settlement's transaction checks the state and attempts again.
func (c *Console) settle(r *request) (string, error) {
	items, single, err := r.selection()
	if err != nil {
		return "", err
	}
	if !single {
		return c.settleSelection(r, items)
	}
	p, err := c.propose(r, items[0])
	if err != nil {
		return "", err
	}
	if len(p.Warnings) > 0 {
		if r.field("confirm") != p.Confirmation() {
			p.Problem = invalid("%s Correct the label, or confirm it when you review the settlement.", strings.Join(p.Warnings, " "))
			return "", &settlementError{p}
		}
		p.settlement.Why = settlement.Confirmed(p.settlement.Why)
	}
	if p.Problem = c.Outbox.Settle(r.Context(), p.settlement); p.Problem != nil {
		return "", &settlementError{p}
	}
	return "Settled 1 order.", nil
}

// settlementError is the problem of a proposal.
type settlementError struct{ proposal }

func (e *settlementError) Error() string { return e.Problem.Error() }
func (e *settlementError) Unwrap() error { return e.Problem }

// correctable shows the settlement form again, with the user's input, if that input was refused.
func (c *Console) correctable(handle handler) handler {
	return func(r *request) error {
		err := handle(r)
		if e, ok := errors.AsType[*settlementError](err); ok && r.report(e) && r.status == http.StatusBadRequest {
			return c.renderDoubt(r, e.Doubt)
		}
		return err
	}
}
