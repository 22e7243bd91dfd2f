package client

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/cenkalti/backoff/v7"
)

// ManifestRequest selects a manifest's labels, either by account and ship date or by id.
type ManifestRequest struct {
	// Carrier defaults to the default account. ShipDate is YYYY-MM-DD.
	Carrier  string `json:"carrier,omitzero"`
	ShipDate string `json:"ship_date,omitzero"`

	// LabelIDs lists up to 10,000 labels, instead of Carrier and ShipDate.
	LabelIDs []string `json:"label_ids,omitzero"`

	// IncludeStopped lists labels from [Problem.StoppedLabels] that the carrier may close although they must not ship.
	IncludeStopped []string `json:"include_stopped,omitzero"`
}

// StoppedLabel is a label that must not ship, and that its carrier cannot leave off a manifest.
type StoppedLabel struct {
	LabelID    string   `json:"label_id"`
	TrackingNo string   `json:"tracking_no"`
	DoNotShip  []string `json:"do_not_ship"`

	// Action is "release", "wait", "void" or "include". Listing the label in IncludeStopped always works too.
	Action string `json:"action"`
}

// ManifestState is the state of a manifest or of one of its batches.
type ManifestState string

// The states of a manifest.
const (
	ManifestPending ManifestState = "pending"
	ManifestCreated ManifestState = "created"
	ManifestFailed  ManifestState = "failed"

	// ManifestPartial means that some batches have a form and others have failed.
	ManifestPartial ManifestState = "partial"

	// ManifestInDoubt means that the carrier never confirmed a batch.
	ManifestInDoubt ManifestState = "in_doubt"

	// ManifestEmpty means that no label was eligible.
	ManifestEmpty ManifestState = "empty"
)

// Manifest is an end-of-day manifest. In a list, it has no LeftOff and its batches have no LabelIDs.
type Manifest struct {
	ManifestID string        `json:"manifest_id"`
	State      ManifestState `json:"state"`
	CreatedAt  time.Time     `json:"created_at"`

	// Truncated is true if the day had more labels than one manifest takes. Create another for the rest.
	Truncated bool `json:"truncated,omitzero"`

	LabelCount   int             `json:"label_count"`
	LeftOffCount int             `json:"left_off_count"`
	Forms        []ManifestForm  `json:"forms"`
	Batches      []ManifestBatch `json:"batches"`
	LeftOff      []LeftOffLabel  `json:"left_off,omitzero"`
}

func (m Manifest) ours() bool { return m.ManifestID != "" }

// ManifestBatch is the labels that go to the carrier in one request.
type ManifestBatch struct {
	BatchNo  int           `json:"batch_no"`
	Carrier  string        `json:"carrier"`
	ShipDate string        `json:"ship_date"`
	State    ManifestState `json:"state"`

	// Reason is a code for what the batch waits for or why it has no form. Detail says what to do.
	Reason string `json:"reason,omitzero"`
	Detail string `json:"detail,omitzero"`

	CarrierCode    string   `json:"carrier_code,omitzero"`
	CarrierMessage string   `json:"carrier_message,omitzero"`
	LabelCount     int      `json:"label_count"`
	LabelIDs       []string `json:"label_ids,omitzero"`
}

// ManifestForm is a manifest at the carrier. [Client.ManifestDocument] downloads it for the driver.
type ManifestForm struct {
	FormNo        int    `json:"form_no"`
	BatchNo       int    `json:"batch_no"`
	CarrierFormID string `json:"carrier_form_id,omitzero"`
	Format        string `json:"format,omitzero"`

	// DocumentState is "stored", "pending", "lost", "expired" or "restricted".
	DocumentState string `json:"document_state"`
	Document      string `json:"document"`
	LabelCount    int    `json:"label_count"`
}

// LeftOffLabel is a label that is not on the manifest. Reason is a code such as "held" or "voided".
type LeftOffLabel struct {
	LabelID string `json:"label_id"`
	Reason  string `json:"reason"`
}

func manifestPath(id string) string { return "/v1/manifests/" + url.PathEscape(id) }

var errManifestPending = errors.New("the manifest is pending")

