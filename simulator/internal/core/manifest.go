package core

import (
	"cmp"
	"net/http"
	"slices"

	"waybill/simulator/internal/fault"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/requestlog"
)

// ManifestOrder is a validated request for a manifest.
type ManifestOrder struct {
	// Dialect supplies the name and the failures. The fault refuse uses the failure Undeliverable.
	Dialect  Dialect
	ShipDate string

	// Key and Digest are stored with the forms, for a dialect that replays them.
	Key, Digest string

	// FormSize is the default number of parcels per form. Zero means that a request always makes one form.
	FormSize int

	// Choose applies the carrier's rules. It returns the parcels to list, or else writes a response and returns
	// none. No other manifest is made meanwhile. The core enforces no rule, so a form can list a voided parcel.
	Choose func() []string

	// Respond writes the response. If pending is true, it should say that the request is still in progress.
	Respond func(forms []ledger.Manifest, pending bool)
}

// Manifest draws a fault, makes the forms unless the fault prevents it, and writes the response.
func (c *Carrier) Manifest(w http.ResponseWriter, r *http.Request, o ManifestOrder) {
	call := Purchase{Dialect: o.Dialect, fault: c.Injector.DrawManifest()}
	c.Delay()
	requestlog.NoteParcels(r, 0, call.fault)
	if c.failBeforeCharge(w, r, call) {
		return
	}
	forms := c.makeForms(o, call.fault)
	if len(forms) == 0 {
		return
	}
	parcels := 0
	for _, form := range forms {
		parcels += len(form.TrackingNos)
		if c.OnManifest != nil {
			c.OnManifest(form)
		}
	}
	requestlog.NoteParcels(r, parcels, call.fault)
	switch call.fault {
	case fault.ErrorAfterCharge:
		call.fail(w, r, Internal)
	case fault.ResetAfterCharge:
		reset(w)
	case fault.HangAfterCharge:
		c.hang(r)
	default:
		o.Respond(forms, call.fault == fault.Pending)
	}
}

func (c *Carrier) makeForms(o ManifestOrder, f fault.Fault) (forms []ledger.Manifest) {
	c.manifesting.Lock()
	defer c.manifesting.Unlock()
	numbers := o.Choose()
	if f == fault.MissingPieces && len(numbers) > 1 {
		numbers = numbers[:len(numbers)-1]
	}
	size := max(len(numbers), 1)
	if o.FormSize > 0 {
		size = cmp.Or(c.Injector.Current().FormSize, o.FormSize)
	}
	var requestID string
	for listed := range slices.Chunk(numbers, size) {
		form := ledger.Manifest{
			RequestID: requestID, Dialect: o.Dialect.Name, ShipDate: o.ShipDate, Key: o.Key, Digest: o.Digest, TrackingNos: listed, At: c.Now().UTC(),
		}
		for _, no := range listed {
			if charge, _ := c.Ledger.ByTracking(no); charge.Voided || charge.BilledOnScan {
				form.Voided = append(form.Voided, no)
			}
		}
		form = c.Handovers.AddManifest(form)
		forms, requestID = append(forms, form), form.RequestID
	}
	return forms
}

// ManifestByID returns a form.
func (c *Carrier) ManifestByID(id string) (ledger.Manifest, bool) {
	forms := c.Handovers.Manifests()
	if i := slices.IndexFunc(forms, func(m ledger.Manifest) bool { return m.ID == id }); i >= 0 {
		return forms[i], true
	}
	return ledger.Manifest{}, false
}
