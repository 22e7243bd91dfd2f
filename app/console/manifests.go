package console

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"
	"uuid"

	"waybill/carrier/connector"
	"waybill/order/records"
	"waybill/order/wave"
	"waybill/outbox/manifest"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/storage/audit"
)

// maxListedLabels limits the labels that a manifest's page lists as left off.
const maxListedLabels = 200

var allCallers = query.Scope{All: true}

// handover is an account's state at the end of the day.
type handover struct {
	ID, Name string
	// TakesManifests is false if the carrier needs none.
	TakesManifests bool
	records.Backlog
	OpenVoids       int64
	NoLabel, OnHold int
	Unconfirmed     int

	// ToPrint counts those of the unprinted labels that the pickup on PickupDate should take.
	Unprinted  wave.Unprinted
	ToPrint    int
	PickupDate string

	// Days are ready for a manifest. Late holds the days whose deadline has passed.
	Days, Late []shipDay
}

// countToPrint counts the labels of the chosen ship date. Without one, it counts all up to the next manifest's date, which
// may be Monday's on a weekend.
func (h *handover) countToPrint(chosen, today string) {
	h.PickupDate = cmp.Or(chosen, today)
	if next := slices.IndexFunc(h.Days, func(d shipDay) bool { return d.Date >= today }); next >= 0 {
		h.PickupDate = h.Days[next].Date
	}
	for date, n := range h.Unprinted.ByShipDate {
		if date == chosen || chosen == "" && date <= h.PickupDate {
			h.ToPrint += n
		}
	}
}

// addUngrouped counts the labels that no manifest can take as left off, and adds their ship dates where necessary.
func (h *handover) addUngrouped(counts []manifest.Group) {
	for _, g := range counts {
		if g.Carrier != h.Name {
			continue
		}
		i, found := slices.BinarySearchFunc(h.Days, g.ShipDate, func(d shipDay, date string) int { return cmp.Compare(d.Date, date) })
		if !found {
			h.Days = slices.Insert(h.Days, i, shipDay{Date: g.ShipDate, LeftOff: make(map[string]int)})
		}
		for reason, n := range g.LeftOff {
			h.Days[i].LeftOff[reason] += n
		}
	}
}

// shipDay is what one manifest request would cover. It has a group for each origin or service.
type shipDay struct {
	Date            string
	Labels, Parcels int
	WholeAccount    bool
	Origins         []string
	LeftOff         map[string]int

	// Deadline is the earliest of the groups' deadlines, or the zero time if the carrier states none.
	Deadline time.Time
}

// shipDays sums an account's groups, which are sorted by ship date.
func shipDays(groups []manifest.Group, account string) (days []shipDay) {
	for _, g := range groups {
		if g.Carrier != account {
			continue
		}
		if len(days) == 0 || days[len(days)-1].Date != g.ShipDate {
			days = append(days, shipDay{Date: g.ShipDate, WholeAccount: g.WholeAccount, LeftOff: make(map[string]int), Deadline: g.Deadline})
		}
		days[len(days)-1].add(g)
	}
	return days
}

func (day *shipDay) add(g manifest.Group) {
	day.Labels, day.Parcels = day.Labels+g.Labels, day.Parcels+g.Parcels
	if g.Deadline.Before(day.Deadline) {
		day.Deadline = g.Deadline
	}
	if !slices.Contains(day.Origins, g.Origin) {
		day.Origins = append(day.Origins, g.Origin)
	}
	for reason, n := range g.LeftOff {
		day.LeftOff[reason] += n
	}
}

// idPage reads the cursor of a list that the outbox pages by id.
func (r *request) idPage(limit int) (page query.Page, err error) {
	if cursor := r.field("cursor"); cursor != "" {
		if page.After, err = uuid.Parse(cursor); err != nil {
			return page, records.ErrCursor
		}
	}
	page.Limit = limit
	return page, nil
}

func (c *Console) showEndOfDay(r *request) error {
	day, dateErr := r.date("date")
	paging, err := r.idPage(20)
	if err := cmp.Or(dateErr, err); err != nil {
		return err
	}
	ctx, manifests := r.Context(), c.Orders.Manifests()
	ready, groupsErr := manifests.Ready(ctx, allCallers, "", day.String())
	backlogs, capped, backlogErr := c.Records.Backlogs(ctx)
	voids, voidsErr := c.Records.OpenVoids(ctx)
	made, more, err := manifests.List(ctx, allCallers, manifest.Filter{ShipDate: day.String()}, paging)
	noLabel, noLabelErr := c.Records.Tally(ctx, records.NoLabel, time.Time{})
	onHold, onHoldErr := c.Records.Tally(ctx, records.OnHold, time.Time{})
	unprinted, unprintedErr := c.Waves.Unprinted(ctx, c.accountIDs())
	unconfirmed, unconfirmedErr := c.Records.Tally(ctx, records.Unconfirmed, time.Time{})
	dock, dockErr := c.dockLists(r)
	noDocument, noDocumentErr := c.Records.OverdueDocuments(ctx)
	if err := cmp.Or(noDocumentErr, dockErr, unconfirmedErr, groupsErr, backlogErr, voidsErr, noLabelErr, onHoldErr, unprintedErr, err); err != nil {
		return err
	}
	var accounts []handover
	for _, name := range c.Carriers.Names() {
		id := c.Carriers.ID(name)
		adapter, _ := c.Carriers.Carrier(name)
		h := handover{ID: id, Name: name, Backlog: backlogs[id], OpenVoids: voids[id], NoLabel: noLabel.ByAccount[id], OnHold: onHold.ByAccount[id]}
		_, h.TakesManifests = connector.Manifester(adapter)
		h.Days, h.Late = shipDays(ready.Groups, name), shipDays(ready.PastDeadline, name)
		h.Unprinted, h.Unconfirmed = unprinted[id], unconfirmed.ByAccount[id]
		h.countToPrint(day.String(), r.today().String())
		h.addUngrouped(ready.Ungrouped)
		accounts = append(accounts, h)
	}
	page := records.Page[manifest.Manifest]{Items: made}
	if more {
		page.Next = made[len(made)-1].ID.String()
	}
	return c.render(r, "manifests", "End of day", data{
		"Accounts": accounts, "Capped": capped, "Page": page,
		"NoLabel": noLabel, "OnHold": onHold, "Dock": dock, "NoDocument": noDocument,
	})
}

