package outbox

import (
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"waybill/outbox/internal/query"
)

func TestOrderIdentity(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	order := func(shop, id string, quoted bool) Submission {
		s := submission()
		s.Parcel = s.Parcel.WithOrder(shop, id, quoted)
		return s
	}
	for want, s := range map[string]Submission{
		`"order_id":"1001","parcel_no"`:  order("", "1001", true),
		`"order_id":"01001","parcel_no"`: order("", "01001", true),
		`"order_id":1001,"shop":"a"`:     order("a", "1001", false),
		`"order_id":"001","shop":"a1"`:   order("a1", "001", true),
		`"order_id":"#\"é","shop":"a"`:   order("a", `#"é`, true),
	} {
		require.NoError(t, b.work(b.accept(s).IntentID))
		b.exec(`DELETE FROM idempotency_keys`)
		require.Contains(t, string(b.accept(s).Body), want)
		require.Equal(t, ParcelLabelled, b.accept(order(s.Parcel.Shop, s.Parcel.Order(), !s.Parcel.Quoted)).Kind)

		s.Key, s.Parcel.LabelVersion, s.VoidPrevious = s.Key+"2", 2, true
		require.NoError(t, b.box.MayOrder(t.Context(), s.CallerID, s.Parcel))
		require.NoError(t, b.work(b.accept(s).IntentID))
		labels, _, err := b.box.Labels(t.Context(), s.CallerID, LabelFilter{Shop: s.Parcel.Shop, Order: s.Parcel.Order()}, Page{Limit: 9})
		require.NoError(t, err)
		require.Len(t, labels, 2)
		require.Equal(t, []string{VoidRequested, VoidNone}, []string{labels[0].VoidState, labels[1].VoidState})
	}
	require.Equal(t, "WBX4D63QK1RCTC4CEI9K20U00O6P", query.Reference(order("a", "#1001", true).Parcel), "references never change")
}

func TestIntentsAreListedByState(t *testing.T) {
	t.Parallel()
	b := setup(t, blind, func(c *Config) { c.Policy.MaxCalls = 1 })
	want := map[State][]uuid.UUID{}
	for range 2 {
		for state, r := range map[State]reply{
			Purchased: {charge: true}, Rejected: {answer: rejected}, Failed: {answer: notBought}, InDoubt: {answer: unknown}, Pending: {},
		} {
			_, id := b.accepted()
			if state != Pending {
				b.carrier.will(r)
				require.NoError(t, b.work(id))
			}
			want[state], want[""] = append(want[state], id), append(want[""], id)
		}
	}
	_, old := b.accepted() // Ended as a schema 17 worker does it.
	b.exec(`UPDATE label_intents SET state = 'failed', finished_at = now() WHERE intent_id = $1`, old)
	want[Failed], want[""] = append(want[Failed], old), append(want[""], old)
	for state, ids := range want {
		page := Page{Limit: 1}
		for n, id := range ids {
			found, more, err := b.box.Intents(t.Context(), "fulfilment", IntentFilter{State: state, Carrier: "sim"}, page)
			require.NoError(t, err)
			require.Equal(t, id, found[0].ID, state)
			require.Equal(t, n+1 < len(ids), more)
			page.After = id
		}
	}
	require.Equal(t, "busy", b.intent(want[Failed][0]).LastCode)
}
