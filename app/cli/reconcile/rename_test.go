package reconcile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/storage/accountid"
)

func TestRenamedAccountIsReconciledUnderItsID(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.file("a.csv", priced("8.40"))
	_, err := accountid.Register(t.Context(), b.pool, []accountid.Account{{Name: "main", ID: "sim"}}, "test")
	require.NoError(t, err)

	got := b.nightly(b.nightlyConfig("  carrier: main"), 20)
	require.Equal(t, exitClean, got.status, got)
	require.Len(t, b.summary(20).Carriers, 1)
	require.Equal(t, "8.40", b.table("2015-03-20/sim/invoices.csv")[0]["matched"])

	b.file("a.csv", strings.ReplaceAll(priced("8.40"), "sim,", "main,")) // A file may use the new name too.
	got = b.run("--carrier=main")
	require.Equal(t, exitClean, got.status, got)
	require.Equal(t, "8.40", b.table("invoices.csv")[0]["matched"])
}

func TestFindingsAreListedUnderEitherName(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.bill("I1", "2015-03-09", "freight Z9 4.00")
	b.run()
	_, err := accountid.Register(t.Context(), b.pool, []accountid.Account{{Name: "main", ID: "sim"}}, "test")
	require.NoError(t, err)
	for _, name := range []string{"sim", "main"} {
		require.Contains(t, b.must("findings", "list", "--carrier", name), "billed_no_label")
	}
}
