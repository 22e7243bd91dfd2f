package reconcile

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/reconcile/report"
	"waybill/reconcile/store"
	"waybill/storage/archive"
	"waybill/storage/archive/archivetest"
	"waybill/test/testdb"
)

// TestArchivingChangesNoResult gives two databases the same files over several nights. One archives all that it can
// after each night. Every night, a withdrawal, a full run and the month's close must be the same in both.
func TestArchivingChangesNoResult(t *testing.T) {
	t.Parallel()
	for seed := range uint64(*arrivalSeeds) / 2 {
		t.Run(fmt.Sprint("Seed", seed), func(t *testing.T) {
			t.Parallel()
			plain, archived := month(t, seed, false), month(t, seed, true)
			for n := range plain {
				require.Equal(t, plain[n], archived[n], "step %d", n)
			}
		})
	}
}

// month returns what finance sees at each step of a month.
func month(t *testing.T, seed uint64, archiving bool) (steps []string) {
	chance, b := rand.New(rand.NewPCG(seed, 37)), setup(t)
	b.exec(strings.NewReplacer("gen_random_uuid() AS label", "md5('l' || n)::uuid AS label", "gen_random_uuid() AS intent", "md5('i' || n)::uuid AS intent").
		Replace(sample(t, "labels.sql")))
	// Ids order the invoices of one date, and a database that another test has used goes on counting.
	b.exec(`SELECT setval(pg_get_serial_sequence('invoices', 'invoice_id'), 1, false)`)
	files := append(arrivingFiles(b, chance), sample(t, "fedex-download.zip"), sample(t, "ups-summary.csv"))
	// Archiving a label that a checkpoint has yet to see would make the next night a full one.
	b.exec(`UPDATE label_intents SET finished_at = now() WHERE label_id IN (SELECT label_id FROM labels WHERE greatest(bought_at, voided_at) > '2015-03-03Z')`)
	chance.Shuffle(len(files), func(i, j int) { files[i], files[j] = files[j], files[i] })
	config, archiver := b.nightlyConfig("skip: [dhl, shipengine]"), archivetest.New(t, b.pool, t.TempDir())
	step := func(text string) {
		if steps = append(steps, text); archiving {
			archivetest.Run(t, archiver)
		}
	}
	night := func(day int, args ...string) {
		got := b.nightly(config, day, args...)
		require.Empty(t, got.stderr)
		text := testdb.Value[string](t, b.pool, `SELECT coalesce(string_agg(f::text, E'\n' ORDER BY finding_id), '') FROM findings AS f`)
		for _, name := range []string{"sim", "acme", "usps", "easypost", "fedex", "ups"} {
			for _, file := range []string{report.InvoicesName, report.AccrualsName, report.ExceptionsName} {
				text += b.reported(fmt.Sprintf("2015-03-%02d/%s/%s", day, name, file))
			}
		}
		step(fmt.Sprint(got.status, text))
	}
	b.replaceFiles(chance, nil)
	night(3)
	for n, arrived := range slices.Collect(slices.Chunk(files, len(files)/5+1)) {
		b.replaceFiles(chance, arrived)
		night(10 + 4*n)
	}
	sum := testdb.Value[string](t, b.pool, `SELECT min(sha256) FROM invoice_files WHERE carrier = 'fedex'`)
	for _, action := range []string{"withdraw", "restore"} {
		b.must("files", action, sum[:12], "--why", "a test")
		step(b.must("invoices"))
	}
	night(30)
	night(31, "--full")
	step(b.must("close", "2015-03") + b.must("journal", "2015-03"))
	invoices, err := store.New(b.pool).AllInvoices(t.Context(), store.InvoiceFilter{})
	require.NoError(t, err)
	for _, i := range invoices {
		require.NoError(t, store.New(b.pool).EachInvoiceLine(t.Context(), i, func(l store.Line) error {
			steps[len(steps)-1] += fmt.Sprintln(l)
			return nil
		}))
	}
	if archiving {
		require.Greater(t, b.count("archived_orders"), 10)
		require.Greater(t, b.count("archived_charges"), 5)
	}
	return steps
}

func TestLateChargeMatchesAnArchivedLabel(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n := 1; n <= 3; n++ {
		b.buy(label{n: n, cents: 1000})
	}
	b.bill("I1", "2015-03-05", "freight 1 10.00", "freight 2 10.00")
	config, folder := b.nightlyConfig(""), t.TempDir()
	require.Equal(t, exitClean, b.nightly(config, 6).status)
	require.Equal(t, 5, archivetest.Run(t, archivetest.New(t, b.pool, folder)))
	require.Zero(t, b.count("labels")+b.count("invoice_lines"))

	away := folder + ".away"
	require.NoError(t, os.Rename(folder, away))
	b.bill("I2", "2015-03-07", "freight 3 10.00")
	require.Equal(t, exitClean, b.nightly(config, 8).status, "the compact record matches a first charge")
	b.bill("I3", "2015-03-09", "freight 1 10.00")
	got := b.nightly(config, 10)
	require.Equal(t, 4, got.status, "without the earlier lines, the duplicate would be approved")
	require.Contains(t, got.stdout+got.stderr, "the archive is unavailable")

	require.NoError(t, os.Rename(away, folder))
	require.Equal(t, 1, b.nightly(config, 10).status)
	require.NotEmpty(t, b.findingID("billed_twice", tracking(1)))
	require.Equal(t, []string{"I3 10.00 0.00", "I2 0.00 10.00", "I1 0.00 20.00"}, b.owed())
}

