package report_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile"
	"waybill/reconcile/books/moot"
	"waybill/reconcile/report"
	"waybill/test/testdb"
)

func TestAProvedErrorIsTheSameInSQL(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	seen := map[bool]int{}
	for _, kind := range report.Kinds() {
		for _, provisional := range []bool{false, true} {
			f := reconcile.Finding{Kind: reconcile.Kind(kind), Provisional: provisional}
			proved := testdb.Value[bool](t, db, `
				SELECT `+moot.Proved+` FROM (VALUES ($1::text, $2::text, $3::boolean)) AS f (review_group, kind, provisional)`,
				f.ReviewGroup(), kind, provisional)
			require.Equal(t, report.IsProved(f), proved, "%s, provisional %t", kind, provisional)
			seen[proved]++
		}
	}
	require.Len(t, seen, 2)
}
