package accounts

import (
	"io/fs"
	"os"
)

// vendorSources lists where some of the vendor files are published.
var vendorSources = map[string]string{
	"usps/shipping-options.yaml":        "karrioapi/karrio@deea10f8568b modules/connectors/usps/vendor/shipping-options.yaml",
	"usps/rates-200.json":               "karrioapi/karrio@deea10f8568b modules/connectors/usps/tests/usps/test_rate.py",
	"usps/rates-international-200.json": "karrioapi/karrio@deea10f8568b modules/connectors/usps_international/tests/usps_international/test_rate.py",
	"fedex/rates-200.json":              "karrioapi/karrio@deea10f8568b modules/connectors/fedex/tests/fedex/test_rate.py",
	"ups/return-200-gif.json":           "friendlycart/friendly_shipping@9f0a93ff04e2 spec/cassettes/ups_json/labels/return_label.yml",
	"ups/error-400.json":                "friendlycart/friendly_shipping@9f0a93ff04e2 spec/cassettes/ups_json/labels/failure.yml",
	"ups/rates-200.json":                "friendlycart/friendly_shipping@9f0a93ff04e2 spec/cassettes/ups_json/rates/success.yml",
	"ups/void-200.json":                 "friendlycart/friendly_shipping@9f0a93ff04e2 spec/cassettes/ups_json/void/success.yml",
	"ups/void-400.json":                 "friendlycart/friendly_shipping@9f0a93ff04e2 spec/cassettes/ups_json/void/failure.yml",
	"shipengine/rates-200.json":         "friendlycart/friendly_shipping@9f0a93ff04e2 spec/cassettes/shipengine/rates/success.yml",

	// Each of these is the first document of its kind in the source, decoded from base64.
	"documents/ups-export.gif":            "friendlycart/friendly_shipping@9f0a93ff04e2 spec/fixtures/ups/shipment_accept_international.xml",
	"documents/ups-ground-saver.gif":      "friendlycart/friendly_shipping@9f0a93ff04e2 spec/cassettes/ups_json/labels/ground_saver_success.yml",
	"documents/ups-export.png":            "karrioapi/karrio@deea10f8568b modules/connectors/ups/tests/ups/test_shipment.py (the second PNG)",
	"documents/ups-export.zpl":            "friendlycart/friendly_shipping@9f0a93ff04e2 spec/cassettes/ups_json/labels/international_paperless.yml",
	"documents/ups-export-terms.zpl":      "friendlycart/friendly_shipping@9f0a93ff04e2 spec/cassettes/ups_json/labels/international_paperless.yml",
	"documents/fedex-export.pdf":          "karrioapi/karrio@deea10f8568b modules/connectors/fedex/tests/fedex/test_shipment.py",
	"documents/fedex-invoice.pdf":         "karrioapi/karrio@deea10f8568b modules/connectors/fedex/tests/fedex/test_shipment.py",
	"documents/usps-label.pdf":            "karrioapi/karrio@deea10f8568b modules/connectors/usps/tests/usps/test_shipment.py",
	"documents/easyship-label.png":        "karrioapi/community@5522868b1375 plugins/easyship/tests/easyship/test_shipment.py",
	"documents/easyship-packing-slip.png": "karrioapi/community@5522868b1375 plugins/easyship/tests/easyship/test_shipment.py",
	"documents/shipengine-label.zpl":      "friendlycart/friendly_shipping@9f0a93ff04e2 spec/cassettes/shipengine/labels/success_inline_label.yml",
}

// MissingVendorFile says where to get a file that is not in VENDOR_DATA. It returns "" if the file is
// there or its source is not listed.
func MissingVendorFile(name string) string {
	if _, err := fs.Stat(os.DirFS(os.Getenv("VENDOR_DATA")), name); err == nil || vendorSources[name] == "" {
		return ""
	}
	return name + " is not in VENDOR_DATA; its source is " + vendorSources[name]
}
