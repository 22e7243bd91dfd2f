package easypost

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

const (
	// pageSize is the most that EasyPost gives [documented].
	pageSize = 100

	// maxPages bounds a look-up: whoever has bought more labels than this many pages hold is told
	// that it cannot be answered, never that there is none.
	maxPages = 200

	// reach is how long before the shipment that we know of another one of its reference may have been
	// made, if we are not told: as far back as EasyPost goes by itself.
	reach = 31 * 24 * time.Hour

	// slack is by how much our clock and EasyPost's may differ.
	slack = time.Hour
)

// Find implements [carrier.Carrier]. An empty result counts as evidence that nothing was sold, so an unreadable shipment is
// an error. So is a label with the reference from another carrier or carrier account.
//
// With a remote id, Find reads that shipment. If it is unsold, Find also asks by reference, because the id may be outdated
// after a restore. A miss there proves nothing, since EasyPost returns only one shipment of a reference.
//
// Only the list of purchases proves absence. It has no filter by reference, so Find reads all of it back to q.Since or,
// without that, to a month before the known shipment. With neither, EasyPost's default applies, which its older
// documentation gives as one month.
func (a *Adapter) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if a.cfg.Capabilities.Lookup == nil {
		return nil, carrier.ErrNoLookup
	}
	labels, err := a.findWithOrders(ctx, q)
	if err != nil {
		return nil, fmt.Errorf("looking up reference %s: %w", q.Reference, err)
	}
	for i := range labels {
		labels[i].Test = labels[i].Test || a.Sandbox()
	}
	return labels, nil
}

func (a *Adapter) find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if q.RemoteID == "" {
		return a.readList(ctx, q.Reference, listedFrom(q.Since, shipment{}))
	}
	id, _, ok := splitRemoteID(q.RemoteID)
	if !ok {
		return nil, errors.New("the remote id is not a shipment and a rate of this carrier")
	}
	answer, err := a.client.Get(ctx, nil, "shipments", id)
	if err != nil {
		return nil, err
	}
	// A 404 is an error like any other: we know that this shipment was made.
	s, err := readShipment(answer)
	switch {
	case err != nil:
		return nil, err
	case s.ID != id:
		return nil, errors.New("carrier's response is another shipment")
	case s.PostageLabel != nil:
		return a.soldLabel(s)
	}
	answer, err = a.client.Get(ctx, nil, "shipments", q.Reference)
	if err != nil {
		return nil, err
	}
	labels, err := a.readByReference(answer, q.Reference)
	if err != nil || len(labels) > 0 {
		return labels, err
	}
	return a.readList(ctx, q.Reference, listedFrom(q.Since, s))
}

// listedFrom is where the list must begin to show all shipments of an intent, by when its first purchase can have
// begun and by one of them: the zero time if neither says.
func listedFrom(since time.Time, known shipment) time.Time {
	made, err := time.Parse(time.RFC3339, text(known.CreatedAt))
	switch {
	case err != nil && since.IsZero():
		return time.Time{}
	case err != nil:
		return since.Add(-slack).UTC()
	case since.IsZero():
		return made.Add(-reach).UTC()
	case made.Before(since):
		return made.Add(-slack).UTC()
	default:
		return since.Add(-slack).UTC()
	}
}

// readByReference reads the one shipment that EasyPost shows of a reference, if it shows any.
func (a *Adapter) readByReference(answer carrierhttp.Answer, reference string) ([]carrier.Label, error) {
	if answer.Status == http.StatusNotFound && readComplaint(answer).Code != "" {
		return nil, nil
	}
	s, err := readShipment(answer)
	switch {
	case err != nil:
		return nil, err
	case s.Reference != reference:
		return nil, errors.New("carrier's response is a shipment of another reference")
	case s.PostageLabel == nil:
		return nil, nil
	}
	return a.soldLabel(s)
}

func readShipment(answer carrierhttp.Answer) (shipment, error) {
	if answer.Status != http.StatusOK {
		return shipment{}, answer.Err()
	}
	// The member must be there: a shipment that does not say whether it is sold is not unsold.
	var members map[string]jsontext.Value
	var s shipment
	if !answer.Decode(&members) || !answer.Decode(&s) || members["postage_label"] == nil || !shipmentPattern.MatchString(s.ID) {
		return shipment{}, errors.New("carrier's response is not a shipment")
	}
	return s, nil
}

