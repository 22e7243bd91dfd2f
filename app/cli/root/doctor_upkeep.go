package root

import (
	"context"
	"fmt"
	"regexp"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/command"
	"waybill/internal/dbwatch"
)

// maxSnapshotAge is the threshold of the alert TransactionLeftOpen.
const maxSnapshotAge = 5000

// reindexLeftover matches the temporary copies that REINDEX CONCURRENTLY makes of an index.
var reindexLeftover = regexp.MustCompile(`_cc(new|old)\d*"?$`)

// checkUpkeep warns of what keeps Postgres and River from maintaining the tables.
func checkUpkeep(ctx context.Context, r *report, pool *pgxpool.Pool) {
	upkeep, err := dbwatch.ReadUpkeep(ctx, pool)
	if err != nil {
		r.warn("snapshots and indexes", err.Error(), "Check that the role may read the system views.")
		return
	}
	r.advise("snapshots", upkeep.SnapshotAge <= maxSnapshotAge,
		fmt.Sprintf("%s has held back vacuum for %d transactions, so the queues are using more and more disk space", upkeep.SnapshotHolder, upkeep.SnapshotAge),
		"If it is a backup, let it finish. For any other holder, see docs/operators/runbook.md#release-a-snapshot.")

	remedy := "As the tables' owner, run these statements one by one:"
	for _, index := range upkeep.InvalidIndexes {
		if reindexLeftover.MatchString(index) {
			remedy += "\n      DROP INDEX CONCURRENTLY " + index + ";"
		} else {
			remedy += "\n      REINDEX INDEX CONCURRENTLY " + index + ";"
		}
	}
	r.advise("indexes", len(upkeep.InvalidIndexes) == 0,
		"an interrupted build has left invalid indexes, which slow down writes and can stop the daily rebuild of the job indexes", remedy)
}

// checkLocks names the transactions that may be blocking purchases. It only warns, because an import or a migration also holds locks.
func checkLocks(ctx context.Context, _ *command.Process, r *report, pool *pgxpool.Pool) {
	holders, err := dbwatch.LockHolders(ctx, pool)
	if len(holders) == 0 {
		r.advise("locks", err == nil, fmt.Sprint(err), "Check that the role may read the system views.")
	}
	for _, h := range holders {
		problem := h.Session + " holds locks in " + h.Tables
		if h.Blocking {
			problem += ", and other sessions are waiting for it"
		}
		r.warn("locks", problem, "If orders are waiting, end that transaction: see docs/operators/runbook.md#release-a-snapshot.")
	}
}
