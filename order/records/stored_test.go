package records

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// After a direct upgrade, a worker of 0.6.0 buys nothing, but it still refreshes the views until it is stopped.
func TestViewsAreRepairedWhileAnEarlierReleaseRuns(t *testing.T) {
	t.Parallel()
	for process, networks := range map[string]any{"api 0.6.0": nil, "worker 0.6.0": "{}", "api 0.7.0": nil, "worker 0.7.0": "{}"} {
		t.Run(process, func(t *testing.T) {
			t.Parallel()
			program, release, _ := strings.Cut(process, " ")
			db := testdb.New(t)
			testdb.Exec(t, db, `
				WITH i AS (
					INSERT INTO label_intents (intent_id, label_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no,
						label_version, carrier, reference, request, state, finished_at)
					VALUES (gen_random_uuid(), gen_random_uuid(), 'shop', 'k', sha256(''), 'r', 1, 1, 1, 'sim', 'R', '{}', 'purchased', now())
					RETURNING *
				) `+testdb.InsertLabels(`i`, testdb.Columns{"void_state": "'refused'"}))
			// Release 0.7.0 knows a refused void, but not a parcel that has left.
			const scan = `
				INSERT INTO label_tracking (label_id, carrier, caller_id, ship_date, ships_at, rank, state, scan_recorded_at)
				SELECT label_id, carrier, caller_id, now(), now(), 1, 'scanned', now() FROM labels`
			repair := RepairViews(db)
			repairs := func() bool {
				testdb.Exec(t, db, `DELETE FROM stale_marks`)
				require.NoError(t, repair(t.Context()))
				return testdb.Value[bool](t, db, `SELECT EXISTS (SELECT FROM stale_marks)`)
			}
			require.True(t, repairs(), "at the start")
			require.False(t, repairs())

			testdb.Exec(t, db, `
				INSERT INTO processes (process_id, program, version, release, host, accounts, defaults, document_store, webhook_networks, seen_at)
				VALUES (gen_random_uuid(), $1, '', $3, '', '{"sim": {}}', '', '', $2::text::inet[], now() + interval '1 hour')`, program, networks, release)
			if release == "0.7.0" {
				require.False(t, repairs(), "while the parcel has not left")
				testdb.Exec(t, db, scan)
			}
			require.True(t, repairs(), "while the process runs")
			testdb.Exec(t, db, `UPDATE processes SET seen_at = now() - interval '1 hour'`)
			require.True(t, repairs(), "once after it has stopped")
			require.False(t, repairs())
		})
	}
}
