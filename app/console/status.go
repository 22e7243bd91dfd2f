package console

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"waybill/order/records"
	"waybill/outbox/tracking"
)

// orderViews are the entries of the order list's status filter.
var orderViews = []string{
	"=All", "no_label=No label", "replacement_failed=Replacement failed", "replaced=Replaced, not voided",
	"waiting=Waiting", "in_doubt=In doubt", "on_hold=On hold", "unused=Unused", "shipped=Shipped", "delivered=Delivered",
	"exceptions=Delivery exception or returned", "stalled=Not moving", "voiding=Void pending", "voided=Voided",
	"void_refused=Void refused", "unvoided=Void in doubt, or discarded label", "to_pull=Box to pull", "left=Stopped, but has left",
	"unconfirmed=Needs confirmation", "purchased=Any valid label", "unsuccessful=Ended without a label",
}

func statusName(status string) string {
	if status == "exception" {
		return "Delivery exception"
	}
	return delivery(status)
}

// endReasons says why an order ended without a label.
var endReasons = map[string]string{
	"refused":         "The carrier refused the order.",
	"over_price":      "The price was above the order's limit.",
	"paid_but_failed": "The carrier charged for a label, but could not produce it.",
	"unavailable":     "The carrier sold no label after repeated attempts.",
	"given_up":        "The order was settled as not bought.",
}

// endReason adds the carrier's own words. It is empty unless the order ended without a label.
func endReason(p records.Parcel) string {
	reason := endReasons[p.End]
	if said := cmp.Or(plainMessage(p.CarrierCode, p.CarrierMessage), p.CarrierCode); reason != "" && said != "" && said != p.End {
		return reason + " " + said
	}
	return cmp.Or(reason, withdrawals[p.End])
}

// statusNote is the detail that a list shows under a status.
func statusNote(p records.Parcel) string {
	switch {
	case p.End != "":
		return endReason(p)
	case p.Left:
		return "Stopped, but has left"
	case p.Purchase == "void_refused", p.Purchase == "void_in_doubt":
		return words(p.Purchase)
	case p.Delivery != "" && p.Delivery != p.Status:
		return delivery(p.Delivery)
	case p.Status == "replaced":
		return "Not voided"
	case p.Scanned:
	case p.PrintedHere() && len(p.Unprinted) > 0:
		return count(len(p.Unprinted), "piece") + " not printed"
	case p.PrintedHere():
		return "Printed"
	case p.FetchedAt != nil:
		return "Fetched"
	}
	return ""
}

// parcelProblem is a line of the overview.
type parcelProblem struct{ Tone, Title, Advice, Link string }

// parcelProblems counts the parcels that need attention. Each line links to the list that it counts.
func (c *Console) parcelProblems(r *request) (problems []parcelProblem, _ error) {
	firstDay := r.today() - records.RecentDays
	for _, kind := range []struct {
		view                records.View
		tone, title, advice string
		recent              bool
	}{
		{records.Left, "bad", "stopped, but scanned by the carrier", "Each has left the warehouse. Ask the carrier to intercept it if it must not arrive.", false},
		{records.NoLabel, "bad", "without a label", "Correct or cancel each order.", false},
		{records.ReplacementFailed, "warn", "whose label could not be replaced", "Confirm the earlier label if it is still correct. Otherwise correct or cancel the order.", false},
		{records.ToPull, "bad", "to pull", "These labels were voided, cancelled or replaced after they were printed or fetched.", false},
		{records.Unconfirmed, "warn", "waiting for confirmation", "Waves leave these labels out until a supervisor confirms them.", false},
		{records.OnHold, "info", "on hold", "Keep these parcels back. Waves leave their labels out.", false},
		{records.Exceptions, "warn", "with a delivery exception", "This includes parcels that are returned to the sender.", true},
		{records.Stalled, "warn", "not moving", "The carrier has reported no scan for days.", true},
	} {
		since, link := time.Time{}, root+"/orders?view="+string(kind.view)
		if kind.recent {
			since, link = firstDay.Start(r.now.Location()), link+"&from="+firstDay.String()
		}
		if slices.Contains(dockViews, kind.view) {
			link = root + "/manifests#" + string(kind.view)
		}
		tally, err := c.Records.Tally(r.Context(), kind.view, since)
		if err != nil {
			return nil, err
		}
		title := fmt.Sprintf("%s %s.", count(tally.Total, "parcel"), kind.title)
		if tally.Capped {
			title = "At least " + title
		}
		if tally.Total > 0 {
			problems = append(problems, parcelProblem{kind.tone, title, kind.advice, link})
		}
	}
	unused, err := c.Outbox.Unused.Totals(r.Context(), allCallers, tracking.Filter{})
	for _, total := range unused {
		advice := "Voiding can recover up to " + money(total.Cents, total.Currency) + "."
		problems = append(problems, parcelProblem{"warn", count(total.Labels, "unused label") + ".", advice, root + "/unused"})
	}
	return problems, err
}
