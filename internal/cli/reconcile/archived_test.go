package reconcile

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/archive/archivetest"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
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
	b.exec(`UPDATE label_intents SET finished_at = now() WHERE label_id IN (SELECT label_id FROM labels WHERE greatest(bought_at, voided_at) > '2026-03-03Z')`)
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
		var text string
		require.NoError(t, b.pool.QueryRow(t.Context(), `SELECT coalesce(string_agg(f::text, E'\n' ORDER BY finding_id), '') FROM findings AS f`).Scan(&text))
		for _, name := range []string{"sim", "acme", "usps", "easypost", "fedex", "ups"} {
			for _, file := range []string{report.InvoicesName, report.AccrualsName, report.ExceptionsName} {
				text += b.reported(fmt.Sprintf("2026-03-%02d/%s/%s", day, name, file))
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
	var sum string
	require.NoError(t, b.pool.QueryRow(t.Context(), `SELECT min(sha256) FROM invoice_files WHERE carrier = 'fedex'`).Scan(&sum))
	for _, action := range []string{"withdraw", "restore"} {
		b.must("files", action, sum[:12], "--why", "a test")
		step(b.must("invoices"))
	}
	night(30)
	night(31, "--full")
	step(b.must("close", "2026-03") + b.must("journal", "2026-03"))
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
	b.bill("I1", "2026-03-05", "freight 1 10.00", "freight 2 10.00")
	config, folder := b.nightlyConfig(""), t.TempDir()
	require.Equal(t, exitClean, b.nightly(config, 6).status)
	require.Equal(t, 5, archivetest.Run(t, archivetest.New(t, b.pool, folder)))
	require.Zero(t, b.count("labels")+b.count("invoice_lines"))

	away := folder + ".away"
	require.NoError(t, os.Rename(folder, away))
	b.bill("I2", "2026-03-07", "freight 3 10.00")
	require.Equal(t, exitClean, b.nightly(config, 8).status, "the compact record matches a first charge")
	b.bill("I3", "2026-03-09", "freight 1 10.00")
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
