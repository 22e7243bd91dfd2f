package order

import (
	"waybill/outbox/revise"
	"waybill/outbox/strictjson"
)

// Limits in characters. The database enforces the same.
const (
	maxNote            = 500
	maxCustomReference = 64
)

// DecodeHold reads a request to hold or release a label.
func DecodeHold(body []byte) (revise.Change, error) {
	var r holdRequest
	err := strictjson.Unmarshal(body, &r)
	return revise.Change{Held: r.On}, err
}

// DecodePatch reads new values for a label's editable fields.
func DecodePatch(body []byte) (revise.Change, error) {
	var r patchRequest
	err := strictjson.Unmarshal(body, &r)
	return r.change(), err
}

type holdRequest struct {
	On *bool `json:"on"`

	strictjson.Unknown
}

func (r *holdRequest) Validate(found *strictjson.Errors) {
	if r.On == nil {
		found.Add("/on", "is required")
	}
}

type patchRequest struct {
	Note            *string `json:"note"`
	CustomReference *string `json:"custom_reference"`
	WeightG         *int64  `json:"weight_g"`

	strictjson.Unknown
}

func (r *patchRequest) Validate(found *strictjson.Errors) {
	if r.change() == (revise.Change{}) {
		found.Add("", "must have one of note, custom_reference and weight_g, with its new value")
	}
	found.MaxLength("/note", value(r.Note), maxNote)
	found.MaxLength("/custom_reference", value(r.CustomReference), maxCustomReference)
	found.OptionalInt("/weight_g", r.WeightG, maxWeightG)
}

func (r *patchRequest) change() revise.Change {
	return revise.Change{Note: r.Note, CustomReference: r.CustomReference, WeightG: r.WeightG}
}
