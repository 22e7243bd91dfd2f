package conformance

import (
	"encoding/base64"
	"encoding/json/v2"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/app/cli/worker"
	"waybill/carrier/carrierverify/recording"
	"waybill/carrier/catalog"
	"waybill/simulator"
	"waybill/test/accounts"
	"waybill/test/testfile"
)

// replay repeats a recording of `carriers verify --save` on a fake clock that is set to its time.
func replay(t *testing.T, content []byte) (differences error) {
	t.Helper()
	f, err := recording.Decode(content)
	require.NoError(t, err)
	path, err := f.WriteCarriers(t.TempDir())
	require.NoError(t, err)
	synctest.Test(t, func(t *testing.T) {
		carriers, err := catalog.Load(path, recording.Getenv)
		require.NoError(t, err)
		account, _ := carriers.Carrier(recording.AccountName)
		differences = f.Replay(t.Context(), account, func(at time.Time) { <-time.After(time.Until(at)) })
	})
	return differences
}

func TestSavedRecordings(t *testing.T) {
	t.Parallel()
	root := os.Getenv("RECORDINGS")
	if root == "" {
		t.Skip("run make conformance RECORDINGS=DIR")
	}
	files := 0
	require.NoError(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && strings.EqualFold(filepath.Ext(path), ".json") {
			files++
			t.Run(entry.Name(), func(t *testing.T) {
				t.Parallel()
				content, err := os.ReadFile(path)
				require.NoError(t, err)
				require.NoError(t, replay(t, content))
			})
		}
		return err
	}))
	require.Positive(t, files, "%s has no *.json files", root)
}

const (
	domesticOrder = `{"order_id": "ORDER-7731", "parcel_no": 1, "weight_g": 1450, "dimensions_mm": {"length": 300, "width": 200, "height": 120},
		"ship_to": {"name": "Quentin Varga", "company": "Larkspur Mills", "street1": "4821 Fable Street", "street2": "Suite Kestrel", "city": "Springfield",
			"state": "IL", "postal_code": "62701-4455", "country": "US", "phone": "217 555 0142", "email": "quentin@larkspur.example"}}`
	exportOrder = `{"order_id": "ORDER-7731", "parcel_no": 1, "weight_g": 1450, "dimensions_mm": {"length": 300, "width": 200, "height": 120},
		"ship_to": {"name": "Quentin Varga", "street1": "4821 Fable Street", "city": "Springfield", "postal_code": "62701", "country": "FR",
			"phone": "+33 4 65 71 01 42", "email": "quentin@larkspur.example"},
		"customs": {"contents": "merchandise", "buyer": "business", "currency": "USD", "signer": "Kestrel Jones", "export_filing": {"exemption": "30.37(a)"},
			"tax_ids": [{"party": "recipient", "type": "eori", "number": "FR55443322", "country": "FR"}],
			"items": [{"description": "Larkspur jumper", "quantity": 2, "unit_value_cents": 4025, "net_weight_g": 560, "hs_code": "611020", "origin": "PT"}]}}`
)

// private matches the orders above, the warehouse, the accounts, the secret and the simulator's address.
var private = regexp.MustCompile(`(?i)quentin|varga|larkspur|fable|kestrel|springfield|\b62701|555.?0142|465710142|55443322|ORDER-7731|` +
	`dispatch|dock|\breno\b|\b89501|555.?0100|SIM-1|1000405525|A12345|012345|12345678|se-1\b|c3e97b11|\b` + accounts.Secret + `\b|127\.0\.0\.1`)

// record runs `carriers verify --save`, and requires a file that is free of private data.
func record(t *testing.T, set *accounts.Set, args ...string) (status int, content []byte) {
	t.Helper()
	var out strings.Builder
	path := filepath.Join(t.TempDir(), "run.json")
	args = append([]string{"carriers", "verify", "--carriers", set.Path, "--lookup-wait", "0s", "--save", path}, args...)
	status = worker.Run(t.Context(), args, func(string) string { return "" }, &out, &out)
	require.Regexp(t, `(?m)^save +ok`, out.String())
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	text := regexp.MustCompile(`\d\.\d{6,}Z`).ReplaceAllString(string(content), "") // A timestamp can contain any digits.
	require.Empty(t, private.FindAllString(text, -1))
	for _, e := range set.Exchanges() {
		for _, name := range []string{"Authorization", "X-Payment-Authorization-Token"} {
			if token := strings.TrimPrefix(e.Header.Get(name), "Bearer "); len(token) > len(accounts.Secret) {
				require.NotContains(t, text, token)
			}
		}
	}
	for _, entry := range set.Sim.Entries() {
		require.NotContains(t, text, entry.TrackingNo)
	}
	for _, encoded := range regexp.MustCompile(`[A-Za-z0-9+/]{40,}`).FindAllString(text, -1) {
		require.Less(t, base64.StdEncoding.DecodedLen(len(encoded)), 200, "a document was saved")
	}
	return status, content
}

