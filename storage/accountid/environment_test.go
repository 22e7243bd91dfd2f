package accountid

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/carrierkind"
	"waybill/outbox/shippable"
	"waybill/test/testdb"
)

func TestIsTestBesideIsTheSameInSQL(t *testing.T) {
	t.Parallel()
	kinds := map[carrierkind.Environment]string{
		carrierkind.InSandbox: "ups", carrierkind.InSimulator: carrierkind.Simulator, carrierkind.InProduction: "ups", carrierkind.OnThisMachine: "ups",
	}
	db := testdb.New(t)
	for own := range kinds {
		for other := range kinds {
			testdb.Exec(t, db, `DELETE FROM account_names`)
			_, err := Register(t.Context(), db, []Account{
				{Name: "own", Kind: kinds[own], Environment: own}, {Name: "other", Kind: kinds[other], Environment: other},
			}, "test")
			require.NoError(t, err)
			got := testdb.Value[bool](t, db, `SELECT `+shippable.IsTestAmongReal("l")+` FROM (VALUES ('own', $1::boolean)) AS l (carrier, test_mode)`,
				own == carrierkind.InSandbox)
			require.Equal(t, own.IsTestBeside(other), got, "%s beside %s", own, other)
		}
	}
}
