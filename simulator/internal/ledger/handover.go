package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"
)

// Manifest is one end-of-day form.
type Manifest struct {
	// ID has 22 digits, and is unique in the ledger.
	ID string `json:"id"`

	// RequestID is the ID of the first form that the same request made.
	RequestID string `json:"request_id"`
	Dialect   string `json:"dialect,omitzero"`
	ShipDate  string `json:"ship_date,omitzero"`

	// Key is the request's idempotency key, if it had one. Digest identifies the request's body.
	Key    string `json:"key,omitzero"`
	Digest string `json:"digest,omitzero"`

	// TrackingNos lists the parcels on the form. Voided lists those that were void when the form was made.
	TrackingNos []string  `json:"tracking_nos"`
	Voided      []string  `json:"voided,omitempty"`
	At          time.Time `json:"at"`
}

// Event is an entry in a parcel's tracking history.
type Event struct {
	TrackingNo string `json:"tracking_no"`

	// Kind is empty in older files, which hold only the first physical scan.
	Kind EventKind `json:"kind,omitzero"`
	At   time.Time `json:"at"`
}

// The sections of [Prepared] that hold handovers. No dialect has such a name.
const (
	manifestSection = "_manifest"
	scanSection     = "_scan"
)

// Handovers stores manifests and tracking events. They survive a killed process. It is safe for concurrent use.
type Handovers struct {
	store *Prepared

	mu        sync.Mutex
	manifests []Manifest
	byParcel  map[string][]int
	events    map[string][]Event
}

// OpenHandovers loads the manifests and events in store.
func OpenHandovers(store *Prepared) *Handovers {
	h := &Handovers{store: store, byParcel: map[string][]int{}, events: map[string][]Event{}}
	Restore(store, manifestSection, h.index)
	Restore(store, scanSection, func(e Event) {
		e.Kind = cmp.Or(e.Kind, EventInTransit)
		h.events[e.TrackingNo] = append(h.events[e.TrackingNo], e)
	})
	return h
}

func (h *Handovers) index(m Manifest) {
	for _, no := range m.TrackingNos {
		h.byParcel[no] = append(h.byParcel[no], len(h.manifests))
	}
	h.manifests = append(h.manifests, m)
}

// AddManifest assigns the form's ID and stores it.
func (h *Handovers) AddManifest(m Manifest) Manifest {
	h.mu.Lock()
	defer h.mu.Unlock()
	m.ID = fmt.Sprintf("9475%010d%08d", uint32(m.At.Unix()), len(h.manifests)+1) //nolint:gosec // G115: any ten digits will do.
	m.RequestID = cmp.Or(m.RequestID, m.ID)
	h.store.Save(manifestSection, m)
	h.index(m)
	return m
}

// Manifests returns all forms, oldest first.
func (h *Handovers) Manifests() []Manifest {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.manifests)
}

// ManifestsOf returns the forms that list any of the tracking numbers, oldest first.
func (h *Handovers) ManifestsOf(trackingNos ...string) (forms []Manifest) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var found []int
	for _, no := range trackingNos {
		found = append(found, h.byParcel[no]...)
	}
	slices.Sort(found)
	for _, at := range slices.Compact(found) {
		forms = append(forms, h.manifests[at])
	}
	return forms
}

// AddEvent appends an event to a parcel's history.
func (h *Handovers) AddEvent(e Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.store.Save(scanSection, e)
	h.events[e.TrackingNo] = append(h.events[e.TrackingNo], e)
}

// EventsOf returns the events that were added for a parcel, oldest first.
func (h *Handovers) EventsOf(trackingNo string) []Event {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.events[trackingNo])
}
