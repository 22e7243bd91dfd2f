package order

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"uuid"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/outbox/accept"
	"waybill/outbox/problem"
)

// Check describes an order that would be accepted. It is empty for one that is already stored.
type Check struct {
	// Choices can take the shipment, and Skipped cannot. Both are in the order in which they are listed.
	Choices []CheckedChoice `json:"choices"`
	Skipped []CheckedChoice `json:"skipped"`

	// Normalized lists the fields that would be changed for the carrier.
	Normalized []string  `json:"normalized"`
	Warnings   []Warning `json:"warnings"`
}

// CheckedChoice is an account and a service. Reason and Detail say why it is skipped.
type CheckedChoice struct {
	Carrier string `json:"carrier"`
	Service string `json:"service"`
	Reason  string `json:"reason,omitzero"`
	Detail  string `json:"detail,omitzero"`
}

// Warning names a field that is probably wrong, although only the carrier can refuse it.
type Warning struct {
	Code    string `json:"code"`
	Pointer string `json:"pointer"`
	Detail  string `json:"detail"`
}

// check sets the results that the orders would get if they were sent together. It stores nothing and asks no carrier.
//
// A batch is repeated until its orders have finished, so a version may follow one that is in the same batch. Such a version's conflict
// counts only if the earlier version is refused.
func (s *Service) check(ctx context.Context, orders ...*vetted) {
	byVersion := slices.SortedStableFunc(slices.Values(orders), func(a, b *vetted) int { return cmp.Compare(a.Parcel.LabelVersion, b.Parcel.LabelVersion) })
	var tried, refused []*vetted
	for _, o := range byVersion {
		if o.err == nil || slices.ContainsFunc(tried, o.waitsFor) {
			tried = append(tried, o)
		} else {
			refused = append(refused, o)
		}
	}
	concurrently(refused, func(o *vetted) { o.result, o.err = s.replayOrRefuse(ctx, o.request, o.known, o.err) })
	answers, err := s.try(ctx, tried)
	var stored []*vetted
	for _, o := range tried {
		switch answer := answers[o]; {
		case err != nil:
			o.err = fmt.Errorf("checking: %w", err)
		case o.err == nil || answer.Kind != accept.Accepted || slices.ContainsFunc(stored, o.waitsFor):
			o.result, o.err = s.resultOf(answer, o.Submission), nil
			if o.result.Unfinished() || answer.Kind == accept.Final {
				stored = append(stored, o)
			}
		}
	}
	for _, o := range orders {
		s.pass(o)
	}
}

// try inserts orders in the rounds of a batch, and rolls them back.
func (s *Service) try(ctx context.Context, orders []*vetted) (map[*vetted]accept.Answer, error) {
	divided := rounds(orders)
	submissions := make([][]accept.Submission, len(divided))
	for i, round := range divided {
		for _, o := range round {
			submissions[i] = append(submissions[i], o.Submission)
		}
	}
	answers, err := s.Outbox.Orders.Check(ctx, submissions...)
	byOrder, inserted := make(map[*vetted]accept.Answer, len(orders)), slices.Concat(divided...)
	for i, answer := range answers {
		byOrder[inserted[i]] = answer
	}
	return byOrder, err
}

// waitsFor reports whether the order is refused only until an earlier one has finished.
func (o *vetted) waitsFor(earlier *vetted) bool {
	p, e := o.Parcel, earlier.Parcel
	refused, _ := errors.AsType[*problem.Error](o.err)
	return refused != nil && refused.Document.Code == problem.LabelVersionConflict &&
		p.Shop == e.Shop && p.Order() == e.Order() && p.LabelVersion == e.LabelVersion+1 &&
		p.ParcelNo >= e.ParcelNo && int(p.ParcelNo-e.ParcelNo) < earlier.Shipment.PieceCount()
}

// pass turns the order's result into a passed check, unless it is an error.
func (s *Service) pass(o *vetted) {
	r := &o.result
	if o.err != nil || !r.Unfinished() && r.LabelID == uuid.Nil() {
		return
	}
	r.Answer, r.Check = accept.Answer{IntentID: r.IntentID}, new(Check)
	if r.IntentID != uuid.Nil() { // A stored order keeps the choices that it was accepted with.
		return
	}
	r.Check.Normalized = o.Normalized.Pointers()
	for _, c := range append([]accept.Choice{{Carrier: o.Carrier, Shipment: o.Shipment}}, value(o.Fallbacks).Choices...) {
		checked := CheckedChoice{s.Carriers.Name(c.Carrier), c.Shipment.Service, c.Skip, c.SkipDetail}
		if c.Skip == "" {
			r.Check.Choices = append(r.Check.Choices, checked)
		} else {
			r.Check.Skipped = append(r.Check.Skipped, checked)
		}
	}
	r.Check.warnOfPostalCode("/ship_to", o.Shipment.ShipTo)
	r.Check.warnOfPostalCode("/ship_from", o.Shipment.ShipFrom)
	r.Check.warnOfPostalCode("/return_address", value(o.Shipment.ReturnAddress))
}

func (c *Check) warnOfPostalCode(at string, a carrier.Address) {
	if detail := catalog.PostalMismatch(a); detail != "" {
		c.Warnings = append(c.Warnings, Warning{"postal_code_mismatch", at + "/postal_code", detail})
	}
}
