package reconcile

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
)

// Earlier releases dropped such references. An invoice that is sent again must not look changed.
func TestDigestIgnoresTheReferenceOfATextID(t *testing.T) {
	t.Parallel()
	require.Equal(t, digest(invoice.Line{}), digest(invoice.Line{Reference: "WBX5KR0NMQ0Q0MDIKKVEO19D5DSC"}))
	require.NotEqual(t, digest(invoice.Line{}), digest(invoice.Line{Reference: "WB00000000E1JM400000G0000004"}))
}
