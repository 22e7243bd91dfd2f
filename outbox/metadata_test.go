package outbox

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/migrations"
	"waybill/outbox/accept"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/test/testdb"
)

const privateValue = "gift for Zebedee"

var someMetadata = query.NewMetadata(map[string]string{"note": privateValue, "cart": "7"})

// boughtWithMetadata buys a label for an order that has someMetadata.
func (b *testBundle) boughtWithMetadata() (accept.Submission, query.Label) {
	b.t.Helper()
	s := submission()
	s.Metadata = someMetadata
	id := b.accept(s).IntentID
	require.NoError(b.t, b.work(id))
	i, err := b.box.Intent(b.t.Context(), s.CallerID, id)
	require.NoError(b.t, err)
	require.Equal(b.t, someMetadata, i.Metadata)
	l, err := b.box.Label(b.t.Context(), s.CallerID, i.LabelID)
	require.NoError(b.t, err)
	return s, l
}

func TestMetadataIsStoredOnlyInItsOwnTable(t *testing.T) {
	t.Parallel()
	b := setup(t, carrier.Capabilities{Key: &carrier.Key{}})
	s, l := b.boughtWithMetadata()
	require.Contains(t, string(l.EncodeCurrent()), `"metadata":{"cart":"7","note":"gift for Zebedee"}`)
	require.NotContains(t, fmt.Sprintf("%v %+v %s", s, l, l.Metadata), privateValue)
	require.NotContains(t, string(b.accept(s).Body), "metadata", "a saved response outlives erasure")
	for _, table := range []string{"label_intents", "labels", "river_job", "carrier_calls"} {
		require.Zero(t, b.count(`SELECT count(*) FROM `+table+` AS r WHERE r::text LIKE '%Zebedee%'`), table)
	}

	b.accepted()
	refused := withBody(s, "another order for the same parcel")
	refused.Key = "another-key"
	require.Equal(t, accept.ParcelLabelled, b.accept(refused).Kind)
	require.Equal(t, 1, b.count(`SELECT count(*) FROM intent_metadata`))
}

func TestMetadataIsErasedWithItsOrder(t *testing.T) {
	t.Parallel()
	for name, erase := range map[string]func(*testBundle, accept.Submission){
		"OnRequestUnderTheRoleOfTheAPI": func(b *testBundle, s accept.Submission) {
			role := testdb.Role(b.t, b.db)
			require.NoError(b.t, migrations.Grant(b.t.Context(), b.db, migrations.Roles{API: role}))
			api := setupOn(b.t, testdb.Pool(b.t, testdb.As(b.db.Config().ConnString(), role)), b.carrier)
			_, err := api.box.Maintenance.EraseOrder(b.t.Context(), "", s.Parcel.Order(), "ada", "asked")
			require.NoError(b.t, err)
		},
		"ByRetention": func(b *testBundle, _ accept.Submission) {
			_, err := b.box.Maintenance.ExpirePersonalData(b.t.Context(), time.Nanosecond)
			require.NoError(b.t, err)
		},
		"ByAnOutdatedProgram": func(b *testBundle, _ accept.Submission) { b.exec(`UPDATE label_intents SET erased_at = now()`) },
		"ByArchiving":         func(b *testBundle, _ accept.Submission) { b.archiveAll() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, carrier.Capabilities{Key: &carrier.Key{}})
			s, before := b.boughtWithMetadata()
			erase(b, s)

			require.Zero(t, b.count(`SELECT count(*) FROM intent_metadata`))
			after, err := b.box.Label(t.Context(), s.CallerID, before.ID)
			require.NoError(t, err)
			require.Empty(t, after.Metadata)
			require.Equal(t, before.Revision+1, after.Revision, "a cached copy must not stay valid")
			stored, err := b.box.StoredOrder(t.Context(), s.CallerID, before.IntentID)
			require.NoError(t, err)
			require.True(t, stored.Erased)
			require.Empty(t, stored.Metadata)
			require.Equal(t, s.Shipment.WeightG, stored.Shipment.WeightG)
			require.Equal(t, accept.Final, b.accept(s).Kind)
		})
	}
}

func TestDeliveryEstimateIsKeptIfItIsPlausible(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ given, want carrier.Delivery }{
		"Both":        {carrier.Delivery{Days: 3, Date: "2030-03-04"}, carrier.Delivery{Days: 3, Date: "2030-03-04"}},
		"Implausible": {carrier.Delivery{Days: 1 << 20, Date: "2030-02-31"}, carrier.Delivery{}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, carrier.Capabilities{Key: &carrier.Key{}})
			b.use(map[string]purchase.Account{"sim": {Carrier: estimating{b.carrier, tt.given}, Timeout: 10 * time.Second}})
			s, l := b.boughtWithMetadata()
			require.Equal(t, tt.want, l.Delivery)

			b.archiveAll()
			l, err := b.box.Label(t.Context(), s.CallerID, l.ID)
			require.NoError(t, err)
			require.Equal(t, tt.want, l.Delivery)
		})
	}
}

// estimating is a carrier that gives a delivery estimate with each label.
type estimating struct {
	carrier.Carrier

	delivery carrier.Delivery
}

func (e estimating) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	result := e.Carrier.Buy(ctx, p)
	label := *result.Label
	label.Delivery, result.Label = e.delivery, &label
	return result
}
