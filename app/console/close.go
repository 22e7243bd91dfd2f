package console

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"uuid"

	"waybill/carrier/connector"
	"waybill/internal/columns"
	"waybill/order/records"
	"waybill/outbox/manifest"
	"waybill/outbox/problem"
)

// closesWholeDay reports whether an account's manifest cannot leave a label off.
func (c *Console) closesWholeDay(account string) bool {
	adapter, _ := c.Carriers.Carrier(account)
	m, ok := connector.Manifester(adapter)
	return ok && m.ManifestRules().WholeAccount
}

// blockers are the stopped labels that the close of a whole day would take.
type blockers []problem.StoppedLabel

// stoppedLabels returns nil unless they are the reason why a manifest was refused.
func stoppedLabels(err error) blockers {
	if refusal, ok := errors.AsType[*problem.Error](err); ok {
		return refusal.Document.StoppedLabels
	}
	return nil
}

func (b blockers) ids() []uuid.UUID {
	return columns.Values(b, func(l *problem.StoppedLabel) uuid.UUID { return l.LabelID })
}

// digest lets a supervisor include exactly the labels that the page has shown.
func (b blockers) digest() string { return derive("stopped labels", fmt.Sprint(b.ids())) }

// blocker is a row of the list. Revision and Hold are set only if a release would clear the label.
type blocker struct {
	problem.StoppedLabel
	Order    records.Parcel
	Revision int64
	Hold     records.Change
}

// renderStopped lists the labels that prevent an account's manifest, with what can be done about each.
func (c *Console) renderStopped(r *request, account string, all blockers) error {
	listed := all[:min(len(all), maxListedLabels)]
	parcels, err := c.Records.OfLabels(r.Context(), listed.ids())
	if err != nil {
		return err
	}
	var rows []blocker
	var holds bool
	for _, l := range listed {
		row := blocker{StoppedLabel: l, Order: parcels[l.LabelID]}
		if l.Action == manifest.ActionRelease {
			holds = true
			if err := c.loadHold(r, &row); err != nil {
				return err
			}
		}
		rows = append(rows, row)
	}
	r.status = http.StatusConflict
	return c.render(r, "stopped", "Stopped labels would go on this manifest", data{
		"Account": account, "Labels": rows, "Total": len(all), "Holds": holds, "Digest": all.digest(),
	})
}

func (c *Console) loadHold(r *request, row *blocker) error {
	label, labelErr := c.Outbox.AnyLabel(r.Context(), row.LabelID)
	changes, err := c.Records.Changes(r.Context(), row.Order.ID)
	row.Revision = label.Revision
	for _, change := range changes {
		if change.Kind == "hold" {
			row.Hold = change
		}
	}
	return cmp.Or(labelErr, err)
}
