package core

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"net/http"

	"go.uber.org/zap"

	"waybill/simulator/internal/fault"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/requestlog"
	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

// Purchase is a validated order for one label.
type Purchase struct {
	Dialect  Dialect
	Order    ledger.Order
	Request  jsontext.Value // stored, so that the dialect can show the label again
	Key      string         // the idempotency key, if any
	Digest   string         // identifies the request that Key is bound to
	RemoteID string         // the shipment id, at a two-step carrier
	Once     bool           // RemoteID can be bought only once
	Payer    string         // the paying account, if Request does not name it

	// AdjustCents is added to the tariff's price, for duties or a contract's discount.
	AdjustCents int64

	fault   fault.Fault
	sandbox bool
}

// Digest returns the fingerprint of a request.
func Digest(body []byte) string {
	sum := sha256.Sum256(body)
	return hex.EncodeToString(sum[:])
}

// Sell draws a fault, makes the charge unless the fault prevents it, and writes the response.
func (c *Carrier) Sell(w http.ResponseWriter, r *http.Request, p Purchase) {
	if p.Dialect.Paths != nil {
		p.Dialect.Paths.fill(&p.Order, p.Request)
	}
	if _, known := c.ByKey(p.Key); !known && !p.Dialect.serves(p.Order, p.Request) {
		requestlog.NotePurchase(r, p.Order.Reference, "")
		p.fail(w, r, Undeliverable)
		return
	}
	p.fault, p.sandbox = c.Injector.Draw(), wire.InSandbox(r)
	if p.fault == "" && shipsTo(p.Order, unratableStreet) {
		p.fault = fault.UnexplainedOutage
	}
	c.Delay()
	if _, known := c.ByKey(p.Key); known && (p.fault == fault.Refuse || p.fault == fault.RefuseGeneric || p.fault == fault.OverPrice) {
		p.fault = "" // A replay is never refused or repriced.
	}
	requestlog.NotePurchase(r, p.Order.Reference, p.fault)
	// Without a request log, this is the only record of purchases that are not charged.
	c.Logger.Info("purchase", zap.String("reference", p.Order.Reference), zap.String("fault", string(p.fault)))
	if c.failBeforeCharge(w, r, p) {
		return
	}
	charge, err := c.charge(p)
	switch {
	case errors.Is(err, errSold):
		p.fail(w, r, AlreadySold)
	case err != nil:
		c.Logger.Error("charge is not in the ledger", zap.Error(err))
		p.fail(w, r, Internal)
	case charge.Digest != p.Digest:
		p.fail(w, r, KeyMismatch)
	default:
		c.respond(w, r, charge, p)
	}
}

// charge makes a charge, or returns the record that the key is bound to. Concurrent calls with the
// same key charge once.
func (c *Carrier) charge(p Purchase) (ledger.Record, error) {
	if p.Key == "" || !c.Keyed() {
		return c.record(p)
	}
	charge, err, _ := c.flights.Do("buy "+p.Key, func() (any, error) {
		if stored, ok := c.ByKey(p.Key); ok {
			stored.Voided = false // A replay repeats the original response, even after a void.
			return stored, nil
		}
		return c.record(p)
	})
	return charge.(ledger.Record), err
}

var errSold = errors.New("already sold")

// record appends the charge to the ledger.
func (c *Carrier) record(p Purchase) (ledger.Record, error) {
	if p.Once {
		if !c.claim(p.RemoteID) {
			return ledger.Record{}, errSold
		}
		defer c.release(p.RemoteID)
	}
	cents := tariff.Total(p.Order.Service, p.Order.Weights()) + p.AdjustCents
	if p.fault == fault.OverPrice {
		cents += surchargeCents
	}
	r := ledger.Record{
		Entry: ledger.Entry{
			Kind:        ledger.Charge,
			CarrierKey:  p.Key,
			Reference:   p.Order.Reference,
			AmountCents: cents,
			Currency:    c.Currency,
			At:          c.Now().UTC(),
		},
		Order:    &p.Order,
		Digest:   p.Digest,
		RemoteID: p.RemoteID,
		Dialect:  p.Dialect.Name,
		Request:  p.Request,
		Failed:   p.fault == fault.PaidButFailed && p.Dialect.CanFailAfterPayment,
		Sandbox:  p.sandbox,
		Payer:    p.Payer,
	}
	r, err := c.Ledger.Append(r, p.Dialect.assignIDs)
	if err != nil {
		return ledger.Record{}, fmt.Errorf("charging reference %s: %w", p.Order.Reference, err)
	}
	if c.OnCharge != nil {
		c.OnCharge(r.Entry)
	}
	return r, nil
}

// claim reserves a shipment, so that concurrent purchases cannot both find it unsold. It fails if the
// shipment is sold or reserved.
func (c *Carrier) claim(remoteID string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	charges := c.Ledger.ByRemoteID(remoteID)
	if len(charges) > 0 || c.claimed[remoteID] {
		return false
	}
	c.claimed[remoteID] = true
	return true
}

func (c *Carrier) release(remoteID string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.claimed, remoteID)
}
