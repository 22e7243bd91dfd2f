package objectstore_test

import (
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/storage/lineage"
	"waybill/storage/objectstore"
)

func TestTestify(t *testing.T) {
	t.Parallel()
	upload := func(d *database) {
		require.NoError(d.t, d.buckets[first].Put(d.t.Context(), objectstore.NewKey(time.Now(), uuid.New()), nil))
	}
	for name, tt := range map[string]struct {
		then     func(original *process, restored *database)
		quiet    time.Duration
		want     lineage.Marker
		confirms bool
	}{
		"Unchanged":             {then: func(*process, *database) {}, quiet: time.Minute, confirms: true},
		"TheOriginalMayBeAlive": {then: func(*process, *database) {}, quiet: 10 * time.Second},
		"Advanced": {then: func(original *process, _ *database) {
			original.pass(time.Minute)
			require.NoError(original.t, original.Maintain(original.t.Context()))
		}, want: lineage.Marker{Ahead: true}},
		"LaterPurchase": {then: func(_ *process, d *database) { upload(d) }, want: lineage.Marker{Unexplained: true}},
		"PurchaseInFlight": {then: func(_ *process, d *database) {
			upload(d)
			d.exec(`INSERT INTO idempotency_keys (caller_id, idem_key, request_hash, locked_until, lease_token)
				VALUES ('shop', 'k', sha256(''), now(), gen_random_uuid())`)
		}, quiet: time.Minute, confirms: true},
		"Unreachable":        {then: func(_ *process, d *database) { d.buckets[first].Down.Store(true) }, quiet: time.Minute},
		"BackupDuringOutage": {then: func(_ *process, d *database) { d.exec(`UPDATE document_stores SET state = 'unreachable'`) }, quiet: time.Minute},
		"Acknowledged":       {then: func(_ *process, d *database) { d.acknowledge() }, quiet: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			original := newDatabase(t).process(first)
			require.NoError(t, original.Maintain(t.Context()))
			restored := original.clone()
			tt.then(original, restored)
			restored.pass(tt.quiet)
			got := restored.process(first).Testify(t.Context())
			require.Equal(t, tt.confirms, !got.ConfirmsAt.IsZero())
			got.ConfirmsAt = time.Time{}
			require.Equal(t, tt.want, got)
		})
	}
}
