package invoicegen_test

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/carrier/dhl"
	"waybill/carrier/easypost"
	"waybill/carrier/fedex"
	"waybill/carrier/invoice"
	"waybill/carrier/ups"
	"waybill/carrier/usps"
	"waybill/internal/columns"
	"waybill/reconcile"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/ingest"
	"waybill/reconcile/neutral"
	"waybill/reconcile/store"
	"waybill/test/invoicegen"
	"waybill/test/testdb"
)

var seeds = flag.Int("seeds", 30, "how many worlds of each dialect the proof makes")

// readers are the dialects under proof, as the command registers them.
var readers = map[invoicegen.Dialect]invoice.Dialect{
	invoicegen.Neutral:         neutral.Dialect{},
	invoicegen.UPS:             ups.BillingData{},
	invoicegen.FedEx:           fedex.BillingOnline{},
	invoicegen.FedExIntl:       fedex.BillingOnlineIntl{},
	invoicegen.DHL:             dhl.Express{},
	invoicegen.USPS:            usps.Transactions{},
	invoicegen.EasyPostInvoice: easypost.ShipmentInvoices{},
	invoicegen.EasyPostLog:     easypost.PaymentLog{},
}

// byDatabase are the plants that need more records than a label and its intent. The command's own proof has them.
var byDatabase = []invoicegen.Plant{invoicegen.BoughtTwice, invoicegen.DoubtSettled}

// silent are the kinds that are for the record and follow from what is there, not from a fault.
var silent = []reconcile.Kind{reconcile.TaxOrDuty}

// TestWhatIsPlantedIsFound ingests and evaluates many worlds of each dialect, as the command does. The
// findings must be the planted ones, with the right amounts, and no others. Every line must land in one
// bucket, and every label must be counted once. Run it longer with -seeds.
func TestWhatIsPlantedIsFound(t *testing.T) {
	t.Parallel()
	for dialect := range readers {
		t.Run(string(dialect), func(t *testing.T) {
			t.Parallel()
			var worlds []invoicegen.Options
			for seed := range *seeds {
				worlds = append(worlds, invoicegen.Options{Seed: uint64(seed), Slot: seed, Dialect: dialect, Labels: 14, Plants: plants(dialect)})
			}
			requireProof(t, worlds)
		})
	}
}

// TestEachPlantAloneIsFound gives each plant its own accounts and invoices, so that no other plant can hide a fault.
func TestEachPlantAloneIsFound(t *testing.T) {
	t.Parallel()
	for dialect := range readers {
		t.Run(string(dialect), func(t *testing.T) {
			t.Parallel()
			var worlds []invoicegen.Options
			for _, p := range plants(dialect) {
				for seed := range 4 {
					worlds = append(worlds, invoicegen.Options{
						Seed: uint64(seed), Slot: len(worlds), Dialect: dialect, Labels: 3, Plants: []invoicegen.Plant{invoicegen.Honest, p},
					})
				}
			}
			requireProof(t, worlds)
		})
	}
}

func plants(dialect invoicegen.Dialect) []invoicegen.Plant {
	return slices.DeleteFunc(invoicegen.Plants(dialect), func(p invoicegen.Plant) bool { return slices.Contains(byDatabase, p) })
}

// requireProof evaluates all worlds in one database, which is much faster than one database for each.
// After a failure, it names the first world that fails alone.
func requireProof(t *testing.T, worlds []invoicegen.Options) {
	t.Helper()
	together := prove(t, worlds...)
	if together == "" {
		return
	}
	for _, o := range worlds {
		if alone := prove(t, o); alone != "" {
			t.Fatalf("seed %d, slot %d, smallest failing plants %v:\n%s", o.Seed, o.Slot, shrink(t, o), alone)
		}
	}
	t.Fatalf("the worlds fail only together:\n%s", together)
}

