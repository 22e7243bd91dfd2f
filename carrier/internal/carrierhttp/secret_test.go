package carrierhttp

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

func TestARotatedKeyNeitherEntersNorLeavesTheSandbox(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ first, inFile, want string }{
		{"EZTK1", "EZTK2", "EZTK2"},
		{"EZAK1", "EZAK2", "EZAK2"},
		{"EZTK1", "EZAK2", "EZTK1"},
		{"EZAK1", "EZTK2", "EZAK1"},
	} {
		c := newTestClient(t, Config{BaseURL: "http://127.0.0.1:1", Kind: "easypost", Secret: tt.first, SecretFile: testfile.Temp(t, "key", tt.inFile)})
		c.rereadSecret()
		require.Equal(t, tt.want, c.Secret())
	}
}
