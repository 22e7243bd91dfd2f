package reconcile

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile/nightly"
	"waybill/reconcile/report"
	"waybill/test/testdb"
)

var arrivalSeeds = flag.Int("arrival-seeds", 4, "how many arrival orders the property test tries")

// TestArrivalOrderDoesNotMatter splits, shuffles, renames, repeats, delays and removes files across
// nights, and cuts runs off part-way. The result must be that of one run over all the files.
func TestArrivalOrderDoesNotMatter(t *testing.T) {
	t.Parallel()
	for seed := range uint64(*arrivalSeeds) {
		t.Run(fmt.Sprint("Seed", seed), func(t *testing.T) {
			t.Parallel()
			chance := rand.New(rand.NewPCG(seed, 22))
			b := setup(t)
			b.exec(sample(t, "labels.sql"))
			files := arrivingFiles(b, chance)
			config := b.nightlyConfig("skip: [ups, dhl, fedex, shipengine]")
			const nights = 5
			var arrivals [nights][]string
			for _, content := range files {
				for range 1 + chance.IntN(2) {
					night := chance.IntN(nights)
					arrivals[night] = append(arrivals[night], content)
				}
			}
			for night, arrived := range arrivals {
				b.replaceFiles(chance, arrived)
				day := 8 + 4*night + chance.IntN(7) // Some nights are caught up late.
				b.killedNightly(config, day, chance.Int64N(300_000))
				require.Empty(t, b.nightly(config, day).stderr)
			}
			require.Empty(t, b.nightly(config, 31).stderr)
			got := b.books()

			b.exec(`TRUNCATE invoice_files, invoice_lines, invoice_downloads, findings, reconcile_runs, reconcile_checkpoints CASCADE`)
			b.replaceFiles(chance, files)
			require.Empty(t, b.nightly(config, 31, "--full").stderr)
			require.Equal(t, b.books(), got)
			require.Contains(t, got, "billed_twice")
			require.NotContains(t, got, "invoice_not_footing", "all parts were joined")
		})
	}
}

// arrivingFiles returns invoices and feeds, some of them cut into parts that may overlap.
func arrivingFiles(b *bundle, chance *rand.Rand) []string {
	plantEverything(b)
	files := []string{"no invoice"}
	for _, name := range strings.Fields(`acme-good acme-changed acme-zeros-lost acme-open-quote acme-fee usps-morning usps-routed-26
		easypost-shipment-id-only easypost-adjustments-1 easypost-adjustments-2`) {
		files = append(files, sample(b.t, name+".csv"))
	}
	tables := []string{sample(b.t, "easypost-delta.csv"), sample(b.t, "easypost-recharge.csv"), sample(b.t, "usps-good.csv")}
	for _, name := range []string{"a-first.csv", "b-second.csv"} {
		content, err := os.ReadFile(filepath.Join(b.in, name))
		require.NoError(b.t, err)
		tables = append(tables, string(content))
	}
	for _, content := range tables {
		lines := slices.Collect(strings.Lines(content))
		rows := lines[1:]
		chance.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		for len(rows) > 0 {
			n := 1 + chance.IntN(len(rows))
			files = append(files, lines[0]+strings.Join(rows[:min(n+chance.IntN(2), len(rows))], ""))
			rows = rows[n:]
		}
	}
	return files
}

func (b *bundle) replaceFiles(chance *rand.Rand, contents []string) {
	require.NoError(b.t, errors.Join(os.RemoveAll(b.in), os.Mkdir(b.in, 0o700)))
	for i, name := range chance.Perm(len(contents)) {
		b.file(fmt.Sprint(name, ".csv"), contents[i])
	}
}

// books returns the totals and open findings of 31 March.
func (b *bundle) books() string {
	text := testdb.Value[[]string](b.t, b.pool, `
		SELECT array_agg((finding_id, carrier, kind, invoice_no, tracking_no, billed_cents, difference_cents, provisional)::text ORDER BY finding_id)
		FROM findings WHERE state <> 'cleared'`)
	for _, name := range []string{"sim", "acme", "usps", "easypost"} {
		dir := "2015-03-31/" + name + "/"
		var summary map[string]jsontext.Value
		require.NoError(b.t, json.Unmarshal([]byte(b.reported(dir+report.SummaryName)), &summary))
		text = append(text, b.reported(dir+report.InvoicesName), b.reported(dir+report.AccrualsName), string(summary["rollforward"]), string(summary["claims"]))
	}
	return strings.Join(text, "\n")
}

// killedNightly runs a night whose connections die after so many bytes. To the database, that is a
// killed process: no rollback or goodbye is sent.
func (b *bundle) killedNightly(path string, day int, after int64) {
	config, err := nightly.Load(path)
	require.NoError(b.t, err)
	database := b.pool.Config().ConnConfig
	var left atomic.Int64
	left.Store(after)
	dial := database.DialFunc
	database.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		return dyingConn{conn, &left}, err
	}
	asOf := invoice.DateOf(bought.AddDate(0, 0, day-1), time.UTC)
	_, _ = nightly.Night{Config: config, Database: database, AsOf: asOf, KeyTTL: 24 * time.Hour}.Run(b.t.Context())
}

type dyingConn struct {
	net.Conn
	left *atomic.Int64
}

func (c dyingConn) Write(p []byte) (int, error) {
	if c.left.Add(-int64(len(p))) < 0 {
		_ = c.Close()
	}
	return c.Conn.Write(p)
}
