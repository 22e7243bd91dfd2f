package finance

import (
	"context"
	"maps"

	"waybill/internal/finance/ledger"
	"waybill/reconcile"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/invoice"
)

// EntryType is the event that a journal entry records. Its value is stored.
type EntryType string

// The types of entries, in the order of the journal.
const (
	TypeInvoice  EntryType = "invoice"
	TypeHold     EntryType = "hold"
	TypeWriteOff EntryType = "write_off"
	TypeAccrual  EntryType = "accrual"
	TypePayment  EntryType = "payment"
)

// Posting is a debit and a credit of the same amount, for one carrier account, shop and currency.
type Posting struct {
	Type                             EntryType
	Carrier, Account, Shop, Currency string
	Debit, Credit                    ledger.Account
}

// position is the sum of all postings up to a day. A month's journal is the difference between two.
type position map[Posting]int64

// expense is a ledger account of one shop.
type expense struct {
	shop    string
	account ledger.Account
}

// invoiceBooks is the amounts of one invoice by expense.
type invoiceBooks struct {
	billed, credited, held, writtenOff map[expense]int64
	hold                               reconcile.Hold
}

// addCarrier evaluates a carrier as of a day, and adds its balances.
func (p position) addCarrier(ctx context.Context, s *evaluate.Session, r evaluate.Request, asOf invoice.Date) error {
	invoices := make(map[reconcile.InvoiceKey]*invoiceBooks)
	of := func(key reconcile.InvoiceKey) *invoiceBooks {
		if key = key.Canonical(); invoices[key] == nil {
			invoices[key] = &invoiceBooks{
				billed: map[expense]int64{}, credited: map[expense]int64{}, held: map[expense]int64{}, writtenOff: map[expense]int64{},
			}
		}
		return invoices[key]
	}
	r.AsOf, r.Books = asOf, true
	outcome, err := s.Evaluate(ctx, r, func(f reconcile.Finding) error {
		if f.Accrued() != 0 {
			p[Posting{TypeAccrual, f.Carrier, f.Account, f.Shop, f.Expected.Currency, ledger.Freight, ledger.Accrued}] += f.Accrued()
		}
		if f.Hold() > 0 {
			of(f.InvoiceKey()).addFinding(f)
		}
		return nil
	})
	for cost, cents := range outcome.Costs {
		of(cost.InvoiceKey).billed[expense{cost.Shop, ledger.For(cost.Kind)}] += cents
	}
	for cost, cents := range outcome.Credited {
		of(cost.InvoiceKey).credited[expense{cost.Shop, ledger.For(cost.Kind)}] += cents
	}
	for _, payable := range outcome.Payables {
		p.addInvoice(payable, of(payable.InvoiceKey))
	}
	return err
}

func (i *invoiceBooks) addFinding(f reconcile.Finding) {
	i.hold = i.hold.With(f)
	to := i.held
	switch {
	case f.DisputeStatus() == reconcile.WrittenOff:
		to = i.writtenOff
	case f.Held() == 0, f.Held() == reconcile.HoldAll:
		return
	}
	if f.LabelID == "" {
		f.Shop = "" // A shop that only a reference suggests was not debited.
	}
	to[expense{f.Shop, ledger.For(f.ChargeKind)}] += f.Hold() - f.Tax
	to[expense{f.Shop, ledger.Tax}] += f.Tax
}

// allocateTax moves to a shop the part of a whole invoice's tax that is held or written off for that shop.
func (i *invoiceBooks) allocateTax() {
	moved := make(map[expense]int64)
	for _, amounts := range []map[expense]int64{i.held, i.writtenOff} {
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
		p[Posting{t, payable.Carrier, payable.Account, shop, payable.Currency, debit, credit}] += cents
	}
	// The stated total may differ from the lines, by rounding or because lines are missing.
	unexplained := payable.Total
	for _, cents := range i.billed {
		unexplained -= cents
	}
	i.billed[expense{"", ledger.Fees}] += unexplained
	if i.hold.Of(payable) > i.hold.Cents {
		i.held, i.writtenOff = maps.Clone(i.billed), nil
		for e, cents := range i.credited {
			i.held[e] -= cents
		}
	}
	i.allocateTax()
	owedTo := ledger.Payable
	if payable.Prepaid {
		owedTo = ledger.Prepaid
	}
	for e, cents := range i.billed {
		post(TypeInvoice, e.shop, e.account, owedTo, cents)
	}
	for e, cents := range i.held {
		post(TypeHold, e.shop, ledger.Held, e.account, cents)
	}
	for e, cents := range i.writtenOff {
		post(TypeWriteOff, e.shop, ledger.WriteOffs, e.account, cents)
	}
	post(TypePayment, "", owedTo, ledger.Cash, payable.Paid)
}
