package outbox

import (
	"cmp"
	"net/http"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/shippable"
	"waybill/test/accounts"
	"waybill/test/testdb"
)

// Adapters and Postgres use the real calendar, so these tests pass midnight by moving the warehouse 26 hours east.
const (
	westZone = "Etc/GMT+12"
	eastZone = "Etc/GMT-14"
)

// eastDate returns the date in eastZone, some days from now.
func eastDate(days int) string {
	return time.Now().UTC().Add(14*time.Hour).AddDate(0, 0, days).Format(time.DateOnly)
}

func (b *testBundle) passMidnight() {
	b.t.Helper()
	b.exec(`UPDATE label_intents SET request = replace(request::text, $1, $2)::json`, westZone, eastZone)
}

func (b *testBundle) shipDate() string {
	b.t.Helper()
	return testdb.Value[string](b.t, b.db, `SELECT coalesce(request ->> 'ship_date', '') FROM label_intents`)
}

func TestShipDateMovesAtEveryAdapter(t *testing.T) {
	t.Parallel()
	const unsent, refused, lost = 0, http.StatusTooManyRequests, http.StatusGatewayTimeout
	bodies := map[int][]byte{refused: []byte(`{"outcome": "not_bought"}`)}
	for name, tt := range map[string]struct {
		kind string

		// Before midnight, a purchase at a path that contains route gets this status.
		status int
		route  string

		// generation is that of the carrier key that buys, or 0 if it depends on the day of the week.
		generation int
	}{
		"Sim/Refused":        {"sim", refused, "/labels", 1},
		"Connector/Unsent":   {"http", unsent, "", 1},
		"Connector/Refused":  {"http", refused, "/labels", 1},
		"Connector/Lost":     {"http", lost, "/labels", 1},
		"USPS/Unsent":        {"usps", unsent, "", 1},
		"USPS/Refused":       {"usps", refused, "/label", 0},
		"UPS/Refused":        {"ups", refused, "/ship", 1},
		"FedEx/Refused":      {"fedex", refused, "/ship", 1},
		"EasyPost/Refused":   {"easypost", refused, "/buy", 2},
		"EasyPost/Lost":      {"easypost", lost, "/buy", 2},
		"ShipEngine/Refused": {"shipengine", refused, "/labels", 1},
		"ShipEngine/Lost":    {"shipengine", lost, "/labels", 1},
		"Easyship/Unsent":    {"easyship", unsent, "", 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, today := setup(t, blind), eastDate(0)
			set, id := b.orderYesterday(tt.kind, tt.status != unsent)
			if tt.status != unsent {
				set.Intercept(func(r *http.Request) (int, []byte) {
					if r.Method == http.MethodPost && strings.Contains(r.URL.Path, tt.route) {
						return tt.status, bodies[tt.status]
					}
					return 0, nil
				})
				ordered := b.shipDate()
				require.Error(t, b.work(id))
				require.Equal(t, tt.status == lost, b.row(id).OpenCalls == 1)
				require.Equal(t, ordered, b.shipDate(), "the date has not passed at the warehouse")
				set.Intercept(nil)
			}
			set.Exchanges()

			b.passMidnight()
			b.age(id, time.Hour)
			b.workEvery(id, time.Hour, 10)
			require.Equal(t, machine.Purchased, b.row(id).State)
			require.Len(t, set.Sim.Entries(), 1)
			if tt.generation > 0 {
				require.Equal(t, tt.generation, b.count(`SELECT key_generation FROM label_intents`))
			}
			date := b.shipDate()
			if tt.kind == "easyship" {
				require.Empty(t, date, "Easyship takes no ship date")
				return
			}
			require.GreaterOrEqual(t, date, today)
			require.Contains(t, acceptedRequests(set), strings.ReplaceAll(date, "-", ""))
			require.Equal(t, date, testdb.Value[string](t, b.db, `SELECT `+shippable.ShipDate+` FROM labels AS l JOIN label_intents AS i USING (intent_id)`),
				"the date of the label's manifest")
		})
	}
}

