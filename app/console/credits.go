package console

import (
	"cmp"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/reconcile"
	"waybill/reconcile/books"
	"waybill/reconcile/store"
)

// creditRoutes are the pages for allocating credits and disputing approved charges. Each change evaluates the account.
func (c *Console) creditRoutes() []route {
	return []route{
		{get, "/credits", viewer, c.listCredits, false},
		{get, "/credits/{id}", viewer, c.showCredit, false},
		{post, "/credits/{id}", finance, correctableOn(c.showCredit, c.once(c.allocateCredit)), true},
		{post, "/credits/{id}/undo", finance, c.once(c.undoCredit), true},
		{post, "/findings/{id}", finance, correctableOn(c.showFinding, c.once(c.recordCredit)), true},
		{get, "/invoices/{id}/dispute", finance, c.showChargeDispute, false},
		{post, "/invoices/{id}/dispute", finance, correctableOn(c.showChargeDispute, c.once(c.disputeCharge)), true},
	}
}

// maxListedCredits limits the list of credits, and the findings on a credit's page.
const maxListedCredits = 200

func (c *Console) listCredits(r *request) error {
	credits, creditsErr := c.Books.Credits(r.Context(), store.CreditFilter{Carrier: r.field("carrier"), Unallocated: r.field("show") != "all"})
	billers, err := c.Books.View().Carriers(r.Context())
	if err := cmp.Or(creditsErr, err); err != nil {
		return err
	}
	slices.Reverse(credits)
	shown := min(len(credits), maxListedCredits)
	return c.render(r, "credits", "Credits", data{"Credits": credits[:shown], "More": len(credits) - shown, "Billers": billers})
}

// candidateRow is a finding on a credit's page, with the amount in its input.
type candidateRow struct {
	store.Candidate
	Amount string
}

// allocationRow is an allocation on a credit's page. F is empty for a rebate, and for a charge that was credited
// before it could become a finding.
type allocationRow struct {
	store.Allocation
	F reconcile.Finding
}

func (c *Console) allocationRows(r *request, creditID string) ([]allocationRow, error) {
	allocations, err := c.Books.View().Allocations(r.Context(), creditID)
	if err != nil {
		return nil, err
	}
	rows := make([]allocationRow, len(allocations))
	for i, a := range allocations {
		f, _, err := c.Books.View().Finding(r.Context(), a.FindingID)
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return nil, err
		}
		rows[i] = allocationRow{a, f}
	}
	return rows, nil
}

func (c *Console) showCredit(r *request) error {
	credit, err := c.Books.View().Credit(r.Context(), r.PathValue("id"))
	if err != nil {
		return err
	}
	allocations, allocationsErr := c.allocationRows(r, credit.ID)
	candidates, err := c.Books.View().Candidates(r.Context(), credit)
	if err := cmp.Or(allocationsErr, err); err != nil {
		return err
	}
	// A finding that the user came from, or searched for, is shown even in a long list.
	if wanted := r.field("finding"); wanted != "" {
		candidates = slices.DeleteFunc(candidates, func(f store.Candidate) bool {
			return !slices.ContainsFunc([]string{f.ID, f.TrackingNo, f.InvoiceNo}, func(s string) bool { return strings.EqualFold(s, wanted) })
		})
	}
	rows := make([]candidateRow, min(len(candidates), maxListedCredits))
	for i := range rows {
		rows[i] = candidateRow{candidates[i], r.field("amount:" + candidates[i].ID)}
		if cents := candidates[i].SuggestedCents; cents > 0 && r.Method == get {
			rows[i].Amount = carrier.Money{Cents: cents, Currency: credit.Currency}.Decimal()
		}
	}
	return c.render(r, "credit", "Credit of "+money(credit.Cents, credit.Currency), data{
		"C": credit, "Allocations": allocations, "Candidates": rows, "More": len(candidates) - len(rows),
		"Undoable": credit.Recorded || slices.ContainsFunc(allocations, func(a allocationRow) bool { return a.Actor != "" }),
	})
}

// positiveAmount returns 0 for an empty field.
func (r *request) positiveAmount(name, currency string) (int64, error) {
	if r.field(name) == "" {
		return 0, nil
	}
	cents, err := carrier.ParseCents(r.field(name), currency)
	if err != nil || cents <= 0 {
		example := carrier.Money{Cents: 123450, Currency: currency}.Decimal()
		return 0, invalid("Enter a positive amount in %s, such as %s, without a currency sign or thousands separators.", currency, example)
	}
	return cents, nil
}

