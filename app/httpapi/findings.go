package httpapi

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"waybill/outbox/strictjson"
	"waybill/reconcile"
	"waybill/reconcile/books"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

type findingBody struct {
	ID         string             `json:"finding_id"`
	Kind       reconcile.Kind     `json:"kind"`
	Severity   reconcile.Severity `json:"severity"`
	Why        reconcile.Reason   `json:"why"`
	State      reconcile.State    `json:"state"`
	Advice     string             `json:"advice"`
	FirstSeen  string             `json:"first_seen"`
	DisputeBy  string             `json:"dispute_by,omitzero"`
	Carrier    string             `json:"carrier"`
	Account    string             `json:"account,omitzero"`
	InvoiceNo  string             `json:"invoice_no,omitzero"`
	Date       string             `json:"invoice_date,omitzero"`
	LineNo     string             `json:"line_no,omitzero"`
	ChargeText string             `json:"charge_text,omitzero"`
	Source     string             `json:"source,omitzero"`
	TrackingNo string             `json:"tracking_no,omitzero"`
	Shop       string             `json:"shop,omitzero"`
	OrderID    string             `json:"order_id,omitzero"`
	LabelID    string             `json:"label_id,omitzero"`
	IntentID   string             `json:"intent_id,omitzero"`
	Billed     amountBody         `json:"billed,omitzero"`
	Expected   amountBody         `json:"expected,omitzero"`
	Difference amountBody         `json:"difference,omitzero"`

	Tax           amountBody              `json:"tax,omitzero"`
	Credited      amountBody              `json:"credited,omitzero"`
	Held          amountBody              `json:"held,omitzero"`
	HoldsInvoice  bool                    `json:"holds_invoice,omitzero"`
	DisputeStatus reconcile.DisputeStatus `json:"dispute_status,omitzero"`
	Cause         reconcile.Cause         `json:"cause"`
	Parcels       int64                   `json:"parcels,omitzero"`
	Digest        string                  `json:"digest"`

	History []findingChange `json:"history,omitzero"`
}

type amountBody struct {
	Cents    int64  `json:"cents"`
	Currency string `json:"currency"`
}

type findingChange struct {
	At    time.Time       `json:"at"`
	State reconcile.State `json:"state"`
	Actor string          `json:"actor"`
	Why   string          `json:"why"`
}

func newFindingBody(f reconcile.Finding) findingBody {
	amount := func(cents int64) amountBody {
		if cents == 0 || cents == reconcile.HoldAll {
			return amountBody{}
		}
		return amountBody{cents, f.Billed.Currency}
	}
	return findingBody{
		ID: f.ID, Kind: f.Kind, Severity: f.Severity, Why: f.Why, State: f.State, Advice: report.Advice(f),
		FirstSeen: f.FirstSeen.String(), DisputeBy: f.DisputeBy.String(), Carrier: f.Carrier, Account: f.Account,
		InvoiceNo: f.InvoiceNo, Date: f.InvoiceDate.String(), LineNo: f.LineNo, ChargeText: f.Text, Source: f.Source.String(),
		TrackingNo: f.TrackingNo, Shop: f.Shop, OrderID: f.Order(), LabelID: f.LabelID, IntentID: f.IntentID,
		Billed: amountBody(f.Billed), Expected: amountBody(f.Expected), Difference: amountBody(f.Difference),
		Tax: amount(f.Tax), Credited: amount(f.Credited), Held: amount(f.Held()), HoldsInvoice: f.Held() == reconcile.HoldAll,
		DisputeStatus: f.DisputeStatus(), Cause: f.CauseOrKind(), Parcels: f.Parcels, Digest: f.Digest(),
	}
}

var findingFilters = []string{
	"carrier", "account", "invoice_no", "tracking_no", "shop", "order_id", "kind", "severity", "state", "group", "cause", "currency",
}

