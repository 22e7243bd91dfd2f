package core

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"waybill/carrier/sim/simserver/internal/ledger"
	"waybill/carrier/sim/simserver/internal/requestlog"
)

// Parcel is an ordinary label or one piece of a shipment, with what has happened to it.
type Parcel struct {
	ledger.Record

	// Forms lists the manifests that the parcel is on, oldest first.
	Forms []ledger.Manifest

	// ScannedAt is the time of the first physical scan, or the zero time.
	ScannedAt time.Time
}

// Parcel returns a parcel that the dialect sold. No fault applies.
func (c *Carrier) Parcel(dialect, trackingNo string) (Parcel, bool) {
	piece, found := c.piece(trackingNo)
	if !found || piece.Dialect != dialect {
		return Parcel{}, false
	}
	return Parcel{piece, c.Handovers.ManifestsOf(trackingNo), c.Handovers.ScannedAt(trackingNo)}, true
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

// Scan records a physical scan of each parcel, even a voided one. If a number is unknown, it records none.
func (c *Carrier) Scan(trackingNos ...string) error {
	for _, no := range trackingNos {
		if _, found := c.Ledger.ByTracking(no); !found {
			return fmt.Errorf("tracking number %q is not in the ledger", no)
		}
	}
	for _, no := range trackingNos {
		c.Handovers.AddScan(no, c.Now().UTC())
	}
	return nil
}
