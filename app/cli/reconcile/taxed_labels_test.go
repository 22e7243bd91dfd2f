package reconcile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each label costs 100.00 and 13% HST. Releases up to 0.7.0 stored FedEx's price with that tax.
func TestFedExInvoiceWithHST(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		storedCents, billedCents int64
		status                   int
	}{
		"Correct":                 {100_00, 100_00, exitClean},
		"CorrectForEarlierLabels": {113_00, 100_00, exitClean},
		"BilledAtThePriceWithTax": {100_00, 113_00, exitFindings},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const parcels = 6
			b, tax := setup(t), tt.billedCents*13/100
			money := func(cents int64) string { return fmt.Sprintf("%d.%02d", cents/100, cents%100) }
			file := "Bill to Account Number,FedEx Invoice Number,Invoice Date,Bill to Currency,Original Amount Due,Air Waybill Number," +
				"Ship Date,Air Waybill Total Amount" + strings.Repeat(",Air Waybill Charge Label,Air Waybill Charge Amount", 2) + "\n"
			for n := 1; n <= parcels; n++ {
				l := b.buy(label{n: n, cents: tt.storedCents, tracking: fmt.Sprint(770000000000 + n), account: "510000001"})
				file += fmt.Sprintf("510000001,701,2015-03-06,USD,%s,%s,2015-03-02,%s,Freight Charges,%s,Canada HST,%s\n",
					money(parcels*(tt.billedCents+tax)), l.tracking, money(tt.billedCents+tax), money(tt.billedCents), money(tax))
			}
			b.exec(`UPDATE labels SET carrier = 'fedex'; UPDATE label_intents SET carrier = 'fedex'`)
			b.file("fedex.csv", file)
			require.Equal(t, tt.status, b.nightly(b.nightlyConfig(""), 31).status)
			if tt.status == exitClean {
				require.Equal(t, map[string]int64{"freight": 600_00, "tax": 78_00, "payable": -678_00}, b.marchLedger())
			} else {
				require.Equal(t, int64(88_14), b.marchLedger()["held"])
			}
		})
	}
}
