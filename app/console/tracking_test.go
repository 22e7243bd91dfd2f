package console

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

func TestTrackingHistory(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	v := f.signIn(caller.Operator)
	track := func(order, status string, stalled bool) string {
		intent, label := v.bought(order, "TRACK"+order)
		v.unused(label, 20)
		v.exec(`
			UPDATE label_tracking SET state = 'scanned', unused = false, scan_recorded_at = now(), status = $2, stalled = $3,
				(ordered_at, intent_id) = (SELECT created_at, intent_id FROM label_intents WHERE label_id = $1),
				histories = '[{"events": [
					{"kind": "in_transit", "at": "2027-03-01T18:00:00Z", "code": "03", "description": "<b>Accepted</b>", "location": "RENO, NV"},
					{"kind": "other", "at": "2027-03-02T07:30:00Z", "local": true, "code": "ZZ"}]}]'
			WHERE label_id = $1`, label, status, stalled)
		return intent
	}
	stalled, failed, returned := track("1", "in_transit", true), track("2", "exception", false), track("3", "returned", false)
	track("4", "delivered", false)

	require.Equal(t, []string{stalled}, v.listed("/orders?view=stalled"))
	require.Equal(t, []string{returned, failed}, v.listed("/orders?view=exceptions"))
	v.sees("/orders", "Not moving", "Returned to sender", "Delivered")
	page := v.sees("/orders/"+stalled, "Tracking In transit Not moving", "Other event Mar 2, 2027, 07:30 local time · ZZ", "RENO, NV")
	require.NotContains(t, page.body, "<b>Accepted")
	v.sees("/orders/"+stalled, "The carrier has scanned this parcel. If the label is voided")
	v.exec(`UPDATE labels SET void_state = 'voided', voided_at = now() WHERE intent_id = $1`, failed)
	v.sees("/orders/"+failed, "This parcel had already left. The label is voided. The carrier may bill, return or dispose of the parcel.")
	require.NotRegexp(t, "RENO|Accepted&lt;", f.signIn(caller.FinanceRead).sees("/orders/"+stalled, "Tracking In transit").body)
}

func TestUnusedLabelsThatMayTravelCannotBeSelected(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	_, label := v.bought("1", "ONFORM")
	v.unused(label, 20)
	v.exec(`UPDATE label_tracking SET histories = '[{"events": [{"kind": "acceptance_pending"}]}]'`)
	require.NotContains(t, v.sees("/unused", "Needs review The carrier scanned a manifest with this label").body, `name="item"`)
}
