package books

import (
	"context"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books/ledger"
	"waybill/reconcile/evaluate"
)

// EntryType is the event that a journal entry records. Its value is stored.
type EntryType string

// The types of entries, in the order of the journal.
const (
	TypeInvoice    EntryType = "invoice"
	TypeCredit     EntryType = "credit"
	TypeHold       EntryType = "hold"
	TypeRefundDue  EntryType = "refund_due"
	TypeWriteOff   EntryType = "write_off"
	TypeAccrual    EntryType = "accrual"
	TypePayment    EntryType = "payment"
	TypeDifference EntryType = "difference"
)

// Posting is a debit and a credit of the same amount, for one carrier account, shop and currency.
type Posting struct {
	Type                             EntryType
	Carrier, Account, Shop, Currency string
	Debit, Credit                    ledger.Account
	// Document is empty in a summary, and for an amount that belongs to no invoice, such as an accrual.
	Document
}

// Document is the invoice that a posting belongs to, or a payment of that invoice.
type Document struct {
	InvoiceNo string
	// Reference is empty unless the document is a payment.
	Reference string
	// Date is the date of the payment, or else of the invoice.
	Date invoice.Date
}

// position is the sum of all postings up to a day. A month's journal is the difference between two.
type position map[Posting]int64

// expense is a ledger account of one shop.
type expense struct {
	shop    string
	account ledger.Account
}

// invoiceBooks is the amounts of one invoice.
type invoiceBooks struct {
	// billed is by expense. The other three are the parts of it that are moved to another ledger account.
	billed, held, refundDue, writtenOff map[expense]int64
	// recorded is the credits that have no invoice line.
	recorded map[expense]int64
	// withheld is what is not to be paid for single lines, whether or not those lines are a cost.
	withheld shares
	hold     reconcile.Hold
	payments []evaluate.Payment
	// listed is true once the invoice is among the payables.
	listed bool
}

// addCarrier evaluates a carrier as of a day, and adds its balances. It passes each finding to observe.
func (p position) addCarrier(ctx context.Context, s *evaluate.Session, r evaluate.Request, observe func(reconcile.Finding)) error {
	invoices := make(map[reconcile.InvoiceKey]*invoiceBooks)
	of := func(key reconcile.InvoiceKey) *invoiceBooks {
		if key = key.Canonical(); invoices[key] == nil {
			invoices[key] = &invoiceBooks{
				billed: map[expense]int64{}, held: map[expense]int64{}, refundDue: map[expense]int64{}, writtenOff: map[expense]int64{},
				recorded: map[expense]int64{}, withheld: shares{},
			}
		}
		return invoices[key]
	}
	r.Books = true
	deducted := make(map[string]bool)
	outcome, err := s.Evaluate(ctx, r, func(f reconcile.Finding) error {
		observe(f)
		if f.Accrued() != 0 {
			p[Posting{TypeAccrual, f.Carrier, f.Account, f.Shop, f.Expected.Currency, ledger.Freight, ledger.Accrued, Document{}}] += f.Accrued()
		}
		if f.Hold() > 0 || awaitsRefund(f) {
			of(f.InvoiceKey()).addFinding(f)
		}
		if f.Kind.OfManyParcels() {
			deducted[f.ID] = f.Held() > 0 || f.DisputeStatus() == reconcile.WrittenOff
		}
		return nil
	})
	if err != nil {
		return err
	}
	for cost, cents := range outcome.Costs {
		of(cost.InvoiceKey).billed[expense{cost.Shop, ledger.For(cost.Kind)}] += cents
	}
	for cost, cents := range outcome.Recorded {
		of(cost.InvoiceKey).recorded[expense{cost.Shop, ledger.For(cost.Kind)}] += cents
	}
	for cost, cents := range outcome.WrittenOff {
		of(cost.InvoiceKey).writtenOff[expense{cost.Shop, ledger.For(cost.Kind)}] += cents
	}
	for _, due := range outcome.RefundsDue {
		if deducted[due.FindingID] { // The hold or write-off has already deducted this amount from the cost.
			of(due.InvoiceKey).refundDue[expense{due.Shop, ledger.For(due.Kind)}] -= due.Cents
			of(due.InvoiceKey).refundDue[expense{due.Shop, ledger.Tax}] -= due.Tax
		}
	}
	for _, payable := range outcome.Payables {
		of(payable.InvoiceKey).listed = true
		p.addInvoice(payable, of(payable.InvoiceKey))
	}
	payments, err := s.Payments(ctx, r)
	for _, payment := range payments {
		i := of(payment.InvoiceKey)
		if i.payments = append(i.payments, payment); !i.listed {
			// The invoice was withdrawn and its payments cancel out, but each is still on the bank statement.
			outcome.Payables, i.listed = append(outcome.Payables, reconcile.Payable{InvoiceKey: payment.InvoiceKey}), true
		}
	}
	p.addPayments(outcome.Payables, of, codesOf(r.Rules).OwedByShop())
	return err
}

