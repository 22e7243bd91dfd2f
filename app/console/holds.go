package console

import (
	"cmp"
	"errors"
	"strconv"
	"uuid"

	"waybill/outbox/revise"
	"waybill/storage/audit"
)

// setHold changes a label only if it still has the revision that the form's field names.
func (c *Console) setHold(r *request, id uuid.UUID, on bool, field string) error {
	why, err := r.reason()
	if err != nil {
		return err
	}
	seen, _ := strconv.ParseInt(r.field(field), 10, 64) // No label has the revision 0.
	_, err = c.Orders.Revise(audit.WithReason(r.Context(), why), allCallers, id, revise.Change{Held: &on}, revise.Condition{seen})
	return err
}

func (c *Console) holdLabel(r *request) (string, error) {
	err := c.setHold(r, r.pathID("id"), true, "seen")
	return "The label is on hold. Keep its parcel back until you release it.", err
}

// releaseLabels releases each ticked label on its own, and names those that have changed since the page was loaded.
func (c *Console) releaseLabels(r *request) (string, error) {
	ids, err := r.selectedIDs()
	if err != nil || len(ids) == 0 || len(ids) > maxListedLabels {
		return "", cmp.Or(err, invalid("Select 1 to %d labels.", maxListedLabels))
	}
	var released int
	var skipped string
	for _, id := range ids {
		switch err := c.setHold(r, id, false, "seen."+id.String()); {
		case errors.Is(err, revise.ErrRevised):
			skipped += " Skipped " + id.String() + ", because it changed after you loaded the page."
		case err != nil:
			return "", err
		default:
			released++
		}
	}
	if released == 0 {
		return "", errStale
	}
	return "Released " + count(released, "label") + "." + c.nameOrders(r, skipped), nil
}
