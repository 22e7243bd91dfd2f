package console

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/carrier/catalog"
	"waybill/outbox/manifest"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// manifest stores a manifest of today's labels and returns its path.
func (f *fixture) manifest() string {
	f.t.Helper()
	m, _, err := f.Orders.Outbox.Manifests(f.Carriers).Create(f.t.Context(), allCallers, manifest.Request{Key: "k", Carrier: "sim", ShipDate: today().String()})
	require.NoError(f.t, err)
	return "/manifests/" + m.ID.String()
}

// makeForms records that the carrier has made every manifest.
func (f *fixture) makeForms() {
	f.t.Helper()
	f.exec(`UPDATE manifest_batches SET state = 'created', reason = '', finished_at = now(), next_at = NULL, carrier_message = $1`, personal+markup)
	f.exec(`UPDATE manifest_labels SET form_no = 1 WHERE left_off IS NULL`)
	f.exec(`INSERT INTO manifest_forms SELECT manifest_id, batch_no, batch_id, $1, NULL, 'stored', 'pdf', $2 FROM manifest_batches`, markup, []byte(personal))
}

// unused records that tracking found no scan of a label, whose refund period ends in the given number of days.
func (f *fixture) unused(label string, days int) {
	f.t.Helper()
	f.exec(`
		INSERT INTO label_tracking (label_id, carrier, caller_id, ship_date, ships_at, refund_by, state, checked_at, unused, rank)
		VALUES ($1, 'sim', 'shop', current_date, now(), now() + $2 * interval '24 hours', 'not_scanned', now(), true, 2)`, label, days)
}

func TestAParcelThatIsStoppedOnAManifestIsFlagged(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 4)
	v.follow(v.intentOf(3), v.intentOf(4))
	v.exec(`UPDATE labels SET held = true WHERE label_version = 2 OR replaced_at IS NOT NULL`)
	v.sees("/manifests", "1 parcel on hold", "On hold: 1", "Replaced or being replaced: 1")
	v.printsNext()
	path := v.manifest()
	v.makeForms()
	require.NotContains(t, v.sees(path).text(), "must stay back")
	v.sees("/orders/"+v.intentOf(1), "so it may be on a box", "stays on a form that the carrier has made")
	v.does("/orders/"+v.intentOf(1)+"/cancel", "stop", v.intentOf(1), "why", "Asked")
	require.Regexp(t, "Parcels that must stay back.*Void pending.*Forms for the driver", v.sees(path).text())
}

func TestEndOfDayCountsALabelHoweverManyAreNewer(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.bought("1", "OLDEST")
	v.exec(`
		SET LOCAL session_replication_role = replica; -- Skips foreign keys.
		` + testdb.InsertLabels(testdb.UnstoredIntents(`generate_series(1, 20000)`), testdb.Columns{"carrier": "'busy'"}))
	v.sees("/manifests", "Manifest 1 label at")
	v.sees(v.manifest(), "1 label Pending")
}

func TestEndOfDay(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.sees("/manifests", "No labels are waiting", "No manifest has been created")
	ready, _ := v.bought("1", "READY")
	_, held := v.bought("2", "HELD")
	voiding, label := v.bought("3", "VOIDING")
	v.doubtful("4", "")
	v.exec(`UPDATE labels SET held = true WHERE label_id = $1`, held)
	v.does("/labels/"+label+"/void", "seen", "1", "why", "Repacked")
	v.sees("/manifests", "1 order in doubt", "1 void not yet confirmed", "1 label On hold: 1 Void requested: 1")
	require.Equal(t, []string{voiding}, v.listed("/orders?view=voiding&carrier=sim"))

	create := func(nonce string) string {
		got := v.post("/manifests", "carrier", "sim", "date", today().String(), "nonce", nonce).requireStatus(t, http.StatusSeeOther)
		return strings.TrimPrefix(got.header.Get("Location"), root)
	}
	path := create("first")
	require.Equal(t, path, create("first"), "a repeated submission")
	require.Contains(t, v.sees(path, "1 label Pending", "2 labels left off", "HELD On hold").body, "data-refresh")
	v.sees(create("a colleague's page"), "No label was ready")
	require.Contains(t, v.sees("/orders/"+ready).body, root+path)

	v.post(path+"/cancel", "seen", "in_doubt", "why", "Too early").requireStatus(t, http.StatusConflict)
	v.does(path+"/cancel", "seen", "pending", "why", "Too early")
	v.sees(path, "Manifest cancelled", "Failed")
	v.sees("/audit", "Cancelled manifest", "Too early", "Created manifest")

	path = create("second")
	v.makeForms()
	require.NotContains(t, v.sees(path, "1 label Created", "Open form 1").body, "data-refresh")
	require.Equal(t, personal, v.get(path+"/forms/1").body)
	v.get(path+"/forms/2").requireStatus(t, http.StatusNotFound)
	v.exec(`UPDATE manifest_forms SET document_state = 'lost', content = NULL`)
	v.sees(path, "have the driver scan each parcel")
	require.Contains(t, v.get(path+"/forms/1").requireStatus(t, http.StatusNotFound).text(), "cannot supply its document again")

	refused := v.post("/manifests", "carrier", "gone", "date", "x").requireStatus(t, http.StatusBadRequest)
	require.Contains(t, refused.text(), "Carrier must be an account that takes manifests: sim.")
}