func (q *params) findingFilter() store.FindingFilter {
	text := func(name string) string { return q.text(name, maxFinanceFilter) }
	return store.FindingFilter{
		Carrier: text("carrier"), Account: text("account"), InvoiceNo: text("invoice_no"), TrackingNo: text("tracking_no"),
		Shop: text("shop"), OrderID: text("order_id"), Kind: q.oneOf("kind", "the kind of finding", report.Kinds()...),
		Severity: q.oneOf("severity", "the finding's severity", "error", "warning", "info"),
		State:    strings.ToLower(text("state")), Sort: strings.ToLower(text("sort")), Paging: q.financePaging(),
		Group: strings.ToLower(text("group")), Cause: text("cause"), Currency: strings.ToUpper(text("currency")),
	}
}

// listFindings is GET /v1/findings.
func (a *api) listFindings(w http.ResponseWriter, r *request) error {
	q, err := readQuery(r.URL, "findings", slices.Concat(findingFilters, []string{"sort"})...)
	if err != nil {
		return err
	}
	filter := q.findingFilter()
	if q.err != nil {
		return q.err
	}
	page, err := a.books.Findings(r.Context(), filter)
	if err != nil {
		return financeError(err)
	}
	return writePage(w, "findings", bodies(page.Items, newFindingBody), page.Next)
}

// finding is GET /v1/findings/{finding_id}.
func (a *api) finding(w http.ResponseWriter, r *request) error {
	f, history, err := a.books.View().Finding(r.Context(), r.PathValue("finding_id"))
	if err != nil {
		return financeError(err)
	}
	body := newFindingBody(f)
	body.History = make([]findingChange, len(history))
	for i, change := range history {
		change.At = change.At.UTC()
		body.History[i] = findingChange(change)
	}
	return writeJSON(w, http.StatusOK, body)
}

type decisionRequest struct {
	IDs     jsontext.Value      `json:"finding_ids"`
	Seen    jsontext.Value      `json:"expected_states"`
	Digests jsontext.Value      `json:"expected_digests"`
	Action  *strictjson.Keyword `json:"action"`
	Actor   *string             `json:"actor"`
	Why     *string             `json:"why"`

	strictjson.Unknown

	decision books.Decision
}

func (r *decisionRequest) Validate(found *strictjson.Errors) {
	d := &r.decision
	if json.Unmarshal(r.IDs, &d.IDs) != nil || len(d.IDs) == 0 || len(d.IDs) > maxLimit {
		found.Add("/finding_ids", fmt.Sprintf("must be an array of 1 to %d finding ids", maxLimit))
	}
	if !readByID(r.Seen, &d.Seen.States, d.IDs) {
		found.Add("/expected_states", "must be an object that maps ids from finding_ids to states")
	}
	if !readByID(r.Digests, &d.Seen.Digests, d.IDs) {
		found.Add("/expected_digests", "must be an object that maps ids from finding_ids to digests")
	}
	if d.Action = store.Action(value(r.Action)); d.Action != store.Note && d.Action.State() == "" {
		found.Add("/action", strictjson.NotOneOf(string(d.Action), "ack", "dispute", "credit", "write_off", "accept", "reopen", "note"))
	}
	requireWords(found, "/actor", r.Actor, maxActor)
	requireNote(found, r.Why)
}

// readByID reads an optional object, and reports whether it is valid and all its names are among ids.
func readByID[T any](object jsontext.Value, into *map[string]T, ids []string) bool {
	return object == nil || json.Unmarshal(object, into) == nil &&
		!slices.ContainsFunc(slices.Collect(maps.Keys(*into)), func(id string) bool { return !slices.Contains(ids, id) })
}

// decideFindings is PUT /v1/finding-decisions.
func (a *api) decideFindings(w http.ResponseWriter, r *request) error {
	var body decisionRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	by := r.signature(body.Actor, body.Why)
	body.decision.Actor, body.decision.Why = by.Actor, by.Why
	body.decision.Admit = func(step func(context.Context) error) error { return a.evaluateChange(w, r, step) }
	// A dispute that has withheld a charge must be completed even if the client disconnects.
	out, err := a.books.Decide(context.WithoutCancel(r.Context()), body.decision)
	if err != nil {
		return financeError(err)
	}
	return writeJSON(w, http.StatusOK, struct {
		Changed        int      `json:"changed"`
		AmountsUpdated bool     `json:"amounts_updated"`
		Notes          []string `json:"notes,omitempty"`
	}{out.Changed, a.amountsUpdated(w, r, out.Stale), out.Notes})
}
