package reconcile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/storage/archive/archivetest"
	"waybill/test/testdb"
)

// A carrier reuses the id C1, and then bills the earlier label again. A line names the label by its number, its id or both.
func TestLateLineFindsTheEarlierHolderOfAnID(t *testing.T) {
	t.Parallel()
	number, id, both := tracking(1)+",", ",C1", tracking(1)+",C1"
	for _, steps := range []string{"reuse", "archive reuse", "reuse archive", "reuse archive index-as-0.5.0"} {
		for _, names := range [][2]string{{both, id}, {id, id}, {id, number}, {number, id}} {
			t.Run(fmt.Sprint(steps, names), func(t *testing.T) {
				t.Parallel()
				b := setup(t)
				config := b.nightlyConfig("")
				bill := func(invoiceNo, date, shipped, named string) {
					b.file(invoiceNo+".csv", "invoice_no,invoice_date,ship_date,carrier,account,currency,line_no,kind,tracking_no,carrier_label_id,amount,invoice_total\n"+
						fmt.Sprintf("%s,%s,%s,sim,SIM-1,USD,1,freight,%s,8.40,8.40\n", invoiceNo, date, shipped, named))
				}
				b.buy(label{n: 1, boughtAt: bought.AddDate(0, 0, -150)})
				bill("I1", "2014-10-06", "2014-10-04", names[0])
				require.Equal(t, exitClean, b.nightly(config, 2).status)
				for step := range strings.FieldsSeq(steps) {
					switch step {
					case "archive":
						require.Equal(t, 2, archivetest.Run(t, archivetest.New(t, b.pool, t.TempDir())))
					case "reuse":
						b.exec(`UPDATE labels SET carrier_label_id = carrier_label_id || '~' || label_id`)
					default:
						b.exec(`DELETE FROM archived_charges WHERE $1 AND key_hash = charge_hash($2)`, names[0] == id, tracking(1))
					}
				}
				b.buy(label{n: 2, boughtAt: bought.AddDate(0, 0, 4)})
				b.exec(`UPDATE labels SET carrier_label_id = 'C1' WHERE carrier_label_id = 'C2'`)
				bill("I2", "2015-03-08", "2015-03-07", id)
				require.Equal(t, exitClean, b.nightly(config, 9).status)

				bill("I3", "2015-03-10", "2014-10-04", names[1])
				for _, args := range [][]string{nil, {"--full"}} {
					b.nightly(config, 31, args...)
					require.Equal(t, []string{"I3 840 " + tracking(1)}, testdb.Column[string](t, b.pool,
						`SELECT concat_ws(' ', invoice_no, hold_cents, tracking_no) FROM findings`), "%v", args)
				}
			})
		}
	}
}
