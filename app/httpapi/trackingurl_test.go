package httpapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/order"
	"waybill/storage/archive/archivetest"
	"waybill/test/accounts"
)

func TestTrackingURLOfEachKind(t *testing.T) {
	t.Parallel()
	carriers := accounts.Start(t).Catalog
	for label, host := range map[[3]string]string{
		{"ups", "03", "N1"}:                              "www.ups.com",
		{"usps", "PRIORITY_MAIL", "N1"}:                  "tools.usps.com",
		{"fedex", "PRIORITY_OVERNIGHT", "N1"}:            "www.fedex.com",
		{"easypost", "Priority", "N1"}:                   "tools.usps.com",
		{"shipengine", "fedex_ground", "N1"}:             "www.fedex.com",
		{"easyship", "fedex_2day", "N1"}:                 "www.fedex.com",
		{"easyship", "ground", "9400100208303109500713"}: "tools.usps.com",
		{"removed", "03", "1Z999AA10123456784"}:          "www.ups.com",
	} {
		require.Contains(t, order.TrackingURL(carriers, label[0], label[1], label[2]), "https://"+host+"/", label)
	}
	for _, account := range []string{"sim", "easyship", "removed"} {
		require.Empty(t, order.TrackingURL(carriers, account, "ground", "N1"))
	}
}

func TestTrackingURLIsReadButNeverReplayed(t *testing.T) {
	t.Parallel()
	const page, first, second = "https://www.ups.com/track?loc=en_US&tracknum=", "1Z999AA10123456784", "1Z5R89390357567127"
	b := setup(t)
	o := shipment(1, 1, `"pieces": `+threePieces)
	id := b.accepted(t, o)
	b.doubt(t, id)
	b.settle(t, id, "ticket-7", `{"verdict": "bought", "actor": "ops", "why": "portal", "account": "A-1", "carrier_label_id": "L1",
		"tracking_no": "`+first+`", "service": "ground", "cost_cents": 3000, "currency": "USD", "other_tracking_nos": ["T2", "`+second+`"]}`)
	saved := b.post(t, o)
	require.Equal(t, http.StatusCreated, saved.status)
	require.NotContains(t, saved.body, "tracking_url")

	check := func() {
		t.Helper()
		read := b.get(t, labelsPath+"/"+gjson.Get(saved.body, "label_id").Str).body
		require.Equal(t, page+first, gjson.Get(read, "tracking_url").Str)
		require.Equal(t, page+first, gjson.Get(read, "pieces.0.tracking_url").Str)
		require.False(t, gjson.Get(read, "pieces.1.tracking_url").Exists())
		require.Equal(t, page+second, gjson.Get(read, "pieces.2.tracking_url").Str)
		require.Contains(t, b.get(t, labelsPath+"?order_id=1").body, read)
		require.Equal(t, saved.body, b.post(t, o).body)
	}
	check()
	b.sql(t, `DELETE FROM idempotency_keys`) // The response is now rebuilt from the label.
	check()
	b.sql(t, archivetest.Backdate)
	require.Equal(t, 1, archivetest.Run(t, archivetest.New(t, b.pool, t.TempDir())))
	check()
}
