package reconcile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/htmlindex"

	"waybill/test/testfile"
)

// withParcels returns a bundle with labels of one price, whose tracking numbers count from 771200000001.
func withParcels(t *testing.T, carrier string, labels int, cents int64, currency string) *bundle {
	t.Helper()
	b := setup(t)
	for n := 1; n <= labels; n++ {
		b.buy(label{n: n, cents: cents, tracking: parcel(n), account: "620011223"})
	}
	b.exec(`UPDATE labels SET carrier = $1, currency = $2`, carrier, currency)
	b.exec(`UPDATE label_intents SET carrier = $1`, carrier)
	return b
}

func parcel(n int) string { return fmt.Sprint(771200000000 + n) }

// upsRow prints a row of Billing Data for invoice 81. codes has the category, the detail and the class.
func upsRow(total, number, codes, name, amount string) string {
	fields, c := make([]string, 53), strings.Fields(codes)
	for at, value := range map[int]string{
		1: "2.1", 3: "620011223", 4: "US", 5: "2015-03-09", 6: "81", 10: "USD", 11: total, 12: "2015-03-02",
		21: number, 35: c[0], 36: c[1], 44: c[2], 46: name, 53: amount,
	} {
		fields[at-1] = value
	}
	return strings.Join(fields, ",") + "\n"
}

// fedexIntl prints invoice 81 in EUR from rows of "number,total,name,amount,name,amount".
func fedexIntl(invoiceType, total string, rows ...string) string {
	text := "Invoice Type,Bill to Account Number,FedEx Invoice Number,Invoice Date,Bill to Currency,Original Amount Due,Ship Date," +
		"Air Waybill Number,Air Waybill Total Amount" + strings.Repeat(",Air Waybill Charge Label,Air Waybill Charge Amount", 2) + "\n"
	for _, row := range rows {
		text += invoiceType + ",620011223,81,2015-03-09,EUR," + total + ",2015-03-02," + row + "\n"
	}
	return text
}

func encoded(t *testing.T, name, text string) string {
	t.Helper()
	e, err := htmlindex.Get(name)
	require.NoError(t, err)
	text, err = e.NewEncoder().String(text)
	require.NoError(t, err)
	return text
}

// storedLines sums the lines of the current readings as "kind amount currency".
func (b *bundle) storedLines() (sums string) {
	b.t.Helper()
	require.NoError(b.t, b.pool.QueryRow(b.t.Context(), `
		SELECT coalesce(string_agg(concat_ws(' ', kind, cents, currency), ', ' ORDER BY kind, currency), '') FROM (
			SELECT kind, currency, sum(l.cents) AS cents FROM invoice_lines l JOIN invoices USING (invoice_id) WHERE NOT superseded GROUP BY 1, 2
		) AS s`).Scan(&sums))
	return sums
}

func TestACreditNoteWithoutMinusSignsIsDeducted(t *testing.T) {
	t.Parallel()
	const dhl = `Line Type,Invoice Number,Invoice Type,Invoice Date,Billing Account,Shipment Number,Currency,Total amount (incl. VAT),Total Tax,Weight Charge
I,R1,Invoice,2015-03-04,620011223,,EUR,100.00,0.00,
S,R1,Invoice,2015-03-04,620011223,771200000001,EUR,100.00,0.00,100.00
I,C1,Credit Note,2015-03-09,620011223,,EUR,12.00,0.00,
S,C1,Credit Note,2015-03-09,620011223,771200000001,EUR,12.00,0.00,12.00
`
	bill := strings.ReplaceAll(fedexIntl("Invoice", "100.00", parcel(1)+",100.00,Freight,100.00,,"), ",81,", ",80,")
	for name, files := range map[string][]string{
		"dhl":          {dhl},
		"fedex":        {bill, fedexIntl("Credit Memo", "12.00", parcel(1)+",12.00,Freight,12.00,,")},
		"fedex signed": {bill, fedexIntl("Credit Memo", "-12.00", parcel(1)+",-12.00,Freight,-12.00,,")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			carrier, _, _ := strings.Cut(name, " ")
			b := withParcels(t, carrier, 1, 10000, "EUR")
			for i, content := range files {
				b.file(fmt.Sprint(i, ".csv"), content)
			}
			b.nightly(b.nightlyConfig(""), 10)
			require.Equal(t, "88.00 0.00", b.payAndHold(10, carrier))
		})
	}
}

func TestAPickupsSurchargesAreAccountFees(t *testing.T) {
	t.Parallel()
	b := withParcels(t, "ups", 1, 645, "USD")
	first := upsRow("35.40", "29Z00000AB1", "ADJ OCG FRT", "Same Day Pickup - Web Request", "14.75") +
		upsRow("35.40", "29Z00000AB1", "ADJ OCG FSC", "Fuel Surcharge", "2.95")
	b.file("a.csv", first+strings.NewReplacer("AB1", "AB2", "2015-03-02", "2015-03-03").Replace(first))
	require.Equal(t, exitClean, b.nightly(b.nightlyConfig(""), 10).status, b.toReview())
	require.Equal(t, "35.40 0.00", b.payAndHold(10, "ups"))
}

// filesWithoutCurrency bill one parcel 6.45, by carrier.
var filesWithoutCurrency = map[string]string{
	"ups": "Account Number,Invoice Number,Invoice Date,Amount Due,Tracking Number,Billed Charge,Invoice Section\n" +
		"620011223,81,2015-03-09,6.45,771200000001,6.45,Outbound/Shipping API\n",
	"fedex": "Bill to Account Number,Invoice Date,Invoice Number,Original Amount Due,Express or Ground Tracking ID,Net Charge Amount," +
		"Tracking ID Charge Description,Tracking ID Charge Amount\n620011223,2015-03-09,81,6.45,771200000001,$6.45,Freight,6.45\n",
	"shipengine": "TransactionID,AdjustmentAmount,AdjustmentDate,TrackingNumber\n1,6.45,2015-03-09,771200000001\n",
}