// shrink finds a plant that fails on its own, or takes plants away for as long as the world still fails.
func shrink(t *testing.T, o invoicegen.Options) []invoicegen.Plant {
	t.Helper()
	for _, p := range o.Plants {
		alone := o
		alone.Plants = []invoicegen.Plant{p}
		if prove(t, alone) != "" {
			return alone.Plants
		}
	}
	for i := 0; i < len(o.Plants); {
		fewer := o
		fewer.Plants = slices.Delete(slices.Clone(o.Plants), i, i+1)
		if len(fewer.Plants) > 0 && prove(t, fewer) != "" {
			o = fewer
		} else {
			i++
		}
	}
	return o.Plants
}

// prove ingests and evaluates worlds of one dialect. It describes what differs from their truth, or returns "".
func prove(t *testing.T, worlds ...invoicegen.Options) (complaint string) {
	t.Helper()
	// The subtest returns its database as soon as it ends.
	t.Run("evaluation", func(t *testing.T) {
		complaint = strings.Join(evaluateWorlds(t, worlds), "\n")
	})
	return complaint
}

func evaluateWorlds(t *testing.T, worlds []invoicegen.Options) (complaints []string) {
	t.Helper()
	ctx, db, dialect := t.Context(), testdb.New(t), worlds[0].Dialect
	session, err := evaluate.Open(ctx, db.Config().ConnConfig, evaluate.Keep)
	require.NoError(t, err)
	defer session.Close(ctx)
	request := evaluate.Request{Carrier: dialect.Carrier(), Settings: evaluate.Settings{Rules: tolerantRules(t, dialect.Carrier()), KeyTTL: time.Second}}

	var want, found []invoicegen.Finding
	var labels []invoicegen.Label
	var invoices []invoicegen.Invoice
	for _, o := range worlds {
		w := invoicegen.New(o)
		want, labels, invoices = append(want, w.Findings...), append(labels, w.Labels...), append(invoices, w.Invoices...)
		request.AsOf = invoice.DateOf(w.AsOf, time.UTC)
		for n, f := range w.Files {
			if n == 0 {
				require.Equal(t, []string{readers[dialect].Name()}, knownBy(f), "the readers that detect %s", f.Name)
			}
			files, err := session.Ingest(ctx, store.Ingestion{
				Name: f.Name, Content: bytes.NewReader(f.Content), Received: request.AsOf, Options: ingest.Options{Carrier: request.Carrier},
			})
			require.NoError(t, err)
			request.Files = append(request.Files, files...)
		}
	}
	storeLabels(t, db, labels)

	outcome, err := session.Evaluate(ctx, request, func(f reconcile.Finding) error {
		if !slices.Contains(silent, f.Kind) {
			found = append(found, invoicegen.Finding{
				Kind: string(f.Kind), Account: f.Account, InvoiceNo: f.InvoiceNo, TrackingNo: f.TrackingNo,
				Difference: f.Difference, File: f.Source.File, Rows: rows(f),
			})
		}
		return nil
	})
	if err := cmp.Or(err, outcome.Check()); err != nil { // Check fails unless every line is in exactly one bucket.
		return []string{err.Error()}
	}
	var counted int64
	for _, total := range outcome.Labels {
		counted += total.Count
	}
	if counted != int64(len(labels)) {
		complaints = append(complaints, fmt.Sprintf("%d of %d labels were counted", counted, len(labels)))
	}
	if dialect == invoicegen.USPS {
		want, found = asFeed(invoices, want, found)
	}
	return append(complaints, invoicegen.Compare(want, found)...)
}

var rowCount = regexp.MustCompile(`\((\d+) rows\)$`)

// rows returns how many rows a finding stands for. If no row of a file can be read, one finding counts them all.
func rows(f reconcile.Finding) int {
	n := 1
	if match := rowCount.FindStringSubmatch(f.Advice); match != nil {
		n, _ = strconv.Atoi(match[1])
	}
	return n
}

