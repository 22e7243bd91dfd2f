package conformance

import (
	"encoding/json/v2"
	"io/fs"
	"net/http"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/test/accounts"
)

// verdict is what a refusal must mean for the order and its account.
type verdict struct {
	outcome carrier.Outcome
	fault   carrier.AccountFault
}

var (
	wantRejected  = verdict{carrier.Rejected, ""}
	wantUnknown   = verdict{carrier.Unknown, ""}
	wantRetry     = verdict{carrier.NotBought, ""}
	wantThrottled = verdict{carrier.NotBought, carrier.Throttled}
	wantNoFunds   = verdict{carrier.NotBought, carrier.OutOfFunds}
	wantHeld      = verdict{carrier.NotBought, carrier.BadCredentials}
)

// recordedRefusal is a response to replay. The caller's message must contain all of its texts.
type recordedRefusal struct {
	name, kind, path string
	status           int
	body             []byte
	want             verdict
	texts            []string
}

// refusalFiles lists the recordings, with the paths of the texts that must reach the caller.
var refusalFiles = map[string]struct {
	status int
	want   verdict
	texts  string
}{
	"easypost/error-422.json":                {422, wantRejected, "error.message error.errors.#.field error.errors.#.message"},
	"next/easypost/address-invalid-422.json": {422, wantRejected, "error.message error.errors.#.field error.errors.#.message"},
	"easyship/failed-and-paid.json":          {202, wantUnknown, "meta.errors"},
	"shipengine/error-400-unspecified.json":  {400, wantRejected, "errors.#.field_name errors.#.message"},
	"shipengine/error-429.json":              {429, wantThrottled, "errors.#.message"},
	"ups/error-400.json":                     {400, wantRejected, "response.errors.#.message"},
	"ups/rates-400-contents-value.json":      {400, wantRejected, "response.errors.#.message"},
}

// otherRefusalFiles lists the recordings of errors that a purchase cannot get.
var otherRefusalFiles = []string{
	"next/ups/address-sandbox-state-400.json", "ups/recovery-400-not-found.json", "ups/void-400.json", "usps/reprint-400-unknown-key.json",
}

func TestRecordedRefusals(t *testing.T) {
	t.Parallel()
	cases := slices.Concat(inventoryRefusals(t), fileRefusals(t), specRefusals(t))
	t.Logf("replaying %d refusals", len(cases))
	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			set, s := accounts.Start(t), plain(tt.kind)
			s.ShipFrom.Name, s.ShipFrom.Company = "Quentin Vance", "" // Redaction must find no word of a vendor's message.
			if strings.Contains(tt.path, "international") {
				toFrance(&s, tt.kind)
			}
			set.Respond(tt.path, tt.status, tt.body)
			r := set.Buy(t.Context(), tt.kind, s)
			require.Equal(t, tt.want, verdict{r.Outcome, r.AccountFault}, r.Message)
			require.NotEmpty(t, tt.texts)
			for _, text := range tt.texts {
				require.Contains(t, r.Message, text[:min(len(text), 280)])
			}
		})
	}
}

func textsAt(t *testing.T, body []byte, paths string) (texts []string) {
	t.Helper()
	for at := range strings.FieldsSeq(paths) {
		values := gjson.GetBytes(body, at).Array()
		require.NotEmpty(t, values, at)
		for _, value := range values {
			texts = append(texts, value.Str)
		}
	}
	return texts
}

// fileRefusals fails if a recording of an error is in neither list.
func fileRefusals(t *testing.T) (cases []recordedRefusal) {
	t.Helper()
	errorName := regexp.MustCompile(`-[45]\d\d\b`)
	require.NoError(t, fs.WalkDir(os.DirFS(os.Getenv("VENDOR_DATA")), ".", func(name string, _ fs.DirEntry, err error) error {
		if _, listed := refusalFiles[name]; !listed && path.Ext(name) == ".json" && !slices.Contains(otherRefusalFiles, name) {
			found := gjson.GetBytes(vendorFile(t, name), "[error.code,errors.0,response.errors.0,meta.errors.0]").Array()
			require.False(t, len(found) > 0 || errorName.MatchString(name), "add %s to refusalFiles or otherRefusalFiles", name)
		}
		return err
	}))
	for name, row := range refusalFiles {
		kind, body := path.Base(path.Dir(name)), vendorFile(t, name)
		cases = append(cases, recordedRefusal{name, kind, purchasePaths[kind], row.status, body, row.want, textsAt(t, body, row.texts)})
	}
	return cases
}

