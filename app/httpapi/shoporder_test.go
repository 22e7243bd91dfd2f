package httpapi

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/outbox/problem"
	"waybill/outbox/recovery"
	"waybill/storage/archive/archivetest"
	"waybill/test/testdb"
)

// shopOrder is an order of a test, under any name.
type shopOrder struct {
	*testBundle

	t        *testing.T
	shop, id string
}

const asReturn = `"return": true, "ship_from": {"name": "Bob", "street1": "2 Low St", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US"}, `

func (o shopOrder) query() string {
	return "?" + url.Values{"shop": {o.shop}, "order_id": {o.id}}.Encode()
}

// version returns the order for one box, unless fields has pieces. fields ends with a comma.
func (o shopOrder) version(parcelNo, version int, fields string) testOrder {
	if !gjson.Get("{"+fields+`"":0}`, "pieces").Exists() {
		fields += `"weight_g": 900, `
	}
	return testOrder{key: fmt.Sprintf("label:%x:%d:v%d", o.shop+"/"+o.id, parcelNo, version), body: fmt.Sprintf(
		`{%s "shop": %q, "order_id": %q, "parcel_no": %d, "label_version": %d, "service": "ground",
		"ship_to": {"name": "Bob", "street1": "2 Low St", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US"}}`,
		fields, o.shop, o.id, parcelNo, version)}
}

func (o shopOrder) buy(parcelNo, version int, fields string) uuid.UUID {
	o.t.Helper()
	_, label := o.purchase(o.t, o.accepted(o.t, o.version(parcelNo, version, fields)), "%PDF")
	return label
}

func (o shopOrder) read(path string, changes ...change) string {
	o.t.Helper()
	got := o.get(o.t, shopOrderPath+o.query(), changes...)
	require.Equal(o.t, http.StatusOK, got.status, got.body)
	return gjson.Get(got.body, path).Raw
}

func (o shopOrder) set(on bool, changes ...change) answer {
	o.t.Helper()
	return o.do(o.t, http.MethodPut, shopOrderPath+"/stop"+o.query(), fmt.Sprintf(`{"on": %t}`, on), append(changes, header("Content-Type", "application/json"))...)
}

func (o shopOrder) finishVoids(state string) {
	o.sql(o.t, `
		UPDATE labels SET void_state = $3, voided_at = CASE WHEN $3 = 'voided' THEN now() END
		WHERE void_state = 'requested' AND shop = $1 AND coalesce(order_text, order_id::text) = $2`, o.shop, o.id, state)
}

func TestReadingAShopsOrder(t *testing.T) {
	t.Parallel()
	b := setup(t)

	t.Run("NamesTheLabelAndTheNextVersions", func(t *testing.T) {
		t.Parallel()
		o := shopOrder{b, t, "a/b", "#1/../x"}
		require.JSONEq(t, `{"shop": "a/b", "order_id": "#1/../x", "stopped": false, "revision": 1, "next_parcel_no": 1,
			"parcels": [], "other_returns": [], "intents": [], "labels": []}`, o.read("@this"))

		first := o.accepted(t, o.version(1, 1, ""))
		require.JSONEq(t, fmt.Sprintf(`{"parcel_no": 1, "may_ship": false, "reason": "pending", "intent_id": %[1]q, "returns": [],
			"next_replacement": {"parcel_no": 1, "label_version": 2, "void_previous": true, "waits_for": %[1]q},
			"next_return": {"parcel_no": 1, "label_version": 2, "waits_for": %[1]q}}`, first), o.read("parcels.0"))

		_, label := o.purchase(t, first, "%PDF")
		back := o.buy(1, 2, asReturn)
		o.buy(2, 1, asReturn)
		require.JSONEq(t, fmt.Sprintf(`[true, "/v1/labels/%s/document", [%q], {"parcel_no": 1, "label_version": 3, "void_previous": true}]`, label, back),
			o.read("parcels.0.[may_ship,document,returns.#.label_id,next_replacement]"))
		require.Equal(t, "[1,1,3,3,3]", o.read("[parcels.#,other_returns.#,next_parcel_no,intents.#,labels.#]"))
	})

	t.Run("GivesEachBoxOfAShipmentItsOwnReturn", func(t *testing.T) {
		t.Parallel()
		o := shopOrder{b, t, "", "7001"}
		shipment := o.accepted(t, o.version(1, 1, `"pieces": `+threePieces+`, `))
		require.Equal(t, `[[1,2,3],[1,1,1],[3,3,3],[10001,10002,10003],4]`,
			o.read("[parcels.#.parcel_no,parcels.#.next_replacement.parcel_no,parcels.#.next_replacement.pieces,parcels.#.next_return.parcel_no,next_parcel_no]"))
		back := o.accepted(t, o.version(10002, 1, asReturn))
		require.Equal(t, fmt.Sprintf(`[[[],[%q],[]],[1,2,1],0]`, back),
			o.read("[parcels.#.returns.#.intent_id,parcels.#.next_return.label_version,other_returns.#]"))

		b.ask(t, "DELETE "+intentsPath+"/"+shipment.String(), "")
		o.accepted(t, o.version(1, 2, ""))
		require.JSONEq(t, `["cancelled", {"parcel_no": 2, "label_version": 2, "void_previous": true}]`, o.read("parcels.1.[reason,next_replacement]"))
		o.accepted(t, o.version(2, 2, ""))
	})

	t.Run("SaysWhichBoxesOfAShipmentHaveLeft", func(t *testing.T) {
		t.Parallel()
		o := shopOrder{b, t, "a", "half"}
		label := o.buy(1, 1, `"pieces": `+threePieces+`, `)
		b.sql(t, `UPDATE labels SET pieces = 3 WHERE label_id = $1`, label)
		b.sql(t, `INSERT INTO label_pieces (label_id, piece_no, tracking_no, carrier_piece_id) SELECT $1, n, 'P' || n, n FROM generate_series(1, 3) AS n`, label)
		b.sql(t, `
			INSERT INTO label_tracking (label_id, carrier, caller_id, ship_date, ships_at, rank, state, scan_recorded_at, histories)
			VALUES ($1, 'sim', 'fulfilment', now(), now(), 1, 'scanned', now(), '[{"events": []}, {"events": [{"kind": "in_transit"}]}]')`, label)
		require.Equal(t, `[[true,false,true],["shipped"],[]]`, o.read("[parcels.#.may_ship,parcels.#.reason,parcels.#.next_replacement.void_previous]"))
		require.Equal(t, `["stopped","shipped","stopped"]`, gjson.Get(o.set(true).body, "parcels.#.reason").Raw)
	})

	t.Run("RefusesANameThatMayBeAMistake", func(t *testing.T) {
		t.Parallel()
		for _, query := range []string{"", "?order_id=1", "?shop=a", "?shop=a&order_id=", "?shop=a&shop=b&order_id=1", "?shop=a&order_id=%00", "?shop=a&order=1"} {
			b.get(t, shopOrderPath+query).requireProblem(t, problem.InvalidRequest)
			b.ask(t, "PUT "+shopOrderPath+"/stop"+query, `{"on": true}`).requireProblem(t, problem.InvalidRequest)
		}
		shopOrder{b, t, "a", "1001 "}.set(true).requireProblem(t, problem.InvalidRequest)
		b.ask(t, "PUT "+shopOrderPath+"/stop?shop=&order_id=1", `{}`).requireProblem(t, problem.InvalidRequest)
	})
}

