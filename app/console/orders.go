package console

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"uuid"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/order"
	"waybill/order/fleet"
	"waybill/order/printing"
	"waybill/order/records"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/shippable"
	"waybill/outbox/void"
	"waybill/reconcile"
	"waybill/storage/document"
)

// parcel is everything known about one intent.
type parcel struct {
	query.Intent
	records.Request
	Timeline []query.TimelineEntry
	Changes  []records.Change
	Findings []reconcile.Finding

	// services names the service codes.
	services *catalog.Catalog
}

// loadParcel removes what the user's role may not see, so that no template can show it.
func (c *Console) loadParcel(r *request, id uuid.UUID) (p parcel, err error) {
	ctx := r.Context()
	p.services = c.Carriers
	if p.Intent, err = c.Outbox.AnyIntent(ctx, id); err != nil {
		return p, err
	}
	var requestErr, timelineErr, changesErr error
	p.Request, requestErr = c.Lookups.Request(ctx, id)
	p.Timeline, timelineErr = c.Outbox.Timeline(ctx, p.CallerID, id)
	p.Changes, changesErr = c.Lookups.Changes(ctx, id)
	p.Findings, err = c.Lookups.Findings(ctx, id)
	if p.Current < len(p.Choices) && p.Choices[p.Current].Carrier != p.Carrier {
		// A settlement named another choice as the seller.
		p.Current = slices.IndexFunc(p.Choices, func(c records.Choice) bool { return c.Carrier == p.Carrier })
	}
	if !r.role.has(operator) {
		p.redact(r.role)
	}
	return p, cmp.Or(requestErr, timelineErr, changesErr, err)
}

// MetadataValues returns the caller's own keys and values.
func (p *parcel) MetadataValues() (values map[string]string, err error) {
	if p.Metadata != "" {
		err = json.Unmarshal(p.Metadata.JSON(), &values)
	}
	return values, err
}

// redact removes what only operators see. Unless the user has the support role, it also removes addresses and the carrier's
// text, which may quote them.
func (p *parcel) redact(user role) {
	p.Metadata = ""
	p.CarrierMessage = plainMessage(p.CarrierCode, p.CarrierMessage)
	p.Waiting.CarrierMessage = plainMessage(p.Waiting.CarrierCode, p.Waiting.CarrierMessage)
	p.Shipment = visibleShipment(p.Shipment, user)
	if !user.has(support) {
		p.CarrierMessage, p.Waiting.CarrierMessage = "", ""
	}
	if !user.has(viewer) {
		p.Findings = nil
	}
	for i, e := range p.Timeline {
		p.Timeline[i].Words = plainMessage(e.CarrierCode, e.Words)
		// The reason for a settlement may quote an invoice, and a failed lookup has a technical error.
		if !user.has(support) || e.Actor != "" || e.Outcome == "failed" {
			p.Timeline[i].Words = ""
		}
	}
	for i := range p.Changes {
		if !user.has(support) {
			p.Changes[i].Reason = ""
		}
	}
}

// labelView is a label with its documents and invoice lines.
type labelView struct {
	query.Label
	TrackingURL string
	Tracking    *trackingView
	Charges     []records.Charge
	Forms       []document.File
	// NoForms is true if the label has forms that have not been fetched.
	NoForms bool
	// Parts lists the pieces of a multi-piece label.
	Parts []piece
	// Preview is the format of the document. If it is empty, NoPreview says why.
	Preview   carrier.Format
	NoPreview string
}

// Manifested reports whether the label is on a manifest.
func (l *labelView) Manifested() bool { return l.ManifestID != uuid.Nil() }

// piece is a parcel of a multi-piece label. File is the number of its document.
type piece struct {
	No, File                int
	TrackingNo, TrackingURL string
}

func (c *Console) showOrder(r *request) error {
	p, err := c.loadParcel(r, r.pathID("id"))
	if err != nil {
		return err
	}
	parcels, err := c.Lookups.Order(r.Context(), p.Parcel)
	var label *labelView
	if id := cmp.Or(p.LabelID, p.DiscardedLabelID); err == nil && id != uuid.Nil() {
		label, err = c.loadLabel(r, id)
	}
	if err != nil {
		return err
	}
	if label != nil && !r.role.has(operator) {
		label.VoidMessage = "" // It includes the carrier's text, which may quote an address.
	}
	this := slices.IndexFunc(parcels, func(other records.Parcel) bool { return other.ID == p.ID })
	if this < 0 { // The order was archived between two reads.
		return errStale
	}
	earlier, later := parcels[this].ValidVersions(parcels)
	stoppable := p.State == machine.Purchased && !p.Archived && label.Standing.CanStopParcel() && label.VoidState != void.Voided && !parcels[this].Scanned
	var noWorker bool
	if p.FinishedAt == nil && p.Waiting.Reason == "" {
		running, err := c.Lookups.Processes(r.Context())
		if err != nil {
			return err
		}
		noWorker = !running.Has(fleet.Worker)
	}
	return c.render(r, "order", "Order "+p.Parcel.Order(), data{
		"P": &p, "This": parcels[this], "Earlier": earlier, "Later": later, "Parcels": parcels, "Label": label, "Query": r.filterQuery(),
		"Stoppable": stoppable, "Remaining": remainingLabel(earlier), "Verdict": verdictOf(parcels[this], label),
		"Piece": r.integer("piece"), "NoWorker": noWorker, "ClosesWholeDay": c.closesWholeDay(p.Carrier),
	})
}

