package api

import (
	"errors"
	"fmt"
	"uuid"

	"waybill/carrier"
	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/order/settlement"
	"waybill/outbox/settle"
)

// settleCommand is how a person decides about an intent in doubt: what no call and no look-up can
// tell, a carrier's support, its portal or its invoice can.
type settleCommand struct {
	service.Database  `embed:""`
	service.Retention `embed:""`
	command.ActorFlag `embed:""`

	Intent  string `arg:"" name:"intent-id" help:"The intent in doubt."`
	Verdict string `required:"" enum:"bought,not_bought_try_again,not_bought_give_up" placeholder:"VERDICT" help:"bought (say which label), not_bought_try_again (call the carrier again, and void the first label if a search finds it) or not_bought_give_up (the order fails)."`
	Why     string `required:"" placeholder:"TEXT" help:"The evidence, such as 'invoice 4711, line 12'. Shown to operators only."`

	Attempts int `placeholder:"N" help:"The intent's attempts when you checked with the carrier. Required for not_bought verdicts; refused if the count has changed."`

	Carrier        string `placeholder:"NAME" help:"The failover choice that sold the label (default: the current one); for bought."`
	Account        string `help:"The account that was charged; for bought."`
	CarrierLabelID string `name:"carrier-label-id" placeholder:"ID" help:"The carrier's own id of the label; for bought."`
	TrackingNo     string `name:"tracking-no" placeholder:"NUMBER" help:"The label's tracking number; for bought."`
	OtherPieces    string `name:"other-tracking-nos" placeholder:"A,B" help:"The tracking numbers of the pieces after the first; for a multi-piece label."`
	Service        string `help:"The service that was bought; for bought."`
	CostCents      int64  `name:"cost-cents" default:"-1" placeholder:"N" help:"What it cost, in minor units; for bought."`
	CostUnknown    bool   `name:"cost-unknown" help:"The carrier has not stated the cost; for bought, instead of --cost-cents."`
	Currency       string `placeholder:"USD" help:"The currency of the cost; for bought."`

	Yes bool `help:"On a terminal, record an implausible tracking number, cost or service without asking."`
}

// Validate checks what can be checked before the database is opened.
func (c settleCommand) Validate() error {
	if err := errors.Join(c.Database.Validate(), c.Retention.Validate()); err != nil {
		return err
	}
	if _, err := uuid.Parse(c.Intent); c.Intent != "" && err != nil {
		return fmt.Errorf("%q is not a valid intent id", c.Intent)
	}
	bought := c.Verdict == string(settle.Bought)
	notBought := c.Verdict == string(settle.TryAgain) || c.Verdict == string(settle.GiveUp)
	if notBought && c.Attempts < 1 {
		return fmt.Errorf("--verdict %s needs --attempts: the intent's attempt count when you checked with the carrier", c.Verdict)
	}
	described := c.Account != "" && c.CarrierLabelID != "" && c.TrackingNo != "" && c.Service != "" &&
		(c.CostCents >= 0) != c.CostUnknown && c.Currency != ""
	if bought && !described {
		return errors.New("--verdict bought needs --account, --carrier-label-id, --tracking-no, --service, " +
			"--cost-cents and --currency; --cost-unknown can replace --cost-cents")
	}
	return nil
}

// Run applies the decision. Repeating one that was applied is refused and changes nothing.
func (c settleCommand) Run(p *command.Process) error { return c.run(p, terminalQuestions(p)) }

func (c settleCommand) run(p *command.Process, ask asker) error {
	request := settlement.Request{Settlement: c.settlement(), Confirm: func(warned settlement.Proposal) (bool, error) {
		for _, warning := range warned.Warnings {
			fmt.Fprintln(p.Stderr, "Warning:", warning)
		}
		if ask != nil && !c.Yes && !ask("A settlement is permanent. Record this label anyway?") {
			return false, errCancelled
		}
		return ask != nil, nil
	}}
	request.Why = reason(p, c.Why)
	carriers, _ := loadAccounts(p, p.Getenv("WAYBILL_CARRIERS")) // The command also works without the file.
	return withSettler(p, c.Database, c.KeyTTL, carriers, func(s settlement.Settler) error {
		_, err := s.Settle(p.Ctx, request)
		switch {
		case errors.Is(err, settle.ErrPieces):
			return fmt.Errorf("--other-tracking-nos: %w", err)
		case err == nil:
			fmt.Fprintf(p.Stderr, "Intent %s is settled: %s.\n", c.Intent, c.Verdict)
		}
		return err
	})
}

func (c settleCommand) settlement() settle.Settlement {
	s := settle.Settlement{
		IntentID: uuid.MustParse(c.Intent), // Validate has parsed it
		Verdict:  settle.Verdict(c.Verdict),
		Attempts: c.Attempts,
		Actor:    c.Actor,
		Why:      c.Why,
	}
	if s.Verdict == settle.Bought {
		s.Carrier, s.Account, s.OtherPieces = c.Carrier, c.Account, c.OtherPieces
		s.Label = &carrier.Label{
			ID: c.CarrierLabelID, TrackingNo: c.TrackingNo, Service: c.Service,
			Cost: carrier.Money{Cents: max(c.CostCents, 0), Currency: c.Currency}, CostUnknown: c.CostUnknown,
		}
	}
	return s
}
