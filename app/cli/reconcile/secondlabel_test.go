package reconcile

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/storage/archive/archivetest"
	"waybill/test/testdb"
)

// buyVersions buys and bills successive versions of one parcel, whose labels have the numbers from first.
func (b *bundle) buyVersions(first, versions int, namedOrder bool) {
	b.t.Helper()
	var rows []row
	for i := range versions {
		l := b.buy(label{n: first + i, boughtAt: bought.Add(time.Duration(i) * time.Hour)})
		order := fmt.Sprint(`order_id = `, 1000+first)
		if namedOrder {
			order = fmt.Sprintf(`order_id = NULL, shop = 'north', order_text = 'A-%d'`, first)
		}
		for _, table := range []string{"label_intents", "labels"} {
			b.exec(`UPDATE `+table+` SET `+order+`, label_version = $2 WHERE intent_id = $1`, l.intentID(), i+1)
		}
		rows = append(rows, row{tracking: l.tracking, amount: "8.40"})
	}
	total := 840 * versions
	b.invoiceFile(fmt.Sprint(first, ".csv"), fmt.Sprint("INV-", first), fmt.Sprintf("%d.%02d", total/100, total%100), rows...)
}

func (b *bundle) makeReturns(numbers ...int) {
	b.t.Helper()
	for _, n := range numbers {
		b.exec(`UPDATE label_intents SET request = '{"return": true}' WHERE intent_id = $1`, label{n: n}.intentID())
	}
}

func (b *bundle) boughtTwice() []string {
	return testdb.Column[string](b.t, b.pool, `SELECT tracking_no FROM findings WHERE kind = 'double_purchase' AND state <> 'cleared' ORDER BY 1`)
}

func TestOnlyLabelsOfOneDirectionAreBoughtTwice(t *testing.T) {
	t.Parallel()
	for _, orders := range []string{"Stored", "Named", "Erased", "Archived"} {
		t.Run(orders, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			for first, versions := range map[int]int{10: 2, 20: 2, 30: 3, 40: 3, 50: 2, 60: 2} {
				b.buyVersions(first, versions, orders == "Named")
			}
			// Parcel 10 has a return, and parcel 20 got its return first. Parcel 30 has a second outbound label after its
			// return, parcel 40 has two returns, and parcel 50 has none. Another party pays for the second label of parcel 60.
			b.makeReturns(11, 20, 31, 41, 42)
			b.exec(`UPDATE label_intents SET request = '{"billing": {"party": "recipient"}}' WHERE intent_id = $1`, label{n: 61}.intentID())
			b.exec(`UPDATE labels SET billed_on_use = true WHERE tracking_no = ANY ($1)`, []string{tracking(41), tracking(61)})
			switch orders {
			case "Erased":
				b.exec(`UPDATE label_intents SET request = '{}', erased_at = now()`)
			case "Archived":
				require.Equal(t, 14, archivetest.Run(t, archivetest.New(t, b.pool, t.TempDir())))
			}
			config := b.nightlyConfig("")
			for _, args := range [][]string{nil, {"--full"}} {
				require.Equal(t, exitFindings, b.nightly(config, 31, args...).status)
				require.Equal(t, []string{tracking(32), tracking(42), tracking(51), tracking(61)}, b.boughtTwice(), args)
			}
		})
	}
}

// Releases up to 0.8.0 ignored the direction, so their findings are those that two outbound labels get.
func TestFindingsAboutReturnsClearInTheNextNight(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, first := range []int{10, 20, 30} {
		b.buyVersions(first, 2, false)
	}
	config := b.nightlyConfig("")
	b.nightly(config, 28)
	b.must("findings", "ack", testdb.Value[string](t, b.pool, `SELECT finding_id FROM findings WHERE tracking_no = $1`, tracking(21)), "--why=a return")
	b.nightly(config, 29)
	require.Equal(t, []string{tracking(11), tracking(21), tracking(31)}, b.boughtTwice())

	b.makeReturns(11, 21)
	// Releases up to 0.5.0 erased an order without keeping its direction.
	b.exec(`UPDATE label_intents SET request = '{}', erased_at = now() WHERE intent_id = $1`, label{n: 31}.intentID())
	b.exec(`UPDATE labels SET billed_on_use = true WHERE tracking_no = $1`, tracking(31))
	require.Equal(t, exitClean, b.nightly(config, 30).status)
	require.Empty(t, b.boughtTwice())
}
