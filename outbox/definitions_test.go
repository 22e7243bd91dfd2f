package outbox

import (
	"strings"
	"testing"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/outbox/query"
	"waybill/outbox/shippable"
	"waybill/outbox/void"
	"waybill/test/testdb"
)

var voidStates = []string{void.None, void.Requested, void.Voided, void.Refused, void.InDoubt}

const setVoidState = `UPDATE labels SET void_state = $1, voided_at = CASE WHEN $1 = 'voided' THEN now() END, void_requested_at = now()`

func TestALiveLabelIsTheSameInSQL(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.bought()
	for _, state := range voidStates {
		for _, discarded := range []bool{false, true} {
			b.exec(setVoidState+`, discarded = CASE WHEN $2 THEN 'over_price' END`, state, discarded)
			status := shippable.Status(state, discarded)
			holds := func(condition string) bool { return b.count(`SELECT count(*) FROM labels AS l WHERE `+condition) == 1 }
			for name, condition := range shippable.StatusConditions {
				require.Equal(t, name == "" || name == status, holds(condition), "%s, discarded %t, as %q", state, discarded, name)
			}
			for _, live := range []string{
				`cardinality(` + shippable.ObstaclesOf("l") + `) = 0`,
				`EXISTS (SELECT FROM other_versions(l.intent_id, l.order_id, l.order_text, l.shop, l.parcel_no, 1, 2) WHERE state = 'live')`,
			} {
				require.Equal(t, status == shippable.Active, holds(live), "%s, discarded %t: %s", state, discarded, live)
			}
		}
	}
}

func TestTheTriggerRecordsStopsByTheCurrentRule(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	stored := testdb.Value[string](t, b.db, `SELECT prosrc FROM pg_proc WHERE proname = 'must_stay'`)
	require.Equal(t, strings.Fields("BEGIN RETURN "+shippable.MustStay("l")+"; END"), strings.Fields(stored),
		"add a migration that replaces the body of the function must_stay with:\n%s", shippable.MustStay("l"))
}

func TestARequestableVoidIsTheSameInSQL(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	_, label := b.bought()
	for _, state := range voidStates {
		for _, code := range []string{"", "not_offered", "already_shipped"} {
			b.exec(setVoidState+`, void_code = $2`, state, code)
			want := query.Label{VoidState: state, VoidCode: code}
			void.Request(&want, false)
			require.NoError(t, pgx.BeginFunc(t.Context(), b.db, func(tx pgx.Tx) error {
				return void.RequestUnheld(t.Context(), tx, b.box.river, []uuid.UUID{label.ID}, "")
			}))
			require.Equal(t, want.VoidState, b.label(label.CallerID, label.ID).VoidState, "%s %s", state, code)
		}
	}
}
