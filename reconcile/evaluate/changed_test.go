package evaluate

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// auditOn runs the audit of a history that has one invoice for each day so far.
func auditOn(today invoice.Date, linesPerDay int64, previous checkpoint) (marked []int64, all bool, next checkpoint) {
	e := &evaluation{previous: &previous, next: previous, now: today.Start(time.UTC), bills: make(map[reconcile.InvoiceKey]*bill)}
	e.AsOf = today
	for day := invoice.Date(1); day <= today; day++ {
		i := &reconcile.Invoice{Date: day, Lines: reconcile.Sum{Count: linesPerDay}}
		e.bills[reconcile.InvoiceKey{InvoiceNo: fmt.Sprint(day)}] = &bill{id: int64(day), Version: &reconcile.Version{Invoice: i}}
	}
	all = e.audit()
	for _, b := range e.bills {
		if b.changed {
			marked = append(marked, b.id)
		}
	}
	return marked, all, e.next
}

func TestAuditIsBoundedAndReachesEveryInvoice(t *testing.T) {
	t.Parallel()
	var c checkpoint
	audits := make(map[int64]int)
	for today := invoice.Date(360); today < 3*360; today += auditDays {
		marked, all, next := auditOn(today, 100_000, c)
		require.False(t, all)
		require.Len(t, marked, 2*auditDays)
		for _, id := range marked {
			audits[id]++
		}
		marked, _, c = auditOn(today+auditDays-1, 100_000, next)
		require.Empty(t, marked, "the next audit is not due")
	}
	for id := range int64(360) {
		require.Equal(t, 2, audits[id+1])
	}
}

func TestAuditOfASmallHistoryIsFull(t *testing.T) {
	t.Parallel()
	_, all, _ := auditOn(360, 500, checkpoint{Audited: 100})
	require.True(t, all)
}

func TestClosingAnEarlyMonthLateIsAFullEvaluation(t *testing.T) {
	t.Parallel()
	for month, full := range map[int64]bool{2: true, 11: false} {
		e := &evaluation{previous: &checkpoint{Copies: map[int64]string{}}, next: checkpoint{Copies: map[int64]string{}}}
		e.mode = incrementalBooks
		for id := range int64(12) {
			c := &reconcile.Copy{ID: id}
			c.Lines.Count, e.previous.Copies[id] = smallHistory, "counts"
			if e.copies = append(e.copies, c); id < month {
				e.next.Copies[id] = "counts"
			}
		}
		require.NoError(t, e.selectBills(t.Context()))
		require.Equal(t, full, e.previous == nil)
	}
}
