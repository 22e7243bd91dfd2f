package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/sjson"
)

// replay is one response of a recorded carrier: a file of VENDOR_DATA, or JSON where none was recorded.
type replay struct {
	route  string
	status int
	body   string

	// echo is the field that is set to the order's reference, the one change made to a recording.
	echo string
}

const (
	tokenResponse    = `{"access_token": "t", "paymentAuthorizationToken": "p", "expires_in": 3600}`
	easyshipOrderRef = "shipment.order_data.platform_order_number"
	toCanada         = `"ship_to": {"name": "A B", "street1": "1 Main St", "city": "Ottawa", "state": "ON", "postal_code": "K1A 0B1", "country": "CA", "phone": "6135550100"},
		"customs": {"contents": "gift", "currency": "USD", "export_filing": {"exemption": "30.36"},
			"items": [{"description": "Wool hat", "quantity": 1, "unit_value_cents": 900, "net_weight_g": 90, "origin": "US"}]}`
	toPortland = `"ship_to": {"name": "A B", "street1": "12 Elm Street", "city": "Portland", "state": "OR", "postal_code": "97205", "country": "US",
		"phone": "5035550142", "email": "a@example.org"}`
)

// toRecorded returns the recipient of a recording that states one.
func toRecorded(city, state, postalCode string) string {
	return strings.NewReplacer("A B", "Ada Jones", "Portland", city, "OR", state, "97205", postalCode).Replace(toPortland)
}

var (
	fedexSale        = replay{"POST .*/ship/v1/shipments$", 200, "fedex/ship-200.json", ""}
	shipengineCreate = replay{"POST .*/shipments$", 200, `{"shipments": [{"shipment_id": "se-153814671"}]}`, "shipments.0.external_shipment_id"}
)

// recordedPurchases lists the cases. The first replay of each is the purchase.
var recordedPurchases = map[string]struct {
	kind, service, order string
	replays              []replay
	status               int
	want                 string // a pattern for the API's response
}{
	"usps": {
		"usps", "USPS_GROUND_ADVANTAGE", `"weight_g": 1000, ` + toRecorded("Orlando", "FL", "32827"),
		[]replay{{"POST .*/label$", 200, "usps/label-metadata-with-fee.json", ""}},
		201, `"9234690361980900000265".*"cost_cents":6062,`,
	},
	"fedex": {
		"fedex", "FEDEX_INTERNATIONAL_PRIORITY_EXPRESS", `"weight_g": 1000, ` + toCanada,
		[]replay{fedexSale},
		201, `"794791341818".*"cost_cents":444819,`,
	},
	"fedex-over-price": {
		"fedex", "FEDEX_INTERNATIONAL_PRIORITY_EXPRESS", `"weight_g": 1000, "max_cost_cents": 1000, ` + toCanada,
		[]replay{fedexSale, {"PUT .*/cancel$", 200, `{"output": {"cancelledShipment": true}}`, ""}},
		422, `4448\.?19`,
	},
	"ups": {
		"ups", "03", `"weight_g": 1000, ` + toPortland,
		[]replay{{"POST .*/ship$", 200, "ups/return-200-gif.json", ""}},
		201, `"1ZXXXXXXXXXXXXXXXX".*"cost_cents":1436,`,
	},
	"ups-refused": {
		"ups", "03", `"weight_g": 1000, ` + toPortland,
		[]replay{{"POST .*/ship$", 400, "ups/error-400.json", ""}},
		422, "address line 1",
	},
	"easypost": {
		"easypost", "GroundAdvantage", `"weight": {"value": 15.4, "unit": "oz"}, ` + toPortland,
		[]replay{{"POST .*/buy$", 200, "easypost/buy-200.json", "reference"}, {"POST .*/shipments$", 201, "easypost/create-201.json", "reference"}},
		201, `"9400100208303109505657".*"cost_cents":607,.*"test\w*":true`,
	},
	"shipengine": {
		"shipengine", "ups_ground", `"weight": {"value": 17, "unit": "lb"}, ` + toPortland,
		[]replay{{"POST .*/labels/shipment/", 200, "shipengine/label-200.json", ""}, shipengineCreate},
		201, `"1Z63R0960332529481".*"cost_cents":9321,`,
	},
	"shipengine-refused": {
		"shipengine", "ups_ground", `"weight_g": 1000, ` + toPortland,
		[]replay{
			{"POST .*/labels/shipment/", 400, "shipengine/error-400-unspecified.json", ""},
			shipengineCreate,
			{"GET .*/labels$", 200, `{"labels": [], "total": 0, "pages": 0}`, ""},
		},
		422, "unspecified",
	},
	"easyship": {
		"easyship", "express", `"weight_g": 761, ` + toRecorded("Los Angeles", "CA", "90026"),
		[]replay{{"POST .*/shipments$", 201, "easyship/bought.json", easyshipOrderRef}},
		201, `"9405509104250026972189".*"cost_cents":1085,`,
	},
	"easyship-paid-but-failed": {
		"easyship", "ground", `"weight_g": 1200, ` + toRecorded("North Charleston", "SC", "29405"),
		[]replay{{"POST .*/shipments$", 202, "easyship/failed-and-paid.json", easyshipOrderRef}, {"POST .*/ESUS222545538/cancel$", 200, `{"success": {}}`, ""}},
		422, "street number is missing",
	},
}

