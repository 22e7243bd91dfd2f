package webhook

import (
	"errors"
	"sync"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/storage/audit"
)

func TestRedeliveryIsAuditedOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id, _ := w.endpoint(newReceiver(t).url)
	w.buy()
	w.buy()
	log, err := w.endpoints.Log(t.Context(), id, false, 1)
	require.NoError(t, err)
	entries := func(actor, reason string) int {
		return w.count(`
			SELECT count(*) FROM audit_log WHERE action = 'webhook.redeliver' AND subject = $1 AND actor LIKE $2 AND reason LIKE $3`,
			id.String(), actor, reason)
	}
	const giveUp = `UPDATE webhook_deliveries SET state = 'given_up', ended_at = now()`
	w.exec(giveUp)
	var repeats sync.WaitGroup
	var counts [4]int64
	var errs [len(counts)]error
	for i := range counts {
		repeats.Go(func() {
			counts[i], errs[i] = w.endpoints.RedeliverSince(audit.WithReason(audit.WithActor(t.Context(), "ada"), "outage"), id, time.Time{})
		})
	}
	repeats.Wait()
	require.NoError(t, errors.Join(errs[:]...))
	require.Equal(t, [...]int64{2, 2, 2, 2}, counts)
	require.NoError(t, w.endpoints.Redeliver(t.Context(), id, log[0].EventID))
	require.Error(t, w.endpoints.Redeliver(t.Context(), id, uuid.New()))
	require.Equal(t, 1, entries("ada", "outage (2 undelivered events)"))
	require.Equal(t, 1, entries("%", "%"))

	w.exec(`UPDATE webhook_endpoints SET failures = 1`)
	require.NoError(t, w.endpoints.Redeliver(t.Context(), id, log[0].EventID))
	require.Equal(t, 1, entries("postgres:_%", "Event "+log[0].EventID.String()), "ending a suspension is a change")

	w.exec(giveUp)
	w.exec(`ALTER TABLE audit_log ADD CHECK (false) NOT VALID`)
	require.ErrorContains(t, w.endpoints.Redeliver(t.Context(), id, log[0].EventID), "audit log")
	require.Zero(t, w.count(`SELECT count(*) FROM webhook_deliveries WHERE state = 'due'`))
}
