package outbox

import (
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/void"
)

func TestOrderIdentity(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	order := func(shop, id string, quoted bool) accept.Submission {
		s := submission()
		s.Parcel = s.Parcel.WithOrder(shop, id, quoted)
		return s
	}
	for want, s := range map[string]accept.Submission{
		`"order_id":"1001","parcel_no"`:  order("", "1001", true),
		`"order_id":"01001","parcel_no"`: order("", "01001", true),
		`"order_id":1001,"shop":"a"`:     order("a", "1001", false),
		`"order_id":"001","shop":"a1"`:   order("a1", "001", true),
		`"order_id":"#\"é","shop":"a"`:   order("a", `#"é`, true),
	} {
		require.NoError(t, b.work(b.accept(s).IntentID))
		b.exec(`DELETE FROM idempotency_keys`)
		require.Contains(t, string(b.accept(s).Body), want)
		require.Equal(t, accept.ParcelLabelled, b.accept(order(s.Parcel.Shop, s.Parcel.Order(), !s.Parcel.Quoted)).Kind)

		s.Key, s.Parcel.LabelVersion, s.VoidPrevious = s.Key+"2", 2, true
		require.NoError(t, b.box.Orders.MayOrder(t.Context(), accept.Submission{CallerID: s.CallerID, Parcel: s.Parcel}))
		require.NoError(t, b.work(b.accept(s).IntentID))
		labels, _, err := b.box.Labels(t.Context(), s.CallerID, query.LabelFilter{Shop: s.Parcel.Shop, Order: s.Parcel.Order()}, query.Page{Limit: 9})
		require.NoError(t, err)
		require.Len(t, labels, 2)
		require.Equal(t, []string{void.Requested, void.None}, []string{labels[0].VoidState, labels[1].VoidState})
	}
}

func TestIntentsAreListedByState(t *testing.T) {
	t.Parallel()
	b := setup(t, blind, func(c *Config) { c.Policy.MaxCalls = 1 })
	want := map[machine.State][]uuid.UUID{}
	for range 2 {
		for state, r := range map[machine.State]reply{
			machine.Purchased: {charge: true}, machine.Rejected: {answer: rejected}, machine.Failed: {answer: notBought}, machine.InDoubt: {answer: unknown}, machine.Pending: {},
		} {
			_, id := b.accepted()
			if state != machine.Pending {
				b.carrier.will(r)
				require.NoError(t, b.work(id))
			}
			want[state], want[""] = append(want[state], id), append(want[""], id)
		}
	}
	_, old := b.accepted() // Ended as the upgrade leaves an order of schema 17.
	b.exec(`UPDATE label_intents SET state = 'failed', end_reason = '', finished_at = now() WHERE intent_id = $1`, old)
	want[machine.Failed], want[""] = append(want[machine.Failed], old), append(want[""], old)
	for state, ids := range want {
		page := query.Page{Limit: 1}
		for n, id := range ids {
			found, more, err := b.box.Intents(t.Context(), "fulfilment", query.IntentFilter{State: state, Carrier: "sim"}, page)
			require.NoError(t, err)
			require.Equal(t, id, found[0].ID, state)
			require.Equal(t, n+1 < len(ids), more)
			page.After = id
		}
	}
	require.Equal(t, "busy", b.intent(want[machine.Failed][0]).LastCode)
}
