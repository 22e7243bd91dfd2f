//go:build compat

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/stack"
	"waybill/test/testfile"
)

// upsInvoice prints UPS Billing Data. Each line has a tracking number, four codes, a text and an amount.
func upsInvoice(number, date, total string, lines ...string) (file string) {
	for _, line := range lines {
		fields := [250]string{0: "2.1", 2: "1", 3: "US", 4: date, 5: number, 9: "USD", 10: total, 11: "2015-03-02"}
		values := strings.Split(line, ",")
		for i, column := range []int{21, 35, 36, 44, 45, 46, 53} {
			fields[column-1] = values[i]
		}
		file += strings.Join(fields[:], ",") + "\n"
	}
	return file
}

func fedexFee(invoiceNo, date, number string) string {
	return "Bill to Account Number,Invoice Date,Invoice Number,Original Amount Due,Express or Ground Tracking ID,Transportation Charge Amount," +
		"Net Charge Amount,Shipment Date" + strings.Repeat(",Tracking ID Charge Description,Tracking ID Charge Amount", 2) +
		fmt.Sprintf("\n2,%s,%s,36.00,%s,,36.00,%[1]s,Fuel Surcharge,6.00,Regularly Scheduled Pickup Mon-Fri,30.00\n", date, invoiceNo, number)
}

// testFalseFindingsAreTakenBack upgrades a closed month in which the release has withheld charges that are owed. Some of its findings
// are disputed, some acknowledged and some undecided, and two files are no longer in the source.
func testFalseFindingsAreTakenBack(t *testing.T, released string) {
	b := reviewedBooks{installation: newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile), folder: t.TempDir()}
	_, insert, _ := strings.Cut(sharedAccountLabels, "), intents AS")
	b.Query(`WITH purchases (n, entry, account, tracking, cost) AS (SELECT n, 'ups', '1', 'T' || n, 1200 FROM generate_series(1, 6) AS n), intents AS` + insert)
	b.config = testfile.Temp(t, "reconcile.yaml", fmt.Sprintf("{out: %s, sources: [{folder: %s}]}", t.TempDir(), b.folder))
	outbound := []string{"T3,SHP,IMP,BRK,404,Entry Prep Fee,11.00"}
	later := []string{"T3,RTN,RTS,FRT,003,Ground Undeliverable Return,10.00", "T3,RTN,RTS,BRK,404,Entry Prep Fee,11.00"}
	for _, n := range strings.Fields("T1 T2 T3 T4 T5 T6") {
		outbound = append(outbound, n+",SHP,ISS,FRT,003,Ground Commercial,10.00", n+",SHP,ISS,FSC,FSC,Fuel Surcharge,2.00")
	}
	for _, n := range []string{"T1", "T2"} {
		later = append(later, n+",SHP,IMP,FRT,003,Ground,0.00", n+",SHP,IMP,GOV,201,Duty Amount,9.00", n+",SHP,IMP,ACC,F/D,Duty and Tax Forwarding Surcharge,15.00")
	}
	for _, n := range []string{"T4", "T5"} {
		later = append(later, n+",ADJ,DIN,FRT,003,Ground Return to Sender,10.00", n+",ADJ,DIN,ACC,ISW,Return To Sender - Web Request,25.00",
			n+",ADJ,DIN,FSC,FSC,Fuel Surcharge,2.00")
	}
	for name, content := range map[string]string{
		"U1.csv": upsInvoice("U1", "2015-03-07", "83.00", outbound...),
		"U2.csv": upsInvoice("U2", "2015-03-14", "143.00", later...),
		"U3.csv": upsInvoice("U3", "2015-03-14", "-10.00", "T6,MIS,GSR,FRT,003,GSR Ground Commercial,-10.00"),
		"F1.csv": fedexFee("901", "20150306", "1000001"),
		"F2.csv": fedexFee("902", "20150313", "1000002"),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(b.folder, name), []byte(content), 0o600))
	}
	b.nightOf("2015-03-31", 1)
	decide := func(action, condition string, count int) {
		ids := b.Query(`SELECT finding_id FROM findings WHERE ` + condition)
		require.Len(t, ids, count, b.finance("findings list"))
		b.finance("findings " + action + " --actor=ann --why=checked " + strings.Join(ids, " "))
	}
	decide("dispute", `kind = 'billed_twice' AND tracking_no IN ('T1', 'T3')`, 2)
	decide("ack", `tracking_no IN ('T2', 'T5') OR kind = 'late_adjustment' AND tracking_no = 'T4'`, 4)
	decide("write-off", `kind = 'late_adjustment' AND tracking_no = 'T3'`, 1)
	b.finance("payments record U1 --amount=83.00 --date=2015-03-20 --reference=A --actor=ann", "close 2015-03 --actor=ann")
	writeOff := b.Query(`SELECT finding_id FROM findings WHERE written_off_on IS NOT NULL`)[0]
	recorded := func() string { return b.finance("journal 2015-03 --detail", "payments list") }
	before := recorded()
	require.NoError(t, os.Remove(filepath.Join(b.folder, "F2.csv")))
	require.NoError(t, os.Remove(filepath.Join(b.folder, "U3.csv")))

	b.migrate()
	require.Contains(t, b.nightOf("2015-04-01", 1), "no longer makes 2 claims")
	findings := func() []string {
		return b.Query(`SELECT concat_ws(' ', tracking_no, kind, state, hold_cents) FROM findings WHERE state <> 'cleared' ORDER BY 1`)
	}
	require.Equal(t, []string{
		"T1 late_adjustment new 1500", "T2 billed_twice acknowledged 1500", "T3 late_adjustment acknowledged 1000",
		"T4 late_adjustment acknowledged 3500", "T5 late_adjustment acknowledged 3500", "T5 possible_duplicate_line acknowledged 200",
	}, findings())
	require.Regexp(t, `U2\tT1\t15.00 USD\ttrue\t0.00 USD\tF-\w+\n.*U2\tT3\t11.00 USD\ttrue\t11.00 USD`, b.finance("disputes to-withdraw"))
	require.Contains(t, b.finance("findings show "+writeOff), "written off: checked")

	decide("ack", `state = 'new'`, 1)
	require.Contains(t, b.finance("disputes to-withdraw"), "T1\t15.00 USD\ttrue\t15.00 USD")
	decided := findings()
	b.Run(0, "reconcile", "nightly", "--config", b.config, "--as-of=2015-04-02", "--full")
	require.Equal(t, decided, findings())
	b.finance("close 2015-04 --actor=ann")
	require.Equal(t, before, recorded())
	held := func(month string) (cents int) {
		for account, sum := range b.journalSums(month) {
			if strings.HasSuffix(account, " held") {
				cents += sum
			}
		}
		return cents
	}
	require.Equal(t, 15_00+11_00+2_00+72_00, held("2015-03"))
	require.Equal(t, -held("2015-03"), held("2015-04"))
	require.Equal(t, 72_00, b.journalSums("2015-04")["adjustment fees"])
}
