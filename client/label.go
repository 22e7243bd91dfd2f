package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"
)

// VoidState is the progress of a void.
type VoidState string

// The states of a void.
const (
	// NotVoided means that no void was requested.
	NotVoided VoidState = "none"

	// VoidRequested means that the void is in progress.
	VoidRequested VoidState = "requested"

	// Voided means that the carrier accepted the void.
	Voided VoidState = "voided"

	// VoidRefused means that the carrier refused. VoidCode says why.
	VoidRefused VoidState = "refused"

	// VoidInDoubt means that the result is still unknown after about three days of attempts.
	VoidInDoubt VoidState = "in_doubt"
)

// Label is a label in its current state.
type Label struct {
	BoughtLabel

	// Status is "active", "voiding", "voided" or "discarded". An active label may still have a reason in DoNotShip.
	Status string `json:"status,omitzero"`

	VoidState   VoidState `json:"void_state"`
	VoidCode    string    `json:"void_code,omitzero"`
	VoidMessage string    `json:"void_message,omitzero"`

	Held            bool   `json:"held"`
	Note            string `json:"note,omitzero"`
	CustomReference string `json:"custom_reference,omitzero"`

	// WeightG is the corrected weight in grams, or 0.
	WeightG int `json:"weight_g,omitzero"`

	// Revision increases with every change. Revise uses it to detect conflicts.
	Revision int64 `json:"revision"`

	// Discarded gives the reason if the label was charged but not issued to the caller. Do not ship with it.
	Discarded string `json:"discarded,omitzero"`

	// ManifestID is the manifest that the label is on, if any. It and Scan change without a new Revision.
	ManifestID string `json:"manifest_id,omitzero"`
	Scan       Scan   `json:"scan,omitzero"`

	// DeliveryStatus is empty unless the account tracks deliveries and has checked the label. It changes without a new Revision.
	DeliveryStatus DeliveryStatus `json:"delivery_status,omitzero"`

	// ServiceName is the readable name of Service, such as "ground" for UPS's "03".
	ServiceName string `json:"service_name,omitzero"`

	// DeliveryDays and DeliveryDate are the carrier's estimate at the time of the purchase, or zero.
	DeliveryDays int    `json:"delivery_days,omitzero"`
	DeliveryDate string `json:"delivery_date,omitzero"`

	// Metadata is nil if the order has none or is erased.
	Metadata *Metadata `json:"metadata,omitzero"`

	// TrackingURL is the carrier's public tracking page for TrackingNo, or empty if Waybill knows of none.
	TrackingURL string `json:"tracking_url,omitzero"`

	// Return is true for a return label, whichever release has bought it.
	Return bool `json:"return,omitzero"`

	// ReplacedBy is the id of the parcel's current label, if that is a later one. It and the next two fields change without a new Revision.
	ReplacedBy string `json:"replaced_by,omitzero"`

	// DoNotShip is nil if the label may be shipped. Otherwise it has reasons such as "replaced", "cancelled", "held" and "test".
	DoNotShip *[]string `json:"do_not_ship,omitzero"`

	// NeedsConfirmation is nil unless the console's waves leave the label out until a supervisor confirms it.
	NeedsConfirmation *[]string `json:"needs_confirmation,omitzero"`

	// HeldByOperator is true while an operator's hold is on the label. Leave the release of such a hold to an operator.
	HeldByOperator bool `json:"held_by_operator,omitzero"`

	// ChangedAt is set only in a list with ChangedFrom.
	ChangedAt time.Time `json:"changed_at,omitzero"`
}

// Label returns a label's current state.
func (c *Client) Label(ctx context.Context, id string) (Label, error) {
	return ask[Label](ctx, c, request{doing: "reading label " + id, method: http.MethodGet, path: labelPath(id)})
}

// printable are the media types of documents.
var printable = []string{"application/pdf", "image/png", "application/zpl"}

// Document is a printable label, as the carrier sent it.
type Document struct {
	// ContentType is application/pdf, image/png or application/zpl.
	ContentType string
	Content     []byte
}

// Document returns the printable label, waiting if the carrier supplies it late. NotFound can mean that
// no document is stored: print it from the carrier's portal, and do not order it again.
func (c *Client) Document(ctx context.Context, labelID string) (Document, error) {
	return c.download(ctx, labelID, "document")
}

func (c *Client) download(ctx context.Context, labelID string, file ...string) (Document, error) {
	var d Document
	err := c.do(ctx, request{
		doing:  "reading the document of label " + labelID,
		method: http.MethodGet, path: labelPath(labelID, file...),
		read: readDocument(&d),
	})
	return d, err
}

