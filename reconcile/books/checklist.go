package books

import (
	"context"
	"fmt"
	"strings"
	"time"

	"waybill/reconcile"
	"waybill/reconcile/books/ledger"
	"waybill/reconcile/store"
)

// Warning is an item of the checklist: something that may make a month's figures wrong. It does not prevent
// the close. Warnings are stored with the close, and returned by the API.
type Warning struct {
	// Code names the check, and never changes.
	Code string `json:"code"`
	// Problem says what was found, and Advice says what to do about it. Both are whole sentences.
	Problem string `json:"problem"`
	Advice  string `json:"advice"`
}

// checks are the items of the checklist, in the order in which they are shown. Each returns nothing if all is well.
var checks = []func(*closing, context.Context) ([]Warning, error){
	(*closing).checkFirstMonth,
	(*closing).checkRuns,
	(*closing).checkUnevaluatedFiles,
	(*closing).checkUnreadFiles,
	(*closing).checkMissingInvoices,
	(*closing).checkUnpricedLabels,
	(*closing).checkOpenFindings,
	(*closing).checkCredits,
	(*closing).checkRulesFiles,
	(*closing).checkLedgerCodes,
}

// closing is what the checks know about the month that is being closed.
type closing struct {
	db    store.DB
	month Month
	now   time.Time
	// first is true if no month is closed.
	first    bool
	carriers []*closingCarrier
	details  []Entry
	codes    map[string]ledger.Codes
}

// closingCarrier has what the evaluation of one carrier found at the end of the month.
type closingCarrier struct {
	name string
	zone *time.Location
	// missing counts the overdue invoices by account number.
	missing  map[string]int
	unpriced int
}

// observe counts a finding as of the month's last day.
func (c *closingCarrier) observe(f reconcile.Finding) {
	unbilled := f.Kind == reconcile.NeverBilled || f.Kind == reconcile.Pending && f.Why != reconcile.AwaitingUse
	switch {
	case f.Kind == reconcile.InvoiceExpectedMissing && !f.State.Decided():
		if c.missing == nil {
			c.missing = make(map[string]int)
		}
		c.missing[f.Account]++
	case unbilled && f.Expected.Currency == "" && f.DisputeStatus() != reconcile.WrittenOff:
		c.unpriced += int(f.Count())
	}
}

func (c *closing) checklist(ctx context.Context) (warnings []Warning, err error) {
	for _, check := range checks {
		found, err := check(c, ctx)
		if err != nil {
			return nil, fmt.Errorf("preparing the checklist of %s: %w", c.month, err)
		}
		warnings = append(warnings, found...)
	}
	return warnings, nil
}

// counted returns a number with the words that agree with it, such as "1 file was" or "2 files were".
func counted(n int, one, several string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprint(n, " ", several)
}

// listed joins the first few names.
func listed(names []string) string {
	const most = 5
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}
