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
}

// MissingVendorFile says where to get a file that is not in VENDOR_DATA. It returns "" if the file is
// there or its source is not listed.
func MissingVendorFile(name string) string {
	if _, err := fs.Stat(os.DirFS(os.Getenv("VENDOR_DATA")), name); err == nil || vendorSources[name] == "" {
		return ""
	}
	return name + " is not in VENDOR_DATA; its source is " + vendorSources[name]
}
