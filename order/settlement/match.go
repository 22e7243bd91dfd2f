package settlement

import (
	"context"
	"maps"
	"slices"
	"time"
	"uuid"

	"waybill/carrier/catalog"
	"waybill/order/records"
	"waybill/order/settlement/history"
	"waybill/outbox/settle"
)

// History asks for orders to be settled from the shipping history of an account.
type History struct {
	Account string
	Content []byte

	// Absent is the verdict for the account's orders that need review and are not in the file. If it is empty,
	// they stay in doubt.
	Absent settle.Verdict
}

// matcher compares the rows of a file with the orders that have their references.
type matcher struct {
	Settler
	account catalog.Identity
	plan    *Plan

	// rows has the rows of each reference, and listed the orders that have one.
	rows   map[string][]history.Row
	listed map[uuid.UUID]bool

	// earliest and latest are when the first and the last of the account's orders in the file were sent.
	earliest, latest time.Time

	settlements int
}

// PlanHistory plans to record the labels that a shipping history shows for orders in doubt.
func (s Settler) PlanHistory(ctx context.Context, h History) (*Plan, error) {
	account, err := s.Account(h.Account)
	if err != nil {
		return nil, err
	}
	if h.Absent != "" && h.Absent != settle.TryAgain && h.Absent != settle.GiveUp {
		return nil, invalid("an order that is not in the file can only be tried again or given up")
	}
	file, err := history.Read(h.Content, s.Carriers.Limits(account.ID).Currency)
	if err != nil {
		return nil, InputError(err.Error())
	}
	m := matcher{Settler: s, account: account, plan: &Plan{File: file}, rows: map[string][]history.Row{}, listed: map[uuid.UUID]bool{}}
	for _, row := range file.Rows {
		for _, reference := range row.References {
			m.rows[reference] = append(m.rows[reference], row)
		}
	}
	if err := m.addListed(ctx); err != nil {
		return nil, err
	}
	if err := m.addAbsent(ctx, h.Absent); err != nil {
		return nil, err
	}
	return m.plan, s.check(ctx, m.plan)
}

// addListed adds an entry for each order in the file, and for each row that has no order.
func (m *matcher) addListed(ctx context.Context) error {
	found, err := m.Records.ByReference(ctx, slices.Collect(maps.Keys(m.rows)))
	if err != nil {
		return err
	}
	known := map[string]bool{}
	for _, r := range found {
		known[r.Reference], m.listed[r.ID] = true, true
		m.cover(r)
		rows := m.rows[r.Reference]
		if !r.InDoubt {
			m.plan.Entries = append(m.plan.Entries, withRows(notInDoubt(r, rows), rows))
		} else if err := m.add(ctx, r.ID, func(o order, e Entry) Entry { return m.fromRows(o, withRows(e, rows), rows) }); err != nil {
			return err
		}
	}
	for _, row := range m.plan.File.Rows {
		if !slices.ContainsFunc(row.References, func(reference string) bool { return known[reference] }) {
			m.plan.Entries = append(m.plan.Entries, Entry{Reference: row.References[0], Rows: []int{row.No}}.leave(Unmatched,
				"No order has this reference. After a restore, its caller may not have repeated the order yet."))
		}
	}
	for _, no := range m.plan.File.Unreferenced {
		m.plan.Entries = append(m.plan.Entries, Entry{Rows: []int{no}}.leave(Unmatched, "The row has no Waybill reference."))
	}
	return nil
}

// cover extends the period that the file is known to cover.
func (m *matcher) cover(r records.Referenced) {
	if r.AccountID != m.account.ID || r.SentAt == nil {
		return
	}
	if m.earliest.IsZero() || r.SentAt.Before(m.earliest) {
		m.earliest = *r.SentAt
	}
	if r.SentAt.After(m.latest) {
		m.latest = *r.SentAt
	}
}

// add loads an order and adds the entry that decide makes for it, unless the plan is full.
func (m *matcher) add(ctx context.Context, id uuid.UUID, decide func(order, Entry) Entry) error {
	if m.settlements == MaxOrders {
		m.plan.Remaining++
		return nil
	}
	o, err := m.load(ctx, id)
	if err != nil {
		return err
	}
	e, settleable := o.begin()
	if settleable {
		e = decide(o, e)
	}
	if e.Settlement != nil {
		m.settlements++
	}
	m.plan.Entries = append(m.plan.Entries, e)
	return nil
}

func withRows(e Entry, rows []history.Row) Entry {
	for _, row := range rows {
		e.Rows = append(e.Rows, row.No)
	}
	return e
}

// notInDoubt makes the entry of an order that needs no settlement. The numbers of pieces after the first are not
// compared, only counted.
func notInDoubt(r records.Referenced, rows []history.Row) Entry {
	e := Entry{IntentID: r.ID, Order: r.Order, ParcelNo: r.ParcelNo, Reference: r.Reference}
	extra := slices.DeleteFunc(trackingNos(live(rows)), func(number string) bool { return slices.Contains(r.TrackingNos, number) })
	switch {
	case !r.Finished:
		return e.leave(Finished, "The order is not in doubt. Waybill is still working on it.")
	case len(extra) > len(r.TrackingNos)*(r.Pieces-1):
		return e.leave(Conflict, "The order has finished, but Waybill does not have label %s. If it is unused, void it at the carrier.", extra[0])
	}
	return e.leave(Finished, "")
}
