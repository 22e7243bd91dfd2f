package reconcile

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/sheet"
	"waybill/reconcile/ingest"
	"waybill/reconcile/neutral"
	"waybill/reconcile/store"
)

// toReview lists the open findings as "kind tracking_no".
func (b *bundle) toReview() (found []string) {
	b.t.Helper()
	require.NoError(b.t, b.pool.QueryRow(b.t.Context(),
		`SELECT array_agg(trim(kind || ' ' || tracking_no) ORDER BY kind, tracking_no) FROM findings WHERE state <> 'cleared'`).Scan(&found))
	return found
}

// payAndHold adds up what the night of a day approves and withholds.
func (b *bundle) payAndHold(day int, carrier string) (sums string) {
	b.t.Helper()
	var pay, hold []string
	for _, i := range b.table(fmt.Sprintf("2015-03-%02d/%s/invoices.csv", day, carrier)) {
		pay, hold = append(pay, i["pay"]), append(hold, i["hold"])
	}
	require.NoError(b.t, b.pool.QueryRow(b.t.Context(),
		`SELECT sum(p::numeric) || ' ' || sum(h::numeric) FROM unnest($1::text[], $2::text[]) AS t (p, h)`, pay, hold).Scan(&sums))
	return sums
}

func TestPiecesOnDifferentInvoices(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n, number := range []string{"A1", "B1", "C1"} {
		b.buy(label{n: n + 1, cents: 9000, tracking: number})
	}
	b.exec(`UPDATE labels SET pieces = 3`)
	b.exec(`INSERT INTO label_pieces SELECT label_id, n, left(tracking_no, 1) || n, '' FROM labels, generate_series(1, 3) AS n`)
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-09", "freight A1 45.00", "freight B1 30.00", "freight B2 30.00", "freight B2 30.00",
		"freight C1 30.00", "freight C2 30.00", "freight C3 30.00")
	b.bill("C1", "2015-03-12", "adjustment A1 -15.00")
	b.bill("D1", "2015-03-13", "duty C1 20.00", "duty C2 20.00")
	b.nightly(config, 13)
	b.bill("I2", "2015-03-16", "freight A2 30.00", "freight A3 30.00", "freight B3 30.00")
	b.bill("D2", "2015-03-19", "duty C3 20.00")
	b.nightly(config, 31)
	require.Equal(t, "330.00 30.00", b.payAndHold(31, "sim"))
	require.Equal(t, []string{"billed_twice B2"}, b.toReview())
	require.Equal(t, []string{"B2 30.00"}, b.columns(b.reported("2015-03-31/sim/disputes-sim-SIM-1.csv"), "tracking_no", "amount_claimed"))
}

func TestAReturnToSenderIsNotClaimedUnasked(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000, tracking: "T3"})
	b.bill("I1", "2015-03-09", "freight T3 10.00", "return T3 7.00")
	b.nightly(b.nightlyConfig(""), 31)
	require.Equal(t, "10.00 7.00", b.payAndHold(31, "sim"))
	require.Equal(t, []string{"adjustment T3"}, b.toReview())
	require.NoFileExists(t, b.out+"/2015-03-31/sim/disputes-sim-SIM-1.csv")
}

func TestImportTaxIsJudgedLikeDuty(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000, tracking: "T1"})
	b.buy(label{n: 2, cents: 1000, tracking: "T2"})
	b.bill("I1", "2015-03-09", "freight T1 10.00", "import_tax T1 40.00", "freight T2 10.00", "import_tax T2 1000.01")
	b.bill("I2", "2015-03-16", "import_tax T1 40.00")
	b.nightly(b.nightlyConfig(""), 31)
	require.Equal(t, "60.00 1040.01", b.payAndHold(31, "sim"))
	require.Equal(t, []string{"billed_twice T1", "tax_or_duty T2"}, b.toReview())
}

// upsSummary prints a summary CSV from rows of "Amount Due,Tracking Number,Billed Charge,Incentive Credit".
func upsSummary(rows ...string) string {
	text := "Account Number,Invoice Number,Invoice Date,Amount Due,Tracking Number,Billed Charge,Incentive Credit,Invoice Section\n"
	for _, row := range rows {
		switch {
		case strings.HasPrefix(row, "="):
			text += ",,," + row[1:] + ",,,,\n"
		case strings.Contains(row, "1Z"):
			text += "A1B2C3,000116,03/14/2015," + row + ",Outbound/Shipping API\n"
		default:
			text += "A1B2C3,000116,03/14/2015," + row + ",\n"
		}
	}
	return text
}

