package settlement

import (
	"context"
	"slices"
	"strings"
	"uuid"

	"waybill/order/records"
	"waybill/outbox/settle"
)

// addAbsent adds an entry for each of the account's orders that needs review and is not in the file.
func (m *matcher) addAbsent(ctx context.Context, verdict settle.Verdict) error {
	ids, err := m.Records.NeedingReview(ctx, m.account.ID)
	if err != nil {
		return err
	}
	ids = slices.DeleteFunc(ids, func(id uuid.UUID) bool { return m.listed[id] })
	if verdict == "" {
		parcels, err := m.Records.Load(ctx, ids, false)
		for _, p := range parcels {
			m.plan.Entries = append(m.plan.Entries, Entry{IntentID: p.ID, Order: p.Order, ParcelNo: p.ParcelNo, Reference: p.Reference, Outcome: Absent})
		}
		return err
	}
	if len(ids) > 0 && m.latest.IsZero() {
		return invalid("the file lists no order of the account %s, so it cannot show that an order was not bought: "+
			"check that it is this account's history and includes the references", m.account.Name)
	}
	for _, id := range ids {
		if err := m.add(ctx, id, func(o order, e Entry) Entry { return m.absent(o, e, verdict) }); err != nil {
			return err
		}
	}
	return nil
}

// absent settles an order as not bought, and warns of each reason why the file may lack a label that was sold.
func (m *matcher) absent(o order, e Entry, verdict settle.Verdict) Entry {
	lastSent := o.CreatedAt
	if o.CalledAt != nil {
		lastSent = *o.CalledAt
	}
	firstSent := lastSent
	for _, entry := range o.timeline {
		if entry.Outcome == string(settle.TryAgain) && strings.HasPrefix(entry.Words, source(m.plan.File, nil)) {
			return e.leave(Skipped, "The order was already tried again because of this file, which cannot show the new attempt. Export the history again.")
		}
		if entry.Kind == "buy" && o.Calls > 1 {
			lastSent = entry.At
		}
	}
	if e = notBought(o, e, verdict); e.Settlement == nil {
		return e
	}
	if lastSent.After(m.latest) {
		e.Warnings = append(e.Warnings, "The file lists no order that was sent after this one, so it may have been exported too early.")
	}
	if firstSent.Before(m.earliest) {
		e.Warnings = append(e.Warnings, "The file lists no order that was sent before this one, so it may begin too late.")
	}
	if o.Restored && slices.ContainsFunc(o.Choices, func(c records.Choice) bool { return c.Carrier != o.Carrier }) {
		e.Warnings = append(e.Warnings, "Before the restore, another of the order's accounts may have sold the label. Check their histories too.")
	}
	return e
}