func TestStoppingAShopsOrder(t *testing.T) {
	t.Parallel()
	b := setup(t)

	t.Run("CancelsEverythingAndRefusesWhatComesLater", func(t *testing.T) {
		t.Parallel()
		o := shopOrder{b, t, "a", "1"}
		o.buy(1, 1, "")
		o.buy(1, 2, "")
		o.accepted(t, o.version(2, 1, ""))
		o.doubt(t, o.accepted(t, o.version(3, 1, "")))
		saved := b.post(t, o.version(1, 1, "")).body

		got := o.set(true)
		require.Equal(t, http.StatusAccepted, got.status, got.body)
		require.Equal(t, `"v2"`, got.header.Get("ETag"))
		require.Equal(t, `[true,["stopped","stopped","stopped"],[],[],["requested","requested"],["caller","caller","caller","caller"]]`, gjson.Get(got.body,
			"[stopped,parcels.#.reason,parcels.#.document,parcels.#.next_replacement,labels.#.void_state,intents.#.cancelled_by]").Raw)
		for _, late := range []testOrder{o.version(1, 3, ""), o.version(4, 1, ""), o.version(4, 2, "")} {
			b.post(t, late).requireProblem(t, problem.OrderStopped)
		}
		require.Equal(t, saved, b.post(t, o.version(1, 1, "")).body)
		o.finishVoids("refused")
		require.Equal(t, http.StatusOK, o.set(true).status)

		require.Equal(t, `"v3"`, o.set(false).header.Get("ETag"))
		require.Equal(t, `["cancelled","cancelled","cancelled"]`, o.read("parcels.#.reason"), "resuming revives nothing")
		require.Equal(t, o.read("[parcels.2.intent_id]"), o.read("parcels.#.next_replacement.waits_for"), "a replacement could be charged twice")
		o.buy(1, 3, "")
		o.buy(4, 1, "")
		require.Equal(t, `[true,false,false,true]`, o.read("parcels.#.may_ship"))
		require.Equal(t, []string{"order.stop", "order.resume"}, testdb.Column[string](t, b.pool, `SELECT action FROM audit_log WHERE subject = 'a 1' ORDER BY entry_id`))
	})

	t.Run("AffectsOneCallerAndOneShop", func(t *testing.T) {
		t.Parallel()
		o := shopOrder{b, t, "a", "2"}
		o.buy(1, 1, "")
		require.Equal(t, "[]", o.read("intents", as(b.other)))
		for _, other := range []answer{o.set(true, as(b.other)), shopOrder{b, t, "b", "2"}.set(true), shopOrder{b, t, "", "2"}.set(true)} {
			require.Equal(t, "[true,[],[],[]]", gjson.Get(other.body, "[stopped,parcels,intents,labels]").Raw)
		}
		o.buy(2, 1, "")
		require.Equal(t, "[false,[true,true]]", o.read("[stopped,parcels.#.may_ship]"))
		b.post(t, o.version(3, 1, ""), as(b.other)).requireProblem(t, problem.OrderStopped)
		b.post(t, shopOrder{b, t, "", "2"}.version(1, 1, "")).requireProblem(t, problem.OrderStopped)
		b.post(t, shipment(2, 1, `"weight_g": 900`)).requireProblem(t, problem.OrderStopped)
	})

	t.Run("KeepsAReturnWhileTheCustomerMayHaveTheParcel", func(t *testing.T) {
		t.Parallel()
		for result, want := range map[string]string{"voided": "[false,true]", "refused": "[true,true]"} {
			o := shopOrder{b, t, "a", result}
			o.buy(1, 1, "")
			o.buy(1, 2, asReturn)
			require.Equal(t, "[true]", gjson.Get(o.set(true).body, "parcels.0.returns.#.may_ship").Raw)
			o.buy(2, 1, asReturn)
			o.finishVoids(result)
			require.Equal(t, want, gjson.Get(o.set(true).body, "[parcels.0.returns.0.may_ship,other_returns.0.may_ship]").Raw)
		}
		elsewhere := shopOrder{b, t, "a", "shipped without Waybill"}
		elsewhere.buy(1, 1, asReturn)
		require.Equal(t, "[true]", gjson.Get(elsewhere.set(true).body, "other_returns.#.may_ship").Raw)
	})

	t.Run("ALateRepeatChangesNothing", func(t *testing.T) {
		t.Parallel()
		o := shopOrder{b, t, "a", "3"}
		require.Equal(t, `"v1"`, o.set(false).header.Get("ETag"))
		o.set(true, header("If-Match", `"v2"`)).requireProblem(t, problem.PreconditionFailed)
		for range 2 {
			require.Equal(t, `"v2"`, o.set(true, header("If-Match", `"v1"`)).header.Get("ETag"))
		}
		o.set(false, header("If-Match", `"v2"`))
		o.buy(1, 1, "")
		late := o.set(true, header("If-Match", `"v1"`))
		late.requireProblem(t, problem.PreconditionFailed)
		require.Equal(t, `"v3"`, late.header.Get("ETag"))
		require.Equal(t, "[true]", o.read("parcels.#.may_ship"))
	})
}

