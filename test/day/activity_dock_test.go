package day

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"time"

	"waybill/simulator"
	"waybill/test/day/record"
)

// The parts that the first orders of a dock wave play. The others are shipped.
const (
	cancelledOrder = iota
	heldOrder
	voidedInBulk
	voidedAutomatically
	manifestedOnly // It is on the manifest, but the carrier never scans it.
	firstShipped
)

// dock takes waves from purchase to the driver: it prints them, hands them over and refunds what is left behind.
// The carrier leaves a piece out of one response, and loses the response to the first manifest.
func dock(a *activity) error {
	if !a.handover {
		return nil
	}
	if err := a.carriers[hub].changeFaults(a.ctx, func(f *simulator.Faults) {
		f.Rules = []simulator.Rule{{Fault: simulator.MissingPieces, Count: 3}}
		f.ManifestRules = []simulator.Rule{{Fault: simulator.ResetAfterCharge, Count: 1}}
		f.TrackRules = []simulator.Rule{{Fault: simulator.ErrorBeforeCharge, Count: 1}}
	}); err != nil {
		return err
	}
	today := localDate(a.day.Start) // A label for a later day could not be unused yet.
	for n, at := range a.spread(scaled(2), 0.02, 0.45) {
		w := dockWave{activity: a, orders: a.parcelsFor(12, shop, hub), labels: map[*record.Order]record.Label{}}
		for i, o := range w.orders {
			o.Body.Shipment["label_format"], o.Body.ShipDate = "zpl", today
			delete(o.Body.Shipment, "label_dpi") // A wave has one resolution.
			if n%2 == 1 {
				o.Body.Shipment["label_dpi"] = 300
			}
			if i%2 == 1 {
				a.split(o)
			}
		}
		w.sequence = a.rand.Perm(len(w.orders))
		a.at(at, w.run)
	}
	return nil
}

// dockWave is one wave at the dock. Only its own goroutine changes its orders.
type dockWave struct {
	*activity
	orders   []*record.Order
	labels   map[*record.Order]record.Label
	sequence []int // The order of printing.
}

func (w dockWave) run() error {
	for _, step := range []func() error{w.buy, w.withhold, w.print, w.handOver, w.scan, w.refund} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (w dockWave) buy() error {
	if err := w.placeBatches(w.orders); err != nil {
		return err
	}
	for _, o := range w.orders {
		var label record.Label
		bought, err := poll(w.ctx, 100*time.Millisecond, patience, func() (bool, error) {
			r := w.call(w.ctx, shop, http.MethodPost, "/v1/labels", o.Body, "Idempotency-Key", o.Key(), "Prefer", "wait=10")
			if r.status != http.StatusCreated {
				return false, r.err
			}
			return true, r.decode(&label)
		})
		if !bought {
			return errors.Join(fmt.Errorf("%s was not bought", o.Key()), err)
		}
		w.labels[o] = label
	}
	return nil
}

func (w dockWave) withhold() error {
	held := w.orders[heldOrder]
	held.Dock.Held = true
	hold := w.call(w.ctx, shop, http.MethodPut, "/v1/labels/"+w.labels[held].ID+"/hold", map[string]any{"on": true})
	return errors.Join(hold.decode(&struct{}{}), w.cancel(w.orders[cancelledOrder]))
}

var zplBarcode = regexp.MustCompile(`\^BC[^^]*\^FD([^^]*)\^FS`)

// print asks for the whole wave, and again without the labels that were refused.
func (w dockWave) print() error {
	var p record.Print
	for _, i := range w.sequence {
		p.Intents = append(p.Intents, w.orders[i].Intent.ID)
	}
	r := w.call(w.ctx, shop, http.MethodPost, "/v1/prints", map[string]any{"format": "zpl", "ids": p.Intents})
	if r.status == http.StatusConflict {
		var problem struct {
			Unprintable []struct {
				ID string `json:"id"`
			} `json:"unprintable"`
		}
		if err := json.Unmarshal(r.body, &problem); err != nil {
			return err
		}
		for _, u := range problem.Unprintable {
			p.Refused = append(p.Refused, u.ID)
		}
		rest := slices.DeleteFunc(slices.Clone(p.Intents), func(id string) bool { return slices.Contains(p.Refused, id) })
		r = w.call(w.ctx, shop, http.MethodPost, "/v1/prints", map[string]any{"format": "zpl", "ids": rest})
	}
	if r.status != http.StatusOK {
		return r.decode(nil)
	}
	for _, match := range zplBarcode.FindAllSubmatch(r.body, -1) {
		p.Barcodes = append(p.Barcodes, string(match[1]))
	}
	w.record(func(d *record.Day) { d.Prints = append(d.Prints, p) })
	return nil
}

// handOver names all labels but those that were mislaid.
func (w dockWave) handOver() error {
	var m record.Manifest
	var ids []string
	for i, o := range w.orders {
		switch {
		case i >= manifestedOnly:
			m.Due = append(m.Due, o.Intent.ID)
		case i == cancelledOrder || i == heldOrder:
			m.Withheld = append(m.Withheld, o.Intent.ID)
		default:
			continue
		}
		ids = append(ids, w.labels[o].ID)
	}
	return w.manifest(shop, "/v1/manifests", w.orders[0].Key(), map[string]any{"label_ids": ids}, m)
}

// scan is the driver, who scans only the last box of each shipment.
func (w dockWave) scan() error {
	for _, o := range w.orders[firstShipped:] {
		parcels := w.labels[o].Parcels()
		r := w.send(w.ctx, http.MethodPost, w.carriers[hub].url+"/_sim/scans", nil, map[string]any{"tracking_nos": parcels[len(parcels)-1:]})
		if r.status != http.StatusNoContent {
			return r.decode(nil)
		}
		o.Dock.Scanned = time.Now()
	}
	return nil
}

// refund reads the report until both mislaid labels are void. The lead voids one, and tries the held one too.
// If they stay live, the checks say so.
func (w dockWave) refund() error {
	_, err := poll(w.ctx, time.Second, 2*patience, func() (bool, error) {
		var report struct {
			Unused []struct {
				Label record.Label `json:"label"`
			} `json:"unused_labels"`
		}
		if err := w.call(w.ctx, shop, http.MethodGet, "/v1/unused-labels?limit=500", nil).decode(&report); err != nil {
			return false, err
		}
		for _, u := range report.Unused {
			for _, o := range w.orders {
				o.Dock.Reported = o.Dock.Reported || o.Intent.ID == u.Label.IntentID
			}
		}
		if w.orders[voidedInBulk].Dock.Reported {
			ids := []string{w.labels[w.orders[voidedInBulk]].ID, w.labels[w.orders[heldOrder]].ID}
			if err := w.call(w.ctx, shop, http.MethodPost, "/v1/voids", map[string]any{"label_ids": ids}).decode(&struct{}{}); err != nil {
				return false, err
			}
		}
		for _, o := range w.orders[voidedInBulk:manifestedOnly] {
			var label record.Label
			if err := w.call(w.ctx, shop, http.MethodGet, "/v1/labels/"+w.labels[o].ID, nil).decode(&label); err != nil || label.VoidState == "none" {
				return false, err
			}
		}
		return true, nil
	})
	return err
}
