package conformance

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

func TestSandboxResponsesAreAcceptedOnlyFromASandbox(t *testing.T) {
	t.Parallel()
	for kind, tt := range map[string]struct {
		shipment carrier.Shipment
		code     string
	}{
		"fedex": {plain("fedex"), "wrong_service"},
		"ups":   {inPieces("ups", 2), carrier.CodeMissingPieces},
	} {
		r := accounts.Start(t, "URL/", "URL/sandbox/").Buy(t.Context(), kind, tt.shipment)
		require.Equal(t, carrier.Unknown, r.Outcome)
		require.Equal(t, tt.code, r.Code)
		require.False(t, r.Label.Test)
		require.NotEmpty(t, r.Label.Document.Content, "the reviewer needs it")

		l := bought(t, accounts.StartSandboxes(t).Buy(t.Context(), kind, tt.shipment))
		require.True(t, l.Test)
		require.Equal(t, tt.shipment.Service, l.Service)
	}
}

func TestOnlyATestLabelInASandboxIsVoidWithoutConfirmation(t *testing.T) {
	t.Parallel()
	sandboxes, undeclared := accounts.StartSandboxes(t), accounts.Start(t, "URL/", "URL/sandbox/")
	for _, kind := range []string{"usps", "ups", "fedex"} {
		request := carrier.VoidRequest{LabelID: bought(t, sandboxes.Buy(t.Context(), kind, plain(kind))).ID}
		require.NotEqual(t, carrier.Voided, sandboxes.Adapter(kind).Void(t.Context(), request).State, kind)
		request.Test = true
		require.NotEqual(t, carrier.Voided, undeclared.Adapter(kind).Void(t.Context(), request).State, kind)
		require.Equal(t, carrier.Voided, sandboxes.Adapter(kind).Void(t.Context(), request).State, kind)
	}
}
