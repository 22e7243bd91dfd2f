package order

import (
	"crypto/sha256"
	"strings"

	"waybill/carrier/catalog"
	"waybill/outbox/accept"
	"waybill/outbox/query"
)

// fingerprints identify an order's body. isReal is its [accept.Submission.Real].
type fingerprints struct {
	stored [sha256.Size]byte
	others accept.Equivalents
	isReal bool

	// validateOnly is true if the body asks for a check instead of a purchase.
	validateOnly bool
}

// prepare decodes and validates an order for the accounts in view. With an error it still returns the fingerprints if
// the body may have been valid under earlier rules.
func (s *Service) prepare(r Request, view *catalog.Catalog, under rules) (_ accept.Submission, known *fingerprints, _ error) {
	var wire labelRequest
	found, err := decoder.Decode(r.Body, &wire)
	if err != nil {
		return accept.Submission{}, nil, err
	}
	isTest := false
	if choices := s.choicesOf(&wire); len(choices) > 0 {
		isTest = s.Carriers.IsTestAmongReal(choices[0].Carrier)
	}
	hashes := fingerprints{wire.storedFingerprint(s.Carriers), spellings{&wire}, !isTest, wire.ValidateOnly}
	s = s.with(view) // Only now, because the fingerprint must not depend on the caller's access.
	if len(found) == 0 {
		known = &hashes
	}
	now := s.Now()
	wire.checkFirstSent(&found, now)
	if under.lapsed {
		now = wire.lastValidAt(now)
	}
	wire.check(&found, s.Carriers.DefaultShipFrom)
	routed := s.route(&found, &wire, now, under)
	// A method skips a connector that has not responded, unless no other choice can take the order.
	if known != nil && (wire.Method == nil || routed.account == "") {
		if err := s.checkDeclared(&wire); err != nil {
			return accept.Submission{}, known, err
		}
	}
	buyBy := s.deadline(&found, &wire, routed.account, now)
	priority := wire.priority(&found, r.Awaited)
	if len(found) > 0 {
		return accept.Submission{}, known, found.Err()
	}
	return accept.Submission{
		CallerID:    r.CallerID,
		Key:         r.Key,
		Fingerprint: hashes.stored,
		Equivalents: hashes.others,
		RequestID:   r.RequestID,
		Parcel:      wire.parcel(),
		Carrier:     routed.first.Carrier,
		Real:        hashes.isReal,
		Shipment:    routed.first.Shipment,
		Normalized:  query.FieldList(strings.Join(routed.normalized, " ")),

		VoidPrevious: value(wire.VoidPrevious),
		BuyBy:        buyBy,
		Fallbacks:    routed.fallbacks,
		Priority:     priority,
		Metadata:     query.NewMetadata(wire.Metadata),
		FirstSentAt:  wire.FirstSentAt,
	}, known, nil
}
