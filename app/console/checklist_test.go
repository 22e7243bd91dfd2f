package console

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

func TestChecklistFollowsTheInstallation(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	page := v.sees("/", "Configure an account Done", "Start a worker To do", "can order To do", "waybill keys create",
		"Send the first order To do", `"shop": "example"`, `"carrier": "sim", "service": "ground"`, "Get the first label To do")
	require.NotContains(t, page.body, "/keys/new", "only an admin can follow that link")
	require.Contains(t, v.signIn(caller.Admin).get("/").body, "/keys/new")

	v.does("/accounts/sim", "action", "pause", "why", "Not yet")
	v.sees("/", "Configure an account To do")

	v.addWorker()
	key, err := v.Keys.Create(t.Context(), "shop", caller.Scopes{caller.LabelsWrite}, 0)
	require.NoError(t, err)
	v.sees("/", "Start a worker Done", "can order Done")
	require.NoError(t, v.Keys.Revoke(t.Context(), key.ID()))
	v.exec(`UPDATE processes SET seen_at = now() - interval '1 hour'`)
	v.sees("/", "Start a worker To do", "can order To do")

	v.doubtful("1", "")
	v.sees("/", "Send the first order Done", "No order has a label yet.")
	v.bought("2", "TRACK2")
	require.NotContains(t, v.sees("/").text(), "Buy your first label")
}

func TestHelpHasEveryTopic(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.AllScopes()...)
	help := v.sees("/help").body
	for section, topic := range helpTopics {
		require.Contains(t, v.sees("/"+section).body, `href="/console/help#`+topic+`"`)
		require.Contains(t, help, `id="`+topic+`"`)
	}
}
