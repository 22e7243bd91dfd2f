package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"go.uber.org/zap"

	"waybill/internal/problem"
	"waybill/outbox"
)

// submit is POST /v1/labels: it orders one label, once, however often it is called.
func (a *api) submit(w http.ResponseWriter, r *request) error {
	if err := a.limits.take(r.caller.ID); err != nil {
		return err
	}
	if a.outbox.Full(r.caller.ID) {
		return outbox.ErrOverloaded // before anything is read or checked that would be for nothing
	}
	key, err := idempotencyKey(r.Header, "this order, e.g. label:918273:1:v1")
	if err != nil {
		return err
	}
	if err := checkMediaType(r.Header); err != nil {
		return err
	}
	var placed placement
	body, err := a.readBody(w, r, maxBody)
	if err != nil {
		placed, err = a.replayRefused(r, key, nil, err)
	} else {
		placed, err = a.place(r, key, body)
	}
	if err != nil {
		return err
	}
	return a.answer(w, r, placed.submission, placed.answer)
}

// placement is the result of placing an order. The submission is set if the order was valid.
type placement struct {
	submission outbox.Submission
	answer     outbox.Answer
}

// place validates and stores one order, or finds the earlier order with the same key.
func (a *api) place(r *request, key string, body []byte) (placement, error) {
	submission, fingerprint, err := a.readSubmission(r, key, body)
	if err == nil {
		err = a.mayOrder(r, submission)
	}
	if err != nil {
		return a.replayRefused(r, key, fingerprint, err)
	}
	started := a.now()
	answer, err := a.outbox.Accept(r.Context(), submission)
	if err != nil {
		return placement{}, fmt.Errorf("accepting: %w", err)
	}
	a.metrics.accept.Observe(a.now().Sub(started).Seconds())
	return placement{submission, answer}, nil
}

// mayOrder refuses a reprint unless the caller's previous version has finished.
func (a *api) mayOrder(r *request, s outbox.Submission) error {
	err := a.outbox.MayOrder(r.Context(), r.caller.ID, s.Parcel)
	if !errors.Is(err, outbox.ErrVersionConflict) {
		return err
	}
	previous := s.Parcel.LabelVersion - 1
	filter := outbox.IntentFilter{Shop: s.Parcel.Shop, Order: s.Parcel.Order()}
	for page, more := (outbox.Page{Limit: maxLimit}), true; more; {
		var intents []outbox.Intent
		if intents, more, err = a.outbox.Intents(r.Context(), r.caller.ID, filter, page); err != nil {
			return fmt.Errorf("reading the previous version: %w", err)
		}
		for _, i := range intents {
			page.After = i.ID
			if i.Parcel.ParcelNo != s.Parcel.ParcelNo || i.Parcel.LabelVersion != previous {
				continue
			}
			switch i.State {
			case outbox.Pending:
				return refuse(problem.LabelVersionConflict,
					fmt.Sprintf("Version %d is still pending. Wait for it to finish, or cancel it.", previous))
			case outbox.InDoubt:
				return refuse(problem.LabelVersionConflict,
					fmt.Sprintf("Version %d is in doubt. Wait until a lookup or an operator settles it.", previous))
			default:
				return nil // It finished since MayOrder.
			}
		}
	}
	// The text must not reveal whether another caller has ordered the parcel.
	return refuse(problem.LabelVersionConflict, fmt.Sprintf(
		"You have not ordered version %d. Order it first. If that returns parcel_already_labelled without an intent_id, "+
			"another caller owns the parcel: ask that caller or an operator.", previous))
}

// readSubmission decodes and validates an order. With an error it still returns the fingerprint if
// the body may have been valid under earlier rules.
func (a *api) readSubmission(r *request, key string, body []byte) (
	submission outbox.Submission, fingerprint *[32]byte, err error,
) {
	var wire labelRequest
	found, err := decodeStrict(body, &wire)
	if err != nil {
		return outbox.Submission{}, nil, err
	}
	hash := wire.fingerprint()
	if len(found) == 0 {
		fingerprint = &hash
	}
	shipment, normalized := wire.validate(&found, a.carriers, a.now())
	buyBy, fallbacks := a.deadline(&found, &wire), a.fallbacks(&found, &wire)
	if len(found) > 0 {
		return outbox.Submission{}, fingerprint, invalidFields(found)
	}
	return outbox.Submission{
		CallerID:    r.caller.ID,
		Key:         key,
		Fingerprint: hash,
		RequestID:   r.id,
		Parcel:      wire.parcel(),
		Carrier:     valueOr(wire.Carrier, a.carriers.DefaultCarrier),
		Shipment:    shipment,
		Normalized:  outbox.FieldList(strings.Join(normalized, " ")),

		VoidPrevious: value(wire.VoidPrevious),
		BuyBy:        buyBy,
		Fallbacks:    fallbacks,
	}, fingerprint, nil
}

// replayRefused looks up the key of an invalid order before refusing it. A retry of an order accepted
// under earlier rules gets its saved response, and a different body gets idempotency_key_reused.
func (a *api) replayRefused(r *request, key string, fingerprint *[32]byte, cause error) (placement, error) {
	var refused *refusal
	if !errors.As(cause, &refused) {
		return placement{}, cause
	}
	switch refused.document.Code {
	case problem.MalformedJSON, problem.InvalidRequest, problem.BodyTooLarge, problem.LabelVersionConflict:
	default:
		return placement{}, cause
	}
	answer, err := a.outbox.Lookup(r.Context(), r.caller.ID, key, fingerprint)
	switch {
	case err != nil:
		return placement{}, fmt.Errorf("looking up a refused request: %w", err)
	case answer.Kind == outbox.NoSuchKey:
		return placement{}, cause
	}
	return placement{answer: answer}, nil
}

// answer waits, if the client asked for it and there is something to wait for, and writes.
func (a *api) answer(w http.ResponseWriter, r *request, s outbox.Submission, answer outbox.Answer) error {
	r.intent = answer.IntentID
	replayed := answer.Kind != outbox.Accepted
	if wait, ok := preferredWait(r.Header); ok && a.waiting.take() {
		defer a.waiting.leave()
		w.Header().Set("Preference-Applied", "wait="+strconv.Itoa(wait))
		switch answer.Kind {
		case outbox.Accepted, outbox.InProgress, outbox.Doubtful:
			answer = a.wait(r.Context(), wait, answer)
		case outbox.Final, outbox.KeyReused, outbox.ParcelLabelled, outbox.NoSuchKey:
		}
	}
	if err := r.Context().Err(); err != nil {
		return fmt.Errorf("client is gone: %w", err)
	}
	return writeAnswer(w, s, answer, replayed)
}

// wait returns what became of the intent, or the same answer again if nothing did in time. It ends
// early when the process stops. Whatever keeps it from knowing is no error for the client: the
// intent is accepted, and the answer says so.
func (a *api) wait(ctx context.Context, n int, answer outbox.Answer) outbox.Answer {
	if n == 0 {
		return answer
	}
	waiting, cancel := context.WithTimeout(ctx, time.Duration(n)*time.Second)
	defer cancel()
	defer context.AfterFunc(a.stopping, cancel)()
	later, err := a.outbox.Wait(waiting, answer)
	switch {
	case err != nil && waiting.Err() == nil:
		a.logger.Warn("wait ended early", zap.Stringer("intent_id", answer.IntentID), zap.Error(err))
		return answer
	case err != nil, later.Kind == outbox.InProgress:
		return answer
	}
	return later
}
