package purchase

import (
	"context"
	"slices"

	"waybill/carrier"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
)

// The API skips the alternatives that would send a payer's account number to another carrier. Releases up to
// schema 64 stored such choices, so the worker neither quotes nor buys them. It still repeats an open call,
// because only the same request can settle that call.

// payerUnchecked reports whether the order names a payer, and may have choices at several carriers.
func payerUnchecked(o *intent.Order) bool {
	return o.Shipment.Billing != nil && o.Choices != nil && !o.Choices.PayerChecked
}

// foreignPayer reports whether the payer's number may belong to another carrier than the account's. The number belongs
// to the choice that was listed first. After ranking, that may be any choice that has not been ruled out.
func (a *Attempt) foreignPayer(account string) bool {
	if !payerUnchecked(&a.Order) {
		return false
	}
	owners := a.Order.Choices.List[:1]
	if all := a.Order.Choices; all.Ranked {
		owners = slices.DeleteFunc(slices.Clone(all.List), func(c failover.Choice) bool { return c.Unquoted == machine.OtherCarrier })
	}
	return len(owners) == 0 || slices.ContainsFunc(owners, func(c failover.Choice) bool {
		return a.worker.Accounts[c.Carrier].Company != a.worker.Accounts[account].Company
	})
}

// refuseForeignPayer drops the current choice, or rejects the order if it has no other.
func (a *Attempt) refuseForeignPayer(ctx context.Context, lookup machine.Conclusion) machine.Conclusion {
	return a.refuseChoice(ctx, lookup, carrier.Result{
		Outcome: carrier.Rejected, Code: string(machine.OtherCarrier),
		Message: "Waybill did not send the order, because billing.account may belong to another carrier. List only the payer's carrier.",
	})
}

// refuseChoice concludes with a refusal of Waybill's own.
func (a *Attempt) refuseChoice(ctx context.Context, lookup machine.Conclusion, refusal carrier.Result) machine.Conclusion {
	report := a.pass.report
	conclusion := a.refusedUnsent(ctx, refusal, lookup)
	a.pass.report = report // The carrier was not asked, so this says nothing about its health.
	return conclusion
}
