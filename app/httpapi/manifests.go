package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/internal/loop"
	"waybill/order"
	"waybill/outbox/manifest"
	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

const (
	// maxManifestBody has room for the most label ids, one per indented line.
	maxManifestBody = 512 << 10

	// manifestPoll is how often a waiting request reads its manifest.
	manifestPoll = 250 * time.Millisecond
)

type manifestRequest struct {
	Carrier  string   `json:"carrier"`
	ShipDate string   `json:"ship_date"`
	LabelIDs []string `json:"label_ids"`

	IncludeStopped []string `json:"include_stopped"`

	strictjson.Unknown

	ids, stopped []uuid.UUID
}

func (r *manifestRequest) Validate(found *strictjson.Errors) {
	if r.LabelIDs != nil {
		r.ids = parseLabelIDs(found, r.LabelIDs, manifest.MaxLabelIDs)
	}
	for i, text := range r.IncludeStopped {
		id, err := uuid.Parse(text)
		if r.stopped = append(r.stopped, id); err != nil {
			found.Add(fmt.Sprint("/include_stopped/", i), "must be the id of a label")
		}
	}
}

type manifestBody struct {
	ID           uuid.UUID          `json:"manifest_id"`
	State        string             `json:"state"`
	CreatedAt    time.Time          `json:"created_at"`
	Truncated    bool               `json:"truncated,omitzero"`
	LabelCount   int                `json:"label_count"`
	LeftOffCount int                `json:"left_off_count"`
	Forms        []manifestFormBody `json:"forms"`
	Batches      []manifestBatch    `json:"batches"`
	LeftOff      []leftOffBody      `json:"left_off,omitzero"`
}

type manifestBatch struct {
	No             int         `json:"batch_no"`
	Carrier        string      `json:"carrier"`
	ShipDate       string      `json:"ship_date"`
	State          string      `json:"state"`
	Reason         string      `json:"reason,omitzero"`
	Detail         string      `json:"detail,omitzero"`
	CarrierCode    string      `json:"carrier_code,omitzero"`
	CarrierMessage string      `json:"carrier_message,omitzero"`
	LabelCount     int         `json:"label_count"`
	LabelIDs       []uuid.UUID `json:"label_ids,omitzero"`
}

type manifestFormBody struct {
	No            int            `json:"form_no"`
	BatchNo       int            `json:"batch_no"`
	CarrierFormID string         `json:"carrier_form_id,omitzero"`
	Format        carrier.Format `json:"format,omitzero"`
	DocumentState string         `json:"document_state"`
	Document      string         `json:"document"`
	LabelCount    int            `json:"label_count"`
}

type leftOffBody struct {
	LabelID uuid.UUID `json:"label_id"`
	Reason  string    `json:"reason"`
}

func manifestPath(id uuid.UUID) string { return manifestsPath + "/" + id.String() }

// newManifestBody renders a manifest. leftOff is nil in a list, which has no label ids.
func newManifestBody(m manifest.Manifest, scope query.Scope, leftOff []leftOffBody) manifestBody {
	body := manifestBody{
		ID: m.ID, State: m.State, CreatedAt: m.CreatedAt.UTC(), Truncated: m.Truncated,
		LabelCount: m.LabelCount, LeftOffCount: m.LeftOffCount, LeftOff: leftOff,
	}
	for _, b := range m.Batches {
		body.Batches = append(body.Batches, manifestBatch(b))
	}
	for _, f := range m.Forms {
		body.Forms = append(body.Forms, manifestFormBody{
			No: f.No, BatchNo: f.BatchNo, CarrierFormID: f.CarrierFormID, Format: f.Format, DocumentState: f.DocumentState,
			Document: fmt.Sprintf("%s/forms/%d%s", manifestPath(m.ID), f.No, scopeQuery(scope)), LabelCount: f.LabelCount,
		})
	}
	for _, l := range m.LeftOff {
		body.LeftOff = append(body.LeftOff, leftOffBody(l))
	}
	return body
}

// scopeQuery is the query string that keeps a link in the request's scope.
func scopeQuery(scope query.Scope) string {
	if scope.All {
		return "?callers=all"
	}
	return ""
}

func writeManifest(w http.ResponseWriter, status int, m manifest.Manifest, scope query.Scope) error {
	if !m.Finished() {
		setRetryAfter(w.Header(), retryInProgress)
	}
	return writeJSON(w, status, newManifestBody(m, scope, []leftOffBody{}))
}

// createManifest is POST /v1/manifests.
func (a *api) createManifest(w http.ResponseWriter, r *request) error {
	key, err := idempotencyKey(r.Header, "this manifest, e.g. usps:2027-03-01:1")
	if err != nil {
		return err
	}
	var body manifestRequest
	if err := a.readChangeWith(flatDecoder, maxManifestBody, w, r, &body); err != nil {
		return err
	}
	if body.ids == nil {
		body.Carrier = cmp.Or(body.Carrier, a.carriers.DefaultCarrier)
	}
	manifests, err := a.core.Orders.ManifestsAt(r.Context(), r.scope(), body.Carrier)
	if err != nil {
		return err
	}
	m, replayed, err := manifests.Create(r.audited(), r.scope(),
		manifest.Request{Key: key, Carrier: body.Carrier, ShipDate: body.ShipDate, LabelIDs: body.ids, IncludeStopped: body.stopped})
	if err != nil {
		return err
	}
	m = a.awaitManifest(w, r, m)
	if replayed {
		w.Header().Set("Idempotent-Replayed", "true")
	}
	w.Header().Set("Location", manifestPath(m.ID)+scopeQuery(r.scope()))
	if m.Finished() {
		return writeManifest(w, http.StatusCreated, m, r.scope())
	}
	return writeManifest(w, http.StatusAccepted, m, r.scope())
}

