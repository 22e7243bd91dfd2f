package protocol

import (
	"encoding/json/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/internal/adaptertest"
	"waybill/carrier/internal/carrierhttp"
)

// goodLabel is a full valid answer to goodPurchase; JVBERi0= is "%PDF-".
const goodLabel = `{"label_id": "lbl_1", "reference": "REF1", "tracking_no": "SIM1", "cost_cents": 645,
 "currency": "USD", "service": "ground", "weight_g": 1450, "document": {"format": "pdf", "base64": "JVBERi0="}}`

func goodPurchase() carrier.Purchase {
	return carrier.Purchase{
		CarrierKey: "carrier:fulfilment:k",
		Reference:  "REF1",
		Shipment:   carrier.Shipment{Service: "ground", WeightG: 1450, Format: carrier.PDF, MaxCostCents: new(int64(645))},
	}
}

func TestJudgeSuccess(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]adaptertest.Edit{
		"Good":                 {"", "", "", true},
		"UnknownMember":        {`{"label_id"`, `{"new": 1, "label_id"`, "", true},
		"NoLabelID":            {`"lbl_1"`, `""`, carrierhttp.CodeMalformed, false},
		"LabelIDIsAPath":       {`"lbl_1"`, `"../x"`, carrierhttp.CodeMalformed, false},
		"OtherReference":       {`"REF1"`, `"REF2"`, carrierhttp.CodeWrongReference, true},
		"ReferenceOtherCase":   {`"REF1"`, `"ref1"`, carrierhttp.CodeWrongReference, true},
		"NoReference":          {`"REF1"`, `""`, carrierhttp.CodeMalformed, false},
		"NoTracking":           {`"SIM1"`, `""`, carrierhttp.CodeNoTracking, true},
		"TrackingWithNUL":      {`"SIM1"`, `"S\u0000"`, carrierhttp.CodeMalformed, false},
		"TrackingWithSpace":    {`"SIM1"`, `"SIM 1"`, carrierhttp.CodeMalformed, false},
		"OneCentTooMuch":       {`645`, `646`, carrier.CodeOverPrice, true},
		"PriceIsAFraction":     {`645`, `645.5`, adaptertest.Unpriced, true},
		"PriceHasAPoint":       {`645`, `6.45`, adaptertest.Unpriced, true},
		"PriceIsText":          {`645`, `"645"`, adaptertest.Unpriced, true},
		"PriceIsNegative":      {`645`, `-1`, adaptertest.Unpriced, true},
		"PriceOverflows":       {`645`, `9223372036854775808`, adaptertest.Unpriced, true},
		"NoPrice":              {`"cost_cents": 645,`, ``, adaptertest.Unpriced, true},
		"FreeOfCharge":         {`645`, `0`, "", true},
		"OtherCurrency":        {`USD`, `EUR`, carrierhttp.CodeWrongCurrency, true},
		"CurrencyInLowerCase":  {`USD`, `usd`, adaptertest.Unpriced, true},
		"OtherService":         {`ground`, `express`, carrierhttp.CodeWrongService, true},
		"NoWeight":             {`1450`, `0`, "", true},
		"DuplicateName":        {`"tracking_no"`, `"label_id": "lbl_2", "tracking_no"`, carrierhttp.CodeMalformed, false},
		"MemberInOtherCase":    {`"tracking_no"`, `"TRACKING_NO"`, carrierhttp.CodeNoTracking, true},
		"InvalidUTF8":          {`SIM1`, "SIM\xff", carrierhttp.CodeMalformed, false},
		"NoDocument":           {`, "document": {"format": "pdf", "base64": "JVBERi0="}`, ``, "", true},
		"DocumentIsNotBase64":  {`JVBERi0=`, `%`, "", true},
		"DocumentIsNoDocument": {`{"format": "pdf", "base64": "JVBERi0="}`, `7`, "", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			body := strings.Replace(goodLabel, tt.Old, tt.With, 1)
			r := Simulator().judge(goodPurchase(), "USD", jsonAnswer(201, body))
			adaptertest.RequireResult(t, r, tt.Code, tt.Evidence)
		})
	}
}

func TestAnyPriceWithoutALimit(t *testing.T) {
	t.Parallel()
	p := goodPurchase()
	p.Shipment.MaxCostCents = nil
	require.Equal(t, carrier.Bought, Simulator().judge(p, "USD", jsonAnswer(201, goodLabel)).Outcome)
}

func TestReadDocument(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		raw  string
		want carrier.Format
	}{
		"PDF":           {`{"format": "pdf", "base64": "JVBERi0="}`, carrier.PDF},
		"ZPL":           {`{"format": "zpl", "base64": "XlhBXlha"}`, carrier.ZPL},
		"PageForPDF":    {`{"format": "pdf", "base64": "PGh0bWw+"}`, ""},
		"UnknownFormat": {`{"format": "svg", "base64": "JVBERi0="}`, ""},
		"Null":          {`null`, ""},
		"Absent":        {``, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var w wireDocument
			if tt.raw != "" {
				require.NoError(t, json.Unmarshal([]byte(tt.raw), &w))
			}
			d := readDocument(w)
			require.Equal(t, tt.want, d.Format)
			require.Equal(t, tt.want == "", len(d.Content) == 0)
		})
	}
}

func TestReadLabels(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		answer carrierhttp.Answer
		want   int // -1 for an error
	}{
		"None":           {jsonAnswer(200, `{"labels": []}`), 0},
		"Two":            {jsonAnswer(200, `{"labels": [`+goodLabel+`,`+goodLabel+`]}`), 2},
		"NoMember":       {jsonAnswer(200, `{}`), -1},
		"NullMember":     {jsonAnswer(200, `{"labels": null}`), -1},
		"NotFound":       {jsonAnswer(404, `{"labels": []}`), -1},
		"Incomplete":     {jsonAnswer(200, `{"labels": [`+goodLabel+`,{}]}`), -1},
		"OtherReference": {jsonAnswer(200, `{"labels": [`+strings.Replace(goodLabel, "REF1", "REF2", 1)+`]}`), -1},
		"OtherMoney":     {jsonAnswer(200, `{"labels": [`+strings.ReplaceAll(goodLabel, "USD", "CAD")+`]}`), -1},
		"HalfSent":       {carrierhttp.Answer{Status: 200, Header: jsonAnswer(0, "").Header, Body: []byte(`{"labels": []}`)}, -1},
		"Page":           {carrierhttp.Answer{Status: 200, Header: nil, Body: []byte(`{"labels": []}`), Whole: true}, -1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			labels, err := readLabels(tt.answer, carrier.Query{Reference: "REF1"}, "USD")
			if tt.want < 0 {
				require.Error(t, err)
				return
			}
			require.NoError(t, err)
			require.Len(t, labels, tt.want)
		})
	}
}
