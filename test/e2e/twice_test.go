package e2e

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/rig"
	"waybill/test/testfile"
)

// operation is one thing that is done in a label's life, and what must be the same however often it is done. What is sent
// has names in the place of what the parcel's own is: see fill.
type operation struct {
	// needs is what there must be of the parcel before.
	needs need

	method, path string
	header       []string
	body         string

	// leaves is what there is of the parcel afterwards, with us and in the carrier's ledger.
	leaves string

	// told is what every repeat is told.
	told string

	// showsProgress is true if a 202 has the state at that moment, so that two of them may differ.
	showsProgress bool
}

type need int

const (
	nothing need = iota
	aLabel
	aDoubt // left to a person: the carrier charged more than it may cost
)

// operations are the rows of the table in docs/contributors/architecture.md.
var operations = map[string]operation{
	"create": {
		method: http.MethodPost, path: "/v1/labels", body: `{ORDER}`,
		header: []string{"Idempotency-Key", "label:PARCEL:1:v1", "Prefer", "wait=30"},
		leaves: "v1 purchased, revision 1; charged 1, given back 0", told: "201",
	},
	"read": {
		needs: aLabel, method: http.MethodGet, path: "/v1/labels/LABEL",
		leaves: "v1 purchased, revision 1; charged 1, given back 0", told: "200",
	},
	"hold": {
		needs: aLabel, method: http.MethodPut, path: "/v1/labels/LABEL/hold", body: `{"on": true}`,
		leaves: "v1 purchased, revision 2, held; charged 1, given back 0", told: "200",
	},
	"revise": {
		needs: aLabel, method: http.MethodPatch, path: "/v1/labels/LABEL", body: `{"weight_g": 1500}`,
		header: []string{"If-Match", `"v1"`},
		leaves: "v1 purchased, revision 2, 1500 g; charged 1, given back 0", told: "200",
	},
	"void": {
		needs: aLabel, method: http.MethodDelete, path: "/v1/labels/LABEL",
		leaves: "v1 purchased, revision 3, voided; charged 1, given back 1", told: "200",
	},
	"stop": {
		needs: aLabel, method: http.MethodPut, path: "/v1/shop-order/stop?shop=&order_id=PARCEL", body: `{"on": true}`,
		leaves: "v1 purchased, revision 3, voided; charged 1, given back 1", told: "200", showsProgress: true,
	},
	"reprint": {
		needs: aLabel, method: http.MethodPost, path: "/v1/labels", body: `{"label_version": 2, "void_previous": true, ORDER}`,
		header: []string{"Idempotency-Key", "label:PARCEL:1:v2", "Prefer", "wait=30"},
		leaves: "v1 purchased, revision 3, voided; v2 purchased, revision 1; charged 2, given back 1", told: "201",
	},
	"settle": {
		needs: aDoubt, method: http.MethodPost, path: "/v1/intents/INTENT/settle",
		body:   `{"verdict": "bought", "actor": "jane", "why": "the carrier's portal", "account": "SIM-1", "service": "ground", CHARGE}`,
		header: []string{"Idempotency-Key", "settle:INTENT", "Authorization", "Bearer OPERATOR"},
		leaves: "v1 purchased, revision 1; charged 1, given back 0", told: "200",
	},
}

// TestSafeToRunTwice: whatever is done in a label's life may be done twice: one after the other, by many at once, and
// again after the API has died between the change and its answer. It leaves what it leaves when it is done once, with us
// and in the carrier's ledger, and all who repeat it get the same answer.
func TestSafeToRunTwice(t *testing.T) {
	t.Parallel()
	requirePage(t)
	s := &twice{stack: newStack(t, startCarrier(t, simulator.Faults{Mode: simulator.Blind}, hooks{}), settings{
		class: simulator.Blind,
	})}
	s.operator = s.createKeyFor("support", "operator")
	api := s.startAPI()
	s.startWorker()

	for _, d := range s.trials(0) {
		d.ask(1)
		d.awaitDone()
		d.ask(2)
	}
	for _, d := range s.trials(1) {
		d.ask(8)
		d.awaitDone()
		d.ask(1)
	}
	unheard := s.trials(2)
	for _, d := range unheard {
		d.askWithoutListening(api)
	}
	for _, d := range unheard {
		d.awaitDone()
	}
	api.Kill()
	s.startAPI()
	for _, d := range unheard {
		d.ask(2)
	}
	requireTruth(s.stack)
}

// requirePage: the table that callers read has the same rows.
func requirePage(t *testing.T) {
	t.Helper()
	page := testfile.Read(t, "../../docs/contributors/architecture.md")
	_, table, found := strings.Cut(page, "\n## Is it safe to run twice?\n")
	require.True(t, found)
	table, _, _ = strings.Cut(table, "\n## ")
	told, tried := map[string]string{}, map[string]string{}
	for _, row := range regexp.MustCompile("(?m)^\\| ([a-z]+) \\| `([A-Z]+)").FindAllStringSubmatch(table, -1) {
		told[row[1]] = row[2]
	}
	for name, o := range operations {
		tried[name] = o.method
	}
	require.Equal(t, tried, told)
}

// twice is a stack with an operator.
type twice struct {
	*stack
	operator string // the operator's API key
}

// trial is an operation on a parcel of its own.
type trial struct {
	operation
	s      *twice
	name   string
	parcel int

	// heard is the first answer of each status.
	heard map[int]answer
}

