package usps

import (
	"bytes"
	"encoding/base64"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"strconv"
	"strings"

	"waybill/carrier/internal/carrierhttp"
)

// flatten converts a multipart response, which USPS sends by default, to the JSON form: the fields of
// the metadata part, the prepaid duties, and each image as base64. Any other response is returned unchanged. A damaged
// image part does not lose the metadata before it.
func flatten(a carrierhttp.Answer) carrierhttp.Answer {
	return flattenParts(a, func(name, _ string) string { return name })
}

// flattenScanForm selects parts by their type, because USPS's specification and example name them differently.
func flattenScanForm(a carrierhttp.Answer) carrierhttp.Answer {
	return flattenParts(a, func(_, contentType string) string {
		if strings.HasPrefix(contentType, carrierhttp.JSON) {
			return "SCANFormMetaData"
		}
		return "SCANFormImage"
	})
}

func flattenParts(a carrierhttp.Answer, nameOf func(name, contentType string) string) carrierhttp.Answer {
	mediaType, params, err := mime.ParseMediaType(a.Header.Get("Content-Type"))
	if err != nil || !strings.HasPrefix(mediaType, "multipart/") {
		return a
	}
	fields := map[string]jsontext.Value{}
	for parts := multipart.NewReader(bytes.NewReader(a.Body), params["boundary"]); ; {
		part, err := parts.NextPart()
		if err != nil {
			break
		}
		content, err := io.ReadAll(part)
		if err != nil {
			break
		}
		_, disposition, _ := mime.ParseMediaType(part.Header.Get("Content-Disposition"))
		switch name := nameOf(disposition["name"], part.Header.Get("Content-Type")); name {
		case "labelMetadata", "returnLabelMetadata", "SCANFormMetaData":
			if json.Unmarshal(content, &fields) != nil || fields == nil {
				return a
			}
		case "prepaidDutiesTaxesFees":
			if jsontext.Value(content).IsValid() {
				fields[name] = content
			}
		case "labelImage", "returnLabelImage", "receiptImage", "returnReceiptImage", "SCANFormImage":
			if decoded, ok := carrierhttp.DecodeBase64(content); ok {
				content = decoded
			}
			fields[name] = jsontext.Value(strconv.Quote(base64.StdEncoding.EncodeToString(content)))
		}
	}
	if body, err := json.Marshal(fields); err == nil {
		a.Body, a.Header = body, http.Header{"Content-Type": {carrierhttp.JSON}}
	}
	return a
}
