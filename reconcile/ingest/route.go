package ingest

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"waybill/carrier/catalog"
	"waybill/reconcile"
)

// Entry is a configured carrier: the name on its labels, its adapter and its account numbers.
type Entry struct {
	Name string
	// Kind is the adapter, such as "fedex". It is empty if unknown.
	Kind     string
	Accounts []string
}

// LoadEntries reads the names, kinds and accounts in a carriers file. It needs no credentials, and
// returns nothing for an empty path.
func LoadEntries(path string) ([]Entry, error) {
	if path == "" {
		return nil, nil
	}
	listed, err := catalog.Accounts(path)
	entries := make([]Entry, len(listed))
	for i, a := range listed {
		entries[i] = Entry{Name: a.Name, Kind: a.Kind, Accounts: []string{a.Number}}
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
	best, top := Entry{Name: named}, 0
	for _, e := range o.Entries {
		if !builtIn && strings.EqualFold(e.Name, named) {
			best = e
			break
		}
		switch score := o.score(e, named, account, builtIn); {
		case score > top:
			best, top = e, score
		case score == top:
			best = Entry{Name: named}
		}
	}
	if account == "" && len(best.Accounts) == 1 {
		account = best.Accounts[0]
	}
	return best.Name, cmp.Or(account, named)
}

// score rates an entry for a line: the account counts most, then the kind, then the requested entry.
func (o Options) score(e Entry, kind, account string, builtIn bool) int {
	owns := slices.ContainsFunc(e.Accounts, func(a string) bool { return account != "" && reconcile.SameAccount(a, account) })
	sameKind := e.Kind == kind || e.Kind == "" && slices.Contains(strings.FieldsFunc(e.Name, unicode.IsPunct), kind)
	if !sameKind && (!owns || !builtIn || e.Kind != "") {
		return 0
	}
	requested := e.Name == o.Carrier
	score := 0
	for _, holds := range []bool{owns || requested && len(e.Accounts) == 0, sameKind, requested, e.Name == kind} {
		if score *= 2; holds {
			score++
		}
	}
	return score
}
