package machine

import (
	"slices"
	"time"

	"waybill/carrier"
)

// The reasons of calls that are closed without proof.
const (
	ShippedAnyway    Reason = "shipped_anyway"
	ReplacedInDoubt  Reason = "replaced_in_doubt"
	RiskLimitReached Reason = "risk_limit_reached"
	RiskedLabelFound Reason = "risked_label_found"
	RiskedLabelKept  Reason = "risked_label_not_voided"
)

// ShipAnyway lets a blind account close an open call without proof, and accept that it may have been charged. The zero
// value turns it off.
type ShipAnyway struct {
	// After is how long searches must have found nothing.
	After time.Duration

	// DailyLimitCents bounds the estimated price of the calls that are closed in one day.
	DailyLimitCents int64
}

// mayRisk reports whether the intent's open call may ever be closed without proof. After a restore it may not, because its
// label may be on a parcel. Nor may it if a response has shown a label.
func (s Search) mayRisk(policy Policy) bool {
	return s.ShipAnyway.DailyLimitCents > 0 && !s.Restored && s.OpenCalls == 1 && len(s.Seen) == 0 && !s.Unreadable &&
		s.Lost+s.Risked+1 < policy.chargeableCalls(false)
}

// RiskDue reports whether a search that finds nothing now leads to shipping anyway, if the daily limit allows.
func (s Search) RiskDue(policy Policy) bool {
	return s.mayRisk(policy) && s.Elapsed >= s.ShipAnyway.After
}

// shipAnyway closes the open call after a search without a match. An order with an alternative then prefers that.
func (s Search) shipAnyway(miss Evidence) SearchConclusion {
	c := Conclusion{State: Pending, Reason: ShippedAnyway, Closes: 1, Renew: true, Strike: s.HasFallback, Evidence: []Evidence{miss}}
	return SearchConclusion{Conclusion: c.note("risked")}
}

// ConcludeReplaced ends a cancelled order without proof, because its caller has ordered a later version.
func ConcludeReplaced() Conclusion {
	return Conclusion{Reason: ReplacedInDoubt}.note("risked").Cancel()
}

// MinPursuitWait is the delay before the first step of a [Pursuit].
const MinPursuitWait = 2 * time.Second

// Pursuit is the search for the label of a call that was closed without proof. It acts only once its intent has ended,
// because until then a match may be the label of a later call.
type Pursuit struct {
	// Searches counts the searches so far.
	Searches int

	// Stored lists the tracking numbers of the intent's labels and their pieces, at any account.
	Stored []string

	// Delivered is the tracking number of the intent's label if the searched account has sold it, and otherwise empty.
	Delivered string

	// MayBeInUse is true if a label that Waybill has not stored may be on a parcel: a person's verdict has ended the intent,
	// or a restore concerns it.
	MayBeInUse bool

	// Dismissed lists, by [LabelKey], the labels that an operator knew of when ordering another call. They are not voided,
	// because the operator may have used them.
	Dismissed []string

	// OtherRecipients is as in [Progress].
	OtherRecipients []string
}

// PursuitConclusion is the result of one search of a [Pursuit].
type PursuitConclusion struct {
	// Found is the label that the call has bought, or nil. It is voided if Reason is RiskedLabelFound.
	Found  *carrier.Label
	Reason Reason

	// Others has an entry for each label of another recipient that was not known before.
	Others []Evidence

	// Again is the delay before the next search. Zero ends the pursuit.
	Again time.Duration
}

// Conclude interprets the result of a search. inconclusive is true if the carrier has scanned one of the labels.
func (p Pursuit) Conclude(ship carrier.Shipment, ref string, found []carrier.Label, inconclusive bool) PursuitConclusion {
	own, others := splitByRecipient(ship, p.OtherRecipients, found)
	c := p.concludeOwn(ship, ref, own, inconclusive)
	c.Others = slices.DeleteFunc(others, func(e Evidence) bool { return slices.Contains(p.OtherRecipients, e.Label.TrackingNo) })
	return c
}

func (p Pursuit) concludeOwn(ship carrier.Shipment, ref string, found []carrier.Label, inconclusive bool) PursuitConclusion {
	stored := func(l carrier.Label) bool {
		return slices.Contains(p.Stored, l.TrackingNo) ||
			slices.ContainsFunc(l.Pieces, func(piece carrier.LabelPiece) bool { return slices.Contains(p.Stored, piece.TrackingNo) })
	}
	extra := slices.IndexFunc(found, func(l carrier.Label) bool { return !l.Voided && !stored(l) && matches(ship, ref, &l) })
	// Unless the search also shows the delivered label, its match could be that label under another number.
	distinct := p.Delivered == "" || slices.ContainsFunc(found, func(l carrier.Label) bool { return l.TrackingNo == p.Delivered })
	switch {
	case extra >= 0 && distinct && (p.MayBeInUse || inconclusive || slices.Contains(p.Dismissed, LabelKey(found[extra]))):
		return PursuitConclusion{Found: &found[extra], Reason: RiskedLabelKept}
	case extra >= 0 && distinct:
		return PursuitConclusion{Found: &found[extra], Reason: RiskedLabelFound}
	case p.Searches < len(searchSchedule):
		return PursuitConclusion{Again: searchSchedule[p.Searches]}
	default:
		return PursuitConclusion{}
	}
}
