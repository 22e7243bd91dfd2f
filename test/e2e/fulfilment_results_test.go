package e2e

import (
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/rig"
)

func onePurchase(fault simulator.Fault) simulator.Faults {
	return simulator.Faults{Rules: []simulator.Rule{{Fault: fault, Count: 1}}}
}

// TestExampleCallerWaitsForAResult allows the job one attempt, so a result that used it up would discard the job.
func TestExampleCallerWaitsForAResult(t *testing.T) {
	t.Parallel()
	begin := func(f *fulfilment, code string) {
		f.run("pack", "3001", "1")
		f.exec(`UPDATE fulfilment_jobs.river_job SET max_attempts = 1`)
		worker := f.start("work")
		rig.Await(f.t, "the job is snoozed after "+code, func() bool {
			return strings.Contains(worker.log(), code) && f.holds(`SELECT metadata ? 'snoozes' FROM fulfilment_jobs.river_job`)
		})
		require.Equal(f.t, []string{"pending"}, f.column(`SELECT state FROM label_requests`))
		f.requireFailure("version 1 must be purchased or rejected", "reprint", "3001", "1", "2")
	}

	t.Run("Pending", func(t *testing.T) {
		t.Parallel()
		f := newFulfilment(t, simulator.Faults{}, settings{}).withParcel()
		for _, p := range f.waybill.programs {
			if p.Name == "worker" {
				p.terminate()
			}
		}
		begin(f, "request_in_progress")
		f.waybill.startWorker()
		f.awaitCompletion()
		f.requireOneLabel()
	})

	t.Run("InDoubt", func(t *testing.T) {
		t.Parallel()
		faults := onePurchase(simulator.ResetAfterCharge)
		faults.Mode = simulator.Blind
		f := newFulfilment(t, faults, settings{class: simulator.Blind}).withParcel()
		begin(f, "purchase_in_doubt")
		f.waybill.awaitSettled()
		intent := f.waybill.intents()["label:example/3001:1:v1"]
		require.Equal(t, "in_doubt", intent.State)
		label := f.waybill.carrier.charges()[intent.Reference][0]
		f.waybill.operate("settle", intent.ID.String(),
			"--verdict", "bought", "--actor", "ops", "--why", "found in the portal", "--account", "SIM-1",
			"--carrier-label-id", label.LabelID, "--tracking-no", label.TrackingNo, "--service", "ground",
			"--cost-cents", strconv.FormatInt(label.AmountCents, 10), "--currency", "USD")
		f.awaitCompletion()
		f.requireOneLabel()
	})
}

// TestExampleCallerCorrectsAndReprints takes one parcel through an invalid order, rejections and reprints.
func TestExampleCallerCorrectsAndReprints(t *testing.T) {
	t.Parallel()
	f := newFulfilment(t, simulator.Faults{}, settings{}).withParcel()
	f.run("setup")
	f.requireFailure("order 3001 has no parcel 7", "pack", "3001", "7")
	f.requireFailure(`"x" is not a positive integer`, "pack", "3001", "x")
	f.requireFailure("expected one of these commands", "pack", "3001")
	f.requireFailure("use pack for version 1", "reprint", "3001", "1", "1")
	f.start("work")
	request := func(args ...string) {
		f.run(args...)
		f.awaitCompletion()
	}

	f.editAddress("postal_code", "972")
	request("pack", "3001", "1")
	require.Contains(t, f.column(`SELECT problem FROM label_requests`)[0], "/ship_to/postal_code")
	f.requireFailure("version 1 must be purchased or rejected", "reprint", "3001", "1", "2")
	f.editAddress("postal_code", "97205")
	request("pack", "3001", "1")
	first := f.charged()[0]

	require.NoError(t, f.waybill.carrier.sim.SetFaults(onePurchase(simulator.Refuse)))
	request("reprint", "3001", "1", "2")
	f.editAddress("street1", "9 Oak Avenue")
	request("reprint", "3001", "1", "3")
	request("reprint", "3001", "1", "3")
	f.requireResults("1 invalid", "1 purchased", "2 rejected", "3 purchased")
	orders := f.orders()
	require.Contains(t, orders[len(orders)-1].body, "9 Oak Avenue")

	rig.Await(t, "the first label is voided", func() bool { return len(f.waybill.carrier.voids()) > 0 })
	voids := slices.Concat(slices.Collect(maps.Values(f.waybill.carrier.voids()))...)
	require.Len(t, voids, 1)
	require.Equal(t, first, voids[0].TrackingNo)
}

func TestExampleCallerRecordsAConflict(t *testing.T) {
	t.Parallel()
	f := newFulfilment(t, simulator.Faults{}, settings{}).withParcel()
	f.run("pack", "3001", "1")
	other := strings.Replace(f.column(`SELECT body::text FROM label_requests`)[0], "12 Elm Street", "9 Oak Avenue", 1)
	got, err := f.post(t.Context(), sentOrder{key: "another-program", body: other}, "wait=30")
	require.NoError(t, err)
	require.Equal(t, http.StatusCreated, got.status)

	f.start("work")
	f.awaitCompletion()
	require.Equal(t, []string{"needs_review"}, f.column(`SELECT state FROM label_requests`))
	f.requireFailure("version 1 must be purchased or rejected", "reprint", "3001", "1", "2")
	require.Len(t, f.charged(), 1)
}
