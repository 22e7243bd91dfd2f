package usps

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/internal/adaptertest"
	"waybill/carrier/internal/carrierhttp"
)

func TestJudgeRefusals(t *testing.T) {
	t.Parallel()
	half := answer(400, refused)
	half.Whole = false
	page := answer(400, refused)
	page.Header.Set("Content-Type", "text/html")
	judgePurchase := func(a carrierhttp.Answer) carrier.Result { return judge(goodPurchase(), a) }
	adaptertest.RunRefusals(t, judgePurchase, map[string]adaptertest.Refusal{
		"400Documented":     {answer(400, refused), carrier.Rejected, "160001"},
		"400WithoutBody":    {answer(400, ``), carrier.Unknown, "http_400"},
		"400OtherBody":      {answer(400, `{"message": "no"}`), carrier.Unknown, "http_400"},
		"400HalfSent":       {half, carrier.Unknown, "http_400"},
		"400Page":           {page, carrier.Unknown, "http_400"},
		"400NoInnerCode":    {answer(400, `{"error": {"code": "400", "message": "No."}}`), carrier.Rejected, "http_400"},
		"401":               {answer(401, ``), carrier.NotBought, "http_401"},
		"401Documented":     {answer(401, `{"error": {"code": "401", "errors": [{"title": "invalid_token"}]}}`), carrier.NotBought, "http_401"},
		"403":               {answer(403, `{"error": {"code": "403", "message": "Access is denied."}}`), carrier.NotBought, "http_403"},
		"403Page":           {answer(403, `<html>`), carrier.Unknown, "http_403"},
		"429":               {answer(429, ``), carrier.NotBought, "http_429"},
		"503":               {answer(503, `{"error": {"code": "503", "message": "Unavailable"}}`), carrier.Unknown, "http_503"},
		"500":               {answer(500, refused), carrier.Unknown, "160001"},
		"404":               {answer(404, refused), carrier.Unknown, "160001"},
		"409":               {answer(409, refused), carrier.Unknown, "160001"},
		"302":               {answer(302, ``), carrier.Unknown, "http_302"},
		"200ErrorInside":    {answer(200, refused), carrier.Unknown, carrierhttp.CodeMalformed},
		"NULInCode":         {answer(400, `{"error": {"code": "400", "errors": [{"code": "a\u0000b"}]}}`), carrier.Rejected, "a b"},
		"DuplicateNames":    {answer(400, `{"error": {"code": "400", "code": "400"}}`), carrier.Unknown, "http_400"},
		"ErrorsIsAnotherOf": {answer(400, `{"error": {"code": "400", "errors": "x"}}`), carrier.Unknown, "http_400"},
	})
}

// The codes are those of USPS/api-examples at 2042526. Their messages are left out, because the code alone must decide.
func TestAccountFaultsNeverBlameTheOrder(t *testing.T) {
	t.Parallel()
	for code, ofService := range map[string]bool{
		"160426": true, "160255": true, "160212": true, "160303": true, "160304": true, "160305": true,
		"160207": true, "160208": true, "160392": true,
		"160302": false, "160088": false, "030033": false, "160391": false, "100002": false,
	} {
		a, _ := newStand(t, blind, func(w http.ResponseWriter, _ *http.Request) { refuseCode(w, code, strings.Repeat("No. ", 90)) })
		r := a.Buy(t.Context(), goodPurchase())
		require.Equal(t, []any{carrier.NotBought, carrier.BadCredentials, code, ofService}, []any{r.Outcome, r.AccountFault, r.Code, r.FaultOfService})
		require.False(t, r.FaultMayBeOrder || r.AboutOrder, code)
		require.Equal(t, code == "160426", strings.Contains(carrier.Sanitise(r.Message), "mid in carriers.yaml"), code)
	}
}

func TestFaultOfOneServiceDoesNotHoldTheAccountsVoids(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]carrier.AccountFault{"160255": "", "100002": carrier.BadCredentials} {
		report := readVoid(answer(400, `{"error": {"code": "400", "errors": [{"code": "`+code+`"}]}}`), "92")
		require.Equal(t, want, report.Fault, code)
		require.False(t, report.Refused && report.Fault == "", "%s leaves the void open", code)
	}
}

