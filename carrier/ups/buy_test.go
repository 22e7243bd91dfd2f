package ups

import (
	"bytes"
	"image"
	"image/color"
	"image/gif"
	"image/png"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/carrier/internal/carrierhttp"
)

const sold = `{"ShipmentResponse": {"Response": {"ResponseStatus": {"Code": "1"}, "TransactionReference": ""},
 "ShipmentResults": {"ShipmentCharges": {"TotalCharges": {"CurrencyCode": "USD", "MonetaryValue": "12.00"}},
  "NegotiatedRateCharges": {"TotalCharge": {"CurrencyCode": "USD", "MonetaryValue": "9.50"}},
  "PackageResults": {"TrackingNumber": "1ZA123450300000011", "ShippingLabel": {"GraphicImage": "Cl5YQQ=="}}}}}`

func judged(status int, body string) carrier.Result {
	a, _ := New(Config{Name: "ups", BaseURL: "https://ups.invalid", Account: "A12345", Currency: "USD", ClientID: "id", ClientSecret: "secret"})
	return a.judge(carrier.Purchase{Reference: "REF1", Shipment: carrier.Shipment{Format: carrier.ZPL}},
		carrierhttp.Answer{Status: status, Header: http.Header{"Content-Type": {carrierhttp.JSON}}, Body: []byte(body), Whole: true})
}

func TestPrice(t *testing.T) {
	t.Parallel()
	require.EqualValues(t, 950, judged(200, sold).Label.Cost.Cents)
	require.EqualValues(t, 1200, judged(200, strings.Replace(sold, "Negotiated", "Other", 1)).Label.Cost.Cents)
	require.True(t, judged(200, strings.Replace(sold, "9.50", "0.00", 1)).Label.CostUnknown)
	require.Equal(t, "wrong_currency", judged(200, strings.ReplaceAll(sold, "USD", "CAD")).Code)
}

func TestRefusals(t *testing.T) {
	t.Parallel()
	for errs, want := range map[string]carrier.Outcome{
		`{"code": "120202"}`:                           carrier.Rejected,
		`{"code": "120100"}`:                           carrier.NotBought,
		`{"code": "120021"}`:                           carrier.Unknown,
		`{"code": "120202"}, {"code": "20001"}`:        carrier.Unknown,
		`{"code": "1", "message": "Try again later."}`: carrier.Unknown,
		``: carrier.Unknown,
	} {
		require.Equal(t, want, judged(400, `{"response": {"errors": [`+errs+`]}}`).Outcome, errs)
	}
}

func TestLabelsKeep200DotsPerInch(t *testing.T) {
	t.Parallel()
	src := image.NewPaletted(image.Rect(0, 0, 1400, 800), color.Palette{color.White, color.Black})
	convert := func() (image.Image, string) {
		var file bytes.Buffer
		require.NoError(t, gif.Encode(&file, src, nil))
		img, err := png.Decode(bytes.NewReader(convertGIF(file.Bytes(), carrier.PNG)))
		require.NoError(t, err)
		return img, string(convertGIF(file.Bytes(), carrier.PDF))
	}
	src.SetColorIndex(0, 799, 1)
	img, pdf := convert()
	require.Equal(t, image.Rect(0, 0, 800, 1200), img.Bounds())
	require.Equal(t, color.Gray{}, img.At(0, 0), "the bottom left corner becomes the top left")
	require.Equal(t, 1, strings.Count(pdf, "/MediaBox"))

	src.SetColorIndex(1392, 0, 1)
	img, pdf = convert()
	require.Equal(t, image.Rect(0, 0, 800, 1400), img.Bounds(), "ink below six inches is kept")
	require.Equal(t, 2, strings.Count(pdf, "/MediaBox [0 0 288 432]"))
	require.Equal(t, 2, strings.Count(pdf, "/Width 800 /Height 1200"))
}

func FuzzAnswer(f *testing.F) {
	f.Add(200, sold)
	f.Add(400, `{"response": {"errors": [{"code": "1\u0000", "message": "No."}]}}`)
	f.Fuzz(func(t *testing.T, status int, body string) {
		r := judged(status, body)
		carriertest.RequireSafe(t, r.Code, r.Message)
		if r.Outcome == carrier.Bought {
			require.Equal(t, 200, status)
			require.Len(t, r.Label.TrackingNo, 18)
			require.Equal(t, r.Label.CostUnknown, r.Label.Cost.Cents == 0)
		} else if r.Outcome != carrier.Unknown {
			require.Contains(t, []int{400, 401, 403, 429}, status)
		}
	})
}