func TestAFileWithoutACurrencyHasThatOfItsAccount(t *testing.T) {
	t.Parallel()
	for carrier, content := range filesWithoutCurrency {
		t.Run(carrier, func(t *testing.T) {
			t.Parallel()
			b := withParcels(t, carrier, 3, 645, "CAD")
			b.exec(`UPDATE labels SET currency = 'USD' WHERE tracking_no = $1`, parcel(3))
			b.file("a.csv", content)
			got := b.nightly(b.nightlyConfig(""), 10)
			require.Contains(t, b.storedLines(), " 645 CAD", "the currency of most labels")
			require.True(t, got.status == exitClean || carrier == "shipengine", b.toReview())

			carriers := testfile.Temp(t, "carriers.yaml", "carriers: [{kind: "+carrier+", account: '620011223', currency: MXN}]")
			b.nightly(b.nightlyConfig("carriers: "+carriers), 11)
			require.Contains(t, b.storedLines(), " 645 MXN", "the configured currency")
		})
	}
}

func TestAPaidInvoiceKeepsTheCurrencyOfItsPayment(t *testing.T) {
	t.Parallel()
	b := withParcels(t, "ups", 1, 645, "USD")
	b.file("a.csv", filesWithoutCurrency["ups"])
	b.nightly(b.nightlyConfig(""), 10)
	b.must("payments", "record", "81", "--amount=6.45", "--date=2015-03-10", "--reference=ACH", "--actor=ann")
	b.file("b.csv", strings.NewReplacer(",81,", ",82,", parcel(1), parcel(2)).Replace(filesWithoutCurrency["ups"]))
	b.nightly(b.nightlyConfig("carriers: "+testfile.Temp(t, "carriers.yaml", "carriers: [{kind: ups, account: '620011223', currency: CAD}]")), 11)
	require.Equal(t, "freight 645 CAD, freight 645 USD", b.storedLines())
}

func TestASummaryYieldsToTheDetailedDownload(t *testing.T) {
	t.Parallel()
	data := func(freight, fuel string) (text string) {
		for n := 1; n <= 3; n++ {
			text += upsRow("19.35", parcel(n), "SHP ISS FRT", "Ground", freight) + upsRow("19.35", parcel(n), "SHP ISS FSC", "Fuel Surcharge", fuel)
		}
		return text
	}
	summary := func(incentive string, amounts ...string) string {
		text := "Account Number,Invoice Number,Invoice Date,Amount Due,Tracking Number,Billed Charge,Incentive Credit,Invoice Section\n"
		for i, amount := range amounts {
			text += "620011223,081,2015-03-09,19.35," + parcel(i+1) + "," + amount + "," + incentive + ",Outbound/Shipping API\n"
		}
		return text
	}
	detailed, same := data("5.45", "1.00"), summary("0", "6.45", "6.45", "6.45")
	for name, tt := range map[string]struct {
		first, second string
		agree         bool
	}{
		"DataFirst":         {detailed, same, true},
		"SummaryFirst":      {same, detailed, true},
		"IncentiveDeducted": {detailed, summary("-1.00", "7.45", "7.45", "7.45"), true},
		"IncentiveIncluded": {detailed, summary("-1.00", "6.45", "6.45", "6.45"), true},
		"ParcelsDiffer":     {detailed, summary("0", "7.45", "4.45", "7.45"), false},
		"TwoDetailedFiles":  {detailed, data("4.45", "2.00"), false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := withParcels(t, "ups", 3, 645, "USD")
			config := b.nightlyConfig("")
			b.file("a.csv", tt.first)
			require.Equal(t, exitClean, b.nightly(config, 10).status)
			b.file("b.csv", tt.second)
			if got := b.nightly(config, 11); !tt.agree {
				require.Equal(t, []string{"invoice_changed"}, b.toReview())
			} else {
				require.Equal(t, exitClean, got.status, b.toReview())
				require.Equal(t, "19.35 0.00", b.payAndHold(11, "ups"))
				require.Equal(t, "6", b.table("2015-03-11/ups/invoices.csv")[0]["lines"])
			}
		})
	}
}

func TestAnAdjustmentInBothEasyPostReportsCountsOnce(t *testing.T) {
	t.Parallel()
	log, report := sample(t, "easypost-delta.csv"), sample(t, "easypost-adjustments-1.csv")
	delta := log[strings.Index(log, "2015-03-10"):]
	inTwoDebits := strings.Replace(log, "$1.50", "$1.00", 1) + strings.NewReplacer("$1.50", "$0.50", "paylog_21", "paylog_22").Replace(delta)
	for name, tt := range map[string]struct{ first, second, want string }{
		"LogFirst":      {log, report, "1.50"},
		"ReportFirst":   {report, log, "1.50"},
		"InTwoDebits":   {report, inTwoDebits, "1.50"},
		"OtherAmount":   {report, strings.Replace(log, "$1.50", "$1.40", 1), "2.90"},
		"AnotherParcel": {log, strings.NewReplacer("9009", "9010", "000101", "000102").Replace(report), "3.00"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := withSampleLabels(t)
			config := b.nightlyConfig("")
			for i, content := range []string{tt.first, tt.second} {
				b.file(fmt.Sprint(i, ".csv"), content)
				b.nightly(config, 11+i)
			}
			require.Equal(t, "12.42 "+tt.want, b.payAndHold(12, "easypost"))
			require.NotContains(t, strings.Join(b.toReview(), " "), "mixed_sources")
		})
	}
}
