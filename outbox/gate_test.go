package outbox

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// releasedClaims quotes a comment from each release's claim statement, by schema. The trigger tells the
// releases apart by this text, so it must stay verbatim. make drills runs the real binaries.
var releasedClaims = map[int]string{17: "Whoever still wants to make one needs another token.", 28: "A new call needs another token."}

// oldestWorker returns the schema of the oldest worker that is given the intent's lease.
func (b *testBundle) oldestWorker(id uuid.UUID) int {
	b.t.Helper()
	for _, schema := range []int{17, 28} {
		if b.count(`
			UPDATE idempotency_keys AS k SET lease_token = $2, locked_until = now() -- `+releasedClaims[schema]+`
			FROM label_intents AS i
			WHERE i.intent_id = $1 AND k.caller_id = i.caller_id AND k.idem_key = i.idem_key
			RETURNING (k.lease_token = $2)::integer`, id, uuid.New()) == 1 {
			return schema
		}
	}
	return 35
}

func TestOldWorkersGetOnlyWhatTheyUnderstand(t *testing.T) {
	t.Parallel()
	tomorrow := time.Now().AddDate(0, 0, 1).Format(time.DateOnly)
	for name, tt := range map[string]struct {
		change func(*Submission)
		after  string
		want   int
	}{
		"Plain": {want: 17, change: func(s *Submission) {
			s.Shipment.Dimensions, s.Shipment.MaxCostCents = &carrier.Dimensions{Length: 3, Width: 2, Height: 1}, new(int64(900))
			s.Shipment.References[0], s.Shipment.TimeZone, s.Priority = s.Parcel.Order(), "America/Chicago", PriorityHigh
			s.Shipment.ShipDate, s.Shipment.Exact.Weight, s.DefaultsOnly = tomorrow, carrier.Pound, true
		}},
		"Signature":   {want: 28, change: func(s *Submission) { s.Shipment.Signature = carrier.SignatureAdult }},
		"Insurance":   {want: 28, change: func(s *Submission) { s.Shipment.InsuredValue = &carrier.Amount{Cents: 1, Currency: "USD"} }},
		"Billing":     {want: 28, change: func(s *Submission) { s.Shipment.Billing = &carrier.Billing{Payer: carrier.ThirdParty, Account: "1"} }},
		"Residential": {want: 28, change: func(s *Submission) { s.Shipment.ShipTo.Residential = new(true) }},
		"Ounces":      {want: 28, change: func(s *Submission) { s.Shipment.Exact.Weight = 16 * carrier.Ounce }},
		"Reference":   {want: 28, change: func(s *Submission) { s.Shipment.References[0] = "PO 7" }},
		"ShipDate":    {want: 28, change: func(s *Submission) { s.Shipment.ShipDate = tomorrow }},
		"Deadline":    {want: 28, change: func(s *Submission) { s.BuyBy = time.Now().Add(time.Hour) }},
		"TextOrder":   {want: 28, change: func(s *Submission) { s.Parcel = s.Parcel.WithOrder("eu", "#1", true) }},
		"Failover":    {want: 28, change: func(s *Submission) { *s = version(*s, 1, "sim", "sim/express") }},
		"Cancelled":   {want: 28, after: `UPDATE label_intents SET cancelled_by = 'shop'`},
		"Paused":      {want: 28, after: `INSERT INTO carrier_accounts (carrier, paused_by) VALUES ('sim', 'ops')`},
		"SpendLimit": {want: 28, after: `
			INSERT INTO carrier_accounts (carrier, daily_limit_cents) VALUES ('sim', 600);
			INSERT INTO purchase_stats VALUES (now() + interval '1 minute', 'sim', 'USD', 1, 1, 0, 600, 0)`},
		"UnderTheLimit": {want: 17, after: `INSERT INTO carrier_accounts (carrier, daily_limit_cents) VALUES ('sim', 600)`},
		"LostCommits":   {want: 28, after: `INSERT INTO database_lineage (lost_reason) VALUES ('a dump')`},
		"Customs":       {want: 35, change: func(s *Submission) { s.Shipment.Customs = &carrier.Customs{Contents: "gift"} }},
		"CustomsOfSchema28": {
			want: 28, after: `UPDATE label_intents SET request_format = 2`,
			change: func(s *Submission) { s.Shipment.Customs = &carrier.Customs{Contents: "gift"} },
		},
		"ThreeStreetLines": {want: 35, change: func(s *Submission) { s.Shipment.ShipTo.Street2 = "Building 7, second floor, care of reception" }},
		"Recovery":         {want: 35, after: `INSERT INTO recoveries (lost_since, began_by, began_why, by_parcel) VALUES (now(), 'ops', '', true)`},
		"OldRecovery":      {want: 17, after: `INSERT INTO recoveries (lost_since, began_by, began_why) VALUES (now(), 'ops', '')`},
		"UnknownField":     {want: 35, after: `UPDATE label_intents SET request = request::jsonb || '{"dry_ice_g": 500}'`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, byLookup)
			s := submission()
			if tt.change != nil {
				tt.change(&s)
			}
			id := b.accept(s).IntentID
			if tt.after != "" {
				b.exec(tt.after)
			}
			require.Equal(t, tt.want, b.oldestWorker(id))
		})
	}
}

