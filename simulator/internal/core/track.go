package core

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/requestlog"
)

// Parcel is an ordinary label or one piece of a shipment, with what has happened to it.
type Parcel struct {
	ledger.Record

	// Forms lists the manifests that the parcel is on, oldest first.
	Forms []ledger.Manifest

	// added holds the events from [Carrier.AddEvents], oldest first.
	added []ledger.Event
}

// ScannedAt returns the time of the first physical event, or the zero time.
func (p Parcel) ScannedAt() time.Time {
	for _, e := range p.added {
		if e.Kind.Physical() {
			return e.At
		}
	}
	return time.Time{}
}

// Events returns the label's creation and the events that were added, oldest first. It includes the void and the
// scan of each form only if their kinds are listed in also, because not every carrier reports them.
func (p Parcel) Events(also ...ledger.EventKind) []ledger.Event {
	events := []ledger.Event{{Kind: ledger.EventLabelCreated, At: p.At}}
	if slices.Contains(also, ledger.EventAcceptancePending) {
		for _, form := range p.Forms {
			events = append(events, ledger.Event{Kind: ledger.EventAcceptancePending, At: form.At})
		}
	}
	if slices.Contains(also, ledger.EventLabelVoided) && p.Voided {
		events = append(events, ledger.Event{Kind: ledger.EventLabelVoided, At: p.VoidedAt})
	}
	events = append(events, p.added...)
	slices.SortStableFunc(events, func(a, b ledger.Event) int { return a.At.Compare(b.At) })
	return events
}

// Place returns the address at which an event takes place: the recipient's for a delivery, and otherwise the sender's.
func (p Parcel) Place(e ledger.Event) *ledger.Address {
	if slices.Contains([]ledger.EventKind{ledger.EventOutForDelivery, ledger.EventDeliveryFailed, ledger.EventDelivered}, e.Kind) {
		return p.Order.ShipTo
	}
	return p.Order.ShipFrom
}

// Signer returns the recipient's name for a delivery, and otherwise "". Real carriers send it, and clients must not store it.
func (p Parcel) Signer(e ledger.Event) string {
	if e.Kind == ledger.EventDelivered {
		return p.Order.ShipTo.Name
	}
	return ""
}

// Expected returns the estimated time of delivery, which is three days after the first physical event. There is no
// estimate before that event, or after a delivery or return.
func (p Parcel) Expected() (at time.Time, ok bool) {
	ended := slices.ContainsFunc(p.added, func(e ledger.Event) bool {
		return e.Kind == ledger.EventDelivered || e.Kind == ledger.EventReturned
	})
	return p.ScannedAt().AddDate(0, 0, 3), !p.ScannedAt().IsZero() && !ended
}

// Parcel returns a parcel that the dialect sold. No fault applies.
func (c *Carrier) Parcel(dialect, trackingNo string) (Parcel, bool) {
	piece, found := c.piece(trackingNo)
	if !found || piece.Dialect != dialect {
		return Parcel{}, false
	}
	return Parcel{piece, c.Handovers.ManifestsOf(trackingNo), c.Handovers.EventsOf(trackingNo)}, true
}

func (c *Carrier) piece(trackingNo string) (ledger.Record, bool) {
	charge, found := c.Ledger.ByTracking(trackingNo)
	if !found {
		return ledger.Record{}, false
	}
	return charge.Parcels()[slices.Index(charge.TrackingNos(), trackingNo)], true
}

// Track serves one tracking request. It returns the parcels that it finds, by tracking number. If a fault
// applies, it writes the response and returns false.
func (c *Carrier) Track(w http.ResponseWriter, r *http.Request, d Dialect, trackingNos ...string) (map[string]Parcel, bool) {
	call := Purchase{Dialect: d, fault: c.Injector.DrawTrack()}
	c.Delay()
	requestlog.NoteParcels(r, len(trackingNos), call.fault)
	if c.failBeforeCharge(w, r, call) {
		return nil, false
	}
	parcels := map[string]Parcel{}
	for _, no := range trackingNos {
		if parcel, found := c.Parcel(d.Name, no); found && !c.Injector.MissesParcel() {
			parcels[no] = parcel
		}
	}
	return parcels, true
}

// addableKinds are the events that do not follow from a purchase or a void.
var addableKinds = []ledger.EventKind{
	ledger.EventAcceptancePending, ledger.EventInTransit, ledger.EventOutForDelivery, ledger.EventDeliveryFailed,
	ledger.EventDelivered, ledger.EventException, ledger.EventReturned,
}

// AddEvents appends an event to the history of each parcel, even a voided one. If it returns an error, it has added none.
// An empty kind is the first physical scan: it adds nothing to a parcel that already has a physical event.
func (c *Carrier) AddEvents(kind ledger.EventKind, trackingNos ...string) error {
	if kind != "" && !slices.Contains(addableKinds, kind) {
		return fmt.Errorf("event kind %q is not one of %q", kind, addableKinds)
	}
	for _, no := range trackingNos {
		switch charge, found := c.Ledger.ByTracking(no); {
		case !found:
			return fmt.Errorf("tracking number %q is not in the ledger", no)
		case kind == ledger.EventAcceptancePending && (charge.Dialect == "ups" || charge.Dialect == "fedex"):
			return fmt.Errorf("tracking number %q belongs to %s, which has no %s event", no, charge.Dialect, kind)
		}
	}
	for _, no := range trackingNos {
		if kind != "" || (Parcel{added: c.Handovers.EventsOf(no)}).ScannedAt().IsZero() {
			c.Handovers.AddEvent(ledger.Event{TrackingNo: no, Kind: cmp.Or(kind, ledger.EventInTransit), At: c.Now().UTC()})
		}
	}
	return nil
}
