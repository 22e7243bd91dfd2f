package e2e

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/rig"
)

// TestExampleCallerKilled kills examples/caller at each step, edits the order's address, and restarts the example.
func TestExampleCallerKilled(t *testing.T) {
	t.Parallel()
	for name, kill := range map[string]func(*fulfilment){
		"AfterTheCommit": func(f *fulfilment) {
			// A deferred trigger runs during COMMIT, so the commit succeeds and the example executes nothing after it.
			kill := f.pause("CONSTRAINT TRIGGER", "AFTER UPDATE ON parcels INITIALLY DEFERRED FOR EACH ROW")
			kill(f.start("pack", "3001", "1"), true)
		},
		"BeforeTheOrder": func(f *fulfilment) {
			f.killAtProxy(func(func(string) answer) bool { return true })
			require.Empty(f.t, f.waybill.intents())
		},
		"AfterWaybillAccepted": func(f *fulfilment) {
			f.killAtProxy(func(forward func(string) answer) bool { return forward("").status == http.StatusAccepted })
			require.Len(f.t, f.waybill.intents(), 1)
		},
		"AfterTheLabelArrived": func(f *fulfilment) {
			f.killWorkerAt("BEFORE UPDATE ON label_requests FOR EACH ROW")
			require.Len(f.t, f.charged(), 1)
			require.Equal(f.t, []string{"pending"}, f.column(`SELECT state FROM label_requests`))
		},
		"BeforeTheJobCompletes": func(f *fulfilment) {
			f.killWorkerAt("BEFORE UPDATE ON fulfilment_jobs.river_job FOR EACH ROW WHEN (NEW.state = 'completed')")
			f.requireOneLabel()
			require.Equal(f.t, []string{"running"}, f.column(`SELECT state::text FROM fulfilment_jobs.river_job`))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFulfilment(t, simulator.Faults{}, settings{}).withParcel()
			kill(f)
			require.True(t, f.holds(`SELECT packed_at IS NOT NULL FROM parcels`))
			f.editAddress("street1", "9 Oak Avenue")

			// Let a minute pass for River, whose own rescuer must then find the job.
			f.exec(`
				UPDATE fulfilment_jobs.river_job SET attempted_at = attempted_at - interval '1 minute';
				DELETE FROM fulfilment_jobs.river_leader`)
			f.start("work")
			f.awaitCompletion()
			f.requireOneLabel()

			f.run("pack", "3001", "1") // The packer never saw a confirmation, and tries again.
			require.Len(t, f.column(`SELECT kind FROM fulfilment_jobs.river_job`), 1)
			f.requireOneLabel()
		})
	}
}

// killAtProxy packs the parcel, and kills the worker while it waits for a response, once reached has returned true.
func (f *fulfilment) killAtProxy(reached func(forward func(string) answer) bool) {
	f.t.Helper()
	var waiting atomic.Bool
	f.interceptWith(func(_ http.ResponseWriter, r *http.Request, forward func(string) answer) {
		if reached(forward) {
			waiting.Store(true)
		}
		<-r.Context().Done()
	})
	f.run("pack", "3001", "1")
	worker := f.start("work")
	rig.Await(f.t, "the order reaches the proxy", waiting.Load)
	worker.Kill()
	f.intercept.Store(nil)
}

// killWorkerAt packs the parcel, and kills the worker at a statement, which has no effect.
func (f *fulfilment) killWorkerAt(trigger string) {
	f.t.Helper()
	f.run("pack", "3001", "1")
	kill := f.pause("TRIGGER", trigger)
	kill(f.start("work"), false)
}

func TestExampleCallerOrdersNothingWithoutACommit(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*fulfilment){
		"KilledBeforeTheCommit": func(f *fulfilment) {
			kill := f.pause("TRIGGER", "AFTER INSERT ON fulfilment_jobs.river_job FOR EACH ROW")
			kill(f.start("pack", "3001", "1"), true)
		},
		"RolledBack": func(f *fulfilment) {
			f.exec(`
				CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'out of stock'; END $$;
				CREATE CONSTRAINT TRIGGER refuse AFTER UPDATE ON parcels INITIALLY DEFERRED
					FOR EACH ROW WHEN (NEW.parcel_no = 1) EXECUTE FUNCTION refuse()`)
			f.requireFailure("out of stock", "pack", "3001", "1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFulfilment(t, simulator.Faults{}, settings{}).withParcel()
			fail(f)
			require.True(t, f.holds(`SELECT packed_at IS NULL FROM parcels`))
			require.Empty(t, f.column(`SELECT kind FROM fulfilment_jobs.river_job`))

			// A second parcel shows that the worker has run.
			f.exec(`INSERT INTO parcels (order_id, parcel_no, weight_g) VALUES (3001, 2, 300)`)
			f.run("pack", "3001", "2")
			f.start("work")
			f.awaitCompletion()
			f.requireResults("1 purchased")
			require.Equal(t, []string{"2"}, f.column(`SELECT parcel_no::text FROM label_requests`))
		})
	}
}

func TestExampleCallerRunsAJobTwiceAtOnce(t *testing.T) {
	t.Parallel()
	f := newFulfilment(t, simulator.Faults{}, settings{}).withParcel()
	var waiting atomic.Int32
	both := newGate()
	f.interceptWith(func(w http.ResponseWriter, r *http.Request, forward func(string) answer) {
		if waiting.Add(1) == 2 {
			both.open()
		}
		defer waiting.Add(-1)
		select {
		case <-both.opened:
			relay(w, forward(r.Header.Get("Prefer")))
		case <-r.Context().Done():
		}
	})
	f.run("pack", "3001", "1")
	f.exec(`
		INSERT INTO fulfilment_jobs.river_job (kind, args, max_attempts)
		SELECT kind, args, max_attempts FROM fulfilment_jobs.river_job`)
	f.start("work")
	f.awaitCompletion()
	require.GreaterOrEqual(t, len(f.orders()), 2)
	f.requireOneLabel()
}
