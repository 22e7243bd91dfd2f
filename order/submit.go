package order

import (
	"context"
	"errors"
	"fmt"

	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/query"
)

// Submit validates and stores an order, or finds the earlier order with the same key.
func (s *Service) Submit(ctx context.Context, r Request) (Result, error) {
	submission, known, err := s.prepare(r, s.Carriers.For(r.CallerID), rules{})
	if err == nil {
		var readErr error
		if err, readErr = s.refusePadding(ctx, submission.Parcel); readErr != nil {
			return Result{}, readErr
		}
	}
	if known != nil && (err != nil || skipped(submission) > 0) {
		submission, err = s.prepareLapsed(ctx, r, submission, err)
	}
	if err == nil {
		err = s.checkVersion(ctx, submission)
	}
	if err != nil {
		return s.replayOrRefuse(ctx, r, known, err)
	}
	started := s.Now()
	answer, err := s.Outbox.Orders.Accept(ctx, submission)
	if err != nil {
		return Result{}, fmt.Errorf("accepting: %w", err)
	}
	s.AcceptSeconds.Observe(s.Now().Sub(started).Seconds())
	return Result{answer, submission.Parcel, s.Carriers.Name(submission.Carrier)}, nil
}

// Refuse replaces Submit when the transport could not read the body. It returns cause, except that
// an oversized body under a known key is reported as a reuse of that key.
func (s *Service) Refuse(ctx context.Context, r Request, cause error) (Result, error) {
	return s.replayOrRefuse(ctx, r, nil, cause)
}

// checkVersion refuses a reprint unless the caller's previous version has finished or is cancelled.
func (s *Service) checkVersion(ctx context.Context, submission accept.Submission) error {
	err := s.Outbox.Orders.MayOrder(ctx, submission)
	if !errors.Is(err, accept.ErrVersionConflict) {
		return err
	}
	callerID, parcel := submission.CallerID, submission.Parcel
	previous := parcel.LabelVersion - 1
	filter := query.IntentFilter{Shop: parcel.Shop, Order: parcel.Order()}
	for page, more := (query.Page{Limit: 500}), true; more; {
		var intents []query.Intent
		if intents, more, err = s.Outbox.Intents(ctx, callerID, filter, page); err != nil {
			return fmt.Errorf("reading the previous version: %w", err)
		}
		for _, i := range intents {
			page.After = i.ID
			if i.Parcel.ParcelNo != parcel.ParcelNo || i.Parcel.LabelVersion != previous {
				continue
			}
			switch {
			case i.CancelRequested && !i.State.Final():
				if err := s.Outbox.Orders.MayOrder(ctx, submission); !errors.Is(err, accept.ErrVersionConflict) {
					return err // It was cancelled since the first check.
				}
				return problem.Refuse(problem.LabelVersionConflict, fmt.Sprintf(
					"Version %d is cancelled, but its label may have been printed before a database restore. Wait for it to finish.", previous))
			case i.State == machine.Pending:
				return problem.Refuse(problem.LabelVersionConflict,
					fmt.Sprintf("Version %d is still pending. Wait for it to finish, or cancel it.", previous))
			case i.State == machine.InDoubt:
				return problem.Refuse(problem.LabelVersionConflict,
					fmt.Sprintf("Version %d is in doubt. Wait until it is settled, or cancel it and accept that the carrier may charge for both versions.", previous))
			default:
				return nil // It finished since MayOrder.
			}
		}
	}
	// The text must not reveal whether another caller has ordered the parcel.
	return problem.Refuse(problem.LabelVersionConflict, fmt.Sprintf(
		"You have not ordered version %d. Order it first. If that returns parcel_already_labelled without an intent_id, "+
			"another caller owns the parcel: ask that caller or an operator.", previous))
}

// replayOrRefuse looks up the key of an invalid order before refusing it. A retry of an order accepted
// under earlier rules gets its saved response, and a different body gets idempotency_key_reused.
func (s *Service) replayOrRefuse(ctx context.Context, r Request, known *fingerprints, cause error) (Result, error) {
	var refused *problem.Error
	if !errors.As(cause, &refused) {
		return Result{}, cause
	}
	switch refused.Document.Code {
	case problem.MalformedJSON, problem.InvalidRequest, problem.BodyTooLarge, problem.LabelVersionConflict, problem.Unavailable:
	default:
		return Result{}, cause
	}
	hashes := value(known) // The zero value matches no stored order.
	answer, err := s.Outbox.Orders.Lookup(ctx, accept.Submission{
		CallerID: r.CallerID, Key: r.Key, Fingerprint: hashes.stored, Equivalents: hashes.others, Real: hashes.isReal,
	})
	switch {
	case err != nil:
		return Result{}, fmt.Errorf("looking up a refused request: %w", err)
	case answer.Kind == accept.NoSuchKey:
		return Result{}, cause
	}
	return Result{Answer: answer}, nil
}
