package settlement

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestConfirmationIsStoredWithALongReason(t *testing.T) {
	t.Parallel()
	require.Equal(t, strings.Repeat("é", 139)+" (warnings confirmed)", carrier.Sanitise(confirmed(strings.Repeat("é", 150))))
}