// CreateManifest creates a manifest and waits until it is no longer pending. The same key and request return
// the same manifest. A carrier's rejection is not an error, so check State and LeftOff. If the context ends
// first, the pending manifest is returned with ErrAgain.
func (c *Client) CreateManifest(ctx context.Context, key string, r ManifestRequest) (Manifest, error) {
	if key == "" || slices.ContainsFunc([]byte(key), func(b byte) bool { return b < '!' || b > '~' }) {
		return Manifest{}, unsendable("creating a manifest", errors.New("the key must be visible ASCII characters without spaces"))
	}
	m, err := ask[Manifest](ctx, c, request{
		doing: "creating manifest " + key, method: http.MethodPost, path: "/v1/manifests", header: "Idempotency-Key", value: key, body: r, slow: true,
	})
	if err != nil || m.State != ManifestPending {
		return m, err
	}
	m, err = retry(ctx, newPause(), func() (Manifest, error) {
		now, err := c.Manifest(ctx, m.ManifestID)
		if err != nil {
			return m, backoff.Permanent(err)
		}
		if m = now; m.State == ManifestPending {
			return m, errManifestPending
		}
		return m, nil
	})
	if _, ours := errors.AsType[*Error](err); err != nil && !ours {
		err = fmt.Errorf("creating manifest %s: %w", key, &Error{Err: err}) // The context has ended.
	}
	return m, err
}

// Manifest returns a manifest's current state.
func (c *Client) Manifest(ctx context.Context, id string) (Manifest, error) {
	return ask[Manifest](ctx, c, request{doing: "reading manifest " + id, method: http.MethodGet, path: manifestPath(id)})
}

// CancelManifest ends the batches that are known to have no form, and frees their labels. Check State.
func (c *Client) CancelManifest(ctx context.Context, id string) (Manifest, error) {
	return ask[Manifest](ctx, c, request{doing: "cancelling manifest " + id, method: http.MethodDelete, path: manifestPath(id)})
}

// ManifestDocument returns a form for the driver, waiting if the carrier supplies it late. FedEx's is text/plain.
func (c *Client) ManifestDocument(ctx context.Context, id string, formNo int) (Document, error) {
	var d Document
	err := c.do(ctx, request{
		doing: "reading a form of manifest " + id, method: http.MethodGet, path: manifestPath(id) + "/forms/" + strconv.Itoa(formNo),
		read: func(h http.Header, body []byte) error {
			if h.Get("Content-Disposition") == "" {
				return errForeign
			}
			d = Document{ContentType: mediaType(h), Content: body}
			return nil
		},
	})
	return d, err
}

// ManifestFilter selects manifests or groups. Zero values match all.
type ManifestFilter struct{ Carrier, ShipDate string }

func (f ManifestFilter) query() url.Values {
	q := url.Values{}
	put(q, "carrier", f.Carrier)
	put(q, "ship_date", f.ShipDate)
	return q
}

type manifestPage struct {
	Manifests  []Manifest `json:"manifests"`
	NextCursor string     `json:"next_cursor,omitzero"`
}

func (p manifestPage) ours() bool { return p.Manifests != nil }

// Manifests iterates over the caller's manifests, newest first. It stops after an error.
func (c *Client) Manifests(ctx context.Context, f ManifestFilter) iter.Seq2[Manifest, error] {
	return list(ctx, c, "manifests", f.query(), func(p manifestPage) ([]Manifest, string) { return p.Manifests, p.NextCursor })
}

// ManifestGroup counts the labels that are on no manifest and may share one.
type ManifestGroup struct {
	Carrier  string `json:"carrier"`
	ShipDate string `json:"ship_date"`
	Origin   string `json:"origin"`

	// WholeAccount is true if the carrier closes every live label of the day.
	WholeAccount bool `json:"whole_account"`

	// Labels and Parcels would go on a manifest now. LeftOff counts the other labels by reason.
	Labels  int            `json:"labels"`
	Parcels int            `json:"parcels"`
	LeftOff map[string]int `json:"left_off"`

	// Deadline is when the carrier stops taking a manifest of these labels. It is the zero time if the carrier states none.
	Deadline time.Time `json:"deadline,omitzero"`
}

// ManifestGroups counts the labels that are ready for a manifest.
type ManifestGroups struct {
	Groups []ManifestGroup `json:"groups"`

	// PastDeadline holds the groups that are not in Groups because their deadline has passed. Their labels are still
	// valid, and the driver scans each parcel.
	PastDeadline []ManifestGroup `json:"past_deadline,omitzero"`

	// CountedSince is zero, unless a server of release 0.5 or earlier counted only the labels bought since then.
	CountedSince time.Time `json:"counted_since,omitzero"`
}

func (l ManifestGroups) ours() bool { return l.Groups != nil }

// ManifestGroups counts the labels that are ready for a manifest. Without a ship date, it covers yesterday and later.
func (c *Client) ManifestGroups(ctx context.Context, f ManifestFilter) (ManifestGroups, error) {
	return ask[ManifestGroups](ctx, c, request{
		doing: "listing manifest groups", method: http.MethodGet, path: "/v1/manifest-groups", query: f.query(), slow: true,
	})
}
