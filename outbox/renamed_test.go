package outbox

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/storage/accountid"
)

// rename registers the account whose id is "sim" under a name.
func (b *testBundle) rename(name string) {
	b.t.Helper()
	_, err := accountid.Register(b.t.Context(), b.db, []accountid.Account{{Name: name, ID: "sim"}}, "test")
	require.NoError(b.t, err)
}

func TestRenameChangesNoSavedResponse(t *testing.T) {
	t.Parallel()
	v, _ := setupVoiding(t)
	v.rename("second")
	s, label := v.bought()
	require.Equal(t, "second", label.Carrier)
	saved := string(v.accept(s).Body)
	require.Contains(t, saved, `"carrier":"second"`)

	v.rename("third")
	v.exec(`DELETE FROM idempotency_keys`)
	require.Equal(t, saved, string(v.accept(s).Body))
	require.Contains(t, string(v.accept(v.order).Body), `"carrier":"sim"`)
	require.Equal(t, "third", v.intent(label.IntentID).Carrier)
	v.ask(label.ID)
	require.Equal(t, 1, v.count(`SELECT count(*) FROM river_job WHERE queue = 'labels-sim' AND args ->> 'carrier' = 'sim'`))
}

func TestSettlementMayUseAnyNameOfTheAccount(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"sim", "second", "third"} {
		b := setup(t, blind)
		_, id := b.accepted()
		b.carrier.will(reply{charge: true, answer: unknown})
		require.NoError(t, b.work(id))
		b.rename("second")
		b.rename("third")
		s := charged(id, "SIM-1")
		s.Carrier = name
		require.NoError(t, settleWithoutKey(t.Context(), b.box, s))
		require.Equal(t, 1, b.count(`SELECT count(*) FROM labels WHERE (carrier, carrier_name) = ('sim', 'third')`))
	}
}