func withUPSLabels(t *testing.T) *bundle {
	t.Helper()
	b := setup(t)
	b.buy(label{n: 1, cents: 1650, tracking: "1ZA", account: "A1B2C3"})
	b.buy(label{n: 2, cents: 3100, tracking: "1ZB", account: "A1B2C3"})
	b.exec(`UPDATE labels SET carrier = 'ups'; UPDATE label_intents SET carrier = 'ups'`)
	return b
}

func TestTheUPSIncentiveCredit(t *testing.T) {
	t.Parallel()
	for name, rows := range map[string][]string{
		"Deducted":           {"47.50,1ZA,22.00,-5.50", "47.50,1ZB,40.00,-9.00"},
		"AlreadyDeducted":    {"47.50,1ZA,16.50,-5.50", "47.50,1ZB,31.00,-9.00"},
		"NoTotal":            {",1ZA,22.00,-5.50", ",1ZB,40.00,-9.00"},
		"TotalAlsoInARow":    {"47.50,,,", "47.50,1ZA,22.00,-5.50", "47.50,1ZB,40.00,-9.00"},
		"TotalOnlyInARow":    {",1ZA,16.50,-5.50", ",1ZB,31.00,-9.00", "47.50,,,"},
		"TotalWithoutNumber": {"=47.50", ",1ZA,16.50,-5.50", ",1ZB,31.00,-9.00"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := withUPSLabels(t)
			b.file("summary.csv", upsSummary(rows...))
			require.Equal(t, exitClean, b.nightly(b.nightlyConfig(""), 31).status, b.toReview())
			require.Equal(t, "47.50 0.00", b.payAndHold(31, "ups"))
			require.Equal(t, name == "NoTotal", strings.Contains(b.reported("2015-03-31/ups/report.html"), "Incentive Credit was deducted"))
		})
	}
}

func TestAnAmountDueWithoutChargesIsWithheld(t *testing.T) {
	t.Parallel()
	b := withUPSLabels(t)
	b.file("summary.csv", upsSummary("47.50,,,"))
	b.nightly(b.nightlyConfig(""), 14)
	require.Equal(t, "0.00 47.50", b.payAndHold(14, "ups"))
}

func TestASummaryStoredWithoutItsIncentivesCountsOnce(t *testing.T) {
	t.Parallel()
	for name, rows := range map[string][]string{
		"Deducted":        {"47.50,1ZA,22.00,-5.50", "47.50,1ZB,40.00,-9.00"},
		"AlreadyDeducted": {"47.50,1ZA,16.50,-5.50", "47.50,1ZB,31.00,-9.00"},
		"NoTotal":         {",1ZA,22.00,-5.50", ",1ZB,40.00,-9.00"},
	} {
		for _, sameBytes := range []bool{true, false} {
			t.Run(fmt.Sprint(name, sameBytes), func(t *testing.T) {
				t.Parallel()
				b := withUPSLabels(t)
				config, content := b.nightlyConfig(""), upsSummary(rows...)
				// Reader version 2 ignored the column, as the current one does under another name.
				b.file("summary.csv", strings.Replace(content, "Incentive Credit", "Other", 1))
				b.nightly(config, 20)
				b.exec(`UPDATE invoice_files SET options = regexp_replace(options, '^v\d+', 'v2')`)
				if sameBytes {
					b.exec(`UPDATE invoice_files SET sha256 = encode(sha256($1), 'hex')`, []byte(content))
				}
				b.file("summary.csv", content)
				require.Equal(t, exitClean, b.nightly(config, 21).status, b.toReview())
				require.Equal(t, "47.50 0.00", b.payAndHold(21, "ups"))
			})
		}
	}
}

