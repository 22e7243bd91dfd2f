package easypost

import (
	"net/http"
	"strings"

	"waybill/simulator/internal/wire"
)

// mode returns the field that marks the objects of a test key. Source: EasyPost/easypost-python,
// tests/cassettes/test_shipment_buy.yaml, at 8fcf5e4b354f.
func mode(r *http.Request) string {
	if wire.InSandbox(r) {
		return "test"
	}
	return "production"
}

// defaultInsurance returns the fee for insurance that was not ordered, which is not part of the rate. Only some accounts
// have it, so the sandbox adds it for an API key that ends in "insured". Source: spree/spree,
// spree/providers/easypost/spec/vcr/buy_shipment.yml, at 9476929dbebe.
func defaultInsurance(r *http.Request) []fee {
	if key, _, _ := r.BasicAuth(); wire.InSandbox(r) && strings.HasSuffix(key, "insured") {
		return []fee{{Object: "Fee", Type: "InsuranceFee", Amount: "1.00000", Charged: true}}
	}
	return nil
}
