package manifest

import (
	"slices"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/internal/loop"
	"waybill/outbox/query"
)

// maxBackoff is short because a driver may be waiting.
const maxBackoff = 30 * time.Second

var (
	// Retries are a batch's requests that do not finish it. A missing document then has as many lookups of its own.
	Retries = loop.Doubling(maxBackoff).For(12 * time.Hour)

	// VoidWaits are the steps at which the close of a whole account finds a void that has failed. A void that has
	// not been sent yet uses none.
	VoidWaits = loop.Doubling(maxBackoff).For(15 * time.Minute)
)

// batch is a row of manifest_batches whose next step is due.
type batch struct {
	id, manifestID                     uuid.UUID
	caller, carrier, account, shipDate string
	groupHash                          []byte
	wholeAccount                       bool

	state, remoteID string
	steps, calls    int
	open            bool

	// failures and voidWaits are the parts of Retries and VoidWaits that have been used.
	failures, voidWaits int

	// now is the database's time. firstCalledAt and lastCallUntil are the zero time before the first call.
	now, createdAt, dueAt        time.Time
	firstCalledAt, lastCallUntil time.Time

	// accepted lists the stopped labels that a close of the whole account may take.
	accepted []uuid.UUID

	// lostSince is set if a restore may have lost a call for the batch's labels.
	lostSince time.Time
}

// conclusion is what a step stores.
type conclusion struct {
	state, reason string

	// open is true if the call's outcome is still unknown. wait is the time until the next step.
	open bool
	wait time.Duration

	// failed and voidWait are true if the step has used one of Retries or VoidWaits.
	failed, voidWait bool

	// documentsLost is true if the documents that are still missing are given up.
	documentsLost bool

	// entries are the labels that join or leave the batch.
	entries []entry

	// moved holds the labels of each new batch that is divided from this one.
	moved [][]*label

	// result is the carrier's response, if there was a request.
	result carrier.ManifestResult
}

func (b *batch) backoff() time.Duration { return Retries.Delay(b.steps) }

// count adds a request to the batch's failures unless it has finished the batch, and ends the batch if it was the last.
func (b *batch) count(c conclusion) conclusion {
	if c.state != b.state {
		return c
	}
	if c.failed = true; !Retries.Spent(b.failures + 1) {
		return c
	}
	switch {
	case c.state == Created:
		c.documentsLost = true
	case c.open:
		c.state, c.reason = InDoubt, reasonUnsettled
	default:
		c.state, c.reason = Failed, reasonGivenUp
	}
	return c
}

// review checks a batch's labels just before a call. For a whole account, they include the group's labels
// that are on no manifest. It returns the labels to send, or none and the reason in the conclusion.
func (b *batch) review(labels []*label) ([]*label, conclusion) {
	var send []*label
	var entries []entry
	var held, stopped, voiding, voidFailed bool
	accept(labels, query.Scope{All: true}, b.accepted)
	for _, l := range labels {
		reason := l.leftOff(b.id)
		held, stopped, voiding = held || reason == offHeld, stopped || l.blocksClose(b.id), voiding || reason == offVoiding
		voidFailed = voidFailed || reason == offVoiding && l.voidFailures > 0
		if reason == "" {
			send = append(send, l)
		}
		if reason != "" || l.batchID != b.id {
			entries = append(entries, entry{l.id, l.caller, reason})
		}
	}
	switch {
	case len(send) == 0:
		return nil, conclusion{state: Failed, reason: reasonNoLabels, entries: entries}
	case b.wholeAccount && held:
		return nil, conclusion{state: Failed, reason: reasonHeld, entries: entries}
	case stopped:
		return nil, conclusion{state: Failed, reason: reasonStopped, entries: entries}
	case b.wholeAccount && voidFailed && VoidWaits.Spent(b.voidWaits+1):
		return nil, conclusion{state: Failed, reason: reasonVoidsOpen, entries: entries}
	case b.wholeAccount && voiding:
		return nil, conclusion{state: Pending, reason: reasonVoids, wait: b.backoff(), voidWait: voidFailed}
	}
	c := conclusion{state: Pending, entries: entries}
	// The program that created the batch may have had a higher limit.
	if parts := split(send, send[0].group.rules.MaxParcels); len(parts) > 1 && !b.wholeAccount {
		return nil, divided(c, parts)
	}
	return send, c
}

// conclude interprets the response to a call, or to a lookup. labels are the batch's, read after the response.
func (b *batch) conclude(r carrier.ManifestResult, lookup bool, labels []*label) conclusion {
	c := conclusion{state: Pending, result: r, wait: max(b.backoff(), min(r.RetryAfter, time.Hour))}
	switch {
	case r.Outcome == carrier.ManifestCreated && len(r.Forms) > 0:
		c.state = Created
	case b.state == Created: // The lookup was for a document.
		c.state, c.result = Created, carrier.ManifestResult{}
	case r.Outcome == carrier.ManifestPending:
		c.reason, c.open = reasonProcessing, true
	case r.Outcome == carrier.ManifestRejected:
		return b.rejected(c, labels)
	case r.Outcome != carrier.ManifestNotCreated, lookup && r.AccountFault != "":
		c.reason, c.open = reasonUnknown, true
	case lookup && b.now.Before(b.lastCallUntil): // The call may still arrive.
		c.reason, c.open, c.wait = reasonUnknown, true, min(c.wait, b.lastCallUntil.Sub(b.now))
	default:
		c.reason = reasonUnavailable
	}
	return c
}

// rejected completes the conclusion of a rejected request. The batch goes on if fewer labels may succeed, even after
// its deadline.
func (b *batch) rejected(c conclusion, labels []*label) conclusion {
	if parts := partsOf(labels, c.result.Groups); len(parts) > 1 && !b.wholeAccount {
		return divided(c, parts)
	}
	c.entries = b.culprits(c.result, labels)
	allRefused := len(c.entries) == len(labels) && len(c.result.Refused) > 0
	switch {
	case (len(c.entries) == 0 || allRefused) && passed(deadlineOf(labels), b.now):
		c.state, c.reason = Failed, reasonDeadline
	case len(c.entries) == 0:
		c.state, c.reason = Failed, reasonRejected
	default:
		c.reason, c.wait = reasonQueued, 0
	}
	return c
}

// culprits returns the labels without which a rejected request is sent again: those that the carrier has
// named, and those whose void arrived while the call was in flight.
func (b *batch) culprits(r carrier.ManifestResult, labels []*label) (entries []entry) {
	if b.wholeAccount {
		return nil
	}
	refused := make(map[string]bool, len(r.Refused))
	for _, number := range r.Refused {
		refused[number] = true
	}
	for _, l := range labels {
		switch reason := l.leftOff(b.id); {
		case reason == offVoided || reason == offVoiding:
			entries = append(entries, entry{l.id, l.caller, reason})
		case slices.ContainsFunc(l.parcels, func(p carrier.ParcelRef) bool { return refused[p.TrackingNo] }):
			entries = append(entries, entry{l.id, l.caller, offRefused})
		}
	}
	return entries
}

// request returns the request for the labels.
func (b *batch) request(labels []*label) carrier.ManifestRequest {
	r := carrier.ManifestRequest{Shipment: carrier.Shipment{ShipDate: b.shipDate}, RemoteID: b.remoteID, Since: b.firstCalledAt}
	if i := slices.IndexFunc(labels, func(l *label) bool { return l.group != nil }); i >= 0 {
		r.Shipment = labels[i].group.shipment
	}
	for _, l := range labels {
		r.Parcels = append(r.Parcels, l.parcels...)
	}
	return r
}