// orderYesterday accepts an order for a real adapter, with a ship date that is over after passMidnight. The date is
// either explicit, or the default of an order that has waited for ten days.
func (b *testBundle) orderYesterday(kind string, explicit bool) (*accounts.Set, uuid.UUID) {
	t := b.t
	t.Helper()
	set := accounts.Start(t, "carriers:", "time_zone: "+westZone+`
carriers:
  - {name: http, kind: http, base_url: "URL", account: HTTP-1, COMMON, class: lookup, lookup_processing: 1s}`)
	adapter, _ := set.Carrier(kind)
	if c, ok := adapter.(connector.Account); ok {
		_, err := c.Refresh(t.Context())
		require.NoError(t, err)
	}
	var err error
	b.buyer, err = b.box.Purchases.NewWorker(map[string]purchase.Account{kind: {Carrier: adapter, Timeout: 20 * time.Second, Calendar: set.Calendar(kind)}})
	require.NoError(t, err)

	address := carrier.Address{
		Name: "Ann Lee", Street1: "1 Dock Road", City: "Reno", State: "NV", PostalCode: "89501", Country: "US",
		Phone: "7755550100", Email: "dock@example.org",
	}
	ship := carrier.Shipment{
		Service: cmp.Or(accounts.Ground[kind], "ground"), WeightG: 900, Dimensions: &carrier.Dimensions{Length: 300, Width: 200, Height: 100},
		Format: set.Limits(kind).Formats[0], ShipFrom: address, ShipTo: address,
	}
	orderedAt := time.Now().AddDate(0, 0, -10)
	if explicit {
		ship.ShipDate, orderedAt = eastDate(-1), time.Now()
	}
	ship, _, problems := set.Normalize(kind, ship, "1", orderedAt)
	require.Empty(t, problems)
	s := submission()
	s.Carrier, s.Shipment = kind, ship
	return set, b.accept(s).IntentID
}

// acceptedRequests returns the requests that the carrier has accepted, without hyphens, because UPS's dates have none.
func acceptedRequests(set *accounts.Set) string {
	var sent strings.Builder
	for _, e := range set.Exchanges() {
		if e.Status < http.StatusMultipleChoices {
			sent.WriteString(e.Header.Get("Ship-Date") + string(e.Request))
		}
	}
	return strings.ReplaceAll(sent.String(), "-", "")
}

type fixedCalendar string

func (c fixedCalendar) NextShipDate(carrier.Shipment, time.Time) string { return string(c) }

func TestShipDate(t *testing.T) {
	t.Parallel()
	dated := func(zone string) accept.Submission {
		s := submission()
		s.Shipment.ShipDate, s.Shipment.TimeZone = eastDate(-1), zone
		return s
	}

	t.Run("StaysWhileACallIsOpen", func(t *testing.T) {
		t.Parallel()
		b, s := setup(t, keyed), dated(westZone)
		b.carrier.will(reply{charge: true, answer: unknown})
		id := b.accept(s).IntentID
		require.Error(t, b.work(id))
		b.passMidnight()
		b.workUntilSettled(id)
		first := b.carrier.calls[0]
		first.Shipment.TimeZone = eastZone
		require.Equal(t, first, b.carrier.calls[1])
		require.Equal(t, s.Shipment.ShipDate, b.shipDate())
	})

	t.Run("FollowsTheCalendar", func(t *testing.T) {
		t.Parallel()
		b, next := setup(t, keyed), eastDate(3)
		b.use(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: 20 * time.Second, Calendar: fixedCalendar(next)}})
		b.carrier.will(reply{charge: true, answer: unknown})
		id := b.accept(dated(eastZone)).IntentID
		require.Error(t, b.work(id))
		b.use(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: 20 * time.Second, Calendar: fixedCalendar(eastDate(4))}})
		b.workUntilSettled(id)
		require.Equal(t, next, b.carrier.calls[0].Shipment.ShipDate)
		require.Equal(t, b.carrier.calls[0], b.carrier.calls[1])
	})

	t.Run("IsStoredWithTheCall", func(t *testing.T) {
		t.Parallel()
		b, s := setup(t, keyed), dated(eastZone)
		b.carrier.will(reply{charge: true, answer: unknown})
		id := b.accept(s).IntentID
		b.workUntilSettled(id)
		require.Greater(t, b.carrier.calls[0].Shipment.ShipDate, s.Shipment.ShipDate)
		require.Equal(t, b.carrier.calls[0], b.carrier.calls[1])
		require.Equal(t, accept.Final, b.accept(s).Kind, "the caller's retry still matches")
	})

	t.Run("MovesAtAnAlternative", func(t *testing.T) {
		t.Parallel()
		r := setupRestore(t, map[string]carrier.Capabilities{"sim": keyed, "spare": keyed})
		s := version(dated(eastZone), 1, "sim/ground", "spare/ground")
		r.refuse(s, 1)
		bought := r.order(s)
		require.Equal(t, machine.Purchased, bought.State)
		require.Equal(t, "spare", bought.Carrier)
		require.Greater(t, r.shipDate(), s.Shipment.ShipDate)
	})

	t.Run("KeepsTheKeyForARestore", func(t *testing.T) {
		t.Parallel()
		r := setupRestore(t, map[string]carrier.Capabilities{"sim": {Key: &carrier.Key{}}})
		s := dated(eastZone)
		r.submit(s)
		r.backUp()
		r.drain()
		sold := r.ledger.live()
		require.Greater(t, r.shipDate(), s.Shipment.ShipDate)
		r.restore()
		require.Equal(t, machine.Purchased, r.order(s).State)
		r.requireLedger(1, sold...)
	})
}