// recordedAccounts gives the test's accounts the ids that the recordings have.
var recordedAccounts = strings.NewReplacer(
	", carrier_account: ca_simulated", "", "se-123456", "se-423888",
	"d3e97b11-2842-44f1-84d1-afaa6b3f0a7d", "7505df80-af51-46a0-b2ee-ac9eacfcd3e4",
)

// replayServer serves replays, and 404 for everything else. It serves no route that leads to a
// recorded document link, so no request leaves this machine.
type replayServer struct {
	t       *testing.T
	replays []replay

	mu        sync.Mutex
	reference string
	calls     map[int]int
}

var sentReference = regexp.MustCompile(`WB[A-Z0-9]{26}`)

func (s *replayServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	request, _ := io.ReadAll(r.Body)
	s.reference = cmp.Or(s.reference, string(sentReference.Find(request)))
	i := slices.IndexFunc(s.replays, func(p replay) bool { return regexp.MustCompile(p.route).MatchString(r.Method + " " + r.URL.Path) })
	if i < 0 {
		http.NotFound(w, r)
		return
	}
	s.calls[i]++
	p, body := s.replays[i], []byte(s.replays[i].body)
	var err error
	if body[0] != '{' {
		body, err = fs.ReadFile(os.DirFS(os.Getenv("VENDOR_DATA")), p.body)
	}
	if err == nil && p.echo != "" {
		body, err = sjson.SetBytes(body, p.echo, s.reference)
	}
	if err != nil {
		s.t.Error(err)
	}
	if strings.HasPrefix(p.body, "usps/") { // the file is the first part of a multipart response
		parts := multipart.NewWriter(w)
		w.Header().Set("Content-Type", parts.FormDataContentType())
		_ = errors.Join(parts.WriteField("labelMetadata", string(body)), parts.WriteField("labelImage", "JVBERi0="), parts.Close())
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(p.status)
	_, _ = w.Write(body)
}

func (s *replayServer) called(i int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls[i]
}

// TestRecordedPurchases has the API, the worker and Postgres buy from the carriers' recorded responses.
func TestRecordedPurchases(t *testing.T) {
	t.Parallel()
	if os.Getenv("VENDOR_DATA") == "" {
		t.Skip("run make conformance VENDOR_DATA=DIR")
	}
	servers := map[string]*replayServer{}
	var entries []string
	for name, tt := range recordedPurchases {
		tokens := replay{"POST .*/(token|payment-authorization)$", 200, tokenResponse, ""}
		servers[name] = &replayServer{t: t, replays: append(slices.Clone(tt.replays), tokens), calls: map[int]int{}}
		server := httptest.NewServer(servers[name])
		t.Cleanup(server.Close)
		entries = append(entries, recordedAccounts.Replace(realCarriers[tt.kind].yaml(name, server.URL, time.Second)))
	}
	s := newStack(t, nil, settings{
		carriers: writeEntries(t, "usps", entries...), env: []string{"CARRIER_SECRET=s3cret"},
	})
	s.startAPI()
	s.startWorker()
	for n, name := range slices.Sorted(maps.Keys(recordedPurchases)) {
		tt := recordedPurchases[name]
		o := order{key: name, body: fmt.Sprintf(`{"order_id": %d, "parcel_no": 1, "carrier": %q, "service": %q,
			"dimensions_mm": {"length": 300, "width": 200, "height": 120}, %s}`, n+1, name, tt.service, tt.order)}
		a, err := s.submit(t.Context(), o, "Prefer", "wait=25")
		require.NoError(t, err)
		require.Equal(t, tt.status, a.status, "%s: %s", name, a.body)
		require.Regexp(t, tt.want, string(a.body), name)
	}
	s.awaitCount(2, `SELECT count(*) FROM labels WHERE discarded IS NOT NULL AND void_state = 'voided'`)
	for name, server := range servers {
		require.Equal(t, 1, server.called(0), "purchases at %s", name)
	}
}
