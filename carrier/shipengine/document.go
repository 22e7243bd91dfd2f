package shipengine

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Document implements [carrier.Documents]. It reads the label again, because ShipEngine documents that links expire after
// 90 days, and downloads the file from an allowed host.
func (a *Adapter) Document(ctx context.Context, r carrier.DocumentRequest) (carrier.Document, error) {
	w, err := a.getLabel(ctx, r)
	if err != nil {
		return carrier.Document{}, err
	}
	if packages := w.packages(); len(packages) > 1 {
		w.LabelDownload = packages[0].Download // The label's own file holds all pieces.
	}
	return a.download(ctx, r, w)
}

func (a *Adapter) download(ctx context.Context, r carrier.DocumentRequest, w wireLabel) (carrier.Document, error) {
	address := w.address(r.Format)
	if address == "" {
		return carrier.Document{}, fmt.Errorf("asking for label %s: it has no document of format %s", r.LabelID, r.Format)
	}
	return a.FetchLink(ctx, address, r.Format)
}

// FetchLink implements [carrier.LinkFetcher].
func (a *Adapter) FetchLink(ctx context.Context, link string, format carrier.Format) (carrier.Document, error) {
	return a.client.Download(ctx, link, a.cfg.DocumentHosts, format)
}

// address is where the label lies in a format; empty if it does not.
func (w wireLabel) address(format carrier.Format) string {
	d := w.LabelDownload.Value
	if d == nil {
		return ""
	}
	addresses := map[carrier.Format]string{carrier.PDF: d.PDF, carrier.PNG: d.PNG, carrier.ZPL: d.ZPL}
	if addresses[format] == "" && w.LabelFormat.Value == string(format) {
		return d.Href
	}
	return addresses[format]
}

// Forms implements [carrier.FormFetcher].
func (a *Adapter) Forms(ctx context.Context, r carrier.DocumentRequest) ([]carrier.Form, error) {
	w, err := a.getLabel(ctx, r)
	if err != nil {
		return nil, err
	}
	var forms []carrier.Form
	for _, link := range w.formLinks() {
		d, err := a.client.DownloadForm(ctx, link, a.cfg.DocumentHosts)
		if err != nil {
			return nil, err
		}
		forms = carrierhttp.AddForm(forms, carrier.CustomsForm, d, 1)
	}
	return forms, nil
}

// formLinks returns the links to the customs forms of the label and of its packages.
func (w wireLabel) formLinks() (links []string) {
	add := func(link string) {
		if link != "" && !slices.Contains(links, link) {
			links = append(links, link)
		}
	}
	add(w.FormDownload.Value.Href.Value)
	for _, p := range w.packages() {
		add(p.FormDownload.Value.Href.Value)
	}
	return links
}

func (a *Adapter) getLabel(ctx context.Context, r carrier.DocumentRequest) (wireLabel, error) {
	if !idPattern.MatchString(r.LabelID) {
		return wireLabel{}, errors.New("fetching the document: not an id of this carrier")
	}
	answer, err := a.client.Get(ctx, nil, "labels", r.LabelID)
	if err != nil {
		return wireLabel{}, fmt.Errorf("asking for label %s: %w", r.LabelID, err)
	}
	var w wireLabel
	switch {
	case answer.Status != http.StatusOK:
		return wireLabel{}, fmt.Errorf("asking for label %s: %w", r.LabelID, answer.Err())
	case !answer.Decode(&w) || w.LabelID != r.LabelID:
		return wireLabel{}, fmt.Errorf("asking for label %s: carrier's response is not the label", r.LabelID)
	}
	return w, nil
}