// readDocument accepts a printable file, or one of the other media types.
func readDocument(into *Document, others ...string) func(http.Header, []byte) error {
	return func(h http.Header, body []byte) error {
		if !slices.Contains(printable, mediaType(h)) && !slices.Contains(others, mediaType(h)) {
			return errForeign // It may ask to sign in.
		}
		*into = Document{ContentType: mediaType(h), Content: body}
		return nil
	}
}

// Form is a document that accompanies a label, such as a commercial invoice.
type Form struct {
	Document

	// Kind is "commercial_invoice", "customs_form", "high_value_report", "packing_slip", "auxiliary_label", "receipt" or
	// "unknown". More kinds may be added.
	Kind string

	// Copies is the number of times to print the form. It is at least 1.
	Copies int
}

type listedForm struct {
	No     int    `json:"form_no"`
	Kind   string `json:"kind"`
	Copies int    `json:"copies"`
}

type formList struct {
	Forms  []listedForm `json:"forms"`
	Others []listedForm `json:"other_forms"`
}

func (l formList) ours() bool { return l.Forms != nil }

// Forms downloads the forms to print with a label, waiting if the carrier supplies them late.
func (c *Client) Forms(ctx context.Context, labelID string) ([]Form, error) {
	return c.downloadForms(ctx, labelID, func(l formList) []listedForm { return l.Forms })
}

// OtherForms downloads the documents that [Client.Forms] leaves out: receipts, and files of a format that Waybill does not expect.
func (c *Client) OtherForms(ctx context.Context, labelID string) ([]Form, error) {
	return c.downloadForms(ctx, labelID, func(l formList) []listedForm { return l.Others })
}

func (c *Client) downloadForms(ctx context.Context, labelID string, choose func(formList) []listedForm) ([]Form, error) {
	list, err := ask[formList](ctx, c, request{
		doing: "listing the forms of label " + labelID, method: http.MethodGet, path: labelPath(labelID, "forms"),
	})
	if err != nil {
		return nil, err
	}
	listed := choose(list)
	forms := make([]Form, len(listed))
	for i, f := range listed {
		forms[i].Kind, forms[i].Copies = f.Kind, max(f.Copies, 1)
		err := c.do(ctx, request{
			doing: "reading a form of label " + labelID, method: http.MethodGet, path: labelPath(labelID, "forms", strconv.Itoa(f.No)),
			read: readDocument(&forms[i].Document, "application/octet-stream"), // The media type of an HTML or unknown form.
		})
		if err != nil {
			return nil, err
		}
	}
	return forms, nil
}

// LabelFilter selects labels. Zero values match all.
type LabelFilter struct {
	OrderID    int64
	VoidState  VoidState
	Carrier    string
	TrackingNo string

	// BoughtFrom (inclusive) and BoughtBefore (exclusive) filter by the time of the purchase.
	BoughtFrom, BoughtBefore time.Time

	// PageSize is the number of labels per request, at most 500. The default is 100.
	PageSize int

	// OrderText replaces OrderID. Without Shop, the order without a shop is selected or, if there
	// is none, the orders with that id in all shops.
	OrderText, Shop string

	DeliveryStatus DeliveryStatus

	// Status is a value of [Label.Status]. Prefer it to VoidState. Discarded labels are listed only if it is "discarded".
	Status string

	// NewestFirst starts with the label that was bought last, also within one order.
	NewestFirst bool

	// ChangedFrom selects the labels that were stored or changed since a time, in the order of their latest changes. To miss
	// nothing, start the next list one minute before this one began, but no later than the latest ChangedAt that you have seen.
	ChangedFrom time.Time
}

type labelPage struct {
	Labels     []Label `json:"labels"`
	NextCursor string  `json:"next_cursor,omitzero"`
}

func (p labelPage) ours() bool { return p.Labels != nil }

// Labels iterates over the caller's labels: by default oldest first, or by parcel and version within one order.
// It fetches pages as needed and stops after an error.
func (c *Client) Labels(ctx context.Context, f LabelFilter) iter.Seq2[Label, error] {
	q := url.Values{}
	put(q, "order_id", f.OrderID)
	put(q, "order_id", f.OrderText)
	put(q, "shop", f.Shop)
	put(q, "status", f.Status)
	put(q, "state", f.VoidState)
	put(q, "carrier", f.Carrier)
	put(q, "tracking_no", f.TrackingNo)
	put(q, "delivery_status", f.DeliveryStatus)
	put(q, "created_from", f.BoughtFrom)
	put(q, "changed_from", f.ChangedFrom)
	put(q, "created_to", f.BoughtBefore)
	put(q, "limit", f.PageSize)
	if f.NewestFirst {
		q.Set("sort", "newest")
	}
	return list(ctx, c, "labels", q, func(p labelPage) ([]Label, string) { return p.Labels, p.NextCursor })
}
