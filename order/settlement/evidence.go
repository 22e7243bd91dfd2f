package settlement

import (
	"cmp"
	"slices"

	"waybill/carrier"
	"waybill/outbox/query"
	"waybill/outbox/settle"
	"waybill/reconcile"
)

// Evidence is what responses, searches and invoices have shown about an order since it was last tried again.
type Evidence struct {
	// Sighted lists the tracking numbers, or ids, of the labels that were shown.
	Sighted []string

	// Label is what is known of the label, if exactly one was shown. Its cost has no currency unless it was stated.
	// Its service is empty unless it differs from the order's.
	Label carrier.Label

	// OtherRecipient is true if the carrier has ever shown another recipient's label under the order's reference. An invoice or
	// a shipping history then cannot tell which label is the order's.
	OtherRecipient bool
}

// NewEvidence reads an order's timeline and findings.
func NewEvidence(timeline []query.TimelineEntry, findings []reconcile.Finding) (e Evidence) {
	if e.OtherRecipient = slices.ContainsFunc(timeline, ofOtherRecipient); e.OtherRecipient {
		timeline, findings = slices.DeleteFunc(slices.Clone(timeline), ofOtherRecipient), nil
	}
	var label carrier.Label
	for _, l := range shownLabels(timeline, findings) {
		if name := cmp.Or(l.TrackingNo, l.ID); !slices.Contains(e.Sighted, name) {
			e.Sighted = append(e.Sighted, name)
		}
		label.ID, label.TrackingNo, label.Cost = cmp.Or(label.ID, l.ID), cmp.Or(label.TrackingNo, l.TrackingNo), cmp.Or(label.Cost, l.Cost)
		label.Service = cmp.Or(label.Service, l.Service)
	}
	if len(e.Sighted) == 1 {
		label.CostUnknown = label.Cost.Currency == "" && slices.ContainsFunc(timeline, isSearchMatch)
		e.Label = label
	}
	return e
}

func shownLabels(timeline []query.TimelineEntry, findings []reconcile.Finding) (labels []carrier.Label) {
	unrelated := []string{"lookup_found_another_shipment", "sold_before"}
	for _, e := range timeline {
		switch {
		case dismisses(e):
			labels = nil
		case e.TrackingNo+e.CarrierLabelID != "" && e.Outcome != "found_void" && !slices.Contains(unrelated, e.Reason):
			labels = append(labels, carrier.Label{
				ID: e.CarrierLabelID, TrackingNo: e.TrackingNo, Service: e.Service, Cost: carrier.Money{Cents: e.CostCents, Currency: e.Currency},
			})
		}
	}
	for _, f := range findings {
		if f.TrackingNo != "" && f.Billed.Cents > 0 && f.State != reconcile.Cleared {
			labels = append(labels, carrier.Label{TrackingNo: f.TrackingNo, Cost: f.Billed}) // An invoice has no label id.
		}
	}
	return labels
}

func ofOtherRecipient(e query.TimelineEntry) bool { return e.CarrierCode == carrier.CodeOtherRecipient }

// dismisses reports whether the labels before an entry are dealt with.
func dismisses(e query.TimelineEntry) bool {
	return e.Outcome == string(settle.TryAgain) || e.Reason == "lost_label_cancelled"
}

// isSearchMatch reports whether a search found a label, which has no price.
func isSearchMatch(e query.TimelineEntry) bool {
	return e.Reason == "search_found_label" || e.Reason == "cancelling_lost_label"
}
