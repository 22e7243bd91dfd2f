package carrierkind

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIsSandbox(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		kind, host, secret   string
		undeclared, declared bool
	}{
		{"ups", "wwwcie.ups.com", "", true, true},
		{"usps", "APIS-TEM.usps.com", "", true, true},
		{"fedex", "apis-sandbox.fedex.com", "", true, true},
		{"easyship", "api-sandbox.easyship.com", "", true, true},
		{"easyship", "public-api-sandbox.easyship.com", "", true, true},
		{"easypost", "api.easypost.com", "EZTK1", true, true},
		{"shipengine", "gateway.example", "TEST_1", true, true},

		{"ups", "127.0.0.1", "", false, true},
		{"usps", "carriersim", "", false, true},
		{"fedex", "gateway.example", "", false, true},
		{"easypost", "localhost", "any", false, true},

		{"ups", "onlinetools.ups.com", "", false, false},
		{"ups", "OnlineTools.UPS.com.", "", false, false},
		{"usps", "api.usps.com", "", false, false},
		{"fedex", "apis.fedex.com", "", false, false},
		{"easyship", "public-api.easyship.com", "prod_1", false, false},
		{"easyship", "gateway.example", "prod_1", false, false},
		{"easypost", "api.easypost.com", "EZAK1", false, false},
		{"easypost", "gateway.example", "EZAK1", false, false},
		{"shipengine", "api.shipstation.com", "live", false, false},
	} {
		require.Equal(t, tt.undeclared, IsSandbox(tt.kind, tt.host, tt.secret, false), "%+v", tt)
		require.Equal(t, tt.declared, IsSandbox(tt.kind, tt.host, tt.secret, true), "%+v", tt)
	}
}
