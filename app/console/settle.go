package console

import (
	"errors"
	"net/http"
	"strings"

	"waybill/order/records"
	"waybill/order/settlement"
	"waybill/outbox/settle"
)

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
	settlement.Proposal

	Doubt *doubt
}

// propose reads the form for one order.
func (c *Console) propose(r *request, item settlement.Item) (p proposal, err error) {
	if p.Doubt, err = c.loadDoubt(r, item.IntentID); err != nil {
		return p, err
	}
	p.Settlement, err = p.Doubt.settlement(r, item.Attempts)
	return p, p.refused(err)
}

// refused attaches the form to an error, so that it can be shown again. It returns nil for nil.
func (p proposal) refused(err error) error {
	if err == nil {
		return nil
	}
	return &settlementError{err, p.Doubt}
}

func (d *doubt) settlement(r *request, attempts int) (s settle.Settlement, err error) {
	if !d.Settleable || d.Attempts != attempts {
		return s, errStale
	}
	s = settle.Settlement{IntentID: d.ID, Attempts: d.Attempts, Verdict: settle.Verdict(r.field("verdict")), Actor: r.user.Actor}
	if s.Why, err = r.reason(); err != nil {
		return s, err
	}
	switch s.Verdict {
	case settle.Bought:
		s.Carrier, s.Account, s.OtherPieces = d.Draft.Carrier, d.Draft.Account, d.Draft.OtherPieces
		s.Label, err = d.Draft.label()
		if given, want := len(strings.Fields(strings.ReplaceAll(s.OtherPieces, ",", " "))), max(d.Pieces-1, 0); err == nil && given != want {
			err = invalid("Enter %s for the other pieces, each without spaces.", count(want, "tracking number"))
		}
	case settle.TryAgain, settle.GiveUp:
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
	if p.Proposal, err = c.Settler.Review(r.Context(), p.Settlement); err != nil {
		return p.refused(err)
	}
	return c.render(r, "review", "Confirm settlement", data{"P": p, "Verdict": string(p.Verdict), "Consequence": settlement.Consequence(p.Verdict)})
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
	_, err = c.Settler.Settle(r.Context(), settlement.Request{Settlement: p.Settlement, Confirm: func(warned settlement.Proposal) (bool, error) {
		if r.field("confirm") != warned.Confirmation() {
			return false, invalid("%s Correct the label, or confirm it when you review the settlement.", strings.Join(warned.Warnings, " "))
		}
		return true, nil
	}})
	return "Settled 1 order.", p.refused(err)
}

// settlementError is an error with the settlement form that led to it.
type settlementError struct {
	error

	form *doubt
}

func (e *settlementError) Unwrap() error { return e.error }

// correctable shows the settlement form again, with the user's input, if that input was refused.
func (c *Console) correctable(handle handler) handler {
	return func(r *request) error {
		err := handle(r)
		if e, ok := errors.AsType[*settlementError](err); ok && r.report(e) && r.status == http.StatusBadRequest {
			return c.renderDoubt(r, e.form)
		}
		return err
	}
}