func TestEndOfDayDoesNotOfferLabelsPastTheirDeadline(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	path := testfile.Temp(t, "carriers.yaml", `carriers: [{name: sim, kind: shipengine, base_url: "http://127.0.0.1:1", account: SIM-1,
  currency: USD, class: lookup, lookup_processing: 1s, secret_env: SECRET, options: {carrier_id: se-1}}]`)
	carriers, err := catalog.Load(path, func(string) string { return "secret" })
	require.NoError(t, err)
	for _, c := range f.consoles {
		c.Carriers, c.Orders.Carriers, c.Settler.Carriers = carriers, carriers, carriers
	}
	v := f.signIn(caller.Operator)
	v.bought("1", "LATE")

	v.exec(`UPDATE labels SET bought_at = '2099-03-01 12:00Z'`)
	require.Contains(t, v.sees("/manifests?date=2099-03-01", "Deadline: Mar 2, 2099, 00:00:00 UTC").body, "Create manifest for sim, 2099-03-01")

	v.exec(`UPDATE labels SET bought_at = '2020-03-01 12:00Z'`)
	page := v.sees("/manifests?date=2020-03-01", "No labels are waiting", "deadline for 2020-03-01 passed on Mar 2, 2020", "with 1 label on no manifest",
		"Have the driver scan each parcel", "Create manifest for a ship date")
	require.NotContains(t, page.body, "Create manifest for sim, 2020-03-01")
	made := v.post("/manifests", "carrier", "sim", "date", "2020-03-01", "nonce", "anyway").requireStatus(t, http.StatusSeeOther)
	v.sees(strings.TrimPrefix(made.header.Get("Location"), root), "1 label Pending", "deadline for the ship date 2020-03-01 has passed")
}

func TestUnusedLabels(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	soon, soonLabel := v.bought("1", "SOON")
	scanned, scannedLabel := v.bought("2", "SCANNED")
	late, lateLabel := v.bought("3", "LATE")
	v.sees("/orders/"+soon, "Carrier scan Not tracked")
	v.unused(soonLabel, 3)
	v.unused(scannedLabel, 20)
	v.unused(lateLabel, -1)
	v.sees("/unused", "2 unused labels 12.90 USD", "3 days left")
	require.Equal(t, []string{late, soon, scanned}, v.listed("/unused?expired=1&carrier=sim"))
	require.Empty(t, v.listed("/unused?carrier=other"))
	v.sees("/orders/"+soon, "Carrier scan Not scanned yet")

	v.exec(`UPDATE label_tracking SET state = 'scanned', unused = false, scan_recorded_at = now() WHERE label_id = $1`, scannedLabel)
	v.sees("/orders/"+scanned, "Carrier scan Scanned")
	v.post("/unused", "item", soonLabel).requireStatus(t, http.StatusBadRequest)
	v.post("/unused", "why", "Never packed").requireStatus(t, http.StatusBadRequest)
	v.does("/unused", "item", soonLabel, "item", scannedLabel, "why", "Never packed")
	v.sees("/unused", "Requested the void of 1 label. Skipped 1 label: scanned by the carrier (order 2, parcel 1).", "No unused labels")
	v.sees("/orders/"+soon, "Void requested Never packed")
}

func TestAReturnLabelIsNotCountedAsLeftOff(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 3)
	v.set(v.intentOf(2), `{"return": true}`)
	v.exec(`UPDATE labels SET held = true WHERE order_id = 3`)
	v.sees("/manifests", "1 label On hold: 1 Create")
	require.Regexp(t, "1 label left off .* T3 On hold No manifest is needed for 1 label .* T2 Return label", v.sees(v.manifest()).text())
}

func TestEndOfDayCountsErasedLabelsAsLeftOff(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 1)
	const advice = "An erased label cannot be printed. Void it only if nobody will ship with it."
	require.NotContains(t, v.sees("/manifests").text(), advice)

	_, err := v.Orders.Outbox.Maintenance.EraseOrder(t.Context(), "", "1", "ops", "Asked")
	require.NoError(t, err)
	require.NotContains(t, v.sees("/manifests", "0 labels Personal data erased: 1", advice).text(), "Create manifest")

	v.stock(2, 4)
	v.exec(`UPDATE labels SET account = 'earlier' WHERE order_id = 4`)
	v.sees("/manifests", "2 labels Personal data erased: 1 Bought with another account number: 1", advice, "Create manifest")

	v.exec(`UPDATE labels SET void_state = 'voided', void_requested_at = now(), voided_at = now() WHERE order_id IN (1, 4)`)
	v.sees("/manifests", "2 labels None")
}

func TestEndOfDayCountsUnprintedLabelsByAccountAndShipDate(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 2)
	v.prints(v.take(), "first", "1", "last", "1")
	v.stock(3, 6)
	later := (today() + 5).String()
	v.set(v.intentOf(4), `{"ship_date": "`+later+`"}`)
	v.exec(`UPDATE labels SET carrier = 'other' WHERE order_id = 5; UPDATE labels SET held = true WHERE order_id = 6`)
	page := v.sees("/manifests", "sim 2 labels not printed yet")
	require.Regexp(t, "has 2 unprinted labels.* "+later+" .*has 1 unprinted label", page.text())
	v.sees("/manifests?date="+later, "sim 1 label not printed yet")
	v.manifest()
	v.sees("/manifests", "sim 2 labels not printed yet")
	v.exec(`UPDATE labels SET carrier = 'other' WHERE order_id = 6`) // Today has nothing left for a manifest.
	v.sees("/manifests", "sim 3 labels not printed yet for the pickup on "+later)

	v.stock(7, 2010)
	v.sees("/manifests", "At least 1,999 labels not printed yet", "This account has many unprinted labels")
}
