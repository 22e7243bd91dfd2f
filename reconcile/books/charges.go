package books

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/store"
)

// ChargeDispute is a request to dispute an invoice line that the rules approve, such as the freight of a lost parcel.
type ChargeDispute struct {
	// InvoiceID is a [reconcile.InvoiceKey.ID]. LineNo, TrackingNo or both identify one of its charges.
	InvoiceID, LineNo, TrackingNo string
	// Cents is the amount before tax, or 0 for all of the line that is approved.
	Cents int64
	// Replaces is the amount of the line's earlier claim, if it has one. No other claim is replaced.
	Replaces int64
	// The reason is required, and goes into the dispute file.
	Signature
}

// DisputeCharge withholds a charge with its tax, and returns its finding, which is disputed like any other.
func (b Books) DisputeCharge(ctx context.Context, d ChargeDispute) (f reconcile.Finding, changed bool, err error) {
	if d.Signature, err = d.checked(true); err != nil {
		return f, false, err
	}
	line, err := b.disputedLine(ctx, d)
	if err != nil {
		return f, false, err
	}
	earlier, err := store.New(b.DB).Claim(ctx, line.LineKey)
	if err != nil {
		return f, false, err
	}
	line.FindingID = cmp.Or(earlier.FindingID, line.DisputeID())
	replaced, err := b.withhold(ctx, line, d.Replaces, d.Actor)
	if err != nil {
		return f, false, err
	}
	n, err := store.New(b.DB).Decide(ctx, store.Decision{IDs: []string{line.FindingID}, Action: store.Dispute, Actor: d.Actor, Why: d.Why})
	if err == nil {
		f, _, err = store.New(b.DB).Finding(ctx, line.FindingID)
	}
	return f, replaced || n > 0, err
}

// disputedLine finds the one charge that a request means.
func (b Books) disputedLine(ctx context.Context, d ChargeDispute) (line store.DisputedLine, err error) {
	if d.LineNo == "" && d.TrackingNo == "" {
		return line, invalid("name the charge by its line number or its tracking number")
	}
	i, err := store.New(b.DB).Invoice(ctx, d.InvoiceID)
	if err != nil {
		return line, err
	}
	found, err := store.New(b.DB).FindLines(ctx, i, d.LineNo, d.TrackingNo)
	found = slices.CompactFunc(found, func(a, b store.Line) bool { return a.LineNo == b.LineNo && a.TrackingNo == b.TrackingNo })
	isTax := func(l store.Line) bool { return l.Kind == invoice.Tax }
	if untaxed := slices.DeleteFunc(slices.Clone(found), isTax); len(untaxed) > 0 {
		found = untaxed // Tax is withheld with its charge.
	}
	switch {
	case err != nil, len(found) == 0:
		return line, cmp.Or(err, invalid("invoice %s has no charge with this line or tracking number", i.InvoiceNo))
	case len(found) > 1:
		var choices []string
		for _, l := range found[:min(len(found), 10)] {
			choices = append(choices, fmt.Sprintf("%q for %s (%s, %s)", l.LineNo, cmp.Or(l.TrackingNo, "the account"), l.Kind, amount(l.Cents, i.Currency)))
		}
		return line, invalid("several charges match, so name one by its line number: %s", strings.Join(choices, ", "))
	case d.Cents < 0 || d.Cents > found[0].Cents:
		return line, invalid("the amount must be positive, and at most the line's %s", amount(found[0].Cents, i.Currency))
	}
	line.LineKey = reconcile.LineKey{InvoiceKey: i.InvoiceKey, LineNo: found[0].LineNo, TrackingNo: found[0].TrackingNo}
	line.Kind, line.Cents, line.Reason = found[0].Kind, cmp.Or(d.Cents, found[0].Cents), d.Why
	return line, nil
}

