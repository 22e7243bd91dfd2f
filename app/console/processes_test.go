package console

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

func TestOverviewShowsConfigurationProblems(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.doubtful("1", "")
	v.exec(`
		INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store, webhook_networks, release) VALUES
			(gen_random_uuid(), 'api', 'v2', 'one', '{"sim": {"name": "sim", "settings": "x"}}', '', '', NULL, '0.9.0'),
			(gen_random_uuid(), 'worker', 'v2', 'two', '{}', '', 'http://127.0.0.1/bucket', '{}', '0.9.0');
		INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store) VALUES (gen_random_uuid(), 'worker', '', 'old', '{"old": {}}', '', '');
		INSERT INTO unserved_accounts (carrier, removed) VALUES ('sim', true)`)
	page := v.get("/").body
	for _, want := range []string{
		"No running worker has the account sim.</strong> It has 1 order in doubt.",
		"about the account sim:</strong> not configured (worker on two); settings x (api on one).",
		"about the document store:", "about the version:", "An earlier release<small>",
	} {
		require.Contains(t, page, want)
	}
}
