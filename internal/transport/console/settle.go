package console

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"waybill/internal/transport/console/records"
	"waybill/outbox"
)

// proposal is a settlement that a form asks for.
type proposal struct {
	Doubt      *doubt
	settlement outbox.Settlement
	// Problem says why the settlement cannot be applied, or is nil.
	Problem error
	// AccountCurrency is set if the label is in another currency than its account. That needs a confirmation.
	AccountCurrency string
}

// proposals reads a form whose items are "intent id:attempts seen".
func (c *Console) proposals(r *request) ([]proposal, error) {
	items := r.Form["item"]
	if len(items) == 0 || len(items) > records.PageSize {
		return nil, invalid("Select 1 to %d orders.", records.PageSize)
	}
	all := make([]proposal, len(items))
	for i, item := range items {
		text, attempts, _ := strings.Cut(item, ":")
		id, err := uuid.Parse(text)
		if err != nil {
			return nil, errMalformed
		}
		p := &all[i]
		if p.Doubt, err = c.loadDoubt(r, id); err != nil {
			return nil, err
		}
		p.settlement, p.Problem = p.Doubt.settlement(r, attempts)
		if own := c.Carriers.Limits(p.settlement.Carrier).Currency; p.settlement.Label != nil && own != p.Doubt.Draft.Currency {
			p.AccountCurrency = own
		}
	}
	return all, nil
}

func (d *doubt) settlement(r *request, attempts string) (s outbox.Settlement, err error) {
	if !d.Settleable || strconv.Itoa(d.Attempts) != attempts {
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
		if len(d.Sighted) > 0 && len(r.Form["item"]) > 1 {
			err = invalid("The evidence shows a label. Settle this order on its own.")
		}
	default:
		err = invalid("Choose whether a label was bought.")
	}
	return s, err
}

// reviewSettlements states the consequences and changes nothing.
func (c *Console) reviewSettlements(r *request) error {
	all, err := c.proposals(r)
	if err != nil {
		return err
	}
	if len(all) == 1 && all[0].Problem != nil {
		return &settlementError{all[0]}
	}
	ready := slices.DeleteFunc(slices.Clone(all), func(p proposal) bool { return p.Problem != nil })
	return c.render(r, "review", "Confirm settlement", data{"Proposals": all, "Ready": ready, "Verdict": r.field("verdict")})
}

// settle applies each settlement in its own transaction, which checks the state and attempts again.
func (c *Console) settle(r *request) (string, error) {
	all, err := c.proposals(r)
	if err != nil {
		return "", err
	}
	var skipped []string
	for _, p := range all {
		if p.Problem == nil {
			p.Problem = p.checkCurrency(r)
		}
		if p.Problem == nil {
			p.Problem = c.Outbox.Settle(r.Context(), p.settlement)
		}
		if p.Problem == nil {
			continue
		}
		status, message := describe(p.Problem)
		if len(all) == 1 || status >= http.StatusInternalServerError {
			return "", &settlementError{p}
		}
		skipped = append(skipped, fmt.Sprintf(" Skipped order %s: %s", p.Doubt.Parcel.Order(), message))
	}
	return "Settled " + count(len(all)-len(skipped), "order") + "." + strings.Join(skipped, ""), nil
}

// checkCurrency refuses a label in another currency than its account's, unless the user confirmed that currency.
func (p proposal) checkCurrency(r *request) error {
	currency := p.Doubt.Draft.Currency
	if p.AccountCurrency == "" || r.field("confirm_currency."+p.Doubt.ID.String()) == currency {
		return nil
	}
	return invalid("The cost is in %s, but the account uses %s. Correct the currency, or confirm it when you review the settlement.",
		currency, p.AccountCurrency)
}

// settlementError is the problem of one proposal.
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