// awaitManifest waits for the manifest to finish if the client asked to. After a timeout, a shutdown or an
// error it returns the latest state that it has read.
func (a *api) awaitManifest(w http.ResponseWriter, r *request, m manifest.Manifest) manifest.Manifest {
	wait, ok := preferredWait(r.Header)
	if !ok || !a.core.Waiting.Take() {
		return m
	}
	defer a.core.Waiting.Leave()
	w.Header().Set("Preference-Applied", "wait="+strconv.Itoa(wait))
	waiting, cancel := context.WithTimeout(r.Context(), time.Duration(wait)*time.Second)
	defer cancel()
	defer context.AfterFunc(a.core.Stopping, cancel)()
	for !m.Finished() && loop.Sleep(waiting, manifestPoll) == nil {
		later, err := a.core.Orders.Manifests().Get(r.Context(), r.scope(), m.ID)
		if err != nil {
			return m
		}
		m = later
	}
	return m
}

// manifest is GET /v1/manifests/{manifest_id}.
func (a *api) manifest(w http.ResponseWriter, r *request, id uuid.UUID) error {
	m, err := a.core.Orders.Manifests().Get(r.Context(), r.scope(), id)
	if err != nil {
		return fmt.Errorf("reading manifest %s: %w", id, err)
	}
	return writeManifest(w, http.StatusOK, a.awaitManifest(w, r, m), r.scope())
}

// cancelManifest is DELETE /v1/manifests/{manifest_id}.
func (a *api) cancelManifest(w http.ResponseWriter, r *request, id uuid.UUID) error {
	m, err := a.core.Orders.Manifests().Cancel(r.audited(), r.scope(), id)
	if err != nil {
		return err
	}
	return writeManifest(w, http.StatusOK, m, r.scope())
}

// manifestForm is GET /v1/manifests/{manifest_id}/forms/{form_no}.
func (a *api) manifestForm(w http.ResponseWriter, r *request, id uuid.UUID) error {
	no := r.pathNumber("form_no")
	d, err := a.core.Orders.Manifests().Document(r.Context(), r.scope(), id, int(no))
	if err != nil {
		return fmt.Errorf("reading form %d of manifest %s: %w", no, id, err)
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(d.Content)))
	return download(w, d.Format.ContentType(), fmt.Sprintf("manifest-%s-%d.%s", id, no, extension(d.Format)), func() error {
		_, err := w.Write(d.Content)
		return err
	})
}

// listManifests is GET /v1/manifests.
func (a *api) listManifests(w http.ResponseWriter, r *request) error {
	q, err := readQuery(r.URL, "manifests", "carrier", "ship_date", "callers")
	if err != nil {
		return err
	}
	filter := manifest.Filter{Carrier: q.text("carrier", order.MaxName), ShipDate: q.shipDate()}
	page := q.page()
	if q.err != nil {
		return q.err
	}
	found, more, err := a.core.Orders.Manifests().List(r.Context(), r.scope(), filter, page)
	if err != nil {
		return fmt.Errorf("listing manifests: %w", err)
	}
	manifests := bodies(found, func(m manifest.Manifest) manifestBody { return newManifestBody(m, r.scope(), nil) })
	return writePage(w, "manifests", manifests, nextCursor(q, found, more, func(m manifest.Manifest) uuid.UUID { return m.ID }))
}

func (q *params) shipDate() string {
	text := q.values.Get("ship_date")
	if _, err := time.Parse(time.DateOnly, text); text != "" && err != nil {
		q.refuse("ship_date must be a date such as 2027-03-01.")
	}
	return text
}

type groupBody struct {
	Carrier      string         `json:"carrier"`
	ShipDate     string         `json:"ship_date"`
	Origin       string         `json:"origin"`
	WholeAccount bool           `json:"whole_account"`
	Labels       int            `json:"labels"`
	Parcels      int            `json:"parcels"`
	LeftOff      map[string]int `json:"left_off"`
	Deadline     time.Time      `json:"deadline,omitzero"`
}

// listReady is GET /v1/manifest-groups.
func (a *api) listReady(w http.ResponseWriter, r *request) error {
	q, err := readParameters(r.URL, "carrier", "ship_date", "callers")
	if err != nil {
		return err
	}
	name, date := q.text("carrier", order.MaxName), q.shipDate()
	if q.err != nil {
		return q.err
	}
	manifests, err := a.core.Orders.ManifestsAt(r.Context(), r.scope(), name)
	if err != nil {
		return err
	}
	ready, err := manifests.Ready(r.Context(), r.scope(), name, date)
	if err != nil {
		return err
	}
	render := func(g manifest.Group) groupBody { return groupBody(g) }
	return writeJSON(w, http.StatusOK, struct {
		Groups       []groupBody `json:"groups"`
		PastDeadline []groupBody `json:"past_deadline,omitempty"`
		CountedSince time.Time   `json:"counted_since,omitzero"`
	}{bodies(ready.Groups, render), bodies(ready.PastDeadline, render), ready.CountedSince.UTC()})
}
