package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"time"
)

// Scan is what tracking has shown about a label. It is the zero value unless the account has tracking.
type Scan struct {
	// State is "unchecked", "scanned", "not_scanned" or "unknown". Unknown never means unused.
	State     string    `json:"state"`
	CheckedAt time.Time `json:"checked_at,omitzero"`

	// ScannedAt is the time of the first physical scan, if the carrier gave one.
	ScannedAt time.Time `json:"scanned_at,omitzero"`
}

// UnusedLabel is a prepaid label that should have shipped and has no scan.
type UnusedLabel struct {
	Label    Label     `json:"label"`
	CallerID string    `json:"caller_id"`
	ShipDate string    `json:"ship_date"`
	RefundBy time.Time `json:"refund_by"`

	// ReviewReason is a code such as "manifested" if the parcel may have shipped without a scan.
	ReviewReason string `json:"review_reason,omitzero"`
}

// UnusedTotal is the value of the unused labels in one currency.
type UnusedTotal struct {
	Currency          string `json:"currency"`
	Labels            int    `json:"labels"`
	CostCents         int64  `json:"cost_cents"`
	LabelsWithoutCost int    `json:"labels_without_cost"`
}

// UnusedFilter selects unused labels.
type UnusedFilter struct {
	Carrier string

	// IncludeExpired adds the labels whose refund deadline has passed.
	IncludeExpired bool
}

func (f UnusedFilter) query() url.Values {
	q := url.Values{}
	put(q, "carrier", f.Carrier)
	put(q, "include_expired", f.IncludeExpired)
	return q
}

type unusedPage struct {
	Labels     []UnusedLabel `json:"unused_labels"`
	Totals     []UnusedTotal `json:"totals"`
	NextCursor string        `json:"next_cursor,omitzero"`
}

func (p unusedPage) ours() bool { return p.Labels != nil }

// UnusedLabels iterates over the caller's unused labels, nearest refund deadline first. It stops after an error.
func (c *Client) UnusedLabels(ctx context.Context, f UnusedFilter) iter.Seq2[UnusedLabel, error] {
	return list(ctx, c, "unused-labels", f.query(), func(p unusedPage) ([]UnusedLabel, string) { return p.Labels, p.NextCursor })
}

// UnusedTotals returns the value of the caller's unused labels, by currency.
func (c *Client) UnusedTotals(ctx context.Context, f UnusedFilter) ([]UnusedTotal, error) {
	q := f.query()
	put(q, "limit", 1)
	page, err := ask[unusedPage](ctx, c, request{doing: "adding up unused labels", method: http.MethodGet, path: "/v1/unused-labels", query: q})
	return page.Totals, err
}

// UnusedLabelsCSV returns the caller's unused labels as a CSV file.
func (c *Client) UnusedLabelsCSV(ctx context.Context, f UnusedFilter) ([]byte, error) {
	var file []byte
	err := c.do(ctx, request{
		doing: "exporting unused labels", method: http.MethodGet, path: "/v1/unused-labels.csv", query: f.query(), slow: true,
		read: func(h http.Header, body []byte) error {
			if mediaType(h) != "text/csv" {
				return errForeign
			}
			file = body
			return nil
		},
	})
	return file, err
}

// VoidResult is the result of [Client.VoidLabels] for one label.
type VoidResult struct {
	LabelID string `json:"label_id"`

	// Result is the label's [VoidState], or why it was skipped: "held", "scanned" or "not_found".
	Result string `json:"result"`
}

type voidsRequest struct {
	LabelIDs []string `json:"label_ids"`
}

type voidResults struct {
	Results []VoidResult `json:"results"`
}

func (r voidResults) ours() bool { return r.Results != nil }

// VoidLabels requests the void of 1 to 500 labels without waiting, and returns a result for each in order.
// It skips those that are held or have been scanned.
func (c *Client) VoidLabels(ctx context.Context, labelIDs []string) ([]VoidResult, error) {
	found, err := ask[voidResults](ctx, c, request{doing: "voiding labels", method: http.MethodPost, path: "/v1/voids", body: voidsRequest{labelIDs}})
	return found.Results, err
}
