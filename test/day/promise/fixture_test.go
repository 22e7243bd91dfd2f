package promise

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"waybill/test/day/record"
)

// fixture is a small day that keeps every promise.
type fixture struct{ *record.Day }

func at(seconds float64) time.Time {
	return time.Date(2026, time.November, 30, 9, 0, 0, 0, time.UTC).Add(time.Duration(seconds * float64(time.Second)))
}

// slot is the time of the postal account's nth request.
func slot(n int) time.Time { return at(1 + float64(n)*61/300) }

func newFixture() fixture {
	f := fixture{&record.Day{Start: at(0), Close: at(100), Received: map[string][]string{}, Accounts: []*record.Account{
		{Name: "postal", RequestsPerMinute: 300},
		{Name: "budget", Incidents: []record.Incident{{Name: record.Outage, From: at(20), To: at(30)}}},
		{Name: "courier"},
		{Name: "hub", Blind: true, UnusedAfterSeconds: 10},
		{Name: "capped", SpendLimit: 1000, LimitRaised: at(110)},
	}}}
	f.addQueue()
	f.addChoices()
	f.addDock()

	f.sell(f.order("plain", "courier"), "courier", "ground", at(1))
	f.get("plain").Body.MaxCost = 1000
	f.get("plain").Body.BuyBy = at(10)

	old, replacement := f.order("reprint", "courier"), f.order("reprint", "courier")
	replacement.Body.Version, replacement.Body.VoidPrevious, replacement.Intent.Reference = 2, true, "reprint-2"
	f.sell(old, "courier", "ground", at(2))
	f.sell(replacement, "courier", "ground", at(3))
	f.void(old)

	f.sell(f.order("capped-1", "capped"), "capped", "ground", at(1))
	f.sell(f.order("capped-2", "capped"), "capped", "ground", at(2))
	held := f.order("held", "capped")
	held.Intent.Waiting.Reason = "spend_limit"
	f.Leftovers = record.Sample{At: at(100), Intents: []record.Intent{held.Intent}}
	f.sell(held, "capped", "ground", at(111))

	for _, a := range f.Accounts {
		a.Books = record.Books{Approved: a.Net() - 600, Accrued: 600, Held: 1234}
	}
	return f
}

// addQueue serves two callers' waves in turn, with a packer, a quote and a low order among them.
func (f fixture) addQueue() {
	var served []*record.Order
	for i := range 60 {
		for _, caller := range []string{"shop", "market"} {
			o := f.order(fmt.Sprint(caller, "-", i), "postal")
			o.Caller, o.Sent = caller, at(float64(i/20)/10)
			o.Acknowledged = o.Sent.Add(time.Millisecond)
			served = append(served, o)
		}
		if i%9 == 8 {
			o := f.order(fmt.Sprint("low-", i/9), "postal")
			o.Body.Priority = record.Low
			served = append(served, o)
		}
	}
	packer := f.order("packer", "postal")
	packer.Waits, packer.Intent.Created, packer.Acknowledged = true, slot(9), slot(11)
	var waiting []record.Intent
	for n, o := range slices.Insert(served, 10, packer) {
		o.Intent.Waiting.Reason = "request_limit"
		waiting = append(waiting, o.Intent)
		f.sell(o, "postal", "ground", slot(n))
	}
	f.Samples = []record.Sample{{At: at(0.5), Intents: waiting}, {At: at(0.9), Intents: slices.Clone(waiting)}}
	f.request("postal", record.Request{At: slot(3).Add(time.Millisecond), Route: record.Quote, Status: http.StatusOK})
}

// addChoices adds orders that get the cheap choice before and after the outage, and one that fails over during it.
func (f fixture) addChoices() {
	for _, name := range []string{"cheap", "dear", "later"} {
		o := f.order(name, "courier")
		o.Body.Service = "express"
		o.Body.Failover = record.Failover{Strategy: record.Cheapest, Alternatives: []record.Choice{{Carrier: "budget", Service: "ground"}}}
		o.Intent.Timeline = []record.Event{
			{Outcome: "quoted", Carrier: "courier", Service: "express", Cents: 1500},
			{Outcome: "quoted", Carrier: "budget", Service: "ground", Cents: 600},
		}
	}
	f.sell(f.get("cheap"), "budget", "ground", at(5))
	f.get("later").Sent = at(90)
	f.sell(f.get("later"), "budget", "ground", at(91))
	dear := f.get("dear")
	dear.Sent = at(21)
	dear.Intent.Timeline = append(dear.Intent.Timeline,
		record.Event{At: at(24), Outcome: "skipped", Reason: "carrier_down", Carrier: "budget", Service: "ground"})
	f.sell(dear, "courier", "express", at(25))
}

