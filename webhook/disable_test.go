package webhook

import (
	"errors"
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/migrations"
	"waybill/test/testdb"
)

const disableEntries = `SELECT concat_ws('|', actor, subject, reason) FROM audit_log WHERE action = 'webhook.disable' ORDER BY entry_id`

func TestDisableGoneIsAuditedOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id, _ := w.endpoint("https://orders.example.com/s3cret?token=s3cret")
	role := testdb.Role(t, w.db)
	require.NoError(t, migrations.Grant(t.Context(), w.db, migrations.Roles{Worker: role}))
	worker := &Sender{db: testdb.Pool(t, testdb.As(w.db.Config().ConnString(), role)), cfg: w.sender.cfg}

	errs := make([]error, 4)
	var workers sync.WaitGroup
	for i := range errs {
		workers.Go(func() { errs[i] = worker.disableGone(t.Context(), id) })
	}
	workers.Wait()
	require.NoError(t, errors.Join(errs...))
	require.Equal(t, []string{"waybill|" + id.String() + "|The endpoint responded with 410 Gone (Caller fulfilment, host orders.example.com)"},
		testdb.Column[string](t, w.db, disableEntries))
	require.Equal(t, 1, w.count(`SELECT count(*) FROM webhook_endpoints WHERE gone AND disabled_at IS NOT NULL`))
}

func TestDisableGoneKeepsAManualDisabling(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id, _ := w.endpoint("https://orders.example.com/")
	require.NoError(t, w.endpoints.Disable(t.Context(), id))
	require.NoError(t, w.sender.disableGone(t.Context(), id))
	require.Len(t, testdb.Column[string](t, w.db, disableEntries), 1)
	require.Zero(t, w.count(`SELECT count(*) FROM webhook_endpoints WHERE gone`))
}

func TestA410IsAudited(t *testing.T) {
	t.Parallel()
	w, r := newWorld(t), newReceiver(t)
	r.will(status(http.StatusGone))
	id, _ := w.endpoint(r.url)
	w.buy()
	w.ring(id)
	require.Len(t, testdb.Column[string](t, w.db, disableEntries), 1)
}
