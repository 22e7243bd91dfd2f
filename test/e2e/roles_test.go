package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/migrations"
	"waybill/simulator"
	"waybill/test/testdb"
)

func TestRetentionUnderTheWorkerRole(t *testing.T) {
	t.Parallel()
	s := newStack(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{})
	s.startAPI()
	s.startWorker()
	require.NoError(t, s.submitAll(1, 2))
	s.awaitCount(1, `SELECT count(*) FROM label_documents`)
	s.exec(`UPDATE label_intents SET created_at = now() - interval '3 days', finished_at = now() - interval '2 days'`)
	s.env = append(s.env, "WAYBILL_KEEP_DOCUMENTS_DAYS=1", "WAYBILL_KEEP_PERSONAL_DATA_DAYS=1")
	s.startWorker()
	s.awaitCount(1, `SELECT count(erased_at) FROM label_intents`)
	require.Zero(t, s.count(`SELECT count(*) FROM label_documents`))
}

// restrict makes the API and the worker run under least-privilege roles.
func (s *stack) restrict() {
	s.t.Helper()
	roles := migrations.Roles{API: testdb.Role(s.t, s.db), Worker: testdb.Role(s.t, s.db)}
	require.NoError(s.t, migrations.Grant(s.t.Context(), s.db, roles))
	s.roles = map[string]string{"api": roles.API, "worker": roles.Worker}
}

// envOf returns a program's environment, with its database role if it has one.
func (s *stack) envOf(program string) []string {
	env := slices.Clone(s.env)
	for i, setting := range env {
		if role := s.roles[program]; role != "" && strings.HasPrefix(setting, "DATABASE_URL=") {
			env[i] = testdb.As(setting, role)
		}
	}
	return env
}
