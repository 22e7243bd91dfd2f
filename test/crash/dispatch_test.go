//go:build faultinject

package crash

import (
	"encoding/json/v2"
	"slices"

	"waybill/carrier"
	"waybill/outbox/jobs"
)

// dispatcherEvents are the dispatcher's transactions: a purchase asks for its account, a permit is taken
// or returned, and a round releases parked work.
var dispatcherEvents = []string{"route", "account", "release"}

func (h hit) dispatches() bool { return slices.Contains(dispatcherEvents, h.event()) }

// dispatching says how a scenario's accounts make work wait. The zero value is a busy account without
// limits, whose purchases ask the dispatcher only if it is blind.
type dispatching struct {
	// queued parks every job before it may use its account, which also has a request limit.
	queued bool

	// limited sets a spend limit that one reservation fills, so that a stranded one blocks the order.
	limited bool

	// returns pauses the first choice between the first and the second call.
	returns bool

	// down makes every call a trial at an account whose circuit breaker has tripped.
	down bool
}

// busy is a failure that proves that nothing was sold.
var busy = reply{answer: carrier.Result{Outcome: carrier.NotBought, Code: "busy"}}

// prepareAccounts gives the accounts the state that the scenario begins with.
func (s *story) prepareAccounts() {
	d := s.scenario.dispatching
	if d == (dispatching{}) {
		s.exec(`
			INSERT INTO dispatch_accounts (carrier, memory)
			SELECT unnest($1::text[]), jsonb_build_object('trust', 2000, 'trust_at', now() + interval '1 day')`, []string{"sim", spare})
		return
	}
	var limit int64
	if d.limited {
		limit = 500
		s.exec(`DELETE FROM purchase_stats`)
	}
	s.exec(`INSERT INTO carrier_accounts (carrier, daily_limit_cents) VALUES ('sim', $1)`, limit)
	if d.down {
		s.exec(`INSERT INTO dispatch_accounts (carrier, memory) VALUES ('sim', '{"failures": 10}')`)
	}
	if d.queued {
		s.requestsPerMinute = 600_000 // Slots are waited for in real time.
	}
	s.aroundJob = s.steer
}

// steer runs a job while the accounts are as the scenario wants them.
func (s *story) steer(j job, run func()) {
	d := s.scenario.dispatching
	if d.returns {
		_, calls := s.witness.ledger()
		s.exec(`
			UPDATE carrier_accounts
			SET paused_by = (SELECT 'ops' FROM label_intents WHERE caller_id = $1 AND idem_key = $2 AND open_calls = 0 AND $3)
			WHERE carrier = 'sim'`, s.caller, s.order.Key, calls == 1)
	}
	var args jobs.BuyLabel // All jobs that can be parked have the field Resumed.
	s.require().NoError(json.Unmarshal(j.Args, &args))
	if d.queued && !args.Resumed.Permit {
		s.exec(`UPDATE carrier_accounts SET throttled_until = now() + interval '20 seconds'`)
		defer s.exec(`UPDATE carrier_accounts SET throttled_until = NULL`)
	}
	run()
	// A process that pauses beyond its permit can record a call after its reservation was freed.
	if d.limited && s.mode == "" {
		s.require().Zero(s.count(`
			SELECT count(*) FROM label_intents AS i
			WHERE i.caller_id = $1 AND i.finished_at IS NULL AND i.open_calls > 0
				AND NOT EXISTS (SELECT FROM spend_reservations AS r WHERE r.intent_id = i.intent_id)`, s.caller),
			"an open call does not count towards the spend limit")
	}
}

// dispatchRows counts what the dispatcher holds for any work.
const dispatchRows = `
	SELECT (SELECT count(*) FROM dispatch_tickets) + (SELECT count(*) FROM dispatch_permits) + (SELECT count(*) FROM spend_reservations)`

// requireDispatched checks that finished work holds nothing, and that an unbroken scenario did what it is for.
func (s *story) requireDispatched(unbroken bool) {
	r := s.require()
	r.Zero(s.count(dispatchRows), "a ticket, a permit or a reservation is left over")
	if !unbroken {
		return
	}
	moves := func(outcome string) int {
		return s.count(`
			SELECT count(*) FROM carrier_calls JOIN label_intents AS i USING (intent_id) WHERE i.caller_id = $1 AND outcome = $2`,
			s.caller, outcome)
	}
	if s.scenario.returns {
		r.Equal([]int{1, 1}, []int{moves("failed_over"), moves("returned")}, "the order leaves its first choice and returns")
	}
	if s.scenario.down {
		r.Equal(1, s.count(`
			SELECT count(*) FROM label_intents
			WHERE caller_id = $1 AND calls = 3 AND (state = 'purchased' AND deferrals = 2 OR state = 'failed' AND written_off = 3)`, s.caller),
			"trials use no attempts, but the cap on chargeable calls holds")
	}
	if s.scenario.queued {
		r.Contains(s.processes[0].points(), "release.after_commit", "nothing was parked")
	}
}
