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

	// maxPages bounds a lookup. If the list has more pages, the lookup fails instead of reporting a miss.
	maxPages = 200

	// reach is how far before a known shipment the list begins if the query has no start time. It is EasyPost's default range.
	reach = 31 * 24 * time.Hour

	// slack is by how much our clock and EasyPost's may differ.
	slack = time.Hour

	// defaultSpan is the least that a list covers from its start if it has no end. EasyPost documents one month.
	defaultSpan = 28 * 24 * time.Hour

	// endMargin is how far into the future a list must reach, in case our clock is behind.
	endMargin = 24 * time.Hour
)

// errUnlisted means that a part of the list was not read.
var errUnlisted = errors.New("the list of purchases is incomplete")

// listQuery asks for everything from a time up to now. With the zero time, EasyPost lists the past month.
func listQuery(from time.Time) url.Values {
	query := url.Values{"page_size": {strconv.Itoa(pageSize)}}
	if from.IsZero() {
		return query
	}
	query.Set("start_datetime", from.Format(time.RFC3339))
	if end := time.Now().Add(endMargin); end.Sub(from) > defaultSpan { //nolint:forbidigo // EasyPost uses the real clock.
		query.Set("end_datetime", end.UTC().Format(time.RFC3339))
	}
	return query
}

// listedFrom returns the time at which the list must begin to show all of an order's shipments. since is the earliest time of
// a purchase, and createdAt is the creation time of a known shipment. If both are missing, it returns the zero time.
func listedFrom(since time.Time, createdAt string) time.Time {
	made, err := time.Parse(time.RFC3339, createdAt)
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

// readList returns the labels of a reference that were bought since from, oldest first. With errUnlisted, it returns those of
// the pages that it has read.
func (a *Adapter) readList(ctx context.Context, reference string, from time.Time, pages int) ([]carrier.Label, error) {
	var labels []carrier.Label
	before := ""
	for range pages {
		page, err := a.list(ctx, from, before)
		if err != nil {
			return labels, fmt.Errorf("%w: %w", errUnlisted, err)
		}
		for _, raw := range page.shipments {
			found, err := a.readListed(raw, reference)
			if err != nil {
				return nil, err
			}
			labels = slices.Insert(labels, 0, found...)
		}
		if !page.more {
			return labels, nil
		}
		before = page.last
	}
	return labels, fmt.Errorf("%w: the carrier lists more than %d labels: not all were seen", errUnlisted, pages*pageSize)
}

// page is one answer of the list: newest first.
type page struct {
	shipments []jsontext.Value
	last      string // the id of the oldest one, from which the next page goes on
	more      bool
}

func (a *Adapter) list(ctx context.Context, from time.Time, before string) (page, error) {
	query := listQuery(from)
	query.Set("purchased", "true")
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

// readListed reads only the id and the reference of another order's shipment. A shipment with the given reference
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
