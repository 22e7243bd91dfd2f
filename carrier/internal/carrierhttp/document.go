package carrierhttp

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"

	"waybill/carrier"
)

// magic is how a file of each format begins: what begins otherwise is an error page, or worse.
var magic = map[carrier.Format][]byte{
	carrier.PDF: []byte("%PDF-"),
	carrier.PNG: []byte("\x89PNG\r\n\x1a\n"),
}

// zplStart matches the start of a label format, after optional white space and printer commands
// such as ~DG.
var zplStart = regexp.MustCompile(`(?s)^\x{feff}?\s*(?:(?:\x10?CT)?[~^].*?)?\^XA`)

// DocumentOf is the document of these bytes, and the empty one if they could not be printed.
func DocumentOf(format carrier.Format, content []byte) carrier.Document {
	prefix, known := magic[format]
	printable := known && bytes.HasPrefix(content, prefix) || format == carrier.ZPL && zplStart.Match(content)
	if !printable {
		return carrier.Document{}
	}
	return carrier.Document{Format: format, Content: content}
}

// Download fetches a document from an address that a carrier's answer named: only from the hosts that
// the configuration allows (each as it stands in a URL, with its port if it has one), without our
// credentials, and of at most 5 MiB. It can be repeated. A PNG is cropped as by [CropLabel].
func (c *Client) Download(ctx context.Context, address string, hosts []string, format carrier.Format) (carrier.Document, error) {
	content, err := c.download(ctx, address, hosts)
	if err != nil {
		return carrier.Document{}, err
	}
	d := DocumentOf(format, content)
	if len(d.Content) == 0 {
		return carrier.Document{}, fmt.Errorf("fetching the document: not a file of format %s", format)
	}
	return CropLabel(d), nil
}

func (c *Client) download(ctx context.Context, address string, hosts []string) ([]byte, error) {
	u, err := url.Parse(address)
	if err != nil || u.User != nil || (u.Scheme != "https" && u.Scheme != c.base.Scheme) {
		return nil, errors.New("the document's address is not one to fetch from")
	}
	if u.Host != c.base.Host && !slices.Contains(hosts, u.Host) {
		return nil, fmt.Errorf("the document is at host %q, which document_hosts does not allow", carrier.Sanitise(u.Host))
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return nil, errors.New("the document's address is not one to fetch from")
	}
	a, err := c.fetch(req)
	switch {
	case err != nil:
		return nil, fmt.Errorf("fetching the document: %w", err)
	case a.Status != http.StatusOK:
		return nil, fmt.Errorf("fetching the document: status %d", a.Status)
	case !a.Whole:
		return nil, errors.New("fetching the document: cut off, or above 5 MiB")
	}
	return a.Body, nil
}