// addDock prints a wave with a shipment of two boxes, hands those over, and refunds a label that is left behind.
// Another label is on the manifest, but is never scanned.
func (f fixture) addDock() {
	for _, name := range []string{"boxes", "on-hold", "mislaid", "cancelled", "unscanned"} {
		f.sell(f.order(name, "hub"), "hub", "ground", at(1))
	}
	boxes, pieces := f.get("boxes"), []any{map[string]any{"weight_g": 400.0}, map[string]any{"weight_g": 500.0}}
	boxes.Body.Shipment["pieces"], f.entry("boxes").Order["pieces"], f.entry("boxes").OtherPieces = pieces, pieces, "hub0b"
	boxes.Labels[0].Pieces, boxes.Labels[0].ManifestID = []record.Piece{{TrackingNo: "hub0"}, {TrackingNo: "hub0b"}}, "m1"
	boxes.Dock.Scanned = at(5)
	f.get("on-hold").Dock = record.Dock{Held: true, Reported: true}
	f.get("mislaid").Dock.Reported, f.get("cancelled").Cancelled = true, true
	f.get("unscanned").Dock.Reported, f.get("unscanned").Labels[0].ManifestID = true, "m1"
	f.void(f.get("mislaid"))
	f.void(f.get("cancelled"))

	f.Prints = []record.Print{{Intents: []string{"mislaid", "cancelled", "boxes"}, Refused: []string{"cancelled"}, Barcodes: []string{"hub2", "hub0", "hub0b"}}}
	f.Account("hub").Forms = []record.Form{{ID: "f1", TrackingNos: []string{"hub0", "hub0b", "hub4"}}}
	f.Manifests = []record.Manifest{{
		ID: "m1", State: "created", Due: []string{"boxes", "unscanned"}, Withheld: []string{"on-hold", "cancelled"},
		Forms: []record.ManifestForm{{BatchNo: 1, ID: "f1"}}, Batches: []record.ManifestBatch{{Carrier: "hub"}},
	}}
}

func (f fixture) order(id, account string) *record.Order {
	o := &record.Order{
		Caller: "shop", Sent: at(0), Acknowledged: at(0.001),
		Body: record.Body{
			OrderID: id, Version: 1, Choice: record.Choice{Carrier: account, Service: "ground"},
			Shipment: map[string]any{"weight_g": 900, "signature": "adult"},
		},
		Intent: record.Intent{ID: id, State: record.Pending, Carrier: account, Reference: id, Created: at(0)},
	}
	f.Orders = append(f.Orders, o)
	return o
}

// get returns an order's first version.
func (f fixture) get(id string) *record.Order {
	return f.Orders[slices.IndexFunc(f.Orders, func(o *record.Order) bool { return o.Body.OrderID == id })]
}

// entry returns an order's first charge.
func (f fixture) entry(id string) *record.Entry {
	ledger := f.Account(f.get(id).Labels[0].Carrier).Ledger
	return &ledger[slices.IndexFunc(ledger, func(e record.Entry) bool { return e.Reference == id })]
}

func (f fixture) request(account string, r record.Request) {
	a := f.Account(account)
	a.Requests = append(a.Requests, r)
	slices.SortStableFunc(a.Requests, func(x, y record.Request) int { return x.At.Compare(y.At) })
}

func (f fixture) sell(o *record.Order, account, service string, when time.Time) {
	a := f.Account(account)
	e := record.Entry{
		Kind: record.Charge, At: when, Reference: o.Intent.Reference, TrackingNo: fmt.Sprint(account, len(a.Ledger)),
		Cents: map[string]int64{"ground": 600, "express": 1500}[service],
		Order: map[string]any{"service": service, "weight_g": 900.0, "options": map[string]any{"signature": "adult"}},
	}
	a.Ledger = append(a.Ledger, e)
	f.request(account, record.Request{At: when, Route: record.Purchase, Status: http.StatusCreated, Reference: e.Reference})
	o.Intent.State, o.Intent.Finished, o.Intent.Waiting = record.Purchased, when, record.Waiting{}
	o.Labels = append(o.Labels, record.Label{Carrier: account, TrackingNo: e.TrackingNo, Cents: e.Cents, VoidState: "none", DocumentStatus: http.StatusOK})
	f.Received[o.Intent.ID] = []string{"intent.purchased"}
}

func (f fixture) void(o *record.Order) {
	l := &o.Labels[0]
	a := f.Account(l.Carrier)
	a.Ledger = append(a.Ledger, record.Entry{Kind: record.Void, At: at(50), Reference: o.Intent.Reference, TrackingNo: l.TrackingNo, Cents: l.Cents})
	l.VoidState = "voided"
	f.Received[o.Intent.ID] = append(f.Received[o.Intent.ID], "label.voided")
}

// delay serves the matching postal orders after n of the orders that followed the first of them.
func (f fixture) delay(n int, matches func(reference string) bool) {
	a := f.Account("postal")
	purchases := slices.DeleteFunc(slices.Clone(a.Requests), func(r record.Request) bool { return r.Route != record.Purchase })
	first := slices.IndexFunc(purchases, func(r record.Request) bool { return matches(r.Reference) })
	var moved, kept []record.Request
	for _, r := range purchases {
		if matches(r.Reference) {
			moved = append(moved, r)
		} else {
			kept = append(kept, r)
		}
	}
	a.Requests = slices.Insert(kept, min(first+n, len(kept)), moved...)
	for i := range a.Requests {
		a.Requests[i].At = slot(i)
	}
	f.request("postal", record.Request{At: slot(3).Add(time.Millisecond), Route: record.Quote, Status: http.StatusOK})
}
