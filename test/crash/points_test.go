//go:build faultinject

package crash

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/faultpoints"
)

func pointsInCode(t *testing.T) []string {
	t.Helper()
	found, err := faultpoints.InCode("../..")
	require.NoError(t, err)
	require.NotEmpty(t, found)
	return found
}