func TestAStopExpiresOnlyWithoutAnOrder(t *testing.T) {
	t.Parallel()
	b := setup(t)
	sent, sentLater, unsent, recent := shopOrder{b, t, "a", "1"}, shopOrder{b, t, "", "2"}, shopOrder{b, t, "b", "1"}, shopOrder{b, t, "", "3"}
	sent.buy(1, 1, "")
	sent.buy(1, 2, asReturn)
	for _, o := range []shopOrder{sent, sentLater, unsent} {
		o.set(true)
	}
	sentLater.buy(1, 1, asReturn)
	sent.finishVoids("refused")
	const unchanged = "[stopped,revision,parcels,next_parcel_no]"
	before := sent.read(unchanged)
	b.sql(t, archivetest.Backdate)
	b.sql(t, `UPDATE order_stops SET expires_at = expires_at - interval '91 days'`)
	require.Equal(t, 3, archivetest.Run(t, archivetest.New(t, b.pool, t.TempDir())))
	recent.set(true)

	for _, want := range []int{2, 0} {
		n, err := b.api.core.Orders.Outbox.Stops.Sweep(t.Context())
		require.NoError(t, err)
		require.Equal(t, want, n)
	}
	require.Equal(t, before, sent.read(unchanged))
	require.Equal(t, http.StatusOK, sent.set(true).status)
	for _, o := range []shopOrder{sent, sentLater, recent} {
		b.post(t, o.version(5, 1, "")).requireProblem(t, problem.OrderStopped)
	}
	unsent.buy(1, 1, "")
}

func TestALostOrderOfAStoppedOrderIsAcceptedAsCancelled(t *testing.T) {
	t.Parallel()
	b := setup(t)
	o := shopOrder{b, t, "a", "1"}
	require.NoError(t, recovery.Store{DB: b.pool}.Begin(t.Context(), recovery.Restore{LostSince: time.Now().Add(-time.Hour), Actor: "ops", Why: "test"}))
	o.set(true)
	o.accepted(t, o.version(1, 1, ""))
	require.Equal(t, `["pending",true,"caller"]`, o.read("intents.0.[state,cancel_requested,cancelled_by]"))
	require.True(t, testdb.Value[bool](t, b.pool, `SELECT cancelled FROM idempotency_keys`))
	require.Equal(t, 1, testdb.Value[int](t, b.pool, `SELECT count(*) FROM river_job`))
}
