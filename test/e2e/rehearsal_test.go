package e2e

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/app/cli/root"
	"waybill/reconcile/nightly"
	"waybill/simulator"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// rehearsal is an installation whose accounts are all at one simulator.
type rehearsal struct {
	*stack
	dir, database string
	// services has each account's service, by name.
	services map[string]string
	// owed has what each account's live labels cost, apart from those that another party pays for.
	owed         map[string]int64
	orders, void int
}

func newRehearsal(t *testing.T) *rehearsal {
	t.Helper()
	box := startCarrier(t, simulator.Faults{}, hooks{})
	r := &rehearsal{dir: t.TempDir(), database: testdb.URL(t), services: map[string]string{"sim": "ground"}, owed: map[string]int64{}}
	entries := []string{fmt.Sprintf("{name: sim, kind: sim, base_url: %q, account: SIM-1, currency: USD, class: keyed, lookup_processing: 1s}", box.url)}
	for name, c := range realCarriers {
		switch name {
		case "easyship":
			c.entry += ", requests_per_minute: 6000"
		case "shipengine": // The resellers buy from UPS, because USPS has neither several pieces nor another payer.
			c.service = "ups_ground"
		case "easypost":
			c.service, c.entry = "Ground", strings.Replace(c.entry, "carrier: USPS", "carrier: UPS", 1)
		}
		// No account has its kind as its name, so that only its kind and number can route an invoice.
		r.services["our-"+name], entries = c.service, append(entries, c.yaml("our-"+name, box.url, time.Second))
	}
	carriers := writeEntries(t, "sim", entries...)
	r.stack = newStack(t, box, settings{database: r.database, carriers: carriers, env: []string{"CARRIER_SECRET=s3cret"}})
	r.startAPI()
	r.startWorker()
	require.NoError(t, os.Mkdir(filepath.Join(r.dir, "invoices"), 0o700))
	config := fmt.Sprintf("out: reports\ncarriers: %s\nsources:\n  - folder: invoices\n", carriers)
	require.NoError(t, os.WriteFile(filepath.Join(r.dir, "reconcile.yaml"), []byte(config), 0o600))
	return r
}

const oneBox = `"weight_g": 1500, "dimensions_mm": {"length": 300, "width": 200, "height": 100}`

// boughtLabel is a label and the account that has bought it.
type boughtLabel struct {
	account, id string
	cents       int64
}

// buy buys a label for a new order, or the next version of the latest one.
func (r *rehearsal) buy(account string, version int, fields string) boughtLabel {
	r.t.Helper()
	if version == 1 {
		r.orders++
	}
	a, err := r.submit(r.t.Context(), order{
		key: fmt.Sprintf("label:%d:1:v%d", r.orders, version),
		body: fmt.Sprintf(`{"order_id": %d, "parcel_no": 1, "label_version": %d, "carrier": %q, "service": %q, %s}`,
			r.orders, version, account, r.services[account], fields),
	}, "Prefer", "wait=20")
	require.NoError(r.t, err)
	require.Equal(r.t, http.StatusCreated, a.status, "%s: %s", account, a.body)
	entries := r.carrier.sim.Entries()
	l := boughtLabel{account, gjson.GetBytes(a.body, "label_id").Str, entries[len(entries)-1].AmountCents}
	if !strings.Contains(fields, "billing") {
		r.owed[account] += l.cents
	}
	return l
}

func (r *rehearsal) voidLabel(l boughtLabel) {
	r.t.Helper()
	_, err := r.do(r.t.Context(), http.MethodDelete, r.api().URL+"/v1/labels/"+l.id, "")
	require.NoError(r.t, err)
	r.void++
	r.owed[l.account] -= l.cents
}

// download waits for the voids, and saves the simulator's response in the invoice folder.
func (r *rehearsal) download(name, query string) {
	r.t.Helper()
	r.awaitCount(r.void, `SELECT count(*) FROM labels WHERE void_state = 'voided'`)
	a, err := r.do(r.t.Context(), http.MethodGet, r.carrier.url+"/_sim/invoice"+query, "")
	require.NoError(r.t, err)
	require.Equal(r.t, http.StatusOK, a.status, "%s", a.body)
	require.NoError(r.t, os.WriteFile(filepath.Join(r.dir, "invoices", name), a.body, 0o600))
}

