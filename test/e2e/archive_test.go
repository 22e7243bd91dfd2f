//go:build faultinject

package e2e

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"

	"waybill/internal/fault"
	"waybill/migrations"
	"waybill/simulator"
	"waybill/storage/archive/archivetest"
	"waybill/test/faultpoints"
	"waybill/test/seaweed"
)

const archivedOrders = 12

// oldSite is an installation with old orders and an invoice for them.
type oldSite struct {
	*stack
	replies []string
	sums    [][]string
}

// newOldSite buys labels, makes them old, and stores invoices for them. Its programs archive to location.
func newOldSite(t *testing.T, location string, env ...string) *oldSite {
	t.Helper()
	h := &oldSite{stack: newStack(t, startCarrier(t, simulator.Faults{Mode: simulator.Keyed}, hooks{}), settings{class: simulator.Keyed, env: env})}
	h.startAPI()
	worker := h.startWorker()
	require.NoError(t, h.submitAll(1, archivedOrders+1))
	h.awaitCount(archivedOrders, `SELECT count(*) FROM labels`)
	worker.Kill()
	h.replies = h.replay()
	_, err := h.db.Exec(t.Context(), archivetest.Backdate+`;
		INSERT INTO invoices (carrier, account, invoice_no, currency, invoice_date, lines, cents, foots, digests, first_as_of)
		SELECT 'sim', 'SIM-1', n, 'USD', current_date - 95 - n, 0, 0, true, '{}', current_date FROM generate_series(1, 2) AS n;
		INSERT INTO invoice_totals (invoice_id, carrier, account, invoice_no, currency, invoice_date, lines, cents, transfer_cents, foots)
		SELECT invoice_id, carrier, account, invoice_no, currency, invoice_date, 0, 0, 0, true FROM invoices;
		INSERT INTO invoice_lines (invoice_id, file_id, row_no, line_no, kind, correction, tracking_no, master_no, original_no, reference, ship_date, charge_text, cents)
		SELECT i.invoice_id, 1, l.order_id, '', 'freight', false, l.tracking_no, '', '', l.reference, CASE WHEN l.order_id > 3 THEN i.invoice_date END, 'Ground', l.cost_cents
		FROM labels AS l JOIN invoices AS i ON i.invoice_no::integer = 1 + l.order_id % 2;
		INSERT INTO reconcile_checkpoints (carrier, settings, last_copy) SELECT 'sim', '{}', max(invoice_id) FROM invoices`)
	require.NoError(t, err)
	rows, _ := h.db.Query(t.Context(), `
		SELECT ARRAY['orders', (i.created_at AT TIME ZONE 'UTC')::date::text, count(*)::text, sum(l.cost_cents)::text, sum(floor(extract(epoch FROM l.bought_at) * 1000000))::text]
		FROM label_intents AS i JOIN labels AS l USING (intent_id) GROUP BY (i.created_at AT TIME ZONE 'UTC')::date
		UNION ALL
		SELECT ARRAY['lines', invoice_date::text, count(*)::text, sum(s.cents)::text, count(*) FILTER (WHERE ship_date = invoice_date)::text]
		FROM invoice_lines AS s JOIN invoices USING (invoice_id) GROUP BY invoice_date`)
	h.sums, err = pgx.CollectRows(rows, pgx.RowTo[[]string])
	require.NoError(t, err)
	h.env = append(h.env, "WAYBILL_ARCHIVE="+location, "WAYBILL_ARCHIVE_AFTER_DAYS=90", "WAYBILL_KEEP_PERSONAL_DATA_DAYS=30")
	return h
}

func (h *oldSite) replay() (bodies []string) {
	for n := 1; n <= archivedOrders; n++ {
		a, err := h.post(h.t.Context(), h.api(), orderOf(n))
		require.NoError(h.t, err)
		require.Equal(h.t, http.StatusCreated, a.status)
		bodies = append(bodies, string(a.body))
	}
	return bodies
}

func (h *oldSite) archive(env []string, args ...string) (*exec.Cmd, string) {
	cmd := command(h.t, slices.Concat(h.env, env), "worker", append([]string{"archive"}, args...)...)
	out, _ := cmd.CombinedOutput() // The caller checks how it ended.
	return cmd, string(out)
}

// requireComplete checks that everything has left Postgres, and that DuckDB finds all of it once.
func (h *oldSite) requireComplete(folder string) {
	h.t.Helper()
	require.Zero(h.t, h.count(`SELECT (SELECT count(*) FROM label_intents) + (SELECT count(*) FROM invoice_lines)`))
	require.ElementsMatch(h.t, h.sums, duckDB(h.t, folder, `
		SELECT 'orders', day, count(*), sum(labels[1].cost_cents), sum(epoch_us(labels[1].bought_at)) FROM 'orders/*/*.parquet' GROUP BY day
		UNION ALL
		SELECT 'lines', day, count(*), sum(cents), count(*) FILTER (ship_date = invoice_date)
		FROM 'invoice_lines/*/*.parquet' JOIN 'invoice_copies/*/*.parquet' USING (day, invoice_id) GROUP BY day`))
	require.Equal(h.t, h.replies, h.replay())
	require.Len(h.t, h.carrier.charges(), archivedOrders)
}

