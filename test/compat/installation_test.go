//go:build compat

package compat

import (
	"testing"

	"waybill/test/stack"
	"waybill/test/testdb"
)

// installation is a stack that is upgraded as the manual prescribes for its release.
type installation struct{ *stack.Stack }

func newInstallation(t *testing.T, tree, carriersFile string, env ...string) *installation {
	t.Helper()
	return &installation{stack.New(t, testdb.Empty(t), tree, carriersFile, env...)}
}

// newUpgraded returns an installation of this build on a release's database. Its references are those of the release.
func newUpgraded(t *testing.T, released, carriersFile string) *installation {
	t.Helper()
	s := newInstallation(t, released, carriersFile)
	s.migrate()
	return s
}

// migrate migrates the database with this build, and uses its programs from then on. The previous release's services keep running,
// but its worker gets no new lease. Those of an older release are stopped first, and the migration waits for their leases to end.
func (s *installation) migrate() {
	s.T.Helper()
	if s.Tree != stack.Current && !isPrevious(s.T, s.Tree) {
		s.Stop()
		s.AwaitTrue(`NOT EXISTS (SELECT FROM idempotency_keys WHERE locked_until > now())`)
	}
	s.SwitchTo(stack.Current)
}

// upgrade migrates the database and replaces all services with this build's.
func (s *installation) upgrade() {
	s.T.Helper()
	s.migrate()
	s.Restart(stack.Current)
}
