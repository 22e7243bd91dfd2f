package usps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Document implements [carrier.Documents]. It reprints by tracking number, because a key may name
// several labels. Reprints are free, but limited to three, and end on the mailing date. A complete
// response without the label's document has used one of them, so it is not requested again.
func (a *Adapter) Document(ctx context.Context, r carrier.DocumentRequest) (carrier.Document, error) {
	if !trackingPattern.MatchString(r.TrackingNo) {
		return carrier.Document{}, errors.New("reprinting: not a tracking number of this carrier")
	}
	answer, err := a.reprint(ctx, imageTypes[r.Format], "", routeFor(r.LabelID, reprintRoute), r.TrackingNo)
	switch {
	case err != nil:
		return carrier.Document{}, fmt.Errorf("reprinting: %w", err)
	case !answer.Succeeded():
		return carrier.Document{}, fmt.Errorf("reprinting: %w", refusalError(answer))
	}
	w, ok := readReprint(answer)
	switch {
	case !ok:
		return carrier.Document{}, fmt.Errorf("reprinting: %w: not readable", carrier.ErrNoDocument)
	case cmp.Or(w.number(), r.TrackingNo) != r.TrackingNo:
		return carrier.Document{}, fmt.Errorf("reprinting: %w: another label", carrier.ErrNoDocument)
	}
	d := w.document(r.Format)
	if len(d.Content) == 0 {
		return carrier.Document{}, fmt.Errorf("reprinting: %w: not a file of format %s", carrier.ErrNoDocument, r.Format)
	}
	return d, nil
}

// reprintRoute serves outbound and return labels.
const reprintRoute = "label-reprint"

// reprint requests a label again. The key may be empty. A 2xx that is cut off or is not JSON is an error.
func (a *Adapter) reprint(ctx context.Context, imageType, key string, segments ...string) (carrierhttp.Answer, error) {
	tokens, err := a.authorise(ctx)
	if err != nil {
		return carrierhttp.Answer{}, err
	}
	req := a.request(ctx, http.MethodPost, tokens, segments...)
	if key != "" {
		req.Header.Set(keyHeader, key)
	}
	answer, err := a.client.DoJSON(req, map[string]image{"imageInfo": {Type: imageType, Label: label4x6}})
	answer = flatten(a.observe(tokens, answer))
	if err == nil && answer.Succeeded() && (!answer.Whole || !answer.IsJSON()) {
		err = errors.New("the response was cut off, or is not the carrier's")
	}
	return answer, err
}

// readReprint merges the metadata and the image of a reprint. A flattened multipart response has the
// metadata at its top level.
func readReprint(answer carrierhttp.Answer) (wireLabel, bool) {
	var w wireLabel
	nested := struct {
		Outbound *wireLabel `json:"labelMetadata"`
		Return   *wireLabel `json:"returnLabelMetadata"`
	}{&w, &w}
	ok := answer.Decode(&nested)
	w.Image, w.ReturnImage = nil, nil // Images are never part of the metadata.
	ok = ok && answer.Decode(&w)
	return w, ok
}
