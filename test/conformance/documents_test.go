package conformance

import (
	"bytes"
	"fmt"
	"image"
	"image/gif"
	"image/png"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/sjson"

	"waybill/carrier"
	"waybill/test/accounts"
)

const pngHeader = "\x89PNG\r\n\x1a\n"

func fedexDocument(contentType string, copies int, content string) map[string]any {
	return map[string]any{"contentType": contentType, "copiesToPrint": copies, "encodedLabel": encoded(content)}
}

func describeForms(forms []carrier.Form) (all []string) {
	for _, f := range forms {
		all = append(all, fmt.Sprintf("%s %s x%d", f.Kind, f.Document.Format, f.CopyCount()))
	}
	return all
}

func TestEveryAccountPrints4By6ByDefault(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		for format, want := range map[carrier.Format]string{carrier.PDF: "/MediaBox [0 0 288 432]", carrier.ZPL: "^PW812^LL1218"} {
			label := bought(t, set.Buy(t.Context(), kind, accepted(t, set, kind, format)))
			require.Contains(t, string(document(t, set.Adapter(kind), label, format)), want)
		}
	})
}

// accepted returns a plain order as the API stores it.
func accepted(t *testing.T, set *accounts.Set, kind string, format carrier.Format) carrier.Shipment {
	t.Helper()
	s := plain(kind)
	s.Format = format
	s, changed, problems := set.Normalize(kind, s, "1", time.Now())
	require.Empty(t, problems)
	require.NotContains(t, changed, "/label_size")
	return s
}

func TestAnOrderStoredWithoutASizeKeepsItsRequest(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), plain("easypost")
	s.Format = carrier.PDF
	label := bought(t, set.Buy(t.Context(), "easypost", s))
	require.NotContains(t, set.Sent(), "label_size")
	require.Contains(t, string(document(t, set.Adapter("easypost"), label, s.Format)), "/MediaBox [0 0 612 792]", "EasyPost's default")
}

func TestEasyPostsUPSImageIsCropped(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t, "carrier: USPS", "carrier: UPS"), plain("easypost")
	s.Service, s.Format = "Ground", carrier.PNG
	content := document(t, set.Adapter("easypost"), bought(t, set.Buy(t.Context(), "easypost", s)), s.Format)
	exchanges := set.Exchanges()
	for want, file := range map[int][]byte{7 * 203: exchanges[len(exchanges)-1].Response, 6 * 203: content} {
		size, err := png.DecodeConfig(bytes.NewReader(file))
		require.NoError(t, err)
		require.Equal(t, []int{4 * 203, want}, []int{size.Width, size.Height})
	}
}

func TestEveryDocumentOfAPurchaseIsKept(t *testing.T) {
	t.Parallel()
	const results = "ShipmentResponse.ShipmentResults"
	for name, tt := range map[string]struct {
		kind   string
		format carrier.Format
		fields map[string]any
		suffix string // The end of the label's own document.
		forms  []string
	}{
		"UPS": {"ups", carrier.ZPL, map[string]any{
			upsImage + ".InternationalSignatureGraphicImage":           encoded("^XAterms^XZ"),
			upsImage + ".GraphicImagePart":                             []string{encoded("^XApart^XZ")},
			results + ".Form.Image.GraphicImage":                       encoded("%PDF-invoice"),
			results + ".PackageResults.0.Form.Image.GraphicImage":      encoded("%PDF-invoice"),
			results + ".PackageResults.0.ShippingReceipt.GraphicImage": encoded("<html>receipt"),
			results + ".DGPaperImage":                                  []string{encoded("%PDF-dangerous")},
			results + ".NewPage.Image.GraphicImage":                    encoded("%PDF-new"),
		}, "\n^XApart^XZ\n^XAterms^XZ", []string{"commercial_invoice pdf x1", "receipt html x1", "unknown pdf x1", "unknown pdf x1"}},
		"FedEx ZPL": {"fedex", carrier.ZPL, map[string]any{
			fedexDocuments: []any{fedexDocument("AUXILIARY", 2, "^XAcopy^XZ"), fedexDocument("LABEL", 1, "^XAlabel^XZ")},
			fedexShipment + ".shipmentDocuments": []any{
				fedexDocument("COMMERCIAL_INVOICE", 3, "%PDF-invoice"), fedexDocument("MERGED_LABEL_DOCUMENTS", 1, "%PDF-all"),
				fedexDocument("CERTIFICATE_OF_ORIGIN", 1000, "II*\x00"), fedexDocument("NEW", 0, "%PDF-new"),
			},
		}, "^XAlabel^XZ\n^XAcopy^XZ\n^XAcopy^XZ", []string{"commercial_invoice pdf x3", "customs_form bin x20", "unknown pdf x1"}},
		"FedEx PNG": {"fedex", carrier.PNG, map[string]any{
			fedexDocuments: []any{fedexDocument("LABEL", 2, pngHeader+"label"), fedexDocument("AUXILIARY", 2, pngHeader+"copy")},
		}, "label", []string{"auxiliary_label png x1", "auxiliary_label png x2"}},
		"USPS": {"usps", carrier.PDF, map[string]any{
			"receiptImage": encoded("%PDF-receipt"), "returnLabelImage": encoded("%PDF-return"),
		}, "%%EOF\n", []string{"unknown pdf x1", "receipt pdf x1"}},
		"Easyship": {"easyship", carrier.PNG, map[string]any{
			easyshipFiles + ".0.base64_encoded_strings": []string{encoded(pngHeader + "slip")},
			easyshipFiles + ".1.base64_encoded_strings": []string{encoded(pngHeader + "label"), encoded(pngHeader + "page 2")},
		}, "label", []string{"packing_slip png x1", "auxiliary_label png x1"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := plain(tt.kind)
			s.Format = tt.format
			label := buyEdited(t, accounts.Start(t), tt.kind, s, tt.fields)
			require.True(t, strings.HasSuffix(string(label.Document.Content), tt.suffix), "%q", label.Document.Content)
			require.Equal(t, tt.forms, describeForms(label.Forms))
		})
	}
}

