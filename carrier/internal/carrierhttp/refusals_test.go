package carrierhttp

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestRefusalsClassify(t *testing.T) {
	t.Parallel()
	r := Refusals{400: {AnyCode: carrier.Rejected}, 401: {AnyBody: carrier.NotBought}, 503: {"busy": carrier.NotBought}}
	for _, tt := range []struct {
		status int
		code   string
		want   carrier.Outcome
	}{
		{400, "invalid", carrier.Rejected},
		{400, "", carrier.Unknown},
		{401, "", carrier.NotBought},
		{401, "expired", carrier.NotBought},
		{503, "busy", carrier.NotBought},
		{503, "*", carrier.Unknown},
		{503, "", carrier.Unknown},
		{500, "busy", carrier.Unknown},
	} {
		require.Equal(t, tt.want, r.Classify(tt.status, tt.code), "%d %q", tt.status, tt.code)
	}
}
