package usps

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/internal/adaptertest"
	"waybill/carrier/internal/carrierhttp"
)

func TestJudgeSuccess(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]adaptertest.Edit{
		"Good":             {"", "", "", true},
		"NoTracking":       {`9205590006662200704797`, ``, carrierhttp.CodeNoTracking, true},
		"TrackingIsAPath":  {`9205590006662200704797`, `../92`, carrierhttp.CodeMalformed, false},
		"NoPostage":        {`"postage": 4.10,`, ``, adaptertest.Unpriced, true},
		"PostageIsNull":    {`4.10`, `null`, adaptertest.Unpriced, true},
		"PostageIsText":    {`4.10`, `"4.10"`, "", true},
		"PostageOfAFloat":  {`4.10`, `4.1000000000000005`, adaptertest.Unpriced, true},
		"NegativePostage":  {`4.10`, `-4.10`, adaptertest.Unpriced, true},
		"FeeWithoutAPrice": {`"price": 2.35`, `"cost": 2.35`, adaptertest.Unpriced, true},
		"NegativeFee":      {`2.35`, `-2.35`, adaptertest.Unpriced, true},
		"NoFees":           {`"fees": [{"name": "Nonstandard Length", "SKU": "Y", "price": 2.35}],`, ``, "", true},
		"NullFees":         {`[{"name": "Nonstandard Length", "SKU": "Y", "price": 2.35}]`, `null`, "", true},
		"OneCentTooMuch":   {`2.35`, `2.36`, carrier.CodeOverPrice, true},
		"ExtraTooMuch":     {`"price": 0`, `"price": 0.01`, carrier.CodeOverPrice, true},
		"ErrorBeside":      {`"zone"`, `"error": {"code": "400", "message": "No."}, "zone"`, carrierhttp.CodeErrors, true},
		"NullErrorBeside":  {`"zone"`, `"error": null, "errors": [], "zone"`, "", true},
		"RoundedUp":        {`3.1968`, `4`, "", true},
		"NextPound":        {`3.1968`, `4.2`, carrierhttp.CodeWrongWeight, true},
		"Lighter":          {`3.1968`, `3.1`, carrierhttp.CodeWrongWeight, true},
		"RoundedDown":      {`3.1968`, `3.19`, "", true},
		"OtherWeight":      {`3.1968`, `5.4`, carrierhttp.CodeWrongWeight, true},
		"NoWeight":         {`, "weight": 3.1968`, ``, "", true},
		"NullWeight":       {`3.1968`, `null`, "", true},
		"WeightIsText":     {`3.1968`, `"3"`, "", true},
		"DuplicateName":    {`"SKU": "DUXP0XXXXC01010"`, `"trackingNumber": "93"`, carrierhttp.CodeMalformed, false},
		"InvalidUTF8":      {`97205`, "\xff", carrierhttp.CodeMalformed, false},
		"NoImage":          {`JVBERi0=`, ``, "", true},
		"ImageIsNotBase64": {`JVBERi0=`, `%`, "", true},
		"ImageIsAPage":     {`JVBERi0=`, `PGh0bWw+`, "", true},
		"ImageIsANumber":   {`"JVBERi0="`, `7`, "", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := judge(goodPurchase(), answer(200, strings.Replace(goodLabel, tt.Old, tt.With, 1)))
			adaptertest.RequireResult(t, r, tt.Code, tt.Evidence)
			if tt.Code == carrierhttp.CodeMalformed && tt.Evidence {
				// What a person needs to find what was paid for, and no price that nobody has read.
				require.Equal(t, &carrier.Label{ID: "9205590006662200704797", TrackingNo: "9205590006662200704797", Reference: "REF1"}, r.Label)
			}
		})
	}
}

func TestLabelOfAnAnswer(t *testing.T) {
	t.Parallel()
	label := judge(goodPurchase(), answer(200, goodLabel)).Label
	require.Equal(t, carrier.Label{
		ID:          "9205590006662200704797",
		TrackingNo:  "9205590006662200704797",
		Reference:   "REF1",
		Service:     "USPS_GROUND_ADVANTAGE",
		WeightG:     1450,
		WeightStepG: 1,
		Cost:        carrier.Money{Cents: 645, Currency: "USD"},
		Document:    carrier.Document{Format: carrier.PDF, Content: []byte("%PDF-")},
		Fees:        []carrier.Fee{{Name: "Nonstandard Length", Cents: 235}},
		ShipTo:      &carrier.Address{Name: "Ada", PostalCode: "97205"},
	}, *label)
}

func TestMissingPostageIsUnknown(t *testing.T) {
	t.Parallel()
	label := judge(goodPurchase(), answer(200, strings.Replace(goodLabel, "4.10", "null", 1))).Label
	require.True(t, label.CostUnknown)
	require.Equal(t, carrier.Money{Currency: "USD"}, label.Cost)
}

func TestPrepaidDutiesArePartOfThePrice(t *testing.T) {
	t.Parallel()
	const body = `{"internationalTrackingNumber": "CS000000001US", "postage": 2,
		"prepaidDutiesTaxesFees": {"packageFee": 1, "itemCosts": [{"dutyPrice": 0.2, "taxPrice": 0.03}]}}`
	require.EqualValues(t, 323, judge(goodPurchase(), answer(200, body)).Label.Cost.Cents)
}

func TestMultipart(t *testing.T) {
	t.Parallel()
	const part = "--b\r\nContent-Disposition: form-data; name=%q\r\n\r\n"
	head := fmt.Sprintf(part+`{"trackingNumber": "92", "postage": 4.10}`+"\r\n"+part, "labelMetadata", "labelImage")
	for image, want := range map[string]string{"JVBE\r\nRi0=\r\n--b--": "%PDF-", "%PDF-1\r\n--b--": "%PDF-1", "JVBERi0x": ""} {
		a := answer(200, head+image)
		a.Header.Set("Content-Type", "multipart/form-data; boundary=b")
		r := judge(goodPurchase(), a)
		require.Equal(t, carrier.Bought, r.Outcome)
		require.EqualValues(t, 410, r.Label.Cost.Cents)
		require.Equal(t, want, string(r.Label.Document.Content))
	}
}
