//go:build faultinject

package crash

import (
	"waybill/carrier"
	"waybill/outbox/query"
	"waybill/test/testdb"
)

// doubting says why a scenario's order cannot trust what the database knows about its account.
type doubting struct {
	// restarted records a restart that no witness has confirmed, so that the order asks the carriers first. If forgotten is
	// true, that was a restore, and the carrier has the order's label.
	restarted, forgotten bool

	// rotated makes the first call's secret differ from the configured one. Both belong to the same customer.
	rotated bool
}

// The digests of the configured secret and of the one before.
const (
	secret       = 1
	formerSecret = 3
)

// restart sets the database and the carrier up as the scenario's restart has left them.
func (s *story) restart() {
	if s.scenario.restarted {
		s.exec(`INSERT INTO unconfirmed_restart (started_at, lost_since) VALUES (now() - interval '1 minute', now() - interval '1 hour')`)
	}
	if s.scenario.forgotten {
		name := query.Installation(testdb.Installation)
		s.witness.charge("sim", carrier.Purchase{
			Reference: name.Reference(s.order.Parcel), CarrierKey: name.PurchaseKey(s.caller, s.order.Key, 1), Shipment: s.order.Shipment,
		}, -lag)
	}
}

// rotate makes the order's first call, and the parcel's previous label, look as if they had been sent with the former secret.
func (s *story) rotate() {
	if s.scenario.rotated {
		s.round()
		s.exec(`UPDATE label_intents SET called_credentials = $2 WHERE caller_id = $1 AND (open_calls > 0 OR idem_key = 'first')`, s.caller, formerSecret)
		var first carrier.Label
		s.require().NoError(s.db.QueryRow(ctx, `SELECT reference, tracking_no FROM labels WHERE caller_id = $1 AND label_version = 1`, s.caller).
			Scan(&first.Reference, &first.TrackingNo))
		s.witness.mu.Lock()
		defer s.witness.mu.Unlock()
		s.witness.first = first
	}
}
