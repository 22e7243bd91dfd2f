package dev

import (
	"context"
	"net/http"
	"strings"
)

// doubt is a carrier that can be asked nothing: it honours no key and shows no labels.
func (s *story) doubt(ctx context.Context) error {
	s.step("A carrier without idempotency keys charges and never responds",
		"FedEx has no idempotency key and cannot prove that it sold nothing. A retry could pay twice,",
		"so the order is marked in doubt for manual review.")
	if err := s.client.fail(ctx, "hang_after_charge"); err != nil {
		return err
	}
	o := newOrder(918277, 900)
	o.body = strings.NewReplacer(`"service": "ground"`, `"service": "FEDEX_GROUND", "carrier": "fedex"`,
		`"country": "US"`, `"country": "US", "phone": "5035550100"`).Replace(o.body)
	a, err := s.client.submit(ctx, o.key, o.body, 0)
	if err != nil {
		return err
	}
	s.check("status (202 means accepted)", http.StatusAccepted, a.status)
	id := decode[intent](a).IntentID
	if err := await(ctx, "the order is in doubt", func(ctx context.Context) (bool, error) {
		a, err := s.client.read(ctx, "/v1/intents/"+id)
		s.doubtful = decode[intent](a)
		return s.doubtful.State == "in_doubt", err
	}); err != nil {
		return err
	}
	s.check("who settles it", "person", s.doubtful.SettledBy)
	s.check("calls made to the carrier", 1, s.doubtful.Calls)
	return nil
}

// void gives a label back.
func (s *story) void(ctx context.Context) error {
	s.step("Void a label",
		"DELETE /v1/labels/{label_id}, three times: the carrier is asked once.")
	for range 3 {
		if _, err := s.client.void(ctx, s.crowded.LabelID); err != nil {
			return err
		}
	}
	var l label
	if err := await(ctx, "the label is void", func(ctx context.Context) (bool, error) {
		a, err := s.client.read(ctx, "/v1/labels/"+s.crowded.LabelID)
		l = decode[label](a)
		return l.VoidState != "requested", err
	}); err != nil {
		return err
	}
	s.check("the label", "voided", l.VoidState)
	return nil
}

// reconcileDoubt is the invoice of the carrier that could not be asked, in the form in which FedEx
// Billing Online gives it.
func (s *story) reconcileDoubt(ctx context.Context) error {
	s.step("FedEx's invoice settles what was in doubt",
		"An invoice line has the order's reference, so the label was bought. --settle records it.")
	charge, err := s.charged(ctx, s.doubtful.Reference)
	if err != nil {
		return err
	}
	text, err := s.client.invoice(ctx, "fedex", "")
	if err != nil {
		return err
	}
	status, r, _, err := s.reconcileFile(ctx, "fedex", "fedex.csv", text, "--settle")
	if err != nil {
		return err
	}
	s.check("exit status (0 means clean)", 0, status)
	s.check("intents settled", 1, r.count("intent_settled"))
	s.check("the invoice's lines add up to its total", true, r.foots())
	a, err := s.client.read(ctx, "/v1/intents/"+s.doubtful.IntentID)
	if err != nil {
		return err
	}
	in := decode[intent](a)
	s.check("the order", "purchased", in.State)
	if a, err = s.client.read(ctx, "/v1/labels/"+in.LabelID); err != nil {
		return err
	}
	l := decode[label](a)
	s.check("its label", charge.TrackingNo+", "+money(charge.AmountCents, charge.Currency), l.TrackingNo+", "+money(l.CostCents, l.Currency))
	return nil
}

// charged is the one charge that bears a reference.
func (s *story) charged(ctx context.Context, reference string) (found entry, err error) {
	charges, err := s.client.charges(ctx)
	n := 0
	for _, c := range charges {
		if c.Reference == reference {
			found, n = c, n+1
		}
	}
	s.check("charges in the carrier's ledger", 1, n)
	return found, err
}
