package carrierhttp

import (
	"errors"
	"net/http"

	"waybill/carrier"
)

// LabelState is what a read shows about a label whose void was refused.
type LabelState int

// The states of a label.
const (
	LabelValid LabelState = iota
	LabelVoid
	LabelPending // The carrier is still creating the label.
)

// ConfirmVoid is [Answer.ConcludeVoid] for a carrier that may refuse a repeated void like any other. After a refusal it reads
// the label. The refusal is final only if the label is valid, or if the read's error is that of [Answer.Err] for status 404.
func (a Answer) ConfirmVoid(request carrier.VoidRequest, v VoidReport, read func() (LabelState, error)) carrier.VoidResult {
	refusal := a.ConcludeVoid(request, v)
	if refusal.State != carrier.VoidRefused {
		return refusal
	}
	switch state, err := read(); {
	case errors.Is(err, statusError(http.StatusNotFound)):
	case err != nil:
		r := VoidFailed(err)
		r.Code = carrier.CodeRefusalUnconfirmed
		r.Message = carrier.Sanitise("the label may already be void, and could not be read (" + r.Message + "); " + refusal.Code + ": " + refusal.Message)
		return r
	case state == LabelVoid:
		return carrier.VoidResult{State: carrier.Voided}
	case state == LabelPending:
		return a.ConcludeVoid(request, VoidReport{Code: v.Code, Message: "the label can be voided once the carrier has created it"})
	}
	return refusal
}
