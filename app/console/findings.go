package console

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"waybill/order/records"
	"waybill/reconcile"
	"waybill/reconcile/books"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

func findingFilter(query url.Values) store.FindingFilter {
	field := func(name string) string { return strings.TrimSpace(query.Get(name)) }
	return store.FindingFilter{
		Carrier: field("carrier"), Account: field("account"), InvoiceNo: field("invoice"), Currency: field("currency"),
		TrackingNo: field("tracking"), Kind: field("kind"), Group: field("group"), Cause: field("cause"),
		State: field("state"), Sort: cmp.Or(field("sort"), "amount"), Paging: store.Paging{Cursor: field("cursor")},
	}
}

func (c *Console) listFindings(r *request) error {
	page, pageErr := c.Books.Findings(r.Context(), findingFilter(r.Form))
	billers, billersErr := c.Books.View().Carriers(r.Context())
	groups, err := c.review(r, r.Form)
	if err := cmp.Or(pageErr, billersErr, err); err != nil {
		return err
	}
	var kinds []option
	for _, kind := range report.TrackedKinds() {
		kinds = append(kinds, option{kind, report.Title(reconcile.Kind(kind)), kind == r.field("kind")})
	}
	slices.SortFunc(kinds, func(a, b option) int { return cmp.Compare(a.Label, b.Label) })
	return c.render(r, "findings", "Findings", data{
		"Page": page, "Billers": billers, "R": groups, "Kinds": kinds, "WriteOff": slices.ContainsFunc(page.Items, offersWriteOff),
		"Narrowed": map[string]string{
			"group": report.GroupTitle(reconcile.ReviewGroup(r.field("group"))), "cause": report.CauseTitle(reconcile.Cause(r.field("cause"))),
			"account": r.field("account"), "currency": r.field("currency"),
		},
	})
}

func (c *Console) showFinding(r *request) error {
	finding, _, err := c.Books.View().Finding(r.Context(), r.PathValue("id"))
	if err != nil {
		return err
	}
	history, historyErr := c.Records.FindingHistory(r.Context(), finding.ID)
	allocations, allocationsErr := c.Books.View().Allocations(r.Context(), finding.ID)
	parcels, parcelsErr := c.Books.LargestParcels(r.Context(), finding)
	credits, err := c.creditsFor(r, finding)
	if err := cmp.Or(historyErr, allocationsErr, parcelsErr, err); err != nil {
		return err
	}
	return c.render(r, "finding", report.Title(finding.Kind), data{
		"Allocations": allocations, "Credits": credits, "Creditable": finding.Outstanding() > 0 && finding.State != reconcile.Cleared,
		"F": finding, "History": describeHistory(history), "WriteOff": offersWriteOff(finding), "Parcels": parcels,
	})
}

// offersWriteOff reports whether a write-off would change the finding.
func offersWriteOff(f reconcile.Finding) bool {
	return f.CanWriteOff() && f.State != reconcile.Cleared && f.DisputeStatus() != reconcile.WrittenOff
}

// historyEntry is a change of a finding, as its page shows it.
type historyEntry struct {
	store.Change
	Title string
}

func describeHistory(changes []records.FindingChange) []historyEntry {
	entries := make([]historyEntry, len(changes))
	for i, change := range changes {
		e := historyEntry{change.Change, words(change.State)}
		if change.WrittenOff {
			e.Title = "Written off"
		} else if e.Actor == evaluate.Actor {
			e.Actor, e.Why = "Automatic, by reconciliation", capitalize(e.Why)+"."
		}
		entries[i] = e
	}
	return entries
}

// findingItem identifies a finding in a form, with the state and the amounts that the page shows.
func findingItem(f reconcile.Finding) string { return f.ID + ":" + string(f.State) + ":" + f.Digest() }

// decideFindings reads a form whose items are from [findingItem].
func (c *Console) decideFindings(r *request) (string, error) {
	decision := store.Decision{Action: store.Action(r.field("action")), Actor: r.user.Actor, Why: r.field("why")}
	seen := store.Seen{States: make(map[string]reconcile.State), Digests: make(map[string]string)}
	for _, item := range r.Form["item"] {
		id, shown, _ := strings.Cut(item, ":")
		state, digest, hasDigest := strings.Cut(shown, ":")
		if decision.IDs, seen.States[id] = append(decision.IDs, id), reconcile.State(state); hasDigest {
			seen.Digests[id] = digest
		}
	}
	out, err := c.Books.Decide(r.Context(), books.Decision{Decision: decision, Seen: seen})
	return strings.Join(append([]string{"Updated " + count(out.Changed, "finding") + "."}, out.Notes...), " ") + staleNotice(out.Stale), err
}