func orderFile(t *testing.T, order string) string {
	t.Helper()
	return testfile.Temp(t, "order.json", order)
}

func TestVerifyRoundTrip(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		t.Helper()
		runs := [][]string{{kind}, {kind, "--order", orderFile(t, domesticOrder), "--service", accounts.Ground[kind], "--format", "zpl"}}
		if kind != "easyship" {
			service, ok := foreign[kind]
			if !ok {
				service = accounts.Ground[kind]
			}
			runs = append(runs, []string{kind, "--order", orderFile(t, exportOrder), "--service", service})
		}
		for _, args := range runs {
			status, content := record(t, set, args...)
			require.Zero(t, status, args)
			require.NoError(t, replay(t, content), args)

			changed := regexp.MustCompile(`"cost_cents": (\d+),(\s+"currency": "USD",\s+"id")`).ReplaceAll(content, []byte(`"cost_cents": 7$1,$2`))
			require.ErrorContains(t, replay(t, changed), "(buy): recorded")
		}
	})
}

// Releases up to schema 64 sent UPS one request for a quote of all services.
func TestARecordingWithoutGroundSaverReplays(t *testing.T) {
	t.Parallel()
	_, content := record(t, accounts.Start(t), "ups")
	f, err := recording.Decode(content)
	require.NoError(t, err)
	quote := &f.Steps[slices.IndexFunc(f.Steps, func(s recording.Step) bool { return s.Call.Op == recording.Rates })]
	require.Equal(t, "92", quote.Outcome.Rates[0].Service)
	quote.Exchanges, quote.Outcome.Rates = quote.Exchanges[:len(quote.Exchanges)-1], quote.Outcome.Rates[1:]
	content, err = json.Marshal(f)
	require.NoError(t, err)
	require.NoError(t, replay(t, content))
}

func TestVerifyRoundTripWithPieces(t *testing.T) {
	t.Parallel()
	order := strings.Replace(domesticOrder, `"weight_g": 1450, "dimensions_mm": {"length": 300, "width": 200, "height": 120}`,
		`"pieces": [{"weight_g": 1450}, {"weight_g": 2600}]`, 1)
	for _, kind := range []string{"sim", "ups", "fedex", "easypost", "shipengine"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			status, content := record(t, accounts.Start(t), kind, "--order", orderFile(t, order), "--service", inPieces(kind, 2).Service, "--format", "zpl")
			require.Zero(t, status)
			require.NoError(t, replay(t, content))
		})
	}
}

func TestVerifyRecordsFailures(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		t.Helper()
		for _, fault := range []simulator.Fault{simulator.Refuse, simulator.OutOfFunds, simulator.ErrorAfterCharge, simulator.Malformed, simulator.Truncated} {
			require.NoError(t, set.Sim.SetFaults(simulator.Faults{Rules: []simulator.Rule{{Fault: fault, Count: 1}}}))
			status, content := record(t, set, kind, "--order", orderFile(t, domesticOrder), "--service", accounts.Ground[kind], "--format", "zpl")
			require.Equal(t, 1, status, fault)
			require.NoError(t, replay(t, content), fault)
		}
	})
}

// Real responses have more fields than the simulator's. Redaction must keep those that adapters read.
func TestVerifyRecordsVendorResponses(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		file, path string
		status     int
	}{
		{"ups/rates-200.json", "/rating", 200},
		{"ups/return-200-gif.json", "/ship", 200},
		{"ups/error-400.json", "/ship", 400},
		{"ups/void-200.json", "/void", 200},
		{"usps/rates-200.json", "/search", 200},
		{"usps/reprint-400-unknown-key.json", "-reprint", 400},
		{"fedex/rates-200.json", "/quotes", 200},
		{"easypost/create-201.json", "/shipments", 201},
		{"shipengine/rates-200.json", "/rates", 200},
	} {
		t.Run(tt.file, func(t *testing.T) {
			t.Parallel()
			set, kind := accounts.Start(t), filepath.Dir(tt.file)
			set.Respond(tt.path, tt.status, vendorFile(t, tt.file))
			_, content := record(t, set, kind, "--service", accounts.Ground[kind])
			require.NoError(t, replay(t, content))
		})
	}
}

func TestSandboxRunsAreReplayed(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"usps", "ups", "fedex", "easypost", "shipengine"} {
		set := accounts.StartSandboxes(t, "name: usps,", "name: usps, tracking: {daily_requests: 9},", "name: easypost,", "name: easypost, tracking: {daily_requests: 9},")
		path := filepath.Join(t.TempDir(), "run.json")
		var out strings.Builder
		args := []string{"carriers", "verify", kind, "--carriers", set.Path, "--format", "zpl", "--save", path}
		require.Zero(t, worker.Run(t.Context(), args, func(string) string { return "" }, &out, &out), out.String())
		require.Equal(t, kind == "usps" || kind == "easypost", strings.Contains(out.String(), "tracking  ok"), out.String())
		content, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Empty(t, private.FindAllString(string(content), -1), kind)
		require.NoError(t, replay(t, content), kind)
	}
}
