package purchase

import (
	"context"
	"errors"
	"slices"

	"waybill/carrier"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
)

// proof names the question whether an account's present credentials reach the same customer as those of a sender.
type proof struct {
	account     string
	credentials int32
	sender      intent.Sender
}

func proofFor(c *intent.Claim) proof { return proof{c.Account.ID, c.Account.Credentials, c.Sender} }

func (a Account) credentials() int32 {
	if a.Credentials == nil {
		return 0
	}
	return a.Credentials()
}

// secretReplaced reports whether the adapter has read another secret since the step was planned.
func (a *Attempt) secretReplaced() bool { return a.pass.Account.credentials() != a.Account.Credentials }

// joinCredentials notes if the open call may have been sent with another secret or to another address. It may then have reached
// another customer of the carrier, so that neither a miss nor the carrier key says anything about it.
func (s *Service) joinCredentials(c *intent.Claim, row *intent.Row) {
	switch {
	case c.Account.Credentials == 0:
		return
	case row.Progress.OpenCalls > 0 && row.CalledCredentials != 0 && row.CalledCredentials != c.Account.Credentials:
		c.Sender.Credentials = row.CalledCredentials
	case c.Before.Restored:
		c.Sender.Recovery = row.Recovery.Recovery
	default:
		return
	}
	shown, _ := s.proofs.Load(proofFor(c))
	c.Before.Unproved = shown != true
}

// refuted reports whether this process has tried in vain to prove the claim's sender.
func (s *Service) refuted(c *intent.Claim) bool {
	shown, _ := s.proofs.Load(proofFor(c))
	return shown == false
}

// proveSender reports whether the account shows a label that it has sold to the sender of the open call.
func (a *Attempt) proveSender(ctx context.Context) (shown bool, err error) {
	defer func() {
		if err == nil {
			a.worker.proofs.Store(proofFor(a.Claim), shown)
		}
	}()
	known, err := a.cfg.Intents.KnownLabel(ctx, a.Account.ID, a.Sender, a.Before.LastCallUntil)
	switch {
	case err != nil:
		return false, err
	case known == nil: // A backup without labels says nothing about the secret.
		return a.Sender.Recovery != 0, nil
	case known.Credentials == 0, known.Credentials == a.Account.Credentials:
		return true, nil
	}
	if shown, err = a.shows(ctx, known); errors.Is(err, carrier.ErrInconclusive) || errors.Is(err, carrier.ErrNoDocument) {
		return false, nil
	}
	return shown, err
}

// shows asks the account for a label, by a lookup or else for its document.
func (a *Attempt) shows(ctx context.Context, known *intent.KnownLabel) (bool, error) {
	if documents, ok := a.adapter.(carrier.PieceFetcher); ok && a.Account.Caps.Lookup == nil {
		pieces, err := documents.PieceDocuments(ctx, known.Document)
		return len(pieces) > 0 && pieces[0].TrackingNo == known.Document.TrackingNo, err
	}
	found, err := a.adapter.Find(ctx, known.Query)
	if errors.Is(err, carrier.ErrNoLookup) {
		return false, nil
	}
	return slices.ContainsFunc(found, func(l carrier.Label) bool {
		// USPS shows only that the key's label is cancelled, without its number.
		return l.TrackingNo == known.Document.TrackingNo || l.TrackingNo == "" && l.Voided && known.Cancelled
	}), err
}

// proveBeforeRepeat is the step of an account that has a key, but no lookups.
func (a *Attempt) proveBeforeRepeat(ctx context.Context) machine.Conclusion {
	ctx, err := a.waitForSlot(ctx)
	if err != nil {
		return machine.ConcludeProof(a.Before, false, err)
	}
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	shown, err := a.proveSender(ctx)
	conclusion := machine.ConcludeProof(a.Before, shown, err)
	if conclusion.Reason == machine.SecretChanged { // A label that the account does not have is an error too.
		a.worker.proofs.Store(proofFor(a.Claim), false)
	}
	return conclusion
}
