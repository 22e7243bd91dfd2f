package command_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
)

func TestTableAlignsColumns(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	table := command.NewTable(&out, "NAME", "SESSIONS", "STATE")
	table.Row("packing", 12, "-")
	require.NoError(t, table.Flush())
	require.Equal(t, "NAME     SESSIONS  STATE\npacking  12        -\n", out.String())
}
