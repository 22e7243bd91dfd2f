package recording

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"time"

	"waybill/carrier"
)

const version = 1

// File is a saved run.
type File struct {
	Version int `json:"waybill_recording"`

	// Account is the account's entry in carriers.yaml, with pseudonyms for its numbers.
	Account map[string]any `json:"account"`
	Steps   []Step         `json:"steps"`
}

// Step is one call, what it exchanged with the carrier, and how it ended.
type Step struct {
	At        time.Time  `json:"at"`
	Call      Call       `json:"call"`
	Exchanges []Exchange `json:"exchanges"`
	Outcome   Outcome    `json:"outcome"`
}

// Exchange is one HTTP request and its response. Path is relative to the account's base URL.
type Exchange struct {
	Method   string            `json:"method"`
	Path     string            `json:"path"`
	Request  jsontext.Value    `json:"request,omitzero"`
	Status   int               `json:"status,omitzero"`
	Header   map[string]string `json:"header,omitempty"`
	Response jsontext.Value    `json:"response,omitzero"`

	// Body takes the place of Response if the response is not JSON.
	Body []byte `json:"body,omitzero"`

	// Failure is notSent, noResponse or cutOff if the connection failed.
	Failure string `json:"failure,omitzero"`
}

const (
	notSent    = "not_sent"
	noResponse = "no_response"
	cutOff     = "cut_off"
)

// Outcome is the part of a [Return] that is free of personal data and the same in a replay.
type Outcome struct {
	Error    string         `json:"error,omitzero"`
	State    string         `json:"state,omitzero"` // of a purchase or a void
	Code     string         `json:"code,omitzero"`
	RemoteID string         `json:"remote_id,omitzero"`
	Rates    []price        `json:"rates,omitempty"`
	Labels   []label        `json:"labels,omitempty"`
	Document carrier.Format `json:"document,omitzero"`
}

type price struct {
	Service  string `json:"service,omitzero"`
	Cents    int64  `json:"cost_cents"`
	Currency string `json:"currency"`
}

type label struct {
	price

	ID          string         `json:"id,omitzero"`
	TrackingNo  string         `json:"tracking_no,omitzero"`
	CostUnknown bool           `json:"cost_unknown,omitzero"`
	Voided      bool           `json:"voided,omitzero"`
	Warning     string         `json:"warning,omitzero"`
	Document    carrier.Format `json:"document,omitzero"`
	Forms       []string       `json:"forms,omitempty"`
}

// summarise passes every identifier through id.
func summarise(r Return, id func(string) string) Outcome {
	o := Outcome{
		Error: errorKind(r.Err), State: string(r.Result.Outcome) + string(r.Void.State), Code: keyword(r.Result.Code + r.Void.Code),
		RemoteID: id(r.RemoteID), Document: r.Document.Format,
	}
	for _, rate := range r.Rates {
		o.Rates = append(o.Rates, price{keyword(rate.Service), rate.Cost.Cents, rate.Cost.Currency})
	}
	labels := r.Labels
	if r.Result.Label != nil {
		labels = []carrier.Label{*r.Result.Label}
	}
	for _, l := range labels {
		summary := label{
			price: price{keyword(l.Service), l.Cost.Cents, l.Cost.Currency}, ID: id(l.ID), TrackingNo: id(l.TrackingNo),
			CostUnknown: l.CostUnknown, Voided: l.Voided, Warning: l.Warning, Document: l.Document.Format,
		}
		for _, f := range l.Forms {
			summary.Forms = append(summary.Forms, f.Kind)
		}
		o.Labels = append(o.Labels, summary)
	}
	return o
}

// errorKind leaves out the error's text, which may quote the carrier.
func errorKind(err error) string {
	if refusal, ok := errors.AsType[*carrier.AccountError](err); ok {
		return string(refusal.Fault)
	}
	switch {
	case err == nil:
		return ""
	case errors.Is(err, carrier.ErrNoRates):
		return "no_rates"
	case errors.Is(err, carrier.ErrNoLookup):
		return "no_lookup"
	case errors.Is(err, carrier.ErrInconclusive):
		return "inconclusive"
	}
	return "failed"
}

// Encode returns the file as indented JSON.
func (f *File) Encode() ([]byte, error) {
	content, err := json.Marshal(f, json.Deterministic(true), jsontext.WithIndent("  "))
	return append(content, '\n'), err
}

// Decode reads what [File.Encode] wrote.
func Decode(content []byte) (*File, error) {
	f := new(File)
	if err := json.Unmarshal(content, f); err != nil {
		return nil, fmt.Errorf("not a recording: %w", err)
	}
	if f.Version != version || len(f.Steps) == 0 {
		return nil, fmt.Errorf("not a recording of version %d with at least one step", version)
	}
	return f, nil
}