func (r *rehearsal) night() (s nightly.Summary) {
	r.t.Helper()
	var out strings.Builder
	today, env := time.Now().UTC().Format(time.DateOnly), map[string]string{"DATABASE_URL": r.database}
	args := []string{"reconcile", "nightly", "--config", filepath.Join(r.dir, "reconcile.yaml"), "--as-of", today}
	require.Contains(r.t, []int{0, 1}, root.Run(r.t.Context(), args, func(name string) string { return env[name] }, &out, &out), out.String())
	require.NoError(r.t, json.Unmarshal([]byte(testfile.Read(r.t, filepath.Join(r.dir, "reports", today, "nightly.json"))), &s))
	return s
}

func (r *rehearsal) requireCleanNight() {
	r.t.Helper()
	r.download("simulator", "")
	s := r.night()
	require.Zero(r.t, s.ExitStatus, s.Text)
	billed := map[string]int64{}
	for _, c := range s.Carriers {
		billed[c.Name] = testdb.Value[int64](r.t, r.db, `SELECT coalesce(sum(cents), 0)::bigint FROM invoice_totals WHERE carrier = $1`, c.Name)
		for _, total := range c.Totals {
			require.Equal(r.t, [3]int64{}, [3]int64{total.Withheld, total.Accrued, total.AboveQuotes}, "%s\n%s", c.Name, s.Text)
		}
	}
	require.Equal(r.t, r.owed, billed)
}

func TestANightCanBeRehearsedAtEveryDialect(t *testing.T) {
	t.Parallel()
	r := newRehearsal(t)
	parcel := oneBox + ", " + toPortland
	back := oneBox + `, "return": true, ` + strings.Replace(toPortland, "ship_to", "ship_from", 1) + `, "ship_to": {"name": "Returns Desk",
		"street1": "1 Dock Road", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US", "phone": "7755550100"}`
	var kept []boughtLabel
	for account := range r.services {
		r.voidLabel(r.buy(account, 1, parcel))
		r.awaitCount(r.void, `SELECT count(*) FROM labels WHERE void_state = 'voided'`)
		kept = append(kept, r.buy(account, 1, parcel))
		if account != "our-easyship" {
			r.buy(account, 2, back)
		}
		if slices.Contains([]string{"our-easyship", "our-usps", "our-usps-older"}, account) {
			continue
		}
		kept = append(kept, r.buy(account, 1, `"pieces": [{`+oneBox+`}, {`+strings.Replace(oneBox, "1500", "2500", 1)+`}], `+toPortland))
		if account != "sim" {
			r.buy(account, 1, parcel+`, "billing": {"payer": "third_party", "account": "123456", "postal_code": "83702", "country": "US"}`)
		}
	}
	r.requireCleanNight()
	require.ElementsMatch(t, []string{"neutral", "ups", "fedex", "usps-eps", "easypost-payments"},
		testdb.Column[string](t, r.db, `SELECT DISTINCT format FROM invoice_files`))

	// The second download repeats the first invoices, and adds others with the new labels and credits.
	for account := range r.services {
		r.buy(account, 1, parcel)
	}
	for _, l := range kept {
		r.voidLabel(l)
	}
	r.requireCleanNight()

	delete(r.services, "our-usps") // Plants go on a file's last invoice, which is that of the higher account number.
	for account := range r.services {
		r.buy(account, 1, parcel)
		r.buy(account, 1, parcel)
	}
	for _, format := range []string{"neutral", "ups", "fedex", "usps", "easypost", "shipengine", "easyship"} {
		r.download(format+".csv", "?plant=double,orphan,adjustment,invoice_level&format="+format)
	}
	s := r.night()
	for account := range r.services {
		kinds := testdb.Column[string](t, r.db, `SELECT kind FROM findings WHERE carrier = $1 AND severity = 'error'`, account)
		require.ElementsMatch(t, []string{"possible_duplicate_line", "billed_no_label"}, kinds, "%s\n%s", account, s.Text)
	}
	require.Zero(t, r.count(`SELECT count(*) FROM invoice_lines WHERE kind = 'unknown'`))
	require.Equal(t, len(r.services), r.count(`SELECT count(*) FROM invoice_lines WHERE kind IN ('adjustment', 'weight') AND cents = 75`))
	require.Equal(t, len(r.services), r.count(`SELECT count(*) FROM invoice_lines WHERE kind = 'invoice_level' AND cents = 1500`))
}