func TestEveryLinkedFormIsFetched(t *testing.T) {
	t.Parallel()
	for kind, tt := range map[string]struct {
		field, value string // In value, LINK stands for the simulator's address.
		forms        []string
	}{
		"easypost": {
			"forms", `[{"form_type": "commercial_invoice", "form_url": "LINK/form.png"}, {"form_type": "high_value_report", "form_url": "LINK/form.pdf"},
			{"form_type": "new", "form_url": "LINK/form.pdf"}]`, []string{"commercial_invoice png x1", "high_value_report pdf x2", "unknown pdf x1"},
		},
		"shipengine": {"packages.0.form_download", `{"href": "LINK/form.pdf"}`, []string{"customs_form pdf x1"}},
		"easyship":   {easyshipFiles + ".0.url", `"LINK/form.pdf"`, []string{"packing_slip pdf x1"}},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			set := accounts.Start(t)
			label := bought(t, set.Buy(t.Context(), kind, plain(kind)))
			exchanges := set.Exchanges()
			set.Intercept(func(r *http.Request) (int, []byte) {
				if file, ok := map[string]string{"/form.pdf": "%PDF-form", "/form.png": pngHeader}[r.URL.Path]; ok {
					return http.StatusOK, []byte(file)
				}
				body, _ := sjson.SetRawBytes(exchanges[len(exchanges)-1].Response, tt.field, []byte(strings.ReplaceAll(tt.value, "LINK", "http://"+r.Host)))
				return http.StatusOK, body
			})
			forms, err := set.Adapter(kind).(carrier.FormFetcher).Forms(t.Context(), documentRequest(label, carrier.ZPL))
			require.NoError(t, err)
			require.Equal(t, tt.forms, describeForms(forms))
		})
	}
}

// A carrier has charged for the label, whatever else its response contains.
func TestAMalformedExtraDocumentDoesNotFailAPurchase(t *testing.T) {
	t.Parallel()
	const results = "ShipmentResponse.ShipmentResults"
	var thin bytes.Buffer // One pixel wide, and all ink.
	require.NoError(t, gif.Encode(&thin, image.NewGray(image.Rect(0, 0, 1, 5)), nil))
	values := []any{
		nil, 7, true, "", "not base64", encoded("GIF89a"), encoded(pngHeader), encoded(thin.String()),
		[]any{nil, 7, "x"},
		map[string]any{"href": 7, "Image": 7, "contentType": 7, "copiesToPrint": "many", "encodedLabel": 7, "category": 7, "url": 7, "form_url": 7},
	}
	for kind, fields := range map[string][]string{
		"ups": {
			upsImage + ".InternationalSignatureGraphicImage", upsImage + ".GraphicImagePart", results + ".Form", results + ".ControlLogReceipt",
			results + ".PackageResults.0.ShippingReceipt",
		},
		"fedex":      {fedexDocuments + ".1", fedexDocuments + ".0.copiesToPrint", fedexShipment + ".shipmentDocuments"},
		"usps":       {"receiptImage", "returnLabelImage", "returnReceiptImage"},
		"shipengine": {"form_download", "packages.0.form_download"},
		"easyship":   {easyshipFiles + ".0", easyshipFiles + ".0.base64_encoded_strings", easyshipFiles + ".0.url"},
		"easypost":   {"forms", "forms.0"},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			set := accounts.Start(t)
			p := carrier.Purchase{CarrierKey: "REF1", Reference: "REF1", Shipment: plain(kind)}
			p.Shipment.Format = carrier.PDF
			if preparer, ok := set.Adapter(kind).(carrier.Preparer); ok {
				p.RemoteID = preparer.Prepare(t.Context(), p).RemoteID
			}
			bought(t, set.Adapter(kind).Buy(t.Context(), p))
			exchanges := set.Exchanges()
			sale := exchanges[len(exchanges)-1]
			for _, field := range fields {
				for _, value := range values {
					body, err := sjson.SetBytes(sale.Response, field, value)
					require.NoError(t, err)
					set.Respond(sale.Path, sale.Status, body)
					result := set.Adapter(kind).Buy(t.Context(), p)
					require.Equal(t, carrier.Bought, result.Outcome, "%s = %v: %s", field, value, result.Message)
				}
			}
		})
	}
}

func TestUPSFormsMayContainWhiteSpace(t *testing.T) {
	t.Parallel()
	invoice := encoded("%PDF-invoice")
	label := buyEdited(t, accounts.Start(t), "ups", plain("ups"), map[string]any{
		"ShipmentResponse.ShipmentResults.Form.Image.GraphicImage": invoice[:5] + " " + invoice[5:],
	})
	require.Equal(t, []string{"commercial_invoice pdf x1"}, describeForms(label.Forms))
}
