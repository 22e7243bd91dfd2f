package easypost

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

const (
	orderPrefix = "order_"

	// The sections of the prepared file that hold orders and their refunded pieces.
	orderSection, refundSection = name + " order", name + " refund"
)

// order is a multi-piece shipment. It is one charge in the ledger, which is voided when its last piece is refunded.
type order struct {
	ID          string         `json:"id"`
	Object      string         `json:"object"`
	Reference   string         `json:"reference"`
	Mode        string         `json:"mode"`
	CreatedAt   time.Time      `json:"created_at"`
	ToAddress   address        `json:"to_address"`
	FromAddress address        `json:"from_address"`
	ReturnTo    *address       `json:"return_address,omitzero"`
	Options     options        `json:"options"`
	Shipments   []shipment     `json:"shipments"`
	Rates       []shipmentRate `json:"rates"`
	Messages    []wire.Object  `json:"messages"`
}

func (o order) weights() (grams []int64) {
	for _, sh := range o.Shipments {
		grams = append(grams, wire.Grams(sh.Parcel.Weight.float(), wire.Ounce))
	}
	return grams
}

func (s *server) addOrder(o order) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.orders[o.ID], s.orders[o.Reference] = o, o
	for _, sh := range o.Shipments {
		s.orderOf[sh.ID] = o.ID
	}
}

func (s *server) findOrder(id string) (order, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o, ok := s.orders[id]
	return o, ok
}

// orderCharge returns the charge of the order that a shipment belongs to.
func (s *server) orderCharge(shipmentID string) (ledger.Record, bool) {
	s.mu.Lock()
	id := s.orderOf[shipmentID]
	s.mu.Unlock()
	if charges := s.Ledger.ByRemoteID(id); len(charges) > 0 {
		return charges[0], true
	}
	return ledger.Record{}, false
}

func (s *server) createOrder(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	var body struct {
		Order struct {
			Reference   string            `json:"reference"`
			ToAddress   *address          `json:"to_address"`
			FromAddress *address          `json:"from_address"`
			ReturnTo    *address          `json:"return_address,omitzero"`
			Shipments   []shipmentRequest `json:"shipments"`
			Accounts    []idRef           `json:"carrier_accounts"`
		} `json:"order"`
	}
	if _, err := wire.ReadJSON(w, r, &body); err != nil || len(body.Order.Shipments) < 2 || len(body.Order.Shipments) > 99 {
		refuseInvalid(w, "order", "must have 2 to 99 shipments, and only known fields")
		return
	}
	o := order{ID: wire.NewID(orderPrefix), Object: "Order", Reference: body.Order.Reference, Mode: mode(r), CreatedAt: s.Now().UTC(), ReturnTo: body.Order.ReturnTo}
	for _, piece := range body.Order.Shipments {
		piece.ToAddress, piece.FromAddress = body.Order.ToAddress, body.Order.FromAddress
		for _, account := range body.Order.Accounts {
			piece.CarrierAccounts = append(piece.CarrierAccounts, account.ID)
		}
		if field, message := (orderRequest{&piece}).validate(body.Order.Reference == ""); field != "" {
			refuseInvalid(w, field, message)
			return
		}
		sh := s.newShipment(r, orderRequest{&piece})
		sh.OrderID = &o.ID
		o.Shipments = append(o.Shipments, sh)
	}
	first := o.Shipments[0]
	o.ToAddress, o.FromAddress, o.Options, o.Rates = first.ToAddress, first.FromAddress, first.Options, slices.Clone(first.Rates)
	for i, rate := range o.Rates {
		o.Rates[i].Rate = wire.Decimal(tariff.Total(rate.Service, o.weights()))
	}
	o.Rates, o.Messages = s.injectOutage(o.ToAddress, o.Rates)
	s.addOrder(o)
	s.Prepared.Save(orderSection, o)
	wire.Reply(w, http.StatusCreated, o)
}