// trials are all operations, each on a parcel that is ready for it.
func (s *twice) trials(round int) []trial {
	s.t.Helper()
	var trials []trial
	ready := map[need][]order{}
	for i, name := range slices.Sorted(maps.Keys(operations)) {
		d := trial{s: s, name: name, operation: operations[name], parcel: 1 + round*len(operations) + i, heard: map[int]answer{}}
		trials = append(trials, d)
		ready[d.needs] = append(ready[d.needs], orderOf(d.parcel))
	}
	for _, needed := range []need{aDoubt, aLabel} {
		if needed == aDoubt {
			lost := simulator.Rule{Fault: simulator.ErrorAfterCharge, Count: len(ready[needed])}
			require.NoError(s.t, s.carrier.sim.SetFaults(simulator.Faults{Mode: simulator.Blind, Rules: []simulator.Rule{lost}}))
		}
		_, err := s.together(len(ready[needed]), func(ctx context.Context, i int) (answer, error) {
			return s.submit(ctx, ready[needed][i], "Prefer", "wait=30")
		})
		require.NoError(s.t, err)
	}
	for i := range trials {
		trials[i].fill()
	}
	return trials
}

// fill puts into what is sent what there is of the parcel: its number, what it orders, the intent, the label, what the
// carrier charged, and the key of an operator.
func (d *trial) fill() {
	t := d.s.t
	t.Helper()
	names := []string{
		"PARCEL", fmt.Sprint(d.parcel), "OPERATOR", d.s.operator,
		"ORDER", strings.TrimSuffix(strings.TrimPrefix(orderOf(d.parcel).body, "{"), "}"),
	}
	if d.needs != nothing {
		var intent, reference, label string
		require.NoError(t, d.s.db.QueryRow(t.Context(), `
			SELECT intent_id::text, reference, coalesce(label_id::text, '')
			FROM label_intents
			WHERE order_id = $1`, d.parcel).Scan(&intent, &reference, &label))
		charge := d.s.carrier.charges()[reference][0]
		names = append(names, "INTENT", intent, "LABEL", label, "CHARGE", fmt.Sprintf(
			`"carrier_label_id": %q, "tracking_no": %q, "cost_cents": %d, "currency": %q`,
			charge.LabelID, charge.TrackingNo, charge.AmountCents, charge.Currency))
	}
	fill := strings.NewReplacer(names...)
	d.path, d.body = fill.Replace(d.path), fill.Replace(d.body)
	d.header = []string{"Content-Type", "application/json"}
	for _, text := range operations[d.name].header {
		d.header = append(d.header, fill.Replace(text))
	}
}

// ask does it, so many times at once. All answers of one status are the same, byte for byte; once it is done there is
// only one status.
func (d *trial) ask(times int) {
	t := d.s.t
	t.Helper()
	done := d.state() == d.leaves
	answers, err := d.s.together(times, func(ctx context.Context, _ int) (answer, error) {
		return d.s.do(ctx, d.method, d.s.api().URL+d.path, d.body, d.header...)
	})
	require.NoError(t, err)
	for _, a := range answers {
		require.Less(t, a.status, 300, "%s is answered %s: %s", d.name, a.said(), a.body)
		if done {
			require.Equal(t, d.told, a.said(), "%s, once it is done", d.name)
		}
		if _, heard := d.heard[a.status]; !heard || d.showsProgress && a.status == http.StatusAccepted {
			d.heard[a.status] = a
		}
		require.Equal(t, string(d.heard[a.status].body), string(a.body), "two answers to %s", d.name)
	}
}

// askWithoutListening does it once, and never reads the answer.
func (d *trial) askWithoutListening(api *process) {
	d.s.t.Helper()
	r, err := d.s.newRequest(d.s.t.Context(), d.method, api.URL+d.path, d.body, d.header...)
	require.NoError(d.s.t, err)
	require.NoError(d.s.t, r.Write(dial(d.s.t, api).conn))
}

// awaitDone waits until the parcel is as the operation is to leave it.
func (d *trial) awaitDone() {
	d.s.t.Helper()
	defer func() {
		if d.s.t.Failed() {
			d.s.t.Logf("%s has left %s", d.name, d.state())
		}
	}()
	rig.Await(d.s.t, d.name+" leaves "+d.leaves, func() bool { return d.state() == d.leaves })
}

// state is all there is of the parcel: labels and what is ordered, and what the carrier charged and gave back.
func (d *trial) state() string {
	d.s.t.Helper()
	var labels string
	var references []string
	require.NoError(d.s.t, d.s.db.QueryRow(d.s.t.Context(), `
		SELECT
			coalesce(string_agg(concat_ws(', ',
				format('v%s %s', i.label_version, i.state), 'revision ' || l.revision,
				CASE WHEN l.held THEN 'held' END, l.weight_g || ' g', nullif(l.void_state, 'none')
			), '; ' ORDER BY i.label_version), 'nothing'),
			coalesce(array_agg(i.reference), '{}')
		FROM label_intents AS i
		LEFT JOIN labels AS l ON l.intent_id = i.intent_id
		WHERE i.order_id = $1`, d.parcel).Scan(&labels, &references))
	charges, voids := 0, 0
	for _, reference := range references {
		charges += len(d.s.carrier.charges()[reference])
		voids += len(d.s.carrier.voids()[reference])
	}
	return fmt.Sprintf("%s; charged %d, given back %d", labels, charges, voids)
}
