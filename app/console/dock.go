package console

import (
	"cmp"
	"context"
	"uuid"

	"waybill/order/records"
)

// dockViews are the lists that End of day shows, because a supervisor must act on them.
var dockViews = []records.View{records.Left, records.ToPull, records.Unconfirmed}

// dockList is the oldest parcels of a view. More is true if the view has others.
type dockList struct {
	Parcels []records.Parcel
	More    bool
}

func (c *Console) dockLists(r *request) (map[string]dockList, error) {
	lists := make(map[string]dockList)
	for _, view := range dockViews {
		ids, findErr := c.Records.Find(r.Context(), records.Filter{View: view, OldestFirst: true}, "", maxListedLabels+1)
		parcels, err := c.Records.Load(r.Context(), ids[:min(len(ids), maxListedLabels)], false)
		if err := cmp.Or(findErr, err); err != nil {
			return nil, err
		}
		lists[string(view)] = dockList{parcels, len(ids) > maxListedLabels}
	}
	return lists, nil
}

func (c *Console) confirmLabels(r *request) (string, error) {
	return r.decideSelected("confirmed", c.Waves.Confirm)
}

func (c *Console) markPulled(r *request) (string, error) {
	return r.decideSelected("marked as pulled", c.Waves.MarkPulled)
}

func (c *Console) acknowledgeDepartures(r *request) (string, error) {
	return r.decideSelected("acknowledged", c.Waves.Acknowledge)
}

// decideSelected applies a decision to the ticked orders, and says for how many it was still open.
func (r *request) decideSelected(done string, decide func(context.Context, []uuid.UUID) (int, error)) (string, error) {
	ids, err := r.selectedIDs()
	if err != nil || len(ids) == 0 || len(ids) > maxListedLabels {
		return "", cmp.Or(err, invalid("Select 1 to %d labels.", maxListedLabels))
	}
	n, err := decide(r.Context(), ids)
	if err != nil || n == 0 {
		return "", cmp.Or[error](err, errStale)
	}
	message := count(n, "label") + " " + done + "."
	if n < len(ids) {
		message += " Skipped " + count(len(ids)-n, "label") + " that changed after you loaded the page."
	}
	return message, nil
}