// allocateCredit reads a form that has a field "amount:ID" for each finding, and "amount:" for a rebate.
func (c *Console) allocateCredit(r *request) (string, error) {
	credit, err := c.Books.View().Credit(r.Context(), r.PathValue("id"))
	if err != nil {
		return "", err
	}
	n := store.NewAllocation{CreditID: credit.ID, Actor: r.user.Actor, Why: r.field("why")}
	for _, name := range slices.Sorted(maps.Keys(r.Form)) {
		if id, ok := strings.CutPrefix(name, "amount:"); ok && r.field(name) != "" {
			cents, err := r.positiveAmount(name, credit.Currency)
			if err != nil {
				return "", err
			}
			n.Shares = append(n.Shares, store.Share{FindingID: id, Cents: cents})
		}
	}
	if len(n.Shares) == 0 {
		return "", invalid("Enter an amount for at least one finding, or as a rebate.")
	}
	out, err := c.Books.Allocate(r.Context(), n)
	switch {
	case !out.Changed:
		return "This allocation was already made, so nothing was changed. To allocate the same amount again, give another reason.", err
	case out.Credit.Unallocated() == 0:
		return "The credit is now fully allocated." + staleNotice(out.Stale), err
	}
	return "Allocated. " + money(out.Credit.Unallocated(), credit.Currency) + " of the credit is left." + staleNotice(out.Stale), err
}

func (c *Console) undoCredit(r *request) (string, error) {
	out, err := c.Books.UndoCredit(r.Context(), r.PathValue("id"), r.signature())
	switch {
	case !out.Changed:
		return "Nobody has allocated this credit, so nothing was changed.", err
	case out.Credit.Recorded:
		return "Deleted the recorded credit." + staleNotice(out.Stale), err
	}
	return "Undid the allocations." + staleNotice(out.Stale), err
}

func (c *Console) recordCredit(r *request) (string, error) {
	f, _, err := c.Books.View().Finding(r.Context(), r.PathValue("id"))
	if err != nil {
		return "", err
	}
	n := store.NewCredit{FindingID: f.ID, Reference: r.field("reference"), Actor: r.user.Actor, Why: "credited by the carrier"}
	if n.Cents, err = r.positiveAmount("amount", f.Billed.Currency); err != nil {
		return "", err
	}
	if n.Date, err = r.date("date"); err != nil {
		return "", err
	}
	n.Date = cmp.Or(n.Date, r.today())
	out, err := c.Books.RecordCredit(r.Context(), n)
	if !out.Changed {
		return "This credit was already recorded, so it was not added again.", err
	}
	return "Recorded a credit of " + money(out.Credit.Cents, out.Credit.Currency) + "." + staleNotice(out.Stale), err
}

// creditsFor returns the unallocated credits that could settle a finding.
func (c *Console) creditsFor(r *request, f reconcile.Finding) ([]store.AccountCredit, error) {
	if f.Outstanding() == 0 || f.State == reconcile.Cleared {
		return nil, nil
	}
	credits, err := c.Books.Credits(r.Context(), store.CreditFilter{Carrier: f.Carrier, Unallocated: true})
	credits = slices.DeleteFunc(credits, func(credit store.AccountCredit) bool { return !credit.IsFor(f) || credit.Date < f.InvoiceDate })
	return credits[:min(len(credits), 10)], err
}

func staleNotice(stale error) string {
	if stale == nil {
		return ""
	}
	return " The amounts could not be updated yet. The next reconciliation run updates them."
}

func (c *Console) showChargeDispute(r *request) error {
	i, err := c.invoice(r)
	if err != nil {
		return err
	}
	lines, err := c.Books.View().FindLines(r.Context(), i, r.field("line"), r.field("tracking"))
	if err != nil || len(lines) == 0 || r.field("line")+r.field("tracking") == "" {
		return cmp.Or(err, fail(http.StatusNotFound, "This invoice has no such charge."))
	}
	claim, err := c.Books.View().Claim(r.Context(), reconcile.LineKey{InvoiceKey: i.InvoiceKey, LineNo: lines[0].LineNo, TrackingNo: lines[0].TrackingNo})
	if err != nil {
		return err
	}
	decimal := func(cents int64) string { return carrier.Money{Cents: cents, Currency: i.Currency}.Decimal() }
	return c.render(r, "charge", "Dispute a charge", data{
		"I": i, "L": lines[0], "Claim": claim, "Billed": decimal(lines[0].Cents), "Replaces": decimal(claim.Cents),
	})
}

func (c *Console) disputeCharge(r *request) (string, error) {
	i, err := c.invoice(r)
	if err != nil {
		return "", err
	}
	d := books.ChargeDispute{InvoiceID: i.ID(), LineNo: r.field("line"), TrackingNo: r.field("tracking"), Signature: r.signature()}
	cents, centsErr := r.positiveAmount("amount", i.Currency)
	billed, billedErr := r.positiveAmount("billed", i.Currency) // An empty amount means the whole charge, as the page showed it.
	d.Replaces, err = r.positiveAmount("replaces", i.Currency)
	if err := cmp.Or(centsErr, billedErr, err); err != nil {
		return "", err
	}
	d.Cents = cmp.Or(cents, billed)
	f, _, err := c.Books.DisputeCharge(r.Context(), d)
	r.Form.Set("next", root+"/findings/"+f.ID)
	return "The charge is disputed, and " + money(f.Held(), i.Currency) + " is withheld.", err
}
