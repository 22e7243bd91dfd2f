package promise

import (
	"slices"
	"time"

	"waybill/test/day/record"
)

// piecesRecorded compares the pieces that were ordered, sold and stored.
func piecesRecorded(d *record.Day, r *Result) {
	sales := d.Sales()
	for _, o := range d.Orders {
		ordered, _ := o.Body.Shipment["pieces"].([]any)
		if len(ordered) == 0 {
			continue
		}
		for _, s := range sales[o.Intent.Reference] {
			r.Examined++
			if len(s.Parcels()) != len(ordered) {
				r.violate("%s ordered %d pieces, but %s sold %d", o.Key(), len(ordered), s.Account.Name, len(s.Parcels()))
			}
			for _, l := range o.Labels {
				if same(l, s) && !slices.Equal(l.Parcels(), s.Parcels()) {
					r.violate("%s has the pieces %v, but %s sold %v", o.Key(), l.Parcels(), s.Account.Name, s.Parcels())
				}
			}
		}
	}
}

func ordersByIntent(d *record.Day) map[string]*record.Order {
	orders := map[string]*record.Order{}
	for _, o := range d.Orders {
		orders[o.Intent.ID] = o
	}
	return orders
}

// printedInOrder expects every piece of each label in the order asked, and a refusal of each cancelled order.
func printedInOrder(d *record.Day, r *Result) {
	orders, sales := ordersByIntent(d), d.Sales()
	for _, p := range d.Prints {
		var want []string
		for _, id := range p.Intents {
			r.Examined++
			o, refused := orders[id], slices.Contains(p.Refused, id)
			if refused != o.Cancelled {
				r.violate("%s was wrongly printed or refused (cancelled: %t, refused: %t)", o.Key(), o.Cancelled, refused)
			}
			if sold := sales[o.Intent.Reference]; !refused && len(sold) > 0 {
				want = append(want, sold[0].Parcels()...)
			}
		}
		if !slices.Equal(want, p.Barcodes) {
			r.violate("a wave printed %v instead of %v", p.Barcodes, want)
		}
	}
}

// onForm names a parcel or a form within an account.
type onForm struct{ account, id string }

// manifestedOnce matches the carriers' forms with Waybill's manifests and labels, in both directions.
func manifestedOnce(d *record.Day, r *Result) {
	manifestOfForm := map[onForm]string{}
	for _, m := range d.Manifests {
		if m.State != "created" {
			r.violate("manifest %s is %s", m.ID, m.State)
		}
		for _, f := range m.Forms {
			manifestOfForm[onForm{m.Batches[f.BatchNo-1].Carrier, f.ID}] = m.ID
		}
	}
	manifestOfParcel := map[onForm]string{}
	for _, a := range d.Accounts {
		for _, f := range a.Forms {
			id, known := manifestOfForm[onForm{a.Name, f.ID}]
			if !known {
				r.violate("%s made form %s, which no manifest has", a.Name, f.ID)
			}
			for _, number := range f.TrackingNos {
				r.Examined++
				if _, twice := manifestOfParcel[onForm{a.Name, number}]; twice {
					r.violate("%s is on two forms at %s", number, a.Name)
				}
				manifestOfParcel[onForm{a.Name, number}] = id
			}
		}
	}
	for _, o := range d.Orders {
		for _, l := range o.Labels {
			for _, number := range l.Parcels() {
				if id := manifestOfParcel[onForm{l.Carrier, number}]; id != l.ManifestID {
					r.violate("%s shows manifest %q, but %s has its parcel %s on %q", o.Key(), l.ManifestID, l.Carrier, number, id)
				}
			}
		}
	}
	r.figure("%d parcels on %d forms", len(manifestOfParcel), len(manifestOfForm))
}

// manifestedAsAsked relies on manifestedOnce for the truth of each label's manifest.
func manifestedAsAsked(d *record.Day, r *Result) {
	orders := ordersByIntent(d)
	for _, m := range d.Manifests {
		for _, id := range slices.Concat(m.Due, m.Withheld) {
			r.Examined++
			o := orders[id]
			on := slices.ContainsFunc(o.Labels, func(l record.Label) bool { return l.ManifestID == m.ID })
			if withheld := slices.Contains(m.Withheld, id); on == withheld {
				r.violate("%s is wrongly on or off manifest %s (held or void: %t, on it: %t)", o.Key(), m.ID, withheld, on)
			}
		}
	}
}

// mayBeUnused reports whether a check after the account's period could have found the label without a scan.
func mayBeUnused(o *record.Order, s record.Sale) bool {
	period := time.Duration(s.Account.UnusedAfterSeconds) * time.Second
	return period > 0 && (o.Dock.Scanned.IsZero() || o.Dock.Scanned.After(s.At.Add(period)))
}

// unusedRefunded expects the void of each label that was not scanned, held or manifested. An unscanned label on a
// manifest must be reported instead. usedLabelsKept checks that the others stay live.
func unusedRefunded(d *record.Day, r *Result) {
	sales, refunded := d.Sales(), int64(0)
	for _, o := range d.Orders {
		for _, s := range sales[o.Intent.Reference] {
			switch unused := mayBeUnused(o, s); {
			case o.Dock.Reported && !unused:
				r.violate("%s was reported as unused, although it was scanned at %s", o.Key(), d.Clock(o.Dock.Scanned))
			case unused && o.Dock.Scanned.IsZero() && s.Manifested():
				if !o.Dock.Reported {
					r.violate("%s is on a manifest without a scan, and was never reported", o.Key())
				}
			case unused && o.Dock.Scanned.IsZero() && !o.Dock.Held && !s.Voided:
				r.violate("%s was never shipped, and its %s was not refunded", o.Key(), record.Money(s.Cents))
			case o.Dock.Reported && s.Voided:
				r.Examined++
				refunded += s.Cents
			}
		}
	}
	r.figure("%s refunded for unused labels", record.Money(refunded))
}

// usedLabelsKept looks for automatic voids of labels whose parcels may travel. Nobody but the caller who cancels an order
// may void such a label, so the check does not rely on Waybill's own record of who asked.
func usedLabelsKept(d *record.Day, r *Result) {
	sales, examined := d.Sales(), map[string]int{}
	for _, o := range d.Orders {
		for _, s := range sales[o.Intent.Reference] {
			sign := signOfUse(o, s)
			if s.Account.UnusedAfterSeconds == 0 || o.Cancelled || sign == "" {
				continue
			}
			r.Examined++
			examined[sign]++
			if s.Voided {
				r.violate("%s was voided at %s, although it was %s", o.Key(), d.Clock(s.VoidedAt), sign)
			}
		}
	}
	r.figure("%d held, %d scanned, %d only on a manifest", examined[signHeld], examined[signScanned], examined[signManifested])
}

// The signs that a parcel may travel.
const (
	signHeld       = "held"
	signScanned    = "scanned"
	signManifested = "on a manifest"
)

// signOfUse returns what spoke against an automatic void before the label's void, if it has one, or "".
func signOfUse(o *record.Order, s record.Sale) string {
	switch {
	case o.Dock.Held:
		return signHeld
	case !o.Dock.Scanned.IsZero() && (!s.Voided || o.Dock.Scanned.Before(s.VoidedAt)):
		return signScanned
	case s.Manifested():
		return signManifested
	default:
		return ""
	}
}