func (s *server) buyOrder(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Carrier string `json:"carrier"`
		Service string `json:"service"`
	}
	raw, err := wire.ReadJSON(w, r, &body)
	o, found := s.findOrder(r.PathValue("id"))
	switch {
	case err != nil:
		refuseInvalid(w, "body", err.Error())
	case !found:
		notFound(w, r)
	case !slices.ContainsFunc(o.Rates, func(r shipmentRate) bool { return r.Carrier == body.Carrier && r.Service == body.Service }):
		refuse(w, http.StatusUnprocessableEntity, "ORDER.RATE.UNAVAILABLE", "There is no rate for the carrier and service.")
	default:
		d, sold := dialect(http.StatusOK), o.Shipments[0].ledgerOrder(body.Service)
		d.Label = func(r *http.Request, charge ledger.Record) any { return s.purchasedOrder(r, charge) }
		sold.Reference = o.Reference
		sold.SetWeights(o.weights())
		s.Sell(w, r, core.Purchase{Dialect: d, Order: sold, Digest: core.Digest(raw), RemoteID: o.ID, Once: true, Request: wire.Encode(o)})
	}
}

// purchasedOrder returns the order with its labels. USPS prices each piece, and other carriers only the first.
func (s *server) purchasedOrder(r *http.Request, charge ledger.Record) order {
	o := ledger.DecodeRequest[order](charge)
	o.Reference = charge.Reference
	chosen := slices.IndexFunc(o.Rates, func(r shipmentRate) bool { return r.Service == charge.Order.Service })
	o.Rates[chosen].Rate = wire.Decimal(charge.AmountCents)
	postal := o.Rates[chosen].Carrier == "USPS"
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, parcel := range charge.Parcels() {
		sh := o.Shipments[i]
		sh.SelectedRate = new(sh.Rates[chosen])
		parcel.LabelID, parcel.Voided = parcel.TrackingNo, parcel.Voided || s.refunded[sh.ID]
		if postal {
			parcel.AmountCents = tariff.Price(charge.Order.Service, parcel.Order.WeightG)
		}
		if o.Shipments[i] = s.withTracker(withLabel(r, sh, parcel)); !postal && i > 0 {
			o.Shipments[i].Rates, o.Shipments[i].SelectedRate, o.Shipments[i].Fees = nil, nil, nil
		}
	}
	return o
}

// shipmentsOf returns the purchased shipment of a charge, or those of its order.
func (s *server) shipmentsOf(r *http.Request, charge ledger.Record) []shipment {
	if strings.HasPrefix(charge.RemoteID, orderPrefix) {
		return s.purchasedOrder(r, charge).Shipments
	}
	return []shipment{purchased(r, charge)}
}

func (s *server) pieceOf(r *http.Request, charge ledger.Record, id string) shipment {
	pieces := s.shipmentsOf(r, charge)
	return pieces[slices.IndexFunc(pieces, func(sh shipment) bool { return sh.ID == id })]
}

// showOrder returns the order with an id, or the newest with a reference.
func (s *server) showOrder(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	o, found := s.findOrder(r.PathValue("id"))
	if !found || s.Blind() && o.ID != r.PathValue("id") {
		notFound(w, r)
		return
	}
	if charges := s.Lookup(name, s.Ledger.ByRemoteID(o.ID)...); len(charges) > 0 {
		o = s.purchasedOrder(r, charges[0])
	}
	wire.Reply(w, http.StatusOK, o)
}

func (s *server) refundPiece(w http.ResponseWriter, r *http.Request, charge ledger.Record, id string) {
	pieces := ledger.DecodeRequest[order](charge).Shipments
	s.mu.Lock()
	last := !slices.ContainsFunc(pieces, func(sh shipment) bool { return sh.ID != id && !s.refunded[sh.ID] })
	result := s.VoidPiece(charge.LabelID, last)
	if result == core.Voided {
		s.refunded[id] = true
		s.Prepared.Save(refundSection, id)
	}
	s.mu.Unlock()
	s.replyToRefund(w, r, result, s.pieceOf(r, charge, id))
}

// idRef names an existing object.
type idRef struct {
	ID string `json:"id"`
}
