package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"uuid"

	"waybill/app/apicore"
	"waybill/order"
	"waybill/outbox/query"
	"waybill/outbox/revise"
	"waybill/outbox/void"
)

// holdLabel is PUT /v1/labels/{label_id}/hold. What it writes does not depend on what was there, so it
// needs no If-Match; one that is sent counts.
func (a *api) holdLabel(w http.ResponseWriter, r *request, id uuid.UUID) error {
	return a.revise(w, r, id, optional, order.DecodeHold)
}

// patchLabel is PATCH /v1/labels/{label_id}: what may change after buying, of the revision that the
// client has read.
func (a *api) patchLabel(w http.ResponseWriter, r *request, id uuid.UUID) error {
	return a.revise(w, r, id, required, order.DecodePatch)
}

// voidLabel is DELETE /v1/labels/{label_id}: the carrier is asked to void the label, by a job. The answer is
// 202 while it is being asked, and 200 once it has answered; the label stays, and says what came of it.
func (a *api) voidLabel(w http.ResponseWriter, r *request, id uuid.UUID) error {
	return a.change(w, r, id, optional, func() (revise.Change, error) { return revise.Change{Void: true}, nil })
}

// revise carries out the change that the body asks for.
func (a *api) revise(w http.ResponseWriter, r *request, id uuid.UUID, condition readCondition, decode func([]byte) (revise.Change, error)) error {
	return a.change(w, r, id, condition, func() (revise.Change, error) {
		body, err := a.readJSON(w, r, order.MaxBody)
		if err != nil {
			return revise.Change{}, err
		}
		defer r.memory.Release()
		return decode(body)
	})
}

// audited returns the request's context, with its API key as the audit log's actor.
func (r *request) audited() context.Context {
	return apicore.Audited(r.Context(), r.caller)
}

// readCondition reads the revisions of which a request wants its change made.
type readCondition func(http.Header) (revise.Condition, error)

// change carries out a change and answers with the label as it then is. A repeat finds nothing to
// change, and is answered alike.
func (a *api) change(
	w http.ResponseWriter, r *request, id uuid.UUID, condition readCondition, read func() (revise.Change, error),
) error {
	when, err := writeCondition(r.Header, condition)
	if err != nil {
		return err
	}
	wanted, err := read()
	if err != nil {
		return err
	}
	label, err := a.core.Orders.Revise(r.audited(), query.Scope{CallerID: r.caller.ID}, id, wanted, when)
	if errors.Is(err, revise.ErrRevised) {
		return preconditionFailed(w, "label", label.Revision)
	}
	if err != nil {
		return fmt.Errorf("changing label %s: %w", id, err)
	}
	w.Header().Set("ETag", etag(label.Revision))
	status := http.StatusOK
	if wanted.Void && label.VoidState == void.Requested {
		status = http.StatusAccepted
	}
	writeBody(w, status, a.core.LabelBody(r.caller.ID, label))
	return nil
}
