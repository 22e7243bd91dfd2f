package order

import (
	"context"
	"errors"
	"fmt"

	"waybill/outbox/accept"
	"waybill/outbox/problem"
)

// Submit validates and stores an order, or finds the earlier order with the same key. It only checks an order that has validate_only.
func (s *Service) Submit(ctx context.Context, r Request) (Result, error) {
	o := &vetted{request: r}
	s.vet(ctx, o)
	return s.submit(ctx, o)
}

func (s *Service) submit(ctx context.Context, o *vetted) (Result, error) {
	switch {
	case value(o.known).validateOnly:
		s.check(ctx, o)
		return o.result, o.err
	case o.err != nil:
		return s.replayOrRefuse(ctx, o.request, o.known, o.err)
	}
	started := s.Now()
	answer, err := s.Outbox.Orders.Accept(ctx, o.Submission)
	if err == nil && answer.Kind == accept.Stopped {
		answer, err = s.acceptIfLost(ctx, o.Submission)
	}
	if err != nil {
		return Result{}, fmt.Errorf("accepting: %w", err)
	}
	s.AcceptSeconds.Observe(s.Now().Sub(started).Seconds())
	return s.resultOf(answer, o.Submission), nil
}

// vetted is an order that has been through every test except its insertion.
type vetted struct {
	accept.Submission

	request Request
	known   *fingerprints

	// err is the order's refusal, or the error that kept it from being tested. Only a check or a batch sets result.
	err    error
	result Result
}

// vet fills in an order that has only its request.
func (s *Service) vet(ctx context.Context, o *vetted) {
	r := o.request
	o.Submission, o.known, o.err = s.prepare(r, s.Carriers.For(r.CallerID), rules{})
	if o.err == nil {
		var readErr error
		if o.err, readErr = s.refusePadding(ctx, o.Parcel); readErr != nil {
			o.err = readErr
			return
		}
	}
	if o.known != nil && (o.err != nil || skipped(o.Submission) > 0) {
		o.Submission, o.err = s.prepareLapsed(ctx, r, o.Submission, o.err)
	}
	if o.err == nil {
		o.err = s.checkVersion(ctx, o.Submission)
	}
}

func (s *Service) resultOf(answer accept.Answer, submission accept.Submission) Result {
	return Result{Answer: answer, Parcel: submission.Parcel, Carrier: s.Carriers.Name(submission.Carrier)}
}

// acceptIfLost accepts, as cancelled, an order that a stop has refused but that a restore may have lost. Its label would otherwise
// stay paid for, and might be on a box.
func (s *Service) acceptIfLost(ctx context.Context, submission accept.Submission) (accept.Answer, error) {
	if lost, err := s.Outbox.Orders.MayBeLost(ctx, submission); err != nil || !lost {
		return accept.Answer{Kind: accept.Stopped}, err
	}
	submission.Cancelled = true
	return s.Outbox.Orders.Accept(ctx, submission)
}

// Refuse replaces Submit when the transport could not read the body. It returns cause, except that
// an oversized body under a known key is reported as a reuse of that key.
func (s *Service) Refuse(ctx context.Context, r Request, cause error) (Result, error) {
	return s.replayOrRefuse(ctx, r, nil, cause)
}

// replayOrRefuse looks up the key of an invalid order before refusing it. A retry of an order accepted
// under earlier rules gets its saved response, and a different body gets idempotency_key_reused.
func (s *Service) replayOrRefuse(ctx context.Context, r Request, known *fingerprints, cause error) (Result, error) {
	var refused *problem.Error
	if !errors.As(cause, &refused) {
		return Result{}, cause
	}
	switch refused.Document.Code {
	case problem.MalformedJSON, problem.InvalidRequest, problem.BodyTooLarge, problem.LabelVersionConflict, problem.OrderStopped, problem.Unavailable:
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
