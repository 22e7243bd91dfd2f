package books

import (
	"maps"
	"slices"
	"sync"
	"testing"
)

// events counts what occurred in all seeds, so that the test cannot pass by doing nothing.
type events struct {
	mu     sync.Mutex
	counts map[string]int
}

// requiredEvents must each occur, and so must every fault in findingKinds.
var requiredEvents = []string{
	"ack", "dispute", "credit", "write-off", "reopen", "ack unbilled label", "write-off unbilled label",
	"decision survives clearing", "amount exceeds decision",
	"full payment", "partial payment", "overpayment", "reversal", "negative balance applied", "prepaid charge",
	"withdraw wrong file", "restore wrong file", "withdraw right file", "restore right file",
	"file for a closed month", "transaction with two dates",
	"full credit", "partial credit", "credit without tax", "excess credit",
	"tax held per shipment", "tax held per invoice", "void within grace", "claim", "accrual",
	"close", "adjustment", "void after month end", "payment after month end", "incremental night",
}

func (e *events) add(name string) { e.addIf(true, name) }

func (e *events) addIf(occurred bool, name string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.counts == nil {
		e.counts = map[string]int{}
	}
	if occurred {
		e.counts[name]++
	}
}

// addFrom records the situations that a night's checks examined.
func (e *events) addFrom(t *truth) {
	faults := map[*line]*fault{}
	for _, f := range t.faults {
		faults[f.line] = f
		e.add(f.reason)
		e.addIf(f.net == 0 && f.held() > 0, "credit without tax")
		e.addIf(f.tax > 0 && f.line.balance.account.tax == taxPerShipment, "tax held per shipment")
		e.addIf(f.tax > 0 && f.line.balance.account.tax == taxPerInvoice, "tax held per invoice")
	}
	for _, l := range t.lines {
		if charge := l.refunds; charge != nil && charge.invoice.counts(t.asOf) {
			e.addIf(faults[charge] == nil && l.net == -charge.net, "full credit")
			e.addIf(faults[charge] != nil && faults[charge].net > 0, "partial credit")
		}
		label := l.balance.label
		e.addIf(label != nil && label.voided.by(t.asOf) && len(l.balance.lines) == 1 && faults[l] == nil, "void within grace")
	}
	for _, o := range t.invoices {
		e.addIf(o.creditApplied > 0, "negative balance applied")
		e.addIf(o.invoice.account.prepaid && o.paid > 0, "prepaid charge")
	}
	e.addIf(len(t.accrued) > 0, "accrual")
}

func (e *events) requireAll(t *testing.T) {
	t.Helper()
	t.Log(e.counts)
	all := slices.AppendSeq(slices.Clone(requiredEvents), maps.Keys(findingKinds))
	// This runs in a cleanup function, where FailNow would suppress the output.
	if missing := slices.DeleteFunc(all, func(name string) bool { return e.counts[name] > 0 }); len(missing) > 0 {
		t.Errorf("events that never occurred: %q", missing)
	}
}
