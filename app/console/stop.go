package console

import (
	"cmp"
	"net/http"
	"strconv"
	"uuid"

	"waybill/outbox/machine"
	"waybill/outbox/revise"
	"waybill/storage/audit"
)

func (c *Console) cancelOrder(r *request) (string, error) {
	why, err := r.reason()
	if err != nil {
		return "", err
	}
	// The field names the purchased order to stop. That is either this order, or the earlier version whose label would ship instead.
	stop, _ := uuid.Parse(r.field("stop"))
	if stop == r.pathID("id") {
		return c.stopParcel(r, stop, why)
	}
	// Cancelling an order that has been corrected since the page was loaded would not stop its parcel.
	if parcels, err := c.Lookups.Load(r.Context(), []uuid.UUID{r.pathID("id")}, false); err != nil || len(parcels) == 1 && parcels[0].Status == "replaced" {
		return "", cmp.Or(err, fail(http.StatusConflict, "A later version has replaced this order, so nothing was cancelled. To stop the parcel, open its latest version."))
	}
	intent, err := c.Orders.Cancel(audit.WithReason(r.Context(), why), allCallers, r.pathID("id"), r.user.Actor)
	switch {
	case err != nil:
		return "", err
	case stop != uuid.Nil():
		return c.stopParcel(r, stop, why)
	case intent.State == machine.Purchased:
		return "The label had just been bought. Its void was requested.", nil
	case intent.FinishedAt == nil:
		return "Cancellation requested. It completes when the open carrier request is resolved.", nil
	}
	return "Order cancelled.", nil
}

func (c *Console) stopParcel(r *request, id uuid.UUID, why string) (string, error) {
	intent, err := c.Orders.StopParcel(audit.WithReason(r.Context(), why), id, r.user.Actor)
	if intent.LastReason == "scanned" {
		return "Order cancelled, but the carrier already has the parcel. Its label stays valid.", err
	}
	return "Order cancelled. Keep its parcel back. The timeline will show the carrier's response to the void.", err
}

func (c *Console) voidLabel(r *request) (string, error) {
	why, err := r.reason()
	if err != nil {
		return "", err
	}
	seen, _ := strconv.ParseInt(r.field("seen"), 10, 64) // No label has the revision 0.
	_, err = c.Orders.Revise(audit.WithReason(r.Context(), why), allCallers, r.pathID("id"), revise.Change{Void: true}, revise.Condition{seen})
	return "Void requested. The timeline will show the carrier's response.", err
}
