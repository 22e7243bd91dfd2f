package api

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEraseCommand(t *testing.T) {
	t.Parallel()
	b := setup(t)
	run := func(want int, args ...string) string {
		t.Helper()
		status, _, stderr := execute(t.Context(), b.env, append(args, "--actor=jane", "--why=ticket 7")...)
		require.Equal(t, want, status, stderr)
		return stderr
	}
	id := b.inDoubt(t, 1)
	run(1, "erase", "1")
	run(0, "settle", id, "--verdict=not_bought_give_up", "--attempts=1")
	require.Contains(t, run(1, "erase", "1", "--shop=eu"), "not found")
	erased := run(0, "erase", "1")
	require.Contains(t, erased, "erased: 1")
	require.Contains(t, erased, "Void a label only if nobody will ship with it.")
}