// createManifest takes its idempotency key from the form, so every submission leads to the same manifest.
func (c *Console) createManifest(r *request) error {
	id, date := r.field("carrier"), r.field("date")
	if r.field("nonce") == "" {
		return errMalformed
	}
	request := manifest.Request{Key: "console:" + derive(id+" "+date, r.field("nonce")), Carrier: c.Carriers.Name(id), ShipDate: date}
	m, _, err := c.Orders.Manifests().Create(r.Context(), allCallers, request)
	if stopped := stoppedLabels(err); stopped != nil && r.field("include") == stopped.digest() {
		request.IncludeStopped = stopped.ids()
		m, _, err = c.Orders.Manifests().Create(r.Context(), allCallers, request)
	}
	if stopped := stoppedLabels(err); stopped != nil {
		return c.renderStopped(r, request.Carrier, stopped)
	}
	if err != nil {
		return err
	}
	return r.redirect(root + "/manifests/" + m.ID.String())
}

// leftOffParcel is a parcel that is not on a manifest.
type leftOffParcel struct {
	records.Parcel
	Reason string
}

// leftOffList has the first parcels of Total.
type leftOffList struct {
	Total   int
	Parcels []leftOffParcel
}

// listLeftOff lists either the left-off labels that are eligible for a manifest, or the others.
func (c *Console) listLeftOff(r *request, m *manifest.Manifest, eligible bool) (list leftOffList, _ error) {
	var ids []uuid.UUID
	var reasons []string
	for _, l := range m.LeftOff {
		if (l.Reason != "not_eligible") == eligible {
			ids, reasons = append(ids, l.LabelID), append(reasons, l.Reason)
		}
	}
	list.Total = len(ids)
	parcels, err := c.Records.OfLabels(r.Context(), ids[:min(len(ids), maxListedLabels)])
	for i, id := range ids {
		if p, ok := parcels[id]; ok {
			list.Parcels = append(list.Parcels, leftOffParcel{p, reasons[i]})
		}
	}
	return list, err
}

func (c *Console) showManifest(r *request) error {
	m, err := c.Orders.Manifests().Get(r.Context(), allCallers, r.pathID("id"))
	if err != nil {
		return manifestError(err)
	}
	// End of day does not count a label that needs no manifest as left off, so this page lists such labels separately.
	leftOff, leftOffErr := c.listLeftOff(r, &m, true)
	exempt, exemptErr := c.listLeftOff(r, &m, false)
	stopped, err := c.Records.StoppedOnManifest(r.Context(), m.ID, maxListedLabels)
	if err := cmp.Or(leftOffErr, exemptErr, err); err != nil {
		return err
	}
	for i := range m.Batches {
		if !r.role.has(operator) {
			m.Batches[i].CarrierMessage = ""
		}
	}
	return c.render(r, "manifest", "Manifest", data{"M": &m, "LeftOff": leftOff, "Exempt": exempt, "Stopped": stopped})
}

// manifestError replaces the message about orders and labels.
func manifestError(err error) error {
	if errors.Is(err, problem.ErrNotFound) {
		return fail(http.StatusNotFound, "Manifest or form not found.")
	}
	return err
}

func (c *Console) serveManifestForm(r *request) error {
	id, no := r.pathID("id"), r.pathNumber("no")
	doc, err := c.Orders.Manifests().Document(r.Context(), allCallers, id, int(no))
	if err != nil {
		return manifestError(err)
	}
	r.sendDocument(fmt.Sprintf("manifest-%s-%d", id, no), doc)
	return nil
}

func (c *Console) cancelManifest(r *request) (string, error) {
	why, err := r.reason()
	if err != nil {
		return "", err
	}
	manifests := c.Orders.Manifests()
	m, err := manifests.Get(r.Context(), allCallers, r.pathID("id"))
	if err == nil && m.State != r.field("seen") {
		err = errStale
	}
	if err == nil {
		m, err = manifests.Cancel(audit.WithReason(r.Context(), why), allCallers, m.ID)
	}
	switch {
	case err != nil:
		return "", manifestError(err)
	case m.State == "pending", m.State == "in_doubt":
		return "A request to the carrier is in flight and cannot be cancelled. Wait for its result.", nil
	case len(m.Forms) > 0:
		return "The carrier has already made a form, which stays valid. Any other labels can go on a new manifest.", nil
	}
	return "Manifest cancelled. Its labels can go on a new one.", nil
}
