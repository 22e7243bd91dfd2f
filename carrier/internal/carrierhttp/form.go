package carrierhttp

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"waybill/carrier"
)

// Detect returns a document in the format that its content shows. A file that Waybill does not recognise has the
// format [carrier.Binary], and no content gives the empty document.
func Detect(content []byte) carrier.Document {
	for _, format := range []carrier.Format{carrier.PDF, carrier.PNG, carrier.ZPL} {
		if d := DocumentOf(format, content); len(d.Content) > 0 || len(content) == 0 {
			return d
		}
	}
	if strings.HasPrefix(http.DetectContentType(content), "text/html") {
		return carrier.Document{Format: carrier.HTML, Content: content}
	}
	return carrier.Document{Format: carrier.Binary, Content: content}
}

// DownloadForm is [Client.Download] for a form, whose format is the carrier's choice. A file that is not PDF, PNG
// or ZPL is an error, because it is more likely an error page than a form.
func (c *Client) DownloadForm(ctx context.Context, address string, hosts []string) (carrier.Document, error) {
	content, err := c.download(ctx, address, hosts)
	if err != nil {
		return carrier.Document{}, err
	}
	d := Detect(content)
	if !slices.Contains([]carrier.Format{carrier.PDF, carrier.PNG, carrier.ZPL}, d.Format) {
		return carrier.Document{}, errors.New("fetching the form: not a file of format pdf, png or zpl")
	}
	return d, nil
}

// AddForm appends a form, unless it is empty or the list already has the same file. Carriers repeat a shipment's
// forms for each of its packages.
func AddForm(forms []carrier.Form, kind string, d carrier.Document, copies int) []carrier.Form {
	if len(d.Content) == 0 || slices.ContainsFunc(forms, func(f carrier.Form) bool { return bytes.Equal(f.Document.Content, d.Content) }) {
		return forms
	}
	form := carrier.Form{Kind: kind, Document: d, Copies: copies}
	form.Copies = form.CopyCount()
	return append(forms, form)
}

// Parcel collects the documents that a carrier returns for one parcel.
type Parcel struct {
	Label carrier.Document
	Forms []carrier.Form
}

// AddLabel adds a further label of the parcel, such as the copy of an air waybill. ZPL is appended to the parcel's own
// ZPL, so that one download prints everything, as it does for a PDF of several pages. Any other label becomes a form.
func (p *Parcel) AddLabel(d carrier.Document, copies int) {
	if p.Label.Format != carrier.ZPL || d.Format != carrier.ZPL {
		p.Forms = AddForm(p.Forms, carrier.AuxiliaryLabel, d, copies)
		return
	}
	more := bytes.Repeat(slices.Concat([]byte("\n"), d.Content), carrier.Form{Copies: copies}.CopyCount())
	p.Label.Content = slices.Concat(p.Label.Content, more)
}
