package conformance

import (
	"encoding/json/v2"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"
)

// addPurchase receives a request that a vendor accepted or published, under a name that is unique in its source.
type addPurchase func(name string, order translation)

type purchaseSource struct {
	name string
	read func(t *testing.T, source string, add addPurchase)
}

// purchaseSources lists where the requests are in VENDOR_DATA. The folders under purchases/ are optional.
var purchaseSources = []purchaseSource{
	{"ups/Shipping.yaml", func(t *testing.T, source string, add addPurchase) {
		readSamples(t, source, "/shipments/{version}/ship", translateUPS, add) // The deprecated route repeats these.
	}},
	{"usps/domestic-labels.yaml", func(t *testing.T, source string, add addPurchase) {
		readSamples(t, source, "/label", translateUSPS, add)
		readSamples(t, source, "/return-label", translateUSPS, add)
	}},
	{"options/fedex-certification-options.json", func(t *testing.T, source string, add addPurchase) {
		cases := vendorJSON(t, source)
		for _, name := range slices.Sorted(maps.Keys(cases.v.(node))) {
			order := translateFedEx(cases.at(name))
			order.ShipTo, order.Pieces = plain("fedex").ShipTo, []node{{"weight_g": 1450}} // The file has only the options.
			add(name, order)
		}
	}},
	{"easypost/buy-200.json", readEasyPostResponse},
	{"next/easypost/order-buy-200.json", readEasyPostResponse},
	{"easyship/bought.json", func(t *testing.T, source string, add addPurchase) {
		add("echo", translateEasyship(vendorJSON(t, source).at("shipment")))
	}},
	{"shipengine/label-200.json", func(t *testing.T, source string, add addPurchase) {
		label := vendorJSON(t, source)
		order := translateShipEngine(label, label.text("label_format"))
		order.ShipTo = plain("shipengine").ShipTo // A label does not echo its addresses.
		add("echo", order)
	}},
	{"purchases/friendly_shipping", readFriendlyShipping},
	{"purchases/easypost-python", readEasyPostCassettes},
	{"purchases/polybag", func(t *testing.T, source string, add addPurchase) {
		for _, file := range vendorFiles(t, source+"/fedex/*/ship.json") {
			for _, c := range vendorJSON(t, file).list("cases") {
				// The other cases are freight, or were not transcribed in full.
				if s := c.at("request.requestedShipment"); s.has("shipper.address") {
					add(c.text("id"), translateFedEx(s))
				}
			}
		}
	}},
}

// skipWithout skips a test if an optional part of VENDOR_DATA is missing.
func skipWithout(t *testing.T, name string) {
	t.Helper()
	if _, err := fs.Stat(os.DirFS(os.Getenv("VENDOR_DATA")), name); err != nil {
		t.Skipf("not checked: VENDOR_DATA has no %s; test/conformance/README.md names its source", name)
	}
}

func vendorFiles(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := fs.Glob(os.DirFS(os.Getenv("VENDOR_DATA")), pattern)
	require.NoError(t, err)
	require.NotEmpty(t, files, pattern)
	return files
}

func parseJSON(t *testing.T, text string) (v value) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &v.v))
	return v
}

func vendorJSON(t *testing.T, file string) value {
	t.Helper()
	return parseJSON(t, string(vendorFile(t, file)))
}

func readCassette(t *testing.T, file string) (v value) {
	t.Helper()
	require.NoError(t, yaml.Unmarshal(vendorFile(t, file), &v.v), file)
	return v
}

func readSamples(t *testing.T, file, route string, translate func(value) translation, add addPurchase) {
	t.Helper()
	s := loadSpec(t, file)
	samples := s.at(s.root, "paths", route, "post", "requestBody", "content", "application/json", "examples")
	require.NotEmpty(t, samples, route)
	for _, name := range slices.Sorted(maps.Keys(samples)) {
		add(name, translate(value{s.at(samples, name, "value")}))
	}
}

func readEasyPostResponse(t *testing.T, file string, add addPurchase) {
	t.Helper()
	bought := vendorJSON(t, file)
	add("echo", translateEasyPost(bought, bought))
}

func readFriendlyShipping(t *testing.T, source string, add addPurchase) {
	t.Helper()
	for _, file := range vendorFiles(t, source+"/*/labels/*.yml") {
		name := strings.TrimPrefix(file, source+"/")
		for _, call := range readCassette(t, file).list("http_interactions") {
			switch response := call.text("response.body.string"); {
			case strings.Contains(response, `"ShipmentResults"`):
				add(name, translateUPS(parseJSON(t, call.text("request.body.string"))))
			case call.text("response.status.code") == "200" && strings.Contains(response, `"label_id"`):
				request := parseJSON(t, call.text("request.body.string"))
				add(name, translateShipEngine(request.at("shipment"), request.text("label_format")))
			}
		}
	}
}

// readEasyPostCassettes pairs the request that created a shipment or an order with the first response that has its label.
func readEasyPostCassettes(t *testing.T, source string, add addPurchase) {
	t.Helper()
	for _, file := range vendorFiles(t, source+"/*.yaml") {
		if !strings.Contains(string(vendorFile(t, file)), `"PostageLabel"`) {
			continue
		}
		created := map[string]value{}
		for _, call := range readCassette(t, file).list("interactions") {
			if call.text("request.method") != "POST" || call.text("request.body") == "" {
				continue
			}
			request, response := parseJSON(t, call.text("request.body")), parseJSON(t, call.text("response.body.string"))
			id := response.text("id")
			for _, s := range slices.Concat(request.list("shipment"), request.list("order")) {
				created[id] = s
			}
			if s, ok := created[id]; ok && strings.Contains(call.text("response.body.string"), `"PostageLabel"`) {
				add(path.Base(file), translateEasyPost(s, response))
				delete(created, id)
			}
		}
	}
}
