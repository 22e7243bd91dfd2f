package console

import (
	"cmp"
	"fmt"
	"strings"

	"waybill/carrier/invoice"
	"waybill/order/records"
	"waybill/outbox/tracking"
	"waybill/storage/audit"
)

// unusedLabel is a row of the list of unused labels.
type unusedLabel struct {
	tracking.Unused
	// Deadline is the user's day on which the refund period ends.
	Deadline invoice.Date
	Expired  bool
}

func (c *Console) listUnused(r *request) error {
	paging, err := r.idPage(tracking.MaxVoids)
	if err != nil {
		return err
	}
	filter := tracking.Filter{Carrier: r.field("carrier"), Expired: r.field("expired") != ""}
	labels, more, listErr := c.Outbox.Unused.List(r.Context(), allCallers, filter, paging)
	totals, err := c.Outbox.Unused.Totals(r.Context(), allCallers, filter)
	if err := cmp.Or(listErr, err); err != nil {
		return err
	}
	var page records.Page[unusedLabel]
	for _, l := range labels {
		page.Items = append(page.Items, unusedLabel{l, invoice.DateOf(l.RefundBy, r.now.Location()), l.RefundBy.Before(r.now)})
	}
	if more {
		page.Next = labels[len(labels)-1].ID.String()
	}
	return c.render(r, "unused", "Unused labels", data{"Page": page, "Totals": totals, "Accounts": c.accountOptions(filter.Carrier)})
}

func (c *Console) voidUnused(r *request) (string, error) {
	ids, idsErr := r.selectedIDs()
	why, err := r.reason()
	if err := cmp.Or(idsErr, err); err != nil {
		return "", err
	}
	results, err := c.Orders.VoidUnused(audit.WithReason(r.Context(), why), allCallers, ids)
	if err != nil {
		return "", err
	}
	labels := make(map[string][]string)
	for _, result := range results {
		labels[result.Result] = append(labels[result.Result], result.LabelID.String())
	}
	notice := "Requested the void of " + count(len(labels["requested"]), "label") + "."
	for _, skip := range [][2]string{
		{"scanned", "scanned by the carrier"}, {"held", "on hold"}, {"voided", "already voided"}, {"refused", "void already refused"}, {"not_found", "not found"},
	} {
		if skipped := labels[skip[0]]; len(skipped) > 0 {
			notice += fmt.Sprintf(" Skipped %s: %s (%s).", count(len(skipped), "label"), skip[1], strings.Join(skipped, "; "))
		}
	}
	return c.nameOrders(r, notice), nil
}