// awaitsRefund reports whether the finding is a charge for a void label that is paid for now, because its
// refund is not overdue. Once the refund is overdue, the charge is held like any other.
func awaitsRefund(f reconcile.Finding) bool {
	return f.Kind == reconcile.VoidCreditMissing && f.Severity == reconcile.Info &&
		f.State != reconcile.Acknowledged && f.State != reconcile.CreditedBack
}

func (i *invoiceBooks) addFinding(f reconcile.Finding) {
	if i.hold = i.hold.With(f); f.Hold() == reconcile.HoldAll {
		return // It delays the payment, but questions no cost.
	}
	if f.LabelID == "" {
		f.Shop = "" // A shop that only a reference suggests was not debited.
	}
	i.withheld[f.Shop] += f.Held()
	move := func(to map[expense]int64, net, tax int64) {
		for _, part := range f.Divide(net) {
			to[expense{f.Shop, ledger.For(part.Kind)}] += part.Cents
		}
		to[expense{f.Shop, ledger.Tax}] += tax
	}
	switch {
	case awaitsRefund(f):
		move(i.refundDue, f.Difference.Cents, f.Tax)
	case f.DisputeStatus() == reconcile.WrittenOff:
		// The tax is paid, and is as recoverable as any other.
		move(i.writtenOff, f.Hold()-f.Tax, 0)
	case f.Kind == reconcile.AmbiguousMatch:
		// The charge is for one of our labels, and none of the candidates is accrued.
	case f.Held() > 0:
		move(i.held, f.Held()-f.Tax, f.Tax)
	}
}

// allocateTax moves to a shop the part of a whole invoice's tax that is held, refundable or credited for that shop.
func (i *invoiceBooks) allocateTax() {
	moved := make(map[expense]int64)
	for _, amounts := range []map[expense]int64{i.held, i.refundDue, i.recorded} {
		for e, cents := range amounts {
			if e.account == ledger.Tax && i.billed[e] == 0 {
				moved[e] += cents
			}
		}
	}
	for e, cents := range moved {
		i.billed[e] += cents
		i.billed[expense{"", ledger.Tax}] -= cents
	}
}

func (p position) addInvoice(payable reconcile.Payable, i *invoiceBooks) {
	post := func(t EntryType, shop string, debit, credit ledger.Account, cents int64) {
		document := Document{InvoiceNo: payable.InvoiceNo, Date: payable.Date}
		p[Posting{t, payable.Carrier, payable.Account, shop, payable.Currency, debit, credit, document}] += cents
	}
	// The stated total may differ from the lines, by rounding or because lines are missing.
	unexplained := payable.Total
	for _, cents := range i.billed {
		unexplained -= cents
	}
	i.billed[expense{"", ledger.Fees}] += unexplained
	if i.hold.All {
		i.held[expense{"", ledger.Fees}] += unexplained
		i.withheld[""] += max(unexplained, 0)
	}
	i.allocateTax()
	for e, cents := range i.billed {
		post(TypeInvoice, e.shop, e.account, owedTo(payable), cents)
	}
	for e, cents := range i.recorded {
		post(TypeCredit, e.shop, owedTo(payable), e.account, cents)
	}
	for e, cents := range i.held {
		post(TypeHold, e.shop, ledger.Held, e.account, cents)
	}
	for e, cents := range i.refundDue {
		post(TypeRefundDue, e.shop, ledger.Receivable, e.account, cents)
	}
	for e, cents := range i.writtenOff {
		post(TypeWriteOff, e.shop, ledger.WriteOffs, e.account, cents)
	}
}

// owedTo returns the ledger account that an invoice is credited to.
func owedTo(p reconcile.Payable) ledger.Account {
	if p.Prepaid {
		return ledger.Prepaid
	}
	return ledger.Payable
}
