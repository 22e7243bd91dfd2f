package console

import (
	"net/http"
	"strconv"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/order/printing/printingtest"
)

func TestShowsOnlyTheVersionThatMayShip(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	for n, c := range printingtest.Reprints {
		var intents, labels [2]string
		for i := range 2 {
			order := strconv.Itoa(2*n + i + 1)
			intents[i], labels[i] = v.bought(order, "TRACK"+order)
		}
		printingtest.Replace(t, v.owner, uuid.MustParse(labels[0]), uuid.MustParse(labels[1]))
		v.exec(`UPDATE labels SET `+c.Change+` WHERE label_id = $1`, labels[1])

		ships, other := c.Ships-1, 2-c.Ships
		purchased := v.listed("/orders?view=purchased")
		require.Contains(t, purchased, intents[ships], c.Change)
		require.NotContains(t, purchased, intents[other], c.Change)
		v.get("/labels/"+labels[ships]+"/files/0").requireStatus(t, http.StatusOK)
		v.get("/labels/"+labels[other]+"/files/0").requireStatus(t, http.StatusGone)
	}
}

func TestCancelsAPurchasedOrder(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	first, _ := v.bought("1", "TRACK1")
	second, secondLabel := v.bought("2", "TRACK2")
	v.follow(first, second)
	require.NotContains(t, v.get("/orders/"+first).text(), "Cancel order")
	v.post("/orders/"+first+"/cancel", "stop", first, "why", "Fraud").requireStatus(t, http.StatusConflict)

	v.sees("/orders/"+second, "If the carrier refuses, the order stays cancelled", "is stopped too", "choose Cancel order instead")
	v.does("/orders/"+second+"/cancel", "stop", second, "why", "Fraud")
	require.Equal(t, "none requested", v.value(`SELECT string_agg(void_state, ' ' ORDER BY label_version) FROM labels`))
	require.Equal(t, "Fraud", v.value(`SELECT reason FROM audit_log WHERE action = 'intent.cancel'`))
	require.Empty(t, v.listed("/orders?view=purchased"))
	require.Empty(t, v.listed("/orders?view=unconfirmed"))
	require.Equal(t, []string{first}, v.listed("/orders?view=replaced"), "its refund is still to be had")

	v.exec(`UPDATE labels SET void_state = 'refused' WHERE label_id = $1`, secondLabel)
	require.Equal(t, []string{second}, v.listed("/orders?view=void_refused"))
	require.NotContains(t, v.sees("/orders/"+second, "Repeat void", "Do not ship this parcel", "The order is cancelled").text(), "Cancel order")
	v.does("/labels/"+secondLabel+"/void", "seen", v.value(`SELECT revision FROM labels WHERE label_id = $1`, secondLabel), "why", "The carrier is back")
	require.Equal(t, []string{second}, v.listed("/orders?view=voiding"))
}

func TestCancellingAReplacementAsksAboutTheEarlierLabel(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	var kept []string
	for n, situation := range []string{"doubt", "refused", "doubt", "refused"} {
		first, _ := v.bought(strconv.Itoa(n+1), "TRACK"+strconv.Itoa(n))
		second := v.orderIn(situation, strconv.Itoa(n+11))
		v.follow(first, second)
		v.sees("/orders/"+second, "Stop the parcel", "Keep version 1")
		stop := first
		if n < 2 {
			stop, kept = "", append(kept, first)
		}
		v.does("/orders/"+second+"/cancel", "stop", stop, "why", "Fraud")
		require.ElementsMatch(t, kept, v.listed("/orders?view=purchased"))
	}
	require.Len(t, v.listed("/orders?view=voiding"), 2)
}

func TestAnOrdersPageShowsItsStopAndItsReturns(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	lead := f.signIn(caller.Operator)
	id, _ := f.bought("1001", "T1")
	const stopped, isReturn = "has stopped this whole order", "version 1</a><small>Return</small>"
	require.NotContains(t, lead.get("/orders/"+id).body, isReturn)
	f.set(id, `{"return": true}`)
	f.exec(`
		INSERT INTO order_stops (order_name, shop, caller_id, numeric_id, stopped, revision, changed_at)
		SELECT coalesce(order_text, order_id::text), shop, caller_id, 0, true, 2, now() FROM label_intents`)
	require.Contains(t, lead.get("/orders/"+id).body, stopped)
	require.Contains(t, lead.get("/orders/"+id).body, isReturn)
	require.Equal(t, "info: This is a return label, which the customer may use.", lead.verdict(id), "the outbound parcel must not seem free to ship")
	f.exec(`UPDATE order_stops SET stopped = false`)
	require.NotContains(t, lead.get("/orders/"+id).body, stopped)
}