func duckDB(t *testing.T, folder, sql string) [][]string {
	t.Helper()
	require.NotEmpty(t, os.Getenv("DUCKDB"), "DUCKDB is not set: run make test-archive")
	cmd := exec.CommandContext(t.Context(), os.Getenv("DUCKDB"), "-csv", "-noheader", "-bail", "-c", "SET autoinstall_known_extensions = false; "+sql)
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = folder, &stderr
	out, err := cmd.Output()
	require.NoError(t, err, stderr.String())
	r := csv.NewReader(bytes.NewReader(out))
	r.FieldsPerRecord = -1
	rows, err := r.ReadAll()
	require.NoError(t, err)
	return rows
}

// TestArchiverIsKilledAtEveryPoint kills it in every file's turn, until a run gets through. After each kill, all orders
// replay, and no row is visible twice or both in Postgres and to an engine.
func TestArchiverIsKilledAtEveryPoint(t *testing.T) {
	t.Parallel()
	points, err := faultpoints.InCode("../../storage/archive")
	require.NoError(t, err)
	require.Len(t, points, 7)
	for _, point := range points {
		t.Run(point, func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir()
			h := newOldSite(t, folder)
			for n, kills := 1, 0; ; kills++ {
				files := h.count(`SELECT count(*) FROM archive_files WHERE published`)
				cmd, out := h.archive([]string{fmt.Sprintf("%s=%s=kill@%d", fault.Env, point, n)}, "run")
				if cmd.ProcessState.Success() {
					require.GreaterOrEqual(t, kills, 3, out)
					break
				}
				requireSIGKILL(t, cmd.ProcessState)
				require.Equal(t, h.replies, h.replay())
				require.Equal(t, 2*archivedOrders, h.count(`
					SELECT (SELECT count(*) FROM label_intents) + (SELECT count(*) FROM invoice_lines) + (SELECT coalesce(sum(rows), 0) FROM archive_files)`))
				visible, err := filepath.Glob(filepath.Join(folder, "*", "day=*", "*"))
				require.NoError(t, err)
				for _, name := range slices.DeleteFunc(visible, func(name string) bool { return strings.Contains(name, "invoice_copies") }) {
					require.Equal(t, 1, h.count(fmt.Sprintf(`SELECT count(*) FROM archive_files WHERE sha256 || '.parquet' = '%s'`, filepath.Base(name))))
				}
				if h.count(`SELECT count(*) FROM archive_files WHERE published`) == files {
					n++ // It must get further than the point before it is killed again.
				}
			}
			h.requireComplete(folder)
		})
	}
}

func TestArchiveInTheBackgroundOnS3(t *testing.T) {
	t.Parallel()
	server := seaweed.Start(t)
	h := newOldSite(t, server.URL+"/"+seaweed.Bucket+"/history?region="+seaweed.Region,
		"AWS_ACCESS_KEY_ID="+seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY="+seaweed.SecretKey)
	require.NoError(t, migrations.Grant(t.Context(), h.db, migrations.Roles{Archive: h.roles["worker"]}))
	h.startWorker()
	h.awaitCount(1, `SELECT count(*) FROM archive_state WHERE passed_at > 'epoch'`)
	folder := t.TempDir()
	for object := range server.Client.ListObjectsIter(t.Context(), seaweed.Bucket, minio.ListObjectsOptions{Prefix: "history/", Recursive: true}) {
		require.NoError(t, object.Err)
		require.NoError(t, server.Client.FGetObject(t.Context(), seaweed.Bucket, object.Key, filepath.Join(folder, object.Key), minio.GetObjectOptions{}))
	}
	h.requireComplete(filepath.Join(folder, "history"))
	for _, command := range [][]string{{"verify", "Verified "}, {"status", "orders: 12 rows"}, {"take-over --actor ops --why test", "Moved 0 unknown files"}} {
		cmd, out := h.archive(nil, strings.Fields(command[0])...)
		require.True(t, cmd.ProcessState.Success(), out)
		require.Contains(t, out, command[1])
	}

	server.Stop()
	a, err := h.post(t.Context(), h.api(), orderOf(1))
	require.NoError(t, err)
	require.Equal(t, "503 unavailable", a.said())
	require.NoError(t, h.submitAll(archivedOrders+1, archivedOrders+2))
	h.awaitCount(1, `SELECT count(*) FROM labels`)
}

// TestArchiveManual runs the manual's DuckDB examples, and checks that it names every column.
func TestArchiveManual(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	h := newOldSite(t, folder)
	cmd, out := h.archive(nil, "run")
	require.True(t, cmd.ProcessState.Success(), out)
	require.Contains(t, out, "Archived 12 orders and 12 invoice lines.")
	manual, err := fs.ReadFile(os.DirFS("../../storage/archive"), "README.md")
	require.NoError(t, err)
	examples, _, _ := strings.Cut(string(manual), "## Trino")
	var script string
	for _, block := range regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllStringSubmatch(examples, -1) {
		before := len(duckDB(t, folder, script))
		script += block[1]
		require.Greater(t, len(duckDB(t, folder, script)), before, block[1])
	}
	require.NotEmpty(t, script)
	for _, column := range duckDB(t, folder, `SELECT DISTINCT name FROM parquet_schema('*/day=*/*.parquet') WHERE name NOT IN ('Order', 'Line', 'Copy', 'list', 'element')`) {
		require.Contains(t, string(manual), "`"+column[0]+"`")
	}
}