// withhold stores a disputed line and evaluates it, and reports whether it has replaced a claim. It keeps a line's first claim only
// if that becomes a finding.
func (b Books) withhold(ctx context.Context, line store.DisputedLine, replaces int64, actor string) (replaced bool, err error) {
	s := store.New(b.DB)
	if replaced, err = s.AddDisputedLine(ctx, line, replaces, actor); err != nil {
		return false, err
	}
	err = b.Turns.evaluate(ctx, func() error { return b.Evaluator.Refresh(ctx, line.Carrier) })
	if errors.Is(err, evaluate.ErrBusy) || errors.Is(err, evaluate.ErrNeverRun) {
		err = fmt.Errorf("%w: %w", store.ErrConflict, err)
	}
	if err != nil && replaced {
		return true, fmt.Errorf("%w; the new claim is saved, and counts from the next reconciliation run", err)
	}
	if err == nil {
		_, _, err = s.Finding(ctx, line.FindingID)
	}
	if errors.Is(err, store.ErrNotFound) {
		err = conflict("the %s charge for %s on invoice %s has no approved amount to dispute; if a finding already withholds it, dispute that finding",
			strings.ReplaceAll(string(line.Kind), "_", " "), cmp.Or(line.TrackingNo, "the account"), line.InvoiceNo)
	}
	if err != nil {
		return false, errors.Join(err, s.DropDisputedLine(context.WithoutCancel(ctx), line.FindingID))
	}
	return replaced, nil
}

// withholdReported prepares a dispute of findings from a report. An informational finding is not stored, because its
// charge is approved. This withholds each such charge under the finding's id, so that it can then be disputed.
func (b Books) withholdReported(ctx context.Context, unknown []string, by Signature) error {
	by, err := by.checked(true)
	if err != nil {
		return err
	}
	var reported map[string]reconcile.Finding
	err = b.Turns.evaluate(ctx, func() (err error) {
		reported, err = b.Evaluator.Lookup(ctx, unknown)
		return err
	})
	if err != nil {
		return err
	}
	lines := make([]store.DisputedLine, len(unknown))
	for n, id := range unknown {
		f, found := reported[id]
		if !found {
			return fmt.Errorf("%w: %.40q", store.ErrNotFound, id)
		}
		if lines[n], err = b.reportedLine(ctx, f); err != nil {
			return err
		}
	}
	for _, line := range lines {
		line.Reason = by.Why
		if _, err := b.withhold(ctx, line, 0, by.Actor); err != nil {
			return err
		}
	}
	return nil
}

// reportedLine returns the largest line of an informational finding, with the amount that the finding is about.
func (b Books) reportedLine(ctx context.Context, f reconcile.Finding) (store.DisputedLine, error) {
	line := store.DisputedLine{
		LineKey:       reconcile.LineKey{InvoiceKey: f.InvoiceKey(), LineNo: f.LineNo, TrackingNo: f.TrackingNo},
		ChargeDispute: reconcile.ChargeDispute{FindingID: f.ID, Cents: f.Stake().Amount()},
		Kind:          f.ChargeKind,
	}
	if f.InvoiceNo == "" || f.LineNo == "" || line.Cents <= 0 {
		return line, conflict("finding %s is %s, which is not about one charge; dispute a line of its invoice instead, such as with `waybill reconcile disputes add`", f.ID, f.Kind)
	}
	i, err := store.New(b.DB).Invoice(ctx, f.InvoiceKey().ID())
	if err != nil {
		return line, err
	}
	// The finding has the tracking number of its first line, which may be that of another piece.
	found, err := store.New(b.DB).FindLines(ctx, i, f.LineNo, "")
	if line.InvoiceKey = i.InvoiceKey; len(found) == 1 {
		line.TrackingNo = found[0].TrackingNo
	}
	if earlier, err := store.New(b.DB).Claim(ctx, line.LineKey); err != nil || cmp.Or(earlier.FindingID, f.ID) != f.ID {
		return line, cmp.Or(err, conflict("the charge of finding %s is already disputed as finding %s", f.ID, earlier.FindingID))
	}
	return line, err
}
