package ingest

import (
	"cmp"
	"slices"
	"strings"

	"waybill/carrier/catalog"
	"waybill/reconcile"
)

// Entry is a configured carrier: the name on its labels, its adapter and its account numbers.
type Entry struct {
	Name string
	// Kind is the adapter, such as "fedex". It is empty if unknown.
	Kind     string
	Accounts []string
	// Currency is the configured one, or empty.
	Currency string
}

// LoadEntries reads the names, kinds, accounts and currencies in a carriers file. It needs no credentials, and
// returns nothing for an empty path.
func LoadEntries(path string) ([]Entry, error) {
	if path == "" {
		return nil, nil
	}
	listed, err := catalog.Accounts(path)
	entries := make([]Entry, len(listed))
	for i, a := range listed {
		entries[i] = Entry{Name: a.Name, Kind: strings.ToLower(strings.TrimSpace(a.Kind)), Accounts: []string{a.Number}, Currency: a.Currency}
	}
	return entries, err
}

// route returns the entry and account of a line whose file names the given carrier. builtIn is true
// if that name is an adapter kind fixed by the format.
func (o Options) route(named, account string, builtIn bool) (entry, number string) {
	// Wallet reports have no account; their readers use the carrier's name in its place.
	if account == named {
		account = o.Account
	}
	if !builtIn {
		named = cmp.Or(o.IDs[strings.ToLower(named)], named)
	}
	best := o.choose(named, account, builtIn)
	if account == "" && len(best.Accounts) == 1 {
		account = best.Accounts[0]
	}
	return best.Name, cmp.Or(account, named)
}

// choose returns the entry under which a company's invoices for an account number are stored. The number is empty for a wallet.
// Among entries that share the billing account, the choice does not affect matching: see [Partners].
func (o Options) choose(company, account string, builtIn bool) Entry {
	if at := slices.IndexFunc(o.Entries, func(e Entry) bool { return strings.EqualFold(e.Name, company) }); at >= 0 && !builtIn {
		return o.Entries[at]
	}
	best, top := Entry{Name: company}, 0
	for _, e := range o.Entries {
		switch score := o.score(e, company, account, builtIn); {
		case score > top:
			best, top = e, score
		case score > 0 && score == top && account != "" && !e.owns(account):
			best = Entry{Name: company}
		}
	}
	if o.Carrier != "" {
		return best
	}
	// The invoices of one billing account stay together, so that its credits and payments offset each other.
	for _, f := range o.Filings {
		at := slices.IndexFunc(o.Entries, func(e Entry) bool { return e.Name == f.Entry })
		misfiled := !f.Settled && at >= 0 && len(o.Entries[at].Accounts) > 0 && !o.Entries[at].owns(account)
		sameAccount := account == "" || reconcile.SameAccount(f.Account, account) && !misfiled
		if sameAccount && cmp.Or(f.company(), f.Entry) == company && !slices.Contains(o.Skipped, f.Entry) {
			return Entry{Name: f.Entry, Accounts: []string{f.Account}}
		}
	}
	return best
}

// score rates an entry for a line. Each condition outweighs all later ones.
func (o Options) score(e Entry, company, account string, builtIn bool) (score int) {
	billed, sameKind, requested := e.billedBy(company, account, builtIn), e.isKind(company), e.Name == o.Carrier
	if !billed && !sameKind {
		return 0
	}
	for _, holds := range []bool{
		billed || requested && len(e.Accounts) == 0, requested && (sameKind || e.Kind != "" || e.Resells()),
		!slices.Contains(o.Skipped, e.Name), sameKind, requested, e.owns(company), e.Name == company,
	} {
		if score *= 2; holds {
			score++
		}
	}
	return score
}
