package conformance

import (
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test"
	"waybill/test/accounts"
	"waybill/test/simbench"
)

func TestMain(m *testing.M) { test.Main(m) }

func eachKind(t *testing.T, test func(t *testing.T, set *accounts.Set, kind string)) {
	t.Helper()
	for _, kind := range accounts.Kinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			test(t, accounts.Start(t), kind)
		})
	}
}

func plain(kind string) carrier.Shipment {
	s := simbench.Shipment(accounts.Ground[kind])
	s.Format, s.MaxCostCents = carrier.ZPL, nil
	return s
}

func bought(t *testing.T, r carrier.Result) carrier.Label {
	t.Helper()
	require.Equal(t, carrier.Bought, r.Outcome, "%s: %s", r.Code, r.Message)
	return *r.Label
}

func documentRequest(l carrier.Label, format carrier.Format) carrier.DocumentRequest {
	return carrier.DocumentRequest{LabelID: l.ID, TrackingNo: l.TrackingNo, CarrierKey: l.Reference, Format: format}
}

// document fetches the label again where the carrier can.
func document(t *testing.T, c carrier.Carrier, l carrier.Label, format carrier.Format) []byte {
	t.Helper()
	if documents, ok := c.(carrier.Documents); ok {
		var err error
		l.Document, err = documents.Document(t.Context(), documentRequest(l, format))
		require.NoError(t, err)
	}
	require.Equal(t, format, l.Document.Format)
	return l.Document.Content
}

func pointers(problems []carrier.FieldError) string {
	var list []string
	for _, p := range problems {
		list = append(list, p.Pointer)
	}
	return strings.Join(list, " ")
}

func vendorFile(t *testing.T, name string) []byte {
	t.Helper()
	if os.Getenv("VENDOR_DATA") == "" {
		t.Skip("run make conformance VENDOR_DATA=DIR")
	}
	content, err := fs.ReadFile(os.DirFS(os.Getenv("VENDOR_DATA")), name)
	require.NoError(t, err, accounts.MissingVendorFile(name))
	return content
}
