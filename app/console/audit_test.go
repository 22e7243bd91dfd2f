package console

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

func TestEachChangeIsListedOnce(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.AllScopes()...)
	_, label := v.bought("1", "TRACK1")
	open, older := v.doubtful("2", ""), v.doubtful("3", "")
	endpoint, _, _ := v.delivery()
	v.exec(`UPDATE webhook_deliveries SET state = 'given_up'`)
	v.post("/labels/"+label+"/void", "seen", "1", "why", "Wrong box").requireStatus(t, http.StatusSeeOther)
	for range 2 {
		v.post("/orders/"+open+"/cancel", "why", "Duplicate").requireStatus(t, http.StatusSeeOther)
		v.post(v.upload("A1", "")).requireStatus(t, http.StatusSeeOther)
		v.post(endpoint+"/undelivered").requireStatus(t, http.StatusSeeOther)
	}
	// Earlier releases record a cancellation only in the timeline.
	v.exec(`INSERT INTO carrier_calls (intent_id, kind, outcome, reason, actor) VALUES ($1, 'settle', 'cancel_requested', 'withdrawn', $2)`,
		older, "staff/key:"+v.keyID)

	log, err := v.Records.Decisions(t.Context(), "staff/key:"+v.keyID, "")
	require.NoError(t, err)
	var actions []string
	for _, d := range log.Items {
		actions = append(actions, d.Action+" "+d.Order)
	}
	require.Equal(t, []string{"intent.cancel_requested 3", "webhook.redeliver ", "invoice.import ", "intent.cancel 2", "intent.void 1"}, actions)
	require.Equal(t, "Wrong box", log.Items[4].Reason)
}

func TestEndedSessionIsSignedOut(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.get("/runs").requireStatus(t, http.StatusOK)
	ended, err := v.Sessions.EndAll(t.Context(), "staff")
	require.NoError(t, err)
	require.EqualValues(t, 1, ended)
	for range v.replicas {
		v.get("/runs").requireStatus(t, http.StatusSeeOther)
	}
	require.Contains(t, v.signIn(caller.Operator).get("/audit").body, "Ended sessions")
}