// asFeed adapts the findings to a feed, which has no versions. A changed export is reported as a changed
// transaction, and its larger amount counts. The world does not say by how much the amount changed, so the
// findings about that one tracking number are left out.
func asFeed(invoices []invoicegen.Invoice, want, found []invoicegen.Finding) (_, _ []invoicegen.Finding) {
	changed := make(map[string]bool)
	for i, f := range want {
		if f.Kind == string(reconcile.InvoiceChanged) {
			want[i].Kind, want[i].Difference.Currency = string(reconcile.TransactionChanged), ""
			n := slices.IndexFunc(invoices, func(inv invoicegen.Invoice) bool { return inv.Account == f.Account && inv.No == f.InvoiceNo })
			changed[invoices[n].Billings[0].TrackingNo] = true
		}
	}
	aboutChanged := func(f invoicegen.Finding) bool { return f.TrackingNo != "" && changed[f.TrackingNo] }
	return slices.DeleteFunc(want, aboutChanged), slices.DeleteFunc(found, aboutChanged)
}

// knownBy are the readers that take a file for theirs, of its beginning.
func knownBy(f invoicegen.File) []string {
	var names []string
	for _, d := range readers {
		if d.Detect(f.Content[:min(len(f.Content), 8<<10)]) {
			names = append(names, d.Name())
		}
	}
	return names
}

// tolerantRules returns the rules that the worlds assume.
func tolerantRules(t *testing.T, carrier string) evaluate.Rules {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rules.yaml")
	require.NoError(t, os.WriteFile(path, fmt.Appendf(nil,
		"carriers: {%s: {grace_days: 14, tolerances: {price: {over: {minor: %[2]d}, under: {minor: %[2]d}}}}}", carrier, invoicegen.Tolerated), 0o600))
	rules, err := evaluate.LoadRules(path)
	require.NoError(t, err)
	return rules[carrier]
}

// storeLabels inserts labels and their intents in one statement, because each refers to the other.
func storeLabels(t *testing.T, db *pgxpool.Pool, labels []invoicegen.Label) {
	t.Helper()
	type label = invoicegen.Label
	table := columns.Unnest(labels,
		columns.Of("label_id", "uuid", func(*label) uuid.UUID { return uuid.NewV7() }),
		columns.Of("intent_id", "uuid", func(*label) uuid.UUID { return uuid.NewV7() }),
		columns.Of("created_by_key", "text", func(l *label) string { return l.IdempotencyKey }),
		columns.Of("order_id", "bigint", func(l *label) int64 { return l.OrderID }),
		columns.Of("parcel_no", "integer", func(l *label) int32 { return l.ParcelNo }),
		columns.Of("label_version", "integer", func(l *label) int32 { return l.Version }),
		columns.Of("carrier", "text", func(l *label) string { return l.Carrier }),
		columns.Of("account", "text", func(l *label) string { return l.Account }),
		columns.Of("reference", "text", func(l *label) string { return l.Reference }),
		columns.Of("tracking_no", "text", func(l *label) string { return l.TrackingNo }),
		columns.Of("carrier_label_id", "text", func(l *label) string { return l.CarrierLabelID }),
		columns.Of("cost_cents", "bigint", func(l *label) int64 { return l.Cost.Cents }),
		columns.Of("currency", "text", func(l *label) string { return l.Cost.Currency }),
		columns.Of("bought_at", "timestamptz", func(l *label) time.Time { return l.BoughtAt }),
		columns.Of("voided_at", "timestamptz", func(l *label) *time.Time { return columns.NullIfZero(l.VoidedAt) }))
	testdb.Exec(t, db, `
		WITH t AS (SELECT * FROM `+table.As("t")+`), i AS (
			INSERT INTO label_intents (intent_id, label_id, idem_key, order_id, parcel_no, label_version, carrier, reference,
				created_at, finished_at, caller_id, request_hash, request_id, request, state)
			SELECT intent_id, label_id, created_by_key, order_id, parcel_no, label_version, carrier, reference,
				bought_at, bought_at, 'fulfilment', sha256(''), 'r', '{}', 'purchased'
			FROM t
			RETURNING *
		)
		`+testdb.InsertLabels(`i JOIN t USING (intent_id)`, testdb.Columns{
		"account": "t.account", "tracking_no": "t.tracking_no", "carrier_label_id": "t.carrier_label_id",
		"cost_cents": "t.cost_cents", "currency": "t.currency",
		"voided_at": "t.voided_at", "void_state": "CASE WHEN t.voided_at IS NULL THEN 'none' ELSE 'voided' END",
	}), table.Args()...)
}
