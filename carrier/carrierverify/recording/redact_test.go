package recording

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyAllowedValuesAreKept(t *testing.T) {
	t.Parallel()
	red := newRedactor()
	red.reference = "REF1"
	red.addPostalCode("97205")
	require.JSONEq(t, `{
		"new_field": "redacted", "phone": 0, "redacted5": true, "nested": [{"value": "REF1"}, {"value": "redacted"}],
		"zip": "11111", "postalCode": "redacted", "state": "redacted", "code": "redacted", "status": "ok", "amount": 6.50, "price": "redacted",
		"weight": {"value": 2}, "tracking_code": "1Z0000000000000001", "id": "1Z0000000000000001", "ship_date": "2027-01-02",
		"message": "The address of * * is invalid.", "url": "https://carrier.invalid/files/1", "image": "XlhBXlha"}`,
		string(red.json([]byte(`{
		"new_field": "Ada", "phone": 5035550100, "ada@example.org": true, "nested": [{"value": "REF1"}, {"value": "A12345"}],
		"zip": "97205-1234", "postalCode": "10001", "state": "Oregon", "code": "Ada Jones", "status": "ok", "amount": 6.50, "price": "Ada",
		"weight": {"value": 2}, "tracking_code": "1ZA123450300000011", "id": "1ZA123450300000011", "ship_date": "2027-01-02",
		"message": "The address of Ada Jones is invalid.", "url": "https://files.example/a?signature=s", "image": "XlhBXkZEQWRhXlha"}`))))
}

func TestOtherBodiesAreBlanked(t *testing.T) {
	t.Parallel()
	const multipart = "--Ada\r\nContent-Disposition: form-data; name=\"labelMetadata\"\r\n\r\n{\"postage\": 8.4, \"firstName\": \"Ada\"}\r\n" +
		"--Ada\r\nContent-Disposition: form-data; name=\"labelImage\"; filename=\"Ada.pdf\"\r\n\r\n%PDF-1.7 Ada\r\n--Ada--\r\n"
	for _, tt := range []struct{ contentType, body, want string }{
		{"multipart/form-data; boundary=Ada", multipart, `(?s)"postage":8.4.*name="labelImage".*%PDF-1.4`},
		{"application/pdf", "%PDF-1.7 Ada", "^%PDF-1.4"},
		{"text/html", "<html>Ada</html>", "^<html></html>$"},
		{"application/json", `{"name": "Ada`, "^redacted$"},
	} {
		var e Exchange
		newRedactor().response(&e, http.Header{"Content-Type": {tt.contentType}, "Set-Cookie": {"Ada"}}, []byte(tt.body))
		require.Regexp(t, tt.want, string(e.Body))
		require.NotContains(t, string(e.Body)+e.Header["Content-Type"], "Ada")
		require.Len(t, e.Header, 1)
	}
}

func TestBase64WithWhiteSpaceIsBlanked(t *testing.T) {
	t.Parallel()
	const blank = "XlhBXlha"
	for text, want := range map[string]string{
		"XlhB XkZEQWRhXlha": blank, " XlhBXkZE\r\n\tQWRh\u00a0Xlha ": blank, "data:text/plain;base64,XlhBXk ZEQWRhXlha": "data:text/plain;base64," + blank,
		"XlhB XkZEQWRh*lha": redacted,
	} {
		require.Equal(t, want, newRedactor().text(".image", text), text)
		require.Equal(t, want, string(blankFile([]byte(text))), text)
	}
}

func TestTrackingResponsesLoseTheirSigners(t *testing.T) {
	t.Parallel()
	for _, body := range []string{
		`[{"statusSummary": "Signed for by Varga", "trackingEvents": [{"eventType": "Left with Varga", "recipientName": "Varga", "name": "Varga", "firm": "Varga"}]}]`,
		`{"package": [{"deliveryInformation": {"receivedBy": "Varga", "signature": {"image": "Varga"}, "pod": {"content": "Varga"}}}]}`,
		`{"trackResults": [{"deliveryDetails": {"receivedByName": "Varga", "signedByName": "Varga"}}]}`,
		`{"trackers": [{"signed_by": "Varga", "tracking_details": [{"message": "Signed by Varga"}]}]}`,
		`{"carrier_status_description": "Varga", "events": [{"signer": "Varga", "description": "Varga"}]}`,
	} {
		clean := newRedactor().json([]byte(body))
		require.NotEmpty(t, clean, body)
		require.NotContains(t, string(clean), "Varga")
	}
}

func TestPathsHoldNoIdentifiers(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]string{
		"https://api.example/tenant7/v1/carriers/se-4711?account=A12345": "/carriers/se-0001",
		"https://api.example/tenant7/v1/void/1ZA123450300000011":         "/void/1Z0000000000000001",
		"https://files.example/ada.pdf":                                  "/redacted",
	} {
		u, err := url.Parse(address)
		require.NoError(t, err)
		require.Equal(t, want, newRedactor().path(&rawExchange{url: u}, "https://api.example/tenant7/v1/"))
	}
}

func TestDecodeRefusesOtherFiles(t *testing.T) {
	t.Parallel()
	for content := range strings.FieldsSeq(`{} [] text {"waybill_recording":1} {"waybill_recording":2,"steps":[{}]}`) {
		_, err := Decode([]byte(content))
		require.ErrorContains(t, err, "not a recording")
	}
}