func TestAColumnMapWithAVATColumn(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 4000, tracking: "T1"})
	b.buy(label{n: 2, cents: 6000, tracking: "T2"})
	b.file("I1.csv", "Invoice,Date,Parcel,Net,VAT\nI1,2015-03-09,T1,40.00,8.00\nI1,2015-03-09,T2,60.00,12.00\n")
	columns := b.rulesFile("columns: {invoice_no: Invoice, invoice_date: Date, tracking_no: Parcel, amount: Net}\namounts: {VAT: tax}\n" +
		"constants: {carrier: sim, account: SIM-1, currency: USD, kind: freight}\n")
	require.Equal(t, exitClean, b.nightly(b.nightlyConfig("  columns: "+columns), 31).status)
	require.Equal(t, "120.00 0.00", b.payAndHold(31, "sim"))
}

func TestOneSurchargeForAWholeInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1, cents: 4400, tracking: "T1"})
	config := b.nightlyConfig("")
	night := func(day int, sums string, findings ...string) {
		t.Helper()
		b.nightly(config, day)
		require.Equal(t, sums, b.payAndHold(day, "sim"))
		require.Equal(t, findings, b.toReview())
	}
	b.bill("I1", "2015-03-09", "freight T1 40.00", "freight T2 60.00", "fuel - 10.00")
	night(9, "40.00 70.00", "billed_no_label", "billed_no_label T2", "under_billed T1")
	night(10, "40.00 70.00", "billed_no_label", "billed_no_label T2", "under_billed T1")

	// The label is recorded later, and with it the sums agree.
	b.buy(label{n: 2, cents: 6600, tracking: "T2"})
	b.exec(`UPDATE reconcile_checkpoints SET checkpoint = jsonb_set(checkpoint, '{Watermark}', '"2015-02-01T00:00:00Z"') - 'Bought'`)
	night(11, "110.00 0.00")

	b.bill("I2", "2015-03-12", "fuel T1 4.00")
	night(12, "110.00 4.00", "late_adjustment T1")

	b.buy(label{n: 3, cents: 1100, tracking: "T3", boughtAt: bought.AddDate(0, 0, 12)})
	b.bill("I3", "2015-03-16", "freight T3 10.00", "fuel - 1.50")
	night(16, "120.00 5.50", "billed_no_label", "late_adjustment T1", "under_billed T3")
	b.nightly(config, 17, "--full")
	require.Equal(t, "120.00 5.50", b.payAndHold(17, "sim"))
}

func TestANightUsesARememberedMap(t *testing.T) {
	t.Parallel()
	b := setup(t)
	weekly := func(n int) string {
		b.buy(label{n: n, cents: 4000})
		return fmt.Sprintf("Invoice,Date,Parcel,Net,VAT\nI%d,2015-03-09,%s,40.00,8.00\n", n, tracking(n))
	}
	// choose imports a file as the console does.
	choose := func(content string, amounts map[string]string) {
		layout := &ingest.Layout{Headings: sheet.HeadingsKey(strings.Fields("vat net parcel date invoice")), Chosen: true, Map: neutral.Map{
			Columns:   map[string]string{"invoice_no": "Invoice", "invoice_date": "Date", "tracking_no": "Parcel", "amount": "Net"},
			Constants: map[string]string{"carrier": "sim", "account": "SIM-1", "currency": "USD", "kind": "freight"}, Amounts: amounts,
		}}
		_, err := store.New(b.pool).Ingest(b.t.Context(), store.Ingestion{
			Name: "upload.csv", Content: strings.NewReader(content), Received: 20521,
			Options: ingest.Options{Recall: func(context.Context, string, string) (*ingest.Layout, error) { return layout, nil }},
		})
		require.NoError(t, err)
	}
	config, first := b.nightlyConfig(""), weekly(1)
	b.file("1.csv", first)
	b.file("2.csv", weekly(2))
	require.Equal(t, exitInput, b.nightly(config, 10).status)

	choose(first, map[string]string{"VAT": "tax"})
	require.Equal(t, exitClean, b.nightly(config, 11).status, b.toReview())
	require.Equal(t, "96.00 0.00", b.payAndHold(11, "sim"), "the file that was waiting is read too")

	choose(weekly(3), nil)
	b.file("4.csv", weekly(4))
	b.exec(`DELETE FROM invoice_downloads`)
	b.nightly(config, 12)
	require.Equal(t, "176.00 0.00", b.payAndHold(12, "sim"), "a changed map applies only to later files")
}
