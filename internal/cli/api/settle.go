package api

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/internal/cli/oneshot"
	"waybill/internal/platform/command"
	"waybill/internal/platform/service"
	"waybill/internal/settlement"
	"waybill/internal/transport/httpapi"
	"waybill/outbox"
)

// settleCommand is how a person decides about an intent in doubt: what no call and no look-up can
// tell, a carrier's support, its portal or its invoice can.
type settleCommand struct {
	service.Database  `embed:""`
	service.Retention `embed:""`

	Intent  string `arg:"" name:"intent-id" help:"The intent in doubt."`
	Verdict string `required:"" enum:"bought,not_bought_try_again,not_bought_give_up" placeholder:"VERDICT" help:"bought (say which label), not_bought_try_again (proved not bought: call the carrier again) or not_bought_give_up (proved not bought: the intent fails)."`
	Actor   string `required:"" placeholder:"NAME" help:"Your name, for the audit trail."`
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
	bought := c.Verdict == string(outbox.VerdictBought)
	notBought := c.Verdict == string(outbox.VerdictTryAgain) || c.Verdict == string(outbox.VerdictGiveUp)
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
	return oneshot.WithOutbox(p, c.Database, outbox.Config{KeyTTL: c.KeyTTL}, func(box *outbox.Outbox) error {
		c.Service = c.serviceCode(p.Ctx, box)
		s := c.settlement()
		if warn(p, box, s) && ask != nil {
			if !c.Yes && !ask("A settlement is permanent. Record this label anyway?") {
				return errCancelled
			}
			s.Why = settlement.Confirmed(s.Why)
		}
		err := box.Settle(p.Ctx, s)
		switch {
		case errors.Is(err, outbox.ErrNotSettleable):
			intent, err := box.AnyIntent(p.Ctx, s.IntentID)
			if err != nil {
				return err
			}
			return errors.New(httpapi.ExplainNotSettleable(intent, c.Attempts))
		case errors.Is(err, outbox.ErrLabelKnown):
			return fmt.Errorf("label %s belongs to another intent, possibly the previous version, or has been discarded: "+
				"find out what was bought for %s; nothing was changed", c.CarrierLabelID, c.Intent)
		case errors.Is(err, outbox.ErrOtherAccount):
			return fmt.Errorf("%w, not %s: check the account on the invoice; nothing was changed", err, c.Account)
		case errors.Is(err, outbox.ErrPieces):
			return fmt.Errorf("%w; use --other-tracking-nos for those after the first", err)
		case err == nil:
			fmt.Fprintf(p.Stderr, "Intent %s is settled: %s.\n", c.Intent, c.Verdict)
		}
		return err
	})
}

// warn prints what is implausible about a label, and reports whether anything is. A failure of the check must not
// stop a script, so it is only printed. The settlement itself reports a refusal.
func warn(p *command.Process, box *outbox.Outbox, s outbox.Settlement) bool {
	if s.Label == nil {
		return false
	}
	previews, err := box.PreviewSettlements(p.Ctx, []outbox.Settlement{s}, nil)
	if err != nil {
		fmt.Fprintf(p.Stderr, "Warning: The label could not be checked: %v.\n", err)
		return true
	}
	for _, warning := range previews[0].Warnings {
		fmt.Fprintln(p.Stderr, "Warning:", warning)
	}
	return len(previews[0].Warnings) > 0
}

// serviceCode returns the code for --service. This command has no carriers.yaml, so it recognises a service's name only
// if the order has that service. The settlement reports an order that cannot be read.
func (c settleCommand) serviceCode(ctx context.Context, box *outbox.Outbox) string {
	code, named := catalog.NamedServiceCode(c.Service)
	intent, err := box.AnyIntent(ctx, uuid.MustParse(c.Intent))
	if !named || err != nil {
		return c.Service
	}
	if order, err := box.StoredOrder(ctx, intent.CallerID, intent.ID); err != nil || order.Shipment.Service != code {
		return c.Service
	}
	return code
}

func (c settleCommand) settlement() outbox.Settlement {
	s := outbox.Settlement{
		IntentID: uuid.MustParse(c.Intent), // Validate has parsed it
		Verdict:  outbox.Verdict(c.Verdict),
		Attempts: c.Attempts,
		Actor:    c.Actor,
		Why:      c.Why,
	}
	if s.Verdict == outbox.VerdictBought {
		s.Carrier, s.Account, s.OtherPieces = c.Carrier, c.Account, c.OtherPieces
		s.Label = &carrier.Label{
			ID: c.CarrierLabelID, TrackingNo: c.TrackingNo, Service: c.Service,
			Cost: carrier.Money{Cents: max(c.CostCents, 0), Currency: c.Currency}, CostUnknown: c.CostUnknown,
		}
	}
	return s
}
