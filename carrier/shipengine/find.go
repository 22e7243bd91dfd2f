package shipengine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

const (
	// pageSize is what ShipEngine gives by default [documented]; a larger one may be refused.
	pageSize = 25

	// maxPages bounds a look-up: one shipment has one label, a few at most.
	maxPages = 20
)

// Find implements [carrier.Carrier]. It lists the labels of the stored shipment or, without a remote id, of the shipments
// with the reference. Failed labels are ignored.
//
// An empty result counts as evidence that nothing was sold. A label is therefore an error if it is unreadable, still
// processing, or from another carrier account.
func (a *Adapter) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if a.cfg.Capabilities.Lookup == nil {
		return nil, carrier.ErrNoLookup
	}
	labels, err := a.find(ctx, q)
	if err != nil {
		return nil, fmt.Errorf("looking up reference %s: %w", q.Reference, err)
	}
	for i := range labels {
		labels[i].Test = a.Sandbox()
	}
	return labels, nil
}

func (a *Adapter) find(ctx context.Context, q carrier.Query) (all []carrier.Label, _ error) {
	if q.RemoteID != "" {
		return a.findByID(ctx, q)
	}
	for _, id := range externalIDs(q.Reference) {
		s, err := a.byReference(ctx, id)
		switch {
		case errors.Is(err, errNoShipment):
			return all, nil
		case err != nil:
			return nil, err
		}
		labels, err := a.labelsOf(ctx, s.ShipmentID, q.Reference)
		if err != nil {
			return nil, err
		}
		all = append(all, withRecipient(labels, s)...)
		if hasOrder(q) && !s.forOtherRecipient(q.Shipment) {
			break
		}
	}
	return all, nil
}

// findByID reads the shipment too if a label does not state its recipient.
func (a *Adapter) findByID(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	labels, err := a.labelsOf(ctx, q.RemoteID, q.Reference)
	if err != nil || !hasOrder(q) || !slices.ContainsFunc(labels, func(l carrier.Label) bool { return l.ShipTo == nil }) {
		return labels, err
	}
	answer, err := a.client.Get(ctx, nil, "shipments", q.RemoteID)
	if err != nil {
		return nil, err
	}
	var s shipment
	if answer.Status != http.StatusOK || !answer.Decode(&s) {
		return nil, fmt.Errorf("reading the label's recipient: %w", answer.Err())
	}
	return withRecipient(labels, s), nil
}

func hasOrder(q carrier.Query) bool { return q.Shipment.ShipTo.Country != "" }

func withRecipient(labels []carrier.Label, s shipment) []carrier.Label {
	for i := range labels {
		labels[i].ShipTo = cmp.Or(labels[i].ShipTo, s.ShipTo.plain())
	}
	return labels
}

func (a *Adapter) labelsOf(ctx context.Context, shipmentID, reference string) ([]carrier.Label, error) {
	if !idPattern.MatchString(shipmentID) {
		return nil, errors.New("the remote id is not a shipment of this carrier")
	}
	listed, err := a.listAll(ctx, shipmentID)
	if err != nil {
		return nil, err
	}
	return a.readLabels(listed, shipmentID, reference)
}

// listAll reads every page. As many labels must come as the carrier counts: one that moved from one
// page to another meanwhile was perhaps not seen.
func (a *Adapter) listAll(ctx context.Context, shipmentID string) ([]wireLabel, error) {
	var listed []wireLabel
	for n := 1; n <= maxPages; n++ {
		p, err := a.list(ctx, shipmentID, n)
		if err != nil {
			return nil, err
		}
		listed = append(listed, p.labels...)
		if n < p.pages {
			continue
		}
		if n := distinct(listed); n != p.total {
			return nil, fmt.Errorf("the carrier counts %d labels and lists %d", p.total, n)
		}
		slices.Reverse(listed) // they come newest first [documented]
		return listed, nil
	}
	return nil, fmt.Errorf("the carrier lists more than %d labels: not all were seen", maxPages*pageSize)
}

// distinct counts labels: one that is listed twice stands in the place of one that was not.
func distinct(listed []wireLabel) int {
	ids := make(map[string]bool, len(listed))
	for _, w := range listed {
		ids[w.LabelID] = true
	}
	return len(ids)
}

// page is one answer of the list.
type page struct {
	labels       []wireLabel
	total, pages int
}

func (a *Adapter) list(ctx context.Context, shipmentID string, n int) (page, error) {
	query := url.Values{
		"shipment_id": {shipmentID},
		"page":        {strconv.Itoa(n)},
		"page_size":   {strconv.Itoa(pageSize)},
	}
	answer, err := a.client.Get(ctx, query, "labels")
	if err != nil {
		return page{}, err
	}
	return readPage(answer)
}

func readPage(answer carrierhttp.Answer) (page, error) {
	if answer.Status != http.StatusOK {
		return page{}, answer.Err()
	}
	var list struct {
		// Pointers, because an answer without the members is neither "none" nor "no more".
		Labels *[]wireLabel `json:"labels"`
		Total  *int         `json:"total"`
		Pages  *int         `json:"pages"`
	}
	if !answer.Decode(&list) || list.Labels == nil || list.Total == nil || list.Pages == nil {
		return page{}, errors.New("carrier's response is not a list of labels")
	}
	return page{labels: *list.Labels, total: *list.Total, pages: *list.Pages}, nil
}

func (a *Adapter) readLabels(listed []wireLabel, shipmentID, reference string) ([]carrier.Label, error) {
	labels := make([]carrier.Label, 0, len(listed))
	for _, w := range listed {
		switch {
		case w.ShipmentID != shipmentID:
			return nil, errors.New("carrier's list holds a label of another shipment")
		case w.failed():
			continue
		case w.Status == statusProcessing:
			return nil, errors.New("a label is still being made")
		case w.Status != statusCompleted && w.Status != statusVoided, !w.valid(), w.TrackingNumber == "":
			return nil, errors.New("carrier's list holds a label that is not complete")
		case !a.ours(w):
			return nil, errors.New("carrier's list holds a label of another account with a carrier")
		}
		label := w.label(reference, a.cfg.Currency)
		label.Pieces = slices.DeleteFunc(label.Pieces, func(p carrier.LabelPiece) bool { return p.TrackingNo == "" })
		if label.Cost.Currency != a.cfg.Currency {
			return nil, carrierhttp.ErrForeignMoney
		}
		labels = append(labels, label)
	}
	return carrierhttp.Once(labels), nil
}
