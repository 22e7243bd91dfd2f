package books

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books/ledger"
	"waybill/reconcile/evaluate"
)

// Period says which month's events a journal entry is about. Its value is stored.
type Period string

// The periods, in the order of the journal.
const (
	// Opening is everything before the first closed month.
	Opening Period = "opening"
	// Adjustment is what has changed about closed months since they were closed.
	Adjustment Period = "adjustment"
	Current    Period = "current"
)

// Entry is one balanced entry of a journal. Cents is negative if it reverses earlier entries.
type Entry struct {
	No     int
	Period Period
	Posting
	DebitCode, CreditCode string
	Cents                 int64
}

// compute returns the journal that brings the closed months' details to the position at the end of a
// month. All carriers are evaluated in one snapshot, with the files and decisions known now.
func (b Books) compute(ctx context.Context, month Month, closed []Entry, earlier Period, mustHaveEnded bool) (Journal, error) {
	session, err := evaluate.Open(ctx, b.Evaluator.Config, evaluate.DryRun)
	if err != nil {
		return Journal{}, err
	}
	defer session.Close(ctx)
	names, err := session.Billers(ctx)
	if err != nil {
		return Journal{}, err
	}
	frozen, start, end := make(position), make(position), make(position)
	review := closing{db: b.DB, month: month, now: b.Now(), first: earlier == Opening}
	codes := make(map[string]ledger.Codes)
	for i, name := range names {
		r, err := session.Saved(ctx, name)
		if err != nil {
			return Journal{}, conflictIfNeverRun(name, err)
		}
		r.RangeRows = b.Evaluator.RangeRows
		zone, err := time.LoadLocation(r.Timezone)
		if err == nil && mustHaveEnded && invoice.DateOf(b.Now(), zone) <= month.LastDay() {
			return Journal{}, conflict("%s has not ended yet in %s, the time zone of %s", month, zone, name)
		}
		c := &closingCarrier{name: name, zone: zone}
		r.Incremental, r.Progress = !b.Full, b.Progress
		add := func(step int, p position, asOf invoice.Date, observe func(reconcile.Finding)) error {
			if r.AsOf = asOf; b.OnStep != nil {
				b.OnStep(fmt.Sprintf("Step %d of %d: evaluating %s as of %s", 2*i+step, 2*len(names), name, asOf))
			}
			return p.addCarrier(ctx, session, r, observe)
		}
		err = cmp.Or(err, add(1, start, month.FirstDay()-1, func(reconcile.Finding) {}), add(2, end, month.LastDay(), c.observe))
		if err != nil {
			return Journal{}, fmt.Errorf("evaluating %s: %w", name, err)
		}
		codes[name], review.carriers = codesOf(r.Rules), append(review.carriers, c)
	}
	for _, e := range closed {
		// The balances of a carrier that is now skipped stay as they are.
		if slices.Contains(names, e.Carrier) {
			frozen[e.Posting] += e.Cents
		}
	}
	unifyAccounts(frozen, end, start)
	details := slices.Concat(difference(earlier, frozen, start), difference(Current, start, end))
	j := Journal{Month: month, Entries: withCodes(summarize(details), codes), details: withCodes(details, codes)}
	review.details, review.codes = j.details, codes
	j.Warnings, err = review.checklist(ctx)
	return j, err
}

func codesOf(r evaluate.Rules) ledger.Codes {
	return ledger.Codes{Default: r.Ledger, ByShop: r.ShopLedger}
}

// withCodes returns a copy of the entries that is numbered from 1 and has the codes of their carriers.
func withCodes(entries []Entry, codes map[string]ledger.Codes) []Entry {
	entries = slices.Clone(entries)
	for i := range entries {
		e := &entries[i]
		e.No, e.DebitCode, e.CreditCode = i+1, codes[e.Carrier].Of(e.Debit, e.Shop), codes[e.Carrier].Of(e.Credit, e.Shop)
	}
	return entries
}

// summarize adds up the details that differ only in their documents.
func summarize(details []Entry) (entries []Entry) {
	for _, period := range []Period{Opening, Adjustment, Current} {
		sums := make(position)
		for _, e := range details {
			if e.Document = (Document{}); e.Period == period {
				sums[e.Posting] += e.Cents
			}
		}
		entries = append(entries, difference(period, nil, sums)...)
	}
	return entries
}

// unifyAccounts gives each account number one spelling, that of the first position that has it. Labels
// and invoices may differ in leading zeros.
func unifyAccounts(positions ...position) {
	spelling := make(map[[2]string]string)
	for _, p := range positions {
		for _, posting := range slices.SortedFunc(maps.Keys(p), Posting.compare) {
			key, cents := [2]string{posting.Carrier, invoice.Canonical(posting.Account)}, p[posting]
			delete(p, posting)
			posting.Account = cmp.Or(spelling[key], posting.Account)
			spelling[key] = posting.Account
			p[posting] += cents
		}
	}
}

func difference(period Period, from, to position) (entries []Entry) {
	change := maps.Clone(to)
	for posting, cents := range from {
		change[posting] -= cents
	}
	for _, posting := range slices.SortedFunc(maps.Keys(change), Posting.compare) {
		if change[posting] != 0 {
			entries = append(entries, Entry{Period: period, Posting: posting, Cents: change[posting]})
		}
	}
	return entries
}

func (p Posting) compare(o Posting) int {
	types := []EntryType{TypeInvoice, TypeCredit, TypeHold, TypeRefundDue, TypeWriteOff, TypeAccrual, TypePayment, TypeDifference}
	return cmp.Or(cmp.Compare(p.Carrier, o.Carrier), cmp.Compare(p.Account, o.Account), cmp.Compare(p.Currency, o.Currency),
		cmp.Compare(p.Date, o.Date), cmp.Compare(p.Reference, o.Reference), cmp.Compare(p.InvoiceNo, o.InvoiceNo),
		cmp.Compare(slices.Index(types, p.Type), slices.Index(types, o.Type)),
		cmp.Compare(p.Shop, o.Shop), cmp.Compare(p.Debit, o.Debit), cmp.Compare(p.Credit, o.Credit))
}

// LedgerBalance is one ledger account in one currency, in minor units. Debits are positive.
type LedgerBalance struct {
	Currency string
	Account  ledger.Account
	// Opening + Adjustments + Change is Closing.
	Opening, Adjustments, Change, Closing int64
}

// trialBalance sums a month's entries on top of those of the months before.
func trialBalance(before, entries []Entry) []LedgerBalance {
	byAccount := make(map[[2]string]*LedgerBalance)
	for i, e := range slices.Concat(before, entries) {
		for account, cents := range map[ledger.Account]int64{e.Debit: e.Cents, e.Credit: -e.Cents} {
			key := [2]string{e.Currency, string(account)}
			b := cmp.Or(byAccount[key], &LedgerBalance{Currency: e.Currency, Account: account})
			switch byAccount[key], b.Closing = b, b.Closing+cents; {
			case i < len(before), e.Period == Opening:
				b.Opening += cents
			case e.Period == Adjustment:
				b.Adjustments += cents
			default:
				b.Change += cents
			}
		}
	}
	var balances []LedgerBalance
	for _, b := range byAccount {
		balances = append(balances, *b)
	}
	order := ledger.Accounts()
	slices.SortFunc(balances, func(a, b LedgerBalance) int {
		return cmp.Or(cmp.Compare(a.Currency, b.Currency), cmp.Compare(slices.Index(order, a.Account), slices.Index(order, b.Account)))
	})
	return balances
}
