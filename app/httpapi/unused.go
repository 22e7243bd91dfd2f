package httpapi

import (
	"encoding/csv"
	"encoding/json/jsontext"
	"fmt"
	"net/http"
	"strconv"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/internal/spreadsheet"
	"waybill/order"
	"waybill/outbox/query"
	"waybill/outbox/strictjson"
	"waybill/outbox/tracking"
	"waybill/outbox/void"
)

var unusedFilters = []string{"carrier", "include_expired", "callers"}

func (a *api) unusedFilter(q *params) tracking.Filter {
	return tracking.Filter{
		Carrier: a.carriers.ID(q.text("carrier", order.MaxName)),
		Expired: q.flag("include_expired"),
	}
}

type unusedPage struct {
	Labels     []unusedBody      `json:"unused_labels"`
	Totals     []unusedTotalBody `json:"totals"`
	NextCursor string            `json:"next_cursor,omitzero"`
}

type unusedBody struct {
	Label    jsontext.Value `json:"label"`
	CallerID string         `json:"caller_id"`
	ShipDate string         `json:"ship_date"`
	RefundBy time.Time      `json:"refund_by"`

	ReviewReason string `json:"review_reason,omitzero"`
}

type unusedTotalBody struct {
	Currency    string `json:"currency"`
	Labels      int64  `json:"labels"`
	Cents       int64  `json:"cost_cents"`
	CostUnknown int64  `json:"labels_without_cost"`
}

// listUnused is GET /v1/unused-labels.
func (a *api) listUnused(w http.ResponseWriter, r *request) error {
	q, err := readQuery(r.URL, "unused labels", unusedFilters...)
	if err != nil {
		return err
	}
	filter, page := a.unusedFilter(q), q.page()
	if q.err != nil {
		return q.err
	}
	found, more, err := a.outbox.Unused.List(r.Context(), r.scope(), filter, page)
	if err != nil {
		return fmt.Errorf("listing unused labels: %w", err)
	}
	totals, err := a.outbox.Unused.Totals(r.Context(), r.scope(), filter)
	if err != nil {
		return fmt.Errorf("adding up unused labels: %w", err)
	}
	body := unusedPage{NextCursor: nextCursor(q, found, more, func(u tracking.Unused) uuid.UUID { return u.ID })}
	for _, u := range found {
		body.Labels = append(body.Labels, unusedBody{a.core.LabelBody(r.caller.ID, u.Label), u.CallerID, u.ShipDate, u.RefundBy, u.ReviewReason})
	}
	for _, total := range totals {
		body.Totals = append(body.Totals, unusedTotalBody(total))
	}
	return writeJSON(w, http.StatusOK, body)
}

// exportUnused is GET /v1/unused-labels.csv: all pages of the list.
func (a *api) exportUnused(w http.ResponseWriter, r *request) error {
	q, err := readParameters(r.URL, unusedFilters...)
	if err != nil {
		return err
	}
	filter, page := a.unusedFilter(q), query.Page{Limit: maxLimit}
	if q.err != nil {
		return q.err
	}
	// The first page is read before the status is sent.
	found, more, err := a.outbox.Unused.List(r.Context(), r.scope(), filter, page)
	if err != nil {
		return fmt.Errorf("listing unused labels: %w", err)
	}
	return download(w, csvType, "unused-labels.csv", func() error {
		out := csv.NewWriter(w)
		rows := [][]string{unusedColumns}
		for {
			for i := range found {
				rows = append(rows, unusedRow(&found[i]))
			}
			if err := out.WriteAll(rows); err != nil || !more {
				return err
			}
			page.After, rows = found[len(found)-1].ID, nil
			if found, more, err = a.outbox.Unused.List(r.Context(), r.scope(), filter, page); err != nil {
				return err
			}
		}
	})
}

var unusedColumns = []string{
	"label_id", "caller_id", "shop", "order_id", "parcel_no", "carrier", "service", "tracking_no",
	"cost", "currency", "bought_at", "ship_date", "checked_at", "refund_by", "held", "review_reason",
}

func unusedRow(u *tracking.Unused) []string {
	cost := carrier.Money{Cents: u.CostCents, Currency: u.Currency}.Decimal()
	if u.CostUnknown {
		cost = ""
	}
	text, moment := spreadsheet.Text, func(t time.Time) string { return t.UTC().Format(time.RFC3339) }
	return []string{
		u.ID.String(), text(u.CallerID), text(u.Parcel.Shop), text(u.Parcel.Order()), strconv.Itoa(int(u.Parcel.ParcelNo)),
		text(u.Carrier), text(u.Service), text(u.TrackingNo),
		cost, u.Currency, moment(u.BoughtAt), u.ShipDate, moment(u.Scan.CheckedAt), moment(u.RefundBy), strconv.FormatBool(u.Held),
		u.ReviewReason,
	}
}

type voidsRequest struct {
	LabelIDs []string `json:"label_ids"`

	strictjson.Unknown

	ids []uuid.UUID
}

func (r *voidsRequest) Validate(found *strictjson.Errors) {
	r.ids = parseLabelIDs(found, r.LabelIDs, tracking.MaxVoids)
}

type voidResultBody struct {
	LabelID uuid.UUID `json:"label_id"`
	Result  string    `json:"result"`
}

// voidLabels is POST /v1/voids. It needs no idempotency key, because a repeat finds nothing to change.
func (a *api) voidLabels(w http.ResponseWriter, r *request) error {
	var body voidsRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	results, err := a.core.Orders.VoidUnused(r.audited(), r.scope(), body.ids)
	if err != nil {
		return err
	}
	bodies := make([]voidResultBody, len(results))
	for i, result := range results {
		bodies[i] = voidResultBody(result)
		if result.Result == string(void.Requested) {
			setRetryAfter(w.Header(), retryInProgress)
		}
	}
	return writeJSON(w, http.StatusOK, map[string][]voidResultBody{"results": bodies})
}
