package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestANightMustReportExactlyThePlantedFindings(t *testing.T) {
	t.Parallel()
	lines, want := plantErrors([]string{"a", "b", "c", "d", "e", "f", "g"})
	require.Len(t, lines, 7+2*plantsPerKind)
	require.Len(t, want, 3*plantsPerKind)
	require.Empty(t, difference(want, want))
	require.Equal(t, want[:1], difference(want[1:], want), "missing")
	require.Equal(t, want[:1], difference(append([]finding{want[0]}, want...), want), "reported twice")
	require.Equal(t, []finding{{"over_billed", "g"}}, difference(append([]finding{{"over_billed", "g"}}, want...), want), "not planted")
}
