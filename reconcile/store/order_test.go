package store_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/reconcile"
	"waybill/reconcile/store"
)

func TestInvoicesOfOneDateAreNewestFirstAcrossPages(t *testing.T) {
	t.Parallel()
	r := newReviewer(t)
	r.exec(`SET session_replication_role = replica`) // The totals need no files.
	rapid.Check(t, func(rt *rapid.T) {
		boundary := rapid.SampledFrom([]int{10, 100, 1000, 1_000_000}).Draw(rt, "boundary")
		first, last := boundary-rapid.IntRange(0, 4).Draw(rt, "below"), boundary+rapid.IntRange(0, 4).Draw(rt, "above")
		r.exec(`DELETE FROM invoice_totals`)
		r.exec(`
			INSERT INTO invoice_totals (invoice_id, carrier, account, invoice_no, currency, invoice_date, lines, cents, transfer_cents, foots)
			SELECT n, 'ups', 'A', n, 'USD', '2026-03-09', 1, 100, 0, true FROM generate_series($1::integer, $2) AS n`, first, last)
		var want, got []string
		for n := last; n >= first; n-- {
			want = append(want, fmt.Sprint(n))
		}
		paging := store.Paging{Limit: rapid.IntRange(1, 10).Draw(rt, "limit")}
		for range want {
			page, _, err := r.Invoices(t.Context(), store.InvoiceFilter{Paging: paging})
			require.NoError(rt, err)
			for _, i := range page.Items {
				got = append(got, i.InvoiceNo)
			}
			if paging.Cursor = page.Next; page.Next == "" {
				break
			}
		}
		require.Equal(rt, want, got)
	})
}

func TestRecordedCreditsOfOneDateAreOldestFirst(t *testing.T) {
	t.Parallel()
	r := newReviewer(t)
	r.add(1, reconcile.OverBilled, "", 1000, "USD")
	r.exec(`
		INSERT INTO allocations (allocation_id, carrier, source_id, target_id, key, cents, tax_cents, credited_on, reference, fixed_by, actor, why)
		OVERRIDING SYSTEM VALUE
		SELECT n, 'ups', '', finding_id, '', 1, 0, '2026-03-09', n, '', 'ann', 'agreed' FROM findings, unnest(ARRAY[100, 9, 99, 10]) AS n`)
	credits, err := r.Credits(t.Context(), store.CreditFilter{})
	require.NoError(t, err)
	var ids []string
	for _, c := range credits {
		ids = append(ids, c.ID)
	}
	require.Equal(t, []string{"C-9", "C-10", "C-99", "C-100"}, ids)
}