// uspsVerdicts lists the exceptions to the rule that a label's error rejects the order, and a payment's holds the account.
var uspsVerdicts = map[string]verdict{
	"100003": wantNoFunds, "100004": wantNoFunds, "100006": wantNoFunds, "100007": wantNoFunds,
	"100005": wantRetry, "160311": wantRetry, "160312": wantRetry, "160368": wantRetry, "160377": wantRetry,
	"160173": wantHeld, "160259": wantHeld, "160289": wantHeld, "160290": wantHeld,
	"160302": wantHeld, "160305": wantHeld, "160332": wantHeld, "160369": wantHeld,
	"160088": wantHeld, "160255": wantHeld, "160303": wantHeld, "160304": wantHeld, "160426": wantHeld,
	"160207": wantHeld, "160208": wantHeld, "160212": wantHeld, "030033": wantHeld,
}

// inventoryRefusals turns each row of USPS's error inventory into a response. Rows for other routes are replayed at the
// label route, because a purchase also prices the parcel and charges the account.
func inventoryRefusals(t *testing.T) (cases []recordedRefusal) {
	t.Helper()
	row := regexp.MustCompile(`(?m)(https://\S+) \| (\d+) \| (?:(.*?) +\| +)?(.*?)\s*$`)
	for _, match := range row.FindAllStringSubmatch(string(vendorFile(t, "usps/errors.txt")), -1) {
		url, code, field, detail := match[1], match[2], carrier.Sanitise(match[3]), carrier.Sanitise(match[4])
		body, err := json.Marshal(node{"error": node{"code": "400", "message": "Bad Request", "errors": []node{
			{"code": code, "title": "Bad Request", "detail": detail, "source": node{"parameter": field}},
		}}})
		require.NoError(t, err)
		tt := recordedRefusal{"usps/" + code, "usps", purchasePaths["usps"], http.StatusBadRequest, body, wantRejected, []string{field, detail}}
		if want, listed := uspsVerdicts[code]; listed {
			tt.want = want
		} else if strings.Contains(url, "/payments/") {
			tt.want = wantHeld
		}
		cases = append(cases, tt)
		if tt.path = "/" + path.Base(url); tt.path == "/payment-authorization" || tt.path == "/international-label" {
			cases = append(cases, tt)
		}
	}
	require.NotEmpty(t, cases)
	return cases
}

// specRefusals returns FedEx's example responses, and one made from the examples of ShipEngine's fields. The specifications
// of USPS and UPS have no example response for a refused purchase.
func specRefusals(t *testing.T) (cases []recordedRefusal) {
	t.Helper()
	verdicts := map[int]verdict{400: wantHeld, 401: wantHeld, 403: wantHeld, 404: wantUnknown, 500: wantUnknown, 503: wantUnknown}
	for name, response := range gjson.GetBytes(vendorFile(t, "fedex/ship-api.json"), "paths./ship/v1/shipments.post.responses").Map() {
		if status, _ := strconv.Atoi(name); status != http.StatusOK {
			body := []byte(response.Get("content.application/json.example").Raw)
			cases = append(cases, recordedRefusal{"fedex/" + name, "fedex", purchasePaths["fedex"], status, body, verdicts[status], textsAt(t, body, "errors.#.message")})
		}
	}
	require.Len(t, cases, len(verdicts))

	s := loadSpec(t, "shipengine/openapi.yaml")
	example := node{"error_source": "shipengine", "error_type": "validation", "error_code": "request_body_required"}
	for _, field := range []string{"field_name", "message"} {
		example[field] = s.at(s.root, "components", "schemas", "error", "properties", field)["example"]
	}
	body, err := json.Marshal(node{"errors": []node{example}})
	require.NoError(t, err)
	texts := textsAt(t, body, "errors.#.field_name errors.#.message")
	return append(cases, recordedRefusal{"shipengine/example", "shipengine", purchasePaths["shipengine"], http.StatusBadRequest, body, wantRejected, texts})
}
