package easypost

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"waybill/carrier"
)

// fileHosts are where EasyPost stores original and converted labels [recorded].
var fileHosts = []string{"easypost-files.s3.us-west-2.amazonaws.com", "easypost-files.s3-us-west-2.amazonaws.com"}

// fileTypes are the media types under which a label is stored. PNG is documented and recorded; the
// others are how EasyPost spells them in its documentation of formats.
var fileTypes = map[carrier.Format]string{
	carrier.PDF: "application/pdf",
	carrier.PNG: "image/png",
	carrier.ZPL: "application/zpl",
}

// Document implements [carrier.Documents]: it reads the shipment again, because addresses of labels
// change, and fetches the file from one of the allowed hosts. Carriers that print in one format only
// leave it at that, whatever was ordered: EasyPost makes another of it when it is asked to [documented].
func (a *Adapter) Document(ctx context.Context, r carrier.DocumentRequest) (carrier.Document, error) {
	if orderPattern.MatchString(r.LabelID) {
		o, err := a.getOrder(ctx, r.LabelID)
		if err != nil {
			return carrier.Document{}, err
		}
		r.LabelID = o.Shipments[0].ID
	}
	if !shipmentPattern.MatchString(r.LabelID) {
		return carrier.Document{}, errors.New("fetching the document: not an id of this carrier")
	}
	address, err := a.labelAddress(ctx, r, nil, "shipments", r.LabelID)
	if err != nil {
		return carrier.Document{}, fmt.Errorf("asking for label %s: %w", r.LabelID, err)
	}
	return a.download(ctx, r, address)
}

// download fetches a shipment's label. If the address is empty, it first asks for a conversion.
func (a *Adapter) download(ctx context.Context, r carrier.DocumentRequest, address string) (carrier.Document, error) {
	var err error
	if address == "" && (r.Format == carrier.PDF || r.Format == carrier.ZPL) {
		convert := url.Values{"file_format": {strings.ToUpper(string(r.Format))}}
		address, err = a.labelAddress(ctx, r, convert, "shipments", r.LabelID, "label")
	}
	switch {
	case err != nil:
		return carrier.Document{}, fmt.Errorf("asking for label %s: %w", r.LabelID, err)
	case address == "":
		return carrier.Document{}, fmt.Errorf("asking for label %s: it has no document of format %s", r.LabelID, r.Format)
	}
	return a.FetchLink(ctx, address, r.Format)
}

// FetchLink implements [carrier.LinkFetcher].
func (a *Adapter) FetchLink(ctx context.Context, link string, format carrier.Format) (carrier.Document, error) {
	return a.client.Download(ctx, link, a.cfg.DocumentHosts, format)
}

// labelAddress asks for the shipment, or for a conversion of its label, which answers with the shipment.
func (a *Adapter) labelAddress(ctx context.Context, r carrier.DocumentRequest, query url.Values, segments ...string) (string, error) {
	answer, err := a.client.Get(ctx, query, segments...)
	if err != nil {
		return "", err
	}
	s, err := readShipment(answer)
	switch {
	case err != nil:
		return "", err
	case s.ID != r.LabelID || s.PostageLabel == nil:
		return "", errors.New("carrier's response is not a shipment with a label")
	}
	return s.PostageLabel.address(r.Format), nil
}

// address is where the label lies in a format; empty if it does not.
func (l *postageLabel) address(format carrier.Format) string {
	switch {
	case l.FileType.Value != "" && l.FileType.Value == fileTypes[format]:
		return l.URL.Value
	case format == carrier.PDF:
		return l.PDFURL.Value
	case format == carrier.ZPL:
		return l.ZPLURL.Value
	}
	return ""
}