// remainingLabel returns the earlier version that would ship if an order without a label were cancelled, or nil.
func remainingLabel(earlier []records.Parcel) *records.Parcel {
	if n := len(earlier); n > 0 && !earlier[n-1].Scanned && earlier[n-1].Status != string(shippable.Cancelled) {
		return &earlier[n-1]
	}
	return nil
}

func (c *Console) loadLabel(r *request, id uuid.UUID) (_ *labelView, err error) {
	var l labelView
	if l.Label, err = c.Outbox.AnyLabel(r.Context(), id); err != nil {
		return nil, err
	}
	if r.role.has(viewer) {
		if l.Charges, err = c.Lookups.Charges(r.Context(), id); err != nil {
			return nil, err
		}
	}
	if l.Tracking, err = c.loadTracking(r, l.Label); err != nil {
		return nil, err
	}
	l.TrackingURL = order.TrackingURL(c.Carriers, l.Carrier, l.Service, l.TrackingNo)
	for i, trackingNo := range l.Pieces.Numbers() {
		l.Parts = append(l.Parts, piece{
			No: i + 1, File: document.PieceFile(i + 1), TrackingNo: trackingNo, TrackingURL: order.TrackingURL(c.Carriers, l.Carrier, l.Service, trackingNo),
		})
	}
	if !r.role.has(support) {
		l.CustomReference = ""
	}
	if !r.role.has(operator) {
		l.Note, l.Metadata, l.NoPreview = "", "", "Only operators can see label images."
		return &l, nil
	}
	doc, err := c.document(r, l.Label, 0)
	if err == nil {
		l.Preview = doc.Format
		if l.Forms, err = c.Outbox.Documents.Forms(r.Context(), l.CallerID, id); errors.Is(err, problem.ErrNotFound) {
			l.NoForms, err = true, nil
		}
		return &l, err
	}
	// The rest of the page stays available while object storage is not.
	var status int
	if status, l.NoPreview = describe(err); status >= http.StatusInternalServerError {
		c.Logger.Error("reading a document failed", zap.Stringer("label_id", id), zap.Error(err))
	}
	return &l, nil
}

// document returns the label (number 0), or the document of a form or a further piece.
func (c *Console) document(r *request, l query.Label, no int) (carrier.Document, error) {
	obstacles, err := c.Lookups.Obstacles(r.Context(), l.ID)
	switch {
	case err != nil:
		return carrier.Document{}, err
	case obstacles.ToPrinting() == shippable.Replaced:
		return carrier.Document{}, fail(http.StatusGone, "A later version has replaced this label. Ship the later version. This label prints again only if the later label is voided.")
	case obstacles.ToPrinting() != "":
		return carrier.Document{}, fail(http.StatusGone, "This label was withdrawn and must not be shipped.")
	case no == 0:
		doc, _, err := c.Outbox.Documents.Label(r.Context(), l.CallerID, l.ID, 1)
		return doc, err
	}
	return c.Outbox.Documents.Form(r.Context(), l.CallerID, l.ID, no)
}

// serveDocument previews a document for GET. For POST, it also records the piece as printed.
func (c *Console) serveDocument(r *request) error {
	no, err := strconv.ParseUint(r.PathValue("no"), 10, 16)
	if err != nil {
		return errNotFound
	}
	label, err := c.Outbox.AnyLabel(r.Context(), r.pathID("id"))
	if err != nil {
		return err
	}
	doc, err := c.document(r, label, int(no))
	if err != nil {
		return err
	}
	name, piece := label.TrackingNo, 1
	if further := int(no) - document.PieceFile(2) + 2; further >= 2 {
		name, piece = fmt.Sprintf("%s-piece-%d", name, further), further
	} else if no > 0 {
		name, piece = fmt.Sprintf("%s-form-%d", name, no), 0
	}
	if r.Method == http.MethodPost && piece > 0 {
		job := r.printJob([]uuid.UUID{label.IntentID})
		if err := c.Waves.Record(r.Context(), job, printing.Piece{LabelID: label.ID, No: piece}); err != nil {
			return c.explainPrint(r, job, err)
		}
		r.announcePrint()
	}
	r.sendDocument(name, doc)
	return nil
}

// sendDocument shows a carrier's document, or downloads it if the URL says so. The name has no extension.
func (r *request) sendDocument(name string, doc carrier.Document) {
	disposition := "inline"
	if r.Form.Has("download") {
		disposition = "attachment"
	}
	r.w.Header().Set("Content-Type", doc.Format.ContentType())
	r.w.Header().Set("Content-Disposition", mime.FormatMediaType(disposition, map[string]string{"filename": name + "." + string(doc.Format)}))
	r.w.Header().Set("Content-Security-Policy", "script-src 'none'; frame-ancestors 'self'")
	_, _ = r.w.Write(doc.Content) // The browser may have gone.
}
