package reconcile

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

const labelsPerInvoice = 5000

// addMonth buys, bills, reconciles and reviews month n of a history, and returns its name. Each month also corrects
// 1% as many earlier parcels, from all over the history.
func (b *bundle) addMonth(n, labels int) string {
	first := time.Date(2014, time.Month(1+n), 1, 0, 0, 0, 0, time.UTC)
	date := first.AddDate(0, 0, 14).Format(time.DateOnly)
	b.buyAndBill(n*labels, labels, date)
	if n > 0 {
		var corrections []string
		for i := range labels / 100 {
			corrections = append(corrections, "weight "+sizeLinesOf(100*i*n + 50 + n)[0].tracking+" -1.00")
		}
		b.bill(fmt.Sprint("LATE-", n), date, corrections...)
	}
	night := func(day int) {
		got := b.command("nightly", "--config="+b.nightlyConfig(""), "--as-of="+first.AddDate(0, 1, day).Format(time.DateOnly))
		require.Contains(b.t, []int{exitClean, exitFindings}, got.status, got.stderr)
	}
	night(0)
	for action, where := range map[string]string{"write-off": `kind = 'adjustment'`, "ack": `kind <> 'adjustment'`} {
		ids := testdb.Column[string](b.t, b.pool, `SELECT finding_id FROM findings WHERE state IN ('new', 'open') AND `+where)
		for batch := range slices.Chunk(ids, 1000) {
			b.must(append([]string{"findings", action, "--why=reviewed"}, batch...)...)
		}
	}
	night(1)
	return first.Format("2006-01")
}

// buyAndBill buys n labels on a day and writes their invoices.
func (b *bundle) buyAndBill(after, n int, date string) {
	b.exec(`
		WITH i AS (
			INSERT INTO label_intents (intent_id, label_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no,
				label_version, carrier, reference, request, state, created_at, finished_at)
			SELECT lpad(n::text, 32, '0')::uuid, lpad(n::text, 32, '0')::uuid, 'fulfilment', 'k' || n, sha256(''), 'r', n, 1,
				1, 'sim', 'WB' || lpad(n::text, 26, '0'), '{}', 'purchased', $3, $3
			FROM generate_series($1::integer + 1, $1 + $2) AS n
			RETURNING *
		)
		`+testdb.InsertLabels(`i`, testdb.Columns{"tracking_no": "'SIM' || lpad((order_id * 7919 % 1000000007)::text, 12, '0')"}),
		after, n, date+" 12:00Z")
	b.exec(`VACUUM ANALYZE`)
	file, err := os.Create(filepath.Join(b.in, date+".csv"))
	require.NoError(b.t, err)
	w := bufio.NewWriter(file)
	fmt.Fprintln(w, "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,reference,amount,invoice_total")
	for first := after; first < after+n; first += labelsPerInvoice {
		var lines []sizeLine
		for i := range min(labelsPerInvoice, after+n-first) {
			lines = append(lines, sizeLinesOf(first+i+1)...)
		}
		var total int
		for _, l := range lines {
			total += l.cents
		}
		for i, l := range lines {
			fmt.Fprintf(w, "INV-%d,%s,sim,SIM-1,USD,%d,%s,%s,%s,%d.%02d,%d.%02d\n",
				first, date, i+1, l.kind, l.tracking, l.reference, l.cents/100, l.cents%100, total/100, total%100)
		}
	}
	require.NoError(b.t, errors.Join(w.Flush(), file.Close()))
}

type sizeLine struct {
	kind, tracking, reference string
	cents                     int
}

// sizeLinesOf bills label n. For every 100 labels there are 15 routine differences, 2 large corrections and 3 parcels
// without a label. One label in 1,000 is overbilled.
func sizeLinesOf(n int) []sizeLine {
	charge := func(kind string, cents int) sizeLine {
		return sizeLine{kind, fmt.Sprintf("SIM%012d", n*7919%1000000007), reference(n), cents}
	}
	freight := charge("freight", 840)
	switch percentile := n % 100; {
	case percentile < 12:
		return []sizeLine{freight, charge("residential", 366)}
	case percentile < 15:
		return []sizeLine{freight, charge("weight", 210)}
	case percentile < 17:
		return []sizeLine{freight, charge("weight", 1250)}
	case percentile < 20:
		return []sizeLine{freight, {"freight", fmt.Sprintf("OUT%012d", n), "", 1120}}
	case n%1000 == 999:
		freight.cents += 1000
	}
	return []sizeLine{freight}
}
