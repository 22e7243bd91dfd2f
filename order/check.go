package order

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"uuid"

	"golang.org/x/sync/errgroup"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/outbox/accept"
	"waybill/outbox/problem"
)

// Check describes an order that would be accepted, or that is already stored.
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

// check sets the results that the orders would get if they were sent together. It ignores nil orders, stores nothing and asks no carrier.
//
// A batch is repeated until its orders have finished, so a version may follow one that is in the same batch. Such a version's conflict
// counts only if the earlier version is refused.
func (s *Service) check(ctx context.Context, orders ...*vetted) {
	orders = slices.DeleteFunc(slices.Clone(orders), func(o *vetted) bool { return o == nil })
	slices.SortStableFunc(orders, func(a, b *vetted) int { return cmp.Compare(a.Parcel.LabelVersion, b.Parcel.LabelVersion) })
	var tried []*vetted
	var submissions []accept.Submission
	var lookups errgroup.Group
	lookups.SetLimit(batchConcurrency)
	for _, o := range orders {
		if o.err == nil || slices.ContainsFunc(tried, o.waitsFor) {
			tried, submissions = append(tried, o), append(submissions, o.Submission)
			continue
		}
		lookups.Go(func() error {
			o.result, o.err = s.replayOrRefuse(ctx, o.request, o.known, o.err)
			return nil
		})
	}
	_ = lookups.Wait() // Errors are kept per order.
	answers, err := s.Outbox.Orders.Check(ctx, submissions)
	var stored []*vetted
	for i, o := range tried {
		switch {
		case err != nil:
			o.err = fmt.Errorf("checking: %w", err)
		case o.err == nil || answers[i].Kind != accept.Accepted || slices.ContainsFunc(stored, o.waitsFor):
			o.result, o.err = s.resultOf(answers[i], o.Submission), nil
			if o.result.Unfinished() || o.result.Kind == accept.Final {
				stored = append(stored, o)
			}
		}
	}
	for _, o := range orders {
		s.pass(o)
	}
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
	if r.Carrier == "" { // It was stored under earlier rules.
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