func TestARefusedOrderWaitsForANewerWorker(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	s := submission()
	s.Shipment.Customs = &carrier.Customs{Contents: "gift"}
	id := b.accept(s).IntentID
	require.Equal(t, 35, b.oldestWorker(id))
	require.Equal(t, Waiting{Reason: "worker_outdated", Carrier: "sim"}, b.waiting(id))
	b.expireLease(id)
	require.NoError(t, b.work(id))
	require.Equal(t, Purchased, b.row(id).State)
	require.Zero(t, value(b.box.cfg.Metrics.purchase.Takeovers))
}

func TestThisWorkerRefusesALaterOrder(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]string{
		"Field":       `UPDATE label_intents SET request = request::jsonb || '{"dry_ice_g": 500}'`,
		"NestedField": `UPDATE label_intents SET request = jsonb_set(request::jsonb, '{ship_to,locker}', '"7"')`,
		"Choice":      `UPDATE label_intents SET choices = jsonb_set(choices::jsonb, '{list,1,request}', to_jsonb('{"dry_ice_g": 500}'::text))`,
		"Format":      `UPDATE label_intents SET request_format = request_format + 1`,
		"Schema": `
			DROP TRIGGER idempotency_keys_gate ON idempotency_keys;
			CREATE OR REPLACE FUNCTION required_schema(i label_intents) RETURNS integer LANGUAGE sql AS 'SELECT 99';
			CREATE TRIGGER gate BEFORE UPDATE OF lease_token ON idempotency_keys
				FOR EACH ROW WHEN (NEW.lease_token IS NOT NULL) EXECUTE FUNCTION gate_worker()`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, keyed)
			id := b.accept(version(submission(), 1, "sim", "sim/express")).IntentID
			b.exec(change)
			requireSnooze(t, b.work(id))
			require.Equal(t, "worker_outdated", b.waiting(id).Reason)
			require.Zero(t, b.row(id).Calls)
			require.Equal(t, EndCancelled, b.cancel(id).End)
			require.Zero(t, b.carrier.callCount())
		})
	}
}

func TestAnOldWorkerCannotKeepACancelledLabel(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	_, id := b.accepted()
	// A schema 17 worker does not read the mark on the key.
	b.carrier.onCall = func() { b.exec(`UPDATE label_intents SET cancelled_by = 'shop'`) }
	require.NoError(t, b.work(id))
	require.Equal(t, VoidRequested, b.label("fulfilment", b.intent(id).LabelID).VoidState)
}

func TestAnOldWorkerCannotDropCustomsForms(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.bought()
	b.exec(`UPDATE labels SET document_state = 'due', forms_due = true`)
	_, err := b.db.Exec(t.Context(), `UPDATE labels SET document_state = 'stored'`)
	require.ErrorContains(t, err, "has customs forms")
}
