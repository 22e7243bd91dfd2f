package reconcile

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
)

// Without this setting, the tests of the books would silently run every night in one range.
func TestCommandsReceiveTheSizeOfARange(t *testing.T) {
	t.Parallel()
	c := commands{program: Program{RangeRows: 7}}
	for args, flags := range map[string]*databaseFlags{
		"nightly": &c.Nightly.Database, "close 2026-03": &c.Close.Database, "disputes show": &c.Disputes.Database,
	} {
		// The command stops after parsing, because it has no settings.
		process := &command.Process{Ctx: t.Context(), Getenv: func(string) string { return "" }, Stdout: io.Discard, Stderr: io.Discard}
		command.Run(process, "reconcile", "", &c, strings.Fields(args))
		require.EqualValues(t, 7, flags.rangeRows, args)
	}
}