// A label that is archived before any night has seen it must not be overlooked by the next one.
func TestNightSeesLabelsArchivedSinceItsCheckpoint(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	config := b.nightlyConfig("")
	require.Empty(t, b.nightly(config, 2).stderr)
	b.buy(label{n: 2, boughtAt: bought.AddDate(0, 0, 5)})
	require.Equal(t, 2, archivetest.Run(t, archivetest.New(t, b.pool, t.TempDir())))
	require.Empty(t, b.nightly(config, 31).stderr)
	require.NotEmpty(t, b.findingID("never_billed", tracking(2)))
}

// archivedCharges adds up the lines that count, as the manual tells a query engine to.
func archivedCharges(t *testing.T, folder string) map[string]int64 {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "invoice_lines", "*", "*"))
	require.NoError(t, err)
	sums := map[string]int64{}
	for _, name := range files {
		copies := readParquet[archive.Copy](t, filepath.Join(folder, "invoice_copies", filepath.Base(filepath.Dir(name)), "copies.parquet"))
		for _, l := range readParquet[archive.Line](t, name) {
			if slices.ContainsFunc(copies, func(c archive.Copy) bool {
				return c.InvoiceID == l.InvoiceID && (c.WithInformative || !l.Informative) && !slices.Contains(c.RepeatedRows, l.RowNo)
			}) {
				sums[l.TrackingNo] += l.Cents
			}
		}
	}
	return sums
}

func readParquet[T any](t *testing.T, name string) []T {
	t.Helper()
	content, err := os.ReadFile(name)
	require.NoError(t, err)
	rows, err := archive.Decode[T](content)
	require.NoError(t, err)
	return rows
}

func TestEnginesCountOneCopyOfAnArchivedInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000})
	b.buy(label{n: 2, cents: 1000})
	config, folder := b.nightlyConfig(""), t.TempDir()
	day := 5
	night := func() map[string]int64 {
		day++
		require.Empty(t, b.nightly(config, day).stderr)
		archivetest.Run(t, archivetest.New(t, b.pool, folder))
		return archivedCharges(t, folder)
	}
	want := map[string]int64{tracking(1): 1000, tracking(2): 1000}
	b.bill("I1", "2015-03-05", "freight 1 10.00", "freight 2 10.00")
	require.Equal(t, want, night())
	b.bill("I1", "2015-03-05", "freight 2 10.00", "freight 1 10.00")
	require.Equal(t, want, night(), "the lines are renumbered")
	require.Zero(t, b.count("invoice_lines"))

	rows, _ := b.pool.Query(t.Context(), `SELECT sha256 FROM invoice_files ORDER BY file_id`)
	sums, err := pgx.CollectRows(rows, pgx.RowTo[string])
	require.NoError(t, err)
	b.must("files", "withdraw", sums[0][:12], "--why", "a test")
	require.Equal(t, want, night())
	b.must("files", "withdraw", sums[1][:12], "--why", "a test")
	require.Empty(t, night())
}

func TestReusedLabelIDMatchesByDate(t *testing.T) {
	t.Parallel()
	for _, archiving := range []bool{false, true} {
		t.Run(fmt.Sprint("Archived=", archiving), func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			bill := func(number, date, trackingNo string) {
				b.file(number+".csv", "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,amount,invoice_total,carrier_label_id\n"+
					number+","+date+",sim,SIM-1,USD,1,freight,"+trackingNo+",8.40,8.40,C1\n")
			}
			b.buy(label{n: 1, boughtAt: bought.AddDate(0, 0, -150)})
			bill("I1", "2014-10-06", tracking(1))
			config := b.nightlyConfig("")
			require.Equal(t, exitClean, b.nightly(config, 2).status)
			if archiving {
				require.Equal(t, 2, archivetest.Run(t, archivetest.New(t, b.pool, t.TempDir())))
			}
			b.exec(`UPDATE labels SET carrier_label_id = carrier_label_id || '~' || label_id`)
			b.buy(label{n: 2, boughtAt: bought.AddDate(0, 0, 4)})
			b.exec(`UPDATE labels SET carrier_label_id = 'C1' WHERE carrier_label_id = 'C2'`)
			bill("I2", "2015-03-08", "")
			for _, args := range [][]string{nil, {"--full"}} {
				require.Equal(t, exitClean, b.nightly(config, 31, args...).status)
				require.Zero(t, b.count("findings"))
			}
		})
	}
}