func TestRetryAfter(t *testing.T) {
	t.Parallel()
	a := answer(429, ``)
	a.Header.Set("Retry-After", "30")
	require.Equal(t, 30*time.Second, judge(goodPurchase(), a).RetryAfter)
}

func TestMessageHoldsNoPersonalData(t *testing.T) {
	t.Parallel()
	p := goodPurchase()
	p.Shipment.ShipTo = carrier.Address{Name: "Ada Jones", Street1: "12 Elm Street"}
	a := answer(400, `{"error": {"code": "400", "message": "Bad Request", "errors": [{"detail": "ADA JONES is not at 12 ELM STREET"}]}}`)
	require.Equal(t, "(redacted) is not at (redacted)", judge(p, a).Message)
}

func TestJudgeVoid(t *testing.T) {
	t.Parallel()
	const badRequest = `{"error": {"code": "400", "message": "Bad Request", "errors": [{"title": "Bad Request", "detail": "%"}]}}`
	judgeLabel92 := func(a carrierhttp.Answer) carrierhttp.VoidReport { return readVoid(a, "92") }
	adaptertest.RunVoids(t, judgeLabel92, map[string]adaptertest.Void{
		"Cancelled":      {answer(200, `{"trackingNumber": "92", "status": "CANCELED"}`), carrier.Voided},
		"Disputed":       {answer(200, `{"trackingNumber": "92", "status": "DISPUTED", "disputeId": "103789"}`), carrier.Voided},
		"AnotherLabel":   {answer(200, `{"trackingNumber": "93", "status": "CANCELED"}`), carrier.VoidUnknown},
		"NoLabelNamed":   {answer(200, `{"status": "CANCELED"}`), carrier.Voided},
		"OtherStatus":    {answer(200, `{"status": "OK"}`), carrier.VoidUnknown},
		"ErrorInside":    {answer(200, refused), carrier.VoidUnknown},
		"NotJSON":        {answer(200, `CANCELED`), carrier.VoidUnknown},
		"Twice":          {answer(400, `{"error": {"code": "400", "message": "Bad Request", "errors": [{"detail": "A refund request for this order has already been submitted today"}]}}`), carrier.Voided},
		"Cancelled2nd":   {answer(400, `{"error": {"code": "400", "message": "Bad Request", "errors": [{"detail": "The label is already canceled."}]}}`), carrier.Voided},
		"UsedAlready":    {answer(400, `{"error": {"code": "400", "message": "Bad Request", "errors": [{"detail": "The label has already been used"}]}}`), carrier.VoidRefused},
		"InAManifest":    {answer(400, `{"error": {"code": "400", "message": "Bad Request", "errors": [{"detail": "The label has already been submitted in a manifest"}]}}`), carrier.VoidRefused},
		"DisputeOfWords": {answer(200, `{"trackingNumber": "92", "status": "DISPUTED", "disputeId": "of Ada Jones"}`), carrier.Voided},
		"NotRefundable":  {answer(400, `{"error": {"code": "400", "message": "Bad Request", "errors": [{"detail": "A refund request for this order cannot be submitted"}]}}`), carrier.VoidRefused},
		"NotFound":       {answer(400, `{"error": {"code": "400", "message": "Bad Request", "errors": [{"detail": "Order not found"}]}}`), carrier.VoidRefused},
		"400Page":        {answer(400, `<html>already </html>`), carrier.VoidUnknown},
		"OfAPerson":      {answer(400, `{"error": {"code": "400", "message": "Ada Jones", "errors": [{"detail": "Ada Jones", "title": "Ada Jones"}]}}`), carrier.VoidRefused},
		"503OfAPerson":   {answer(503, `{"error": {"code": "503", "message": "Ada Jones"}}`), carrier.VoidUnknown},
		"401":            {answer(401, badRequest), carrier.VoidUnknown},
		"404":            {answer(404, badRequest), carrier.VoidUnknown},
		"503SaysAlready": {answer(503, `{"error": {"code": "503", "message": "it is already late"}}`), carrier.VoidUnknown},
	})
}
