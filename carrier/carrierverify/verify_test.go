package carrierverify

import (
	"fmt"
	"net/http"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carrierverify/recording"
	"waybill/test/accounts"
	"waybill/test/simbench"
)

func verifyKind(t *testing.T, set *accounts.Set, kind string, cfg Config) (passed bool, report string) {
	t.Helper()
	cfg.Carrier, cfg.Shipment = set.Adapter(kind), simbench.Shipment(accounts.Ground[kind])
	cfg.Shipment.Format, cfg.Shipment.MaxCostCents = carrier.ZPL, nil
	cfg.Now, cfg.Timeout, cfg.LookupWait, cfg.LookupEvery = time.Now, time.Minute, time.Minute, time.Microsecond
	cfg.Report = func(c Check) { report += fmt.Sprintln(c.Name, c.Status, c.Detail) }
	passed = Run(t.Context(), cfg)
	return passed, report
}

func TestEveryCallOutlastsARateLimit(t *testing.T) {
	t.Parallel()
	for _, kind := range accounts.Kinds {
		set, refusals := accounts.Start(t), map[string]int{}
		set.Intercept(func(r *http.Request) (int, []byte) {
			route := r.Method + r.URL.Path
			free := strings.Contains(route, "oauth") || strings.Contains(route, "payment") || path.Ext(route) != ""
			if refusals[route]++; free || refusals[route] > 3 {
				return 0, nil
			}
			return http.StatusTooManyRequests, []byte("{}")
		})
		passed, report := verifyKind(t, set, kind, Config{Tracking: kind != "fedex" && kind != "easyship"})
		require.True(t, passed, "%s: %s", kind, report)
		require.Contains(t, report, "limit note waiting")
		require.Len(t, set.Sim.Entries(), 2, "one charge and its void")
	}
}

func TestWaitsForARateLimitExceedAMinuteAndEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cfg, began := Config{LookupEvery: time.Second, Report: func(Check) {}}, time.Now()
		limited, attempt := recording.Return{Void: carrier.VoidResult{AccountFault: carrier.Throttled}}, 1
		for cfg.awaitRateLimit(t.Context(), attempt, limited) {
			attempt++
		}
		require.Equal(t, 71*time.Second, time.Since(began))
		limited.Void.RetryAfter = time.Hour
		require.False(t, cfg.awaitRateLimit(t.Context(), 1, limited))
	})
}

func TestTrackingIsTried(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		status    int
		stateless bool
		want      Status
	}{{0, false, Held}, {401, false, Failed}, {503, false, Failed}, {401, true, Failed}, {503, true, Note}} {
		set := accounts.Start(t)
		if tt.status != 0 {
			set.Respond("tracking", tt.status, []byte("{}"))
		}
		passed, report := verifyKind(t, set, "usps", Config{Tracking: true, Stateless: tt.stateless})
		require.Contains(t, report, "tracking "+string(tt.want))
		require.Equal(t, tt.want != Failed, passed, report)
	}
}

func TestAMissingContractPriceIsReported(t *testing.T) {
	t.Parallel()
	const (
		warning = `"extraServices": [{"price": 0, "warnings": [{"warningCode": "%s"}]}]`
		quote   = `{"pricingOptions": [{"shippingOptions": [{"rateOptions": [{"totalBasePrice": 5, ` + warning + `,
			"rates": [{"mailClass": "USPS_GROUND_ADVANTAGE", "rateIndicator": "SP", "priceType": "CONTRACT"}]}]}]}]}`
		label = `{"trackingNumber": "9400000000000000000024", "postage": 5, ` + warning + `}`
	)
	for name, tt := range map[string]struct {
		account, priceType, route, response string
		reported                            bool
	}{
		"Commercial":     {"1000405525", "commercial", "", "", false},
		"Contract":       {"9900405525", "contract", "", "", false},
		"NoContract":     {"1000405525", "contract", "", "", true},
		"WarningInQuote": {"9900405525", "contract", "/options/search", fmt.Sprintf(quote, "001"), true},
		"WarningInLabel": {"1000405525", "commercial", "/v3/label", fmt.Sprintf(label, "001"), true},
		"OtherWarning":   {"9900405525", "contract", "/options/search", fmt.Sprintf(quote, "003"), false},
	} {
		set := accounts.Start(t, "account: 1000405525", "account: "+tt.account, "crid:", "price_type: "+tt.priceType+", crid:")
		if tt.route != "" {
			set.Respond(tt.route, http.StatusOK, []byte(tt.response))
		}
		_, report := verifyKind(t, set, "usps", Config{Stateless: true})
		require.Equal(t, tt.reported, strings.Contains(report, "contract note"), "%s: %s", name, report)
	}
}

func TestARefundThatComesTooEarlyIsRepeated(t *testing.T) {
	t.Parallel()
	for sandbox, want := range map[bool]string{false: "void ok", true: "a worker would try again"} {
		set, refunds := accounts.Start(t), 0
		set.Intercept(func(r *http.Request) (int, []byte) {
			if path.Base(r.URL.Path) != "refund" || refunds == 5 {
				return 0, nil
			}
			refunds++
			return http.StatusOK, fmt.Appendf(nil, `{"id": %q, "refund_status": "rejected"}`, path.Base(path.Dir(r.URL.Path)))
		})
		passed, report := verifyKind(t, set, "easypost", Config{Sandbox: sandbox})
		require.True(t, passed, report)
		require.Contains(t, report, want)
	}
}

func TestAFeeExplainsADifference(t *testing.T) {
	t.Parallel()
	label := &carrier.Label{Fees: []carrier.Fee{{Name: "InsuranceFee", Cents: 100}, {Name: "Nonstandard Length", Cents: 400}}}
	insured := carrier.Shipment{InsuredValue: &carrier.Amount{Cents: 5000, Currency: "USD"}}
	for _, tt := range []struct {
		cfg   Config
		cents int64
		want  string
	}{
		{Config{}, 100, "^FAILED .*InsuranceFee.*default_insurance_amount"},
		{Config{Sandbox: true}, 100, "^note .*InsuranceFee.*default_insurance_amount"},
		{Config{Shipment: insured}, 100, "^note .*InsuranceFee, which the quote leaves out$"},
		{Config{}, 400, "^FAILED the difference is Nonstandard Length"},
		{Config{}, 500, "^FAILED the difference is InsuranceFee and Nonstandard Length"},
		{Config{}, 55, "^FAILED max_cost_cents.* price$"},
		{Config{}, -240, "^FAILED max_cost_cents.*price_type: contract$"},
	} {
		status, cause := (&run{Config: tt.cfg}).explainDifference(label, tt.cents)
		require.Regexp(t, tt.want, string(status)+" "+cause)
	}
}