func (a *Adapter) soldLabel(s shipment) ([]carrier.Label, error) {
	switch {
	case orderPattern.MatchString(s.OrderID.Value):
		return []carrier.Label{{ID: s.OrderID.Value}}, nil // findWithOrders reads the rest.
	case !s.valid() || s.TrackingCode == "":
		return nil, errors.New("carrier's response contains a label that is not complete")
	case !a.ours(*s.SelectedRate):
		return nil, errors.New("carrier's response contains a label of another carrier, or of another account with it")
	}
	label := s.label(a.cfg.Currency)
	label.ShipTo = s.To.Value.plain()
	if label.Cost.Currency != a.cfg.Currency {
		return nil, carrierhttp.ErrForeignMoney
	}
	return []carrier.Label{label}, nil
}

// readList looks through all that was bought since from.
func (a *Adapter) readList(ctx context.Context, reference string, from time.Time) ([]carrier.Label, error) {
	labels := []carrier.Label{}
	before := ""
	for range maxPages {
		page, err := a.list(ctx, from, before)
		if err != nil {
			return nil, err
		}
		for _, raw := range page.shipments {
			found, err := a.readListed(raw, reference)
			if err != nil {
				return nil, err
			}
			labels = append(labels, found...)
		}
		if !page.more {
			slices.Reverse(labels) // oldest first
			return carrierhttp.Once(labels), nil
		}
		before = page.last
	}
	return nil, fmt.Errorf("the carrier lists more than %d labels: not all were seen", maxPages*pageSize)
}

// page is one answer of the list: newest first.
type page struct {
	shipments []jsontext.Value
	last      string // the id of the oldest one, from which the next page goes on
	more      bool
}

func (a *Adapter) list(ctx context.Context, from time.Time, before string) (page, error) {
	query := url.Values{"purchased": {"true"}, "page_size": {strconv.Itoa(pageSize)}}
	if !from.IsZero() {
		query.Set("start_datetime", from.Format(time.RFC3339))
	}
	if before != "" {
		query.Set("before_id", before)
	}
	answer, err := a.client.Get(ctx, query, "shipments")
	if err != nil {
		return page{}, err
	}
	return readPage(answer, before)
}

func readPage(answer carrierhttp.Answer, before string) (page, error) {
	if answer.Status != http.StatusOK {
		return page{}, answer.Err()
	}
	var list struct {
		// Pointers, because an answer without the members is neither "none" nor "no more".
		Shipments *[]jsontext.Value `json:"shipments"`
		HasMore   *bool             `json:"has_more"`
	}
	if !answer.Decode(&list) || list.Shipments == nil || list.HasMore == nil {
		return page{}, errors.New("carrier's response is not a list of shipments")
	}
	p := page{shipments: *list.Shipments, more: *list.HasMore}
	if !p.more {
		return p, nil
	}
	var last struct {
		ID string `json:"id"`
	}
	if len(p.shipments) == 0 || json.Unmarshal(p.shipments[len(p.shipments)-1], &last) != nil ||
		!shipmentPattern.MatchString(last.ID) || last.ID == before {
		return page{}, errors.New("carrier's list does not say where it goes on")
	}
	p.last = last.ID
	return p, nil
}

// readListed reads only the names of shipments of others: what else they hold is not our affair. One of ours
// must say whether it is sold, as in [readShipment].
func (a *Adapter) readListed(raw jsontext.Value, reference string) ([]carrier.Label, error) {
	var name struct {
		ID        string `json:"id"`
		Reference string `json:"reference"`
	}
	if json.Unmarshal(raw, &name) != nil || !shipmentPattern.MatchString(name.ID) {
		return nil, errors.New("carrier's list holds something else than shipments")
	}
	if name.Reference != reference {
		return nil, nil
	}
	var members map[string]jsontext.Value
	var s shipment
	switch {
	case json.Unmarshal(raw, &members) != nil, json.Unmarshal(raw, &s) != nil, members["postage_label"] == nil:
		return nil, errors.New("carrier's list holds a shipment that cannot be read")
	case s.PostageLabel == nil:
		return nil, nil
	}
	return a.soldLabel(s)
}
