package ingest

import (
	"cmp"
	"encoding/json/v2"
	"slices"
	"strings"
	"unicode"

	"waybill/reconcile"
	"waybill/reconcile/neutral"
)

// Filing says that invoices in a format, for an account number, are stored under an entry.
type Filing struct {
	Entry, Format, Account string
	// Settled is true if the file that is being read has a payment or a dispute there, and so must not move.
	Settled bool
}

// company returns the kind of adapter whose company sends invoices in the filing's format. It is empty for a neutral file.
func (f Filing) company() string {
	if f.Format == neutral.Name {
		return ""
	}
	kind, _, _ := strings.Cut(f.Format, "-")
	return kind
}

// resellers are the kinds that sell other carriers' labels, and debit postage or fees from one wallet.
var resellers = []string{"easypost", "shipengine", "easyship"}

// Resells reports whether the entry buys through a reseller.
func (e Entry) Resells() bool { return slices.ContainsFunc(resellers, e.isKind) }

// QuotedTax reports whether the prices of the entry's labels include tax, if their orders are older than [carrier.Revision4].
func (e Entry) QuotedTax() bool {
	return slices.ContainsFunc([]string{"fedex", "easyship", "shipengine"}, e.isKind)
}

// isKind goes by the entry's name if its kind is not known.
func (e Entry) isKind(kind string) bool {
	return e.Kind == kind || e.Kind == "" && slices.Contains(strings.FieldsFunc(e.Name, unicode.IsPunct), kind)
}

func (e Entry) owns(account string) bool {
	return account != "" && slices.ContainsFunc(e.Accounts, func(a string) bool { return reconcile.SameAccount(a, account) })
}

// billedBy reports whether a company's invoices for an account number are about the entry's labels. A reseller or a connector
// may buy from any company. So may an entry of unknown kind, if a built-in format names the company.
func (e Entry) billedBy(company, account string, builtIn bool) bool {
	return e.owns(account) && (e.isKind(company) || e.Resells() || e.Kind == "http" || builtIn && e.Kind == "")
}

// Partners returns the named entry and all that share a billing account with it, directly or through others. Entries share
// one if an invoice that is filed under one of them can bill the labels of another. entries must include those of the filings.
func Partners(name string, entries []Entry, filings []Filing) []string {
	var accounts [][]string
	for _, f := range filings {
		holder := entries[slices.IndexFunc(entries, func(e Entry) bool { return e.Name == f.Entry })]
		company, members := cmp.Or(f.company(), holder.Kind, holder.Name), []string{holder.Name}
		for _, e := range entries {
			// A wallet's reports have no account number.
			if e.billedBy(company, f.Account, f.company() != "") || slices.Contains(resellers, company) && (e.isKind(company) || e.owns(f.Account)) {
				members = append(members, e.Name)
			}
		}
		accounts = append(accounts, members)
	}
	partners := []string{name}
	for known := 0; known < len(partners); {
		known = len(partners)
		for _, members := range accounts {
			if slices.ContainsFunc(members, func(m string) bool { return slices.Contains(partners, m) }) {
				partners = slices.Compact(slices.Sorted(slices.Values(slices.Concat(partners, members))))
			}
		}
	}
	return partners
}

// EntriesOf returns the entries that [Options.String] has recorded, or none if it cannot read them.
func EntriesOf(options string) []Entry {
	var o struct{ Entries []Entry }
	_, text, _ := strings.Cut(options, " ")
	if json.Unmarshal([]byte(text), &o) != nil {
		return nil
	}
	return o.Entries
}
