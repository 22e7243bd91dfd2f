package carrierhttp

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBase64IgnoresWhiteSpace(t *testing.T) {
	t.Parallel()
	for _, text := range []string{`JVBERi0xLjQ=`, `JVB ERi0xLjQ=`, ` JVBERi0xLjQ = `, `JVBE\r\n\tRi0x\u00a0LjQ=`} {
		require.Equal(t, Base64("%PDF-1.4"), decoded(t, text), text)
	}
	for _, text := range []string{`JVBE Ri0x*LjQ=`, `JVBE Ri0xLj=`, ` `} {
		require.Empty(t, decoded(t, text), text)
	}
}
