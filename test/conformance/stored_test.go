package conformance

import (
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/test/accounts"
	"waybill/test/testfile"
)

// rewriteRequests changes the body of each request before the simulator reads it.
func rewriteRequests(set *accounts.Set, rewrite func(body string) string) {
	set.Intercept(func(r *http.Request) (int, []byte) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(strings.NewReader(rewrite(string(body))))
		return 0, nil
	})
}

// storedOrders names, for each kind that takes no key, its orders in testdata/stored. Each line of a .jsonl file is an order
// of request format 2. The same line of the .golden file is what that format sent, and must never be regenerated.
// EasyPost has no such file, because its encoding never depended on the format.
var storedOrders = map[string]string{"ups": "ups", "fedex": "fedex", "shipengine": "shipengine", "easypost": "shipengine"}

// refusedInFormat2 lists the lines of each .golden file that the simulator refuses.
var refusedInFormat2 = map[string][]int{"ups": {1, 2, 3, 4, 7, 8, 9, 10}, "fedex": {4, 5, 6, 7, 8, 9, 10, 11, 12, 13}, "shipengine": {6, 7, 10, 12}}

func storedLines(t *testing.T, name string) []string {
	t.Helper()
	day := time.Now().AddDate(0, 0, 2)
	return strings.Split(strings.NewReplacer(
		"2999-01-04", day.Format(time.DateOnly), "2099-01-02", day.Format(time.DateOnly), "20990102", day.Format("20060102"),
		"740561073", "012345670", "se-5", "se-1",
	).Replace(strings.TrimSpace(testfile.Read(t, "testdata/stored/"+name))), "\n")
}

// buyAndFind sends a purchase, and requires that a label which it buys is found by its reference. It returns the result, and
// the request that described the shipment.
func buyAndFind(t *testing.T, set *accounts.Set, kind string, p carrier.Purchase) (result carrier.Result, request string) {
	t.Helper()
	c := set.Adapter(kind)
	set.Exchanges()
	preparer, twoSteps := c.(carrier.Preparer)
	if twoSteps {
		made := preparer.Prepare(t.Context(), p)
		p.RemoteID, result, request = made.RemoteID, made.Refusal, string(set.Exchanges()[0].Request)
	}
	if !twoSteps || p.RemoteID != "" {
		result = c.Buy(t.Context(), p)
	}
	if !twoSteps {
		request = string(lastRequest(set))
	}
	if result.Outcome != carrier.Bought {
		return result, request
	}
	find := c.Find
	if c.Capabilities().Lookup == nil {
		find = c.(carrier.Searcher).Search
	}
	found, err := find(t.Context(), carrier.Query{Reference: p.Reference, Since: time.Now().Add(-time.Hour), Shipment: p.Shipment})
	require.NoError(t, err)
	require.Len(t, found, 1)
	require.Equal(t, result.Label.TrackingNo, found[0].TrackingNo)
	require.Empty(t, carrier.Mismatch(found[0], p.Shipment))
	return result, request
}

// texts returns the strings in a JSON value.
func texts(value gjson.Result) (all []string) {
	if value.Type == gjson.String {
		return []string{value.Str}
	}
	if value.IsObject() || value.IsArray() {
		for _, member := range value.ForEach {
			all = append(all, texts(member)...)
		}
	}
	return all
}

// folded removes the differences in case and punctuation between an order's text and a carrier's spelling.
func folded(text string) string {
	return strings.NewReplacer(" ", "", "-", "", "_", "", "+", "", ".", "", "(", "", ")", "").Replace(strings.ToUpper(text))
}

func TestStoredOrdersGetTheCurrentEncoding(t *testing.T) {
	t.Parallel()
	for kind, file := range storedOrders {
		for i, line := range storedLines(t, file+".jsonl") {
			t.Run(fmt.Sprint(kind, " ", i+1), func(t *testing.T) {
				t.Parallel()
				set := accounts.Start(t, "carrier: USPS", "carrier: UPS", fedexAccount,
					"012345670, COMMON, class: blind, tracking_secret_file: secret, options: {client_id: id, tracking_client_id: track")
				var s carrier.Shipment
				require.NoError(t, json.Unmarshal([]byte(line), &s, json.RejectUnknownMembers(true)))
				s.MaxCostCents = nil
				if kind == "easypost" {
					s.Service = "Ground"
				}

				p := carrier.Purchase{Reference: "NEW", Shipment: s}
				p.Shipment.Revision = carrier.CurrentRevision
				current, want := buyAndFind(t, set, kind, p)
				for format := carrier.RequestFormat1; format <= carrier.CurrentRequestFormat; format++ {
					for revision := range carrier.CurrentRevision {
						p.Reference, p.RequestFormat, p.Shipment.Revision = fmt.Sprintf("F%dR%d", format, revision), format, revision
						result, got := buyAndFind(t, set, kind, p)
						require.JSONEq(t, want, strings.ReplaceAll(got, p.Reference, "NEW"), p.Reference)
						require.Equal(t, current.Outcome, result.Outcome, p.Reference)
					}
				}
				if len(set.Adapter(kind).Check(s)) == 0 {
					require.Equal(t, carrier.Bought, current.Outcome, current.Message)
				}
				if kind != file {
					return
				}

				golden := storedLines(t, file+".golden")[i]
				sentBefore, sentNow := folded(golden), folded(want)
				for _, text := range texts(gjson.Parse(line)) {
					text = folded(strings.TrimPrefix(text, "+1 ")) // UPS takes a North American number without its country code.
					// FedEx reads an export filing by the rules of the country of origin, so a US exemption is omitted elsewhere.
					foreignFiling := kind == "fedex" && s.ShipFrom.Country != "US" && s.Customs != nil && text == folded(s.Customs.ExportFiling.Exemption)
					if strings.Contains(sentBefore, text) && !foreignFiling {
						require.Contains(t, sentNow, text, "the order has lost a value")
					}
				}
				var replaced bool
				rewriteRequests(set, func(body string) string {
					if body == strings.ReplaceAll(want, "NEW", "REF1") {
						replaced = true
						return golden
					}
					return body
				})
				p.Reference = "REF1"
				old, _ := buyAndFind(t, set, kind, p)
				require.True(t, replaced)
				require.Equal(t, !slices.Contains(refusedInFormat2[kind], i+1), old.Outcome == carrier.Bought, old.Message)
				if old.Outcome == carrier.Bought {
					require.Equal(t, carrier.Bought, current.Outcome, current.Message)
					require.Equal(t, old.Label.Cost, current.Label.Cost)
				}
			})
		}
	}
}
