package ups_test

import (
	"net/http"
	"strings"
	"testing"

	"waybill/simulator"
	"waybill/simulator/internal/simtest"
)

const (
	party      = `{"Name": "N", "Address": {"AddressLine": ["S"], "City": "C", "StateProvinceCode": "NV", "PostalCode": "89501", "CountryCode": "US"}}`
	validOrder = `{"ShipmentRequest": {"LabelSpecification": {"LabelImageFormat": {"Code": "ZPL"}}, "Shipment": {
		"Shipper": {"ShipperNumber": "A1B2C3"}, "ShipFrom": ` + party + `, "ShipTo": ` + party + `, "Service": {"Code": "03"},
		"Package": [{"PackageWeight": {"Weight": "3.2", "UnitOfMeasurement": {"Code": "LBS"}}, "ReferenceNumber": [{"Value": "REF1"}]}]}}}`
)

func TestFaults(t *testing.T) {
	t.Parallel()
	simtest.RunFaults(t, simulator.Lookup, simtest.Dialect{
		Order: func(t *testing.T, s *simtest.Server, reference string) *http.Request {
			t.Helper()
			return s.Request(t, "POST", "/ups/api/shipments/v2409/ship", strings.Replace(validOrder, "REF1", reference, 1))
		},
		Reference: func(resp map[string]any) any {
			return simtest.At(resp, "ShipmentResponse", "Response", "TransactionReference", "CustomerContext")
		},
		Tracking: func(resp map[string]any) any {
			return simtest.At(resp, "ShipmentResponse", "ShipmentResults", "PackageResults", 0, "TrackingNumber")
		},
		Status: 200, Refused: 400, Late: 400,
		Lookup: func(t *testing.T, s *simtest.Server, reference string) int {
			t.Helper()
			_, resp := s.Call(t, "POST", "/ups/api/labels/v1/recovery",
				`{"LabelRecoveryRequest": {"ReferenceValues": {"ReferenceNumber": {"Value": "`+reference+`"}}}}`)
			labels, _ := simtest.At(resp, "LabelRecoveryResponse", "LabelResults").([]any)
			return len(labels)
		},
	})
}
