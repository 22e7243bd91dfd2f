package conformance

import (
	"net/http"
	"testing"

	"waybill/carrier"
	"waybill/test/accounts"
)

func TestMultipartScanFormIgnoresWhiteSpace(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	set.RespondAs("/scan-form", http.StatusOK, "multipart/form-data; boundary=b", []byte(
		"--b\r\nContent-Type: application/json\r\n\r\n"+`{"manifestNumber": "1", "trackingNumbers": ["T1"]}`+
			"\r\n--b\r\nContent-Type: application/pdf\r\n\r\n"+spacedPDF+"\r\n--b--\r\n"))
	requireSpacedForm(t, set, "usps", carrier.PDF)
}
