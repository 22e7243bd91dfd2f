package outbox

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/outbox/accept"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/search"
	"waybill/outbox/settle"
	"waybill/simulator"
	"waybill/test/accounts"
	"waybill/test/simbench"
	"waybill/test/testdb"
)

var (
	inPortland = carrier.Address{Name: "Ada Jones", Street1: "12 Elm Street", City: "Portland", State: "OR", PostalCode: "97205"}
	nextDoor   = carrier.Address{Name: "Bob Smith", Street1: "14 Elm Street", City: "Portland", State: "OR", PostalCode: "97205"}
	inBoston   = carrier.Address{Name: "Cy Young", Street1: "4 Jersey Street", City: "Boston", State: "MA", PostalCode: "02215"}
	corrected  = carrier.Address{Name: "Zoë Müller", Street1: "12 Corrected Street", Street2: "Unit 3", City: "Portland", State: "OR", PostalCode: "97205"}

	recipientKinds = append([]string{"http"}, accounts.Kinds...)
)

// startSharedAccount returns accounts that can all look up or search.
func startSharedAccount(t *testing.T, kind string) *accounts.Set {
	t.Helper()
	set := accounts.Start(t, "carriers:", `carriers:
  - {name: http, kind: http, base_url: "URL", account: HTTP-1, COMMON, class: lookup, lookup_processing: 1s}`,
		"012345670, COMMON, class: blind, options: {client_id: id}",
		"012345670, COMMON, class: blind, tracking_secret_file: secret, options: {client_id: id, tracking_client_id: track, replace_lost_labels: true}")
	adapter, _ := set.Carrier(kind)
	if c, ok := adapter.(connector.Account); ok {
		_, err := c.Refresh(t.Context())
		require.NoError(t, err)
	}
	return set
}

// tenant is a database with one order at a real adapter.
type tenant struct {
	*testBundle

	kind     string
	accounts map[string]purchase.Account
	searcher *search.Searcher
	id       uuid.UUID
}

func newTenant(t *testing.T, set *accounts.Set, kind string, s accept.Submission, to carrier.Address) *tenant {
	t.Helper()
	adapter, _ := set.Carrier(kind)
	n := &tenant{testBundle: setup(t, blind), kind: kind, accounts: map[string]purchase.Account{kind: {Carrier: adapter, Timeout: 20 * time.Second}}}
	n.exec(`UPDATE installation SET name = ''`)
	n.use(n.accounts)
	n.searcher = n.box.NewSearcher(n.accounts)
	ship := simbench.Shipment(cmp.Or(accounts.Ground[kind], "ground"))
	to.Country, to.Phone, to.Email = "US", ship.ShipTo.Phone, ship.ShipTo.Email
	ship.ShipTo, ship.Format, ship.MaxCostCents = to, carrier.ZPL, nil
	ship, _, problems := set.Normalize(kind, ship, "1", time.Now())
	require.Empty(t, problems)
	s.Carrier, s.Shipment = kind, ship
	n.id = n.accept(s).IntentID
	return n
}

// run works the order's jobs, with their delays skipped, until it ends or needs review.
func (n *tenant) run() query.Intent {
	n.t.Helper()
	ctx := n.t.Context()
	for range 30 {
		intent, err := n.box.AnyIntent(ctx, n.id)
		require.NoError(n.t, err)
		switch {
		case intent.State.Final(), intent.SettledBy == machine.SettledByPerson:
			return intent
		case intent.State == machine.InDoubt && intent.NextSearch != nil:
			n.search()
		default:
			_ = n.work(n.id) // An error only asks for another attempt.
			n.age(n.id, time.Hour)
		}
		for _, id := range testdb.Value[[]uuid.UUID](n.t, n.db, `SELECT ARRAY(SELECT label_id FROM labels WHERE void_state = 'requested')`) {
			job := &river.Job[jobs.VoidLabel]{JobRow: &rivertype.JobRow{Attempt: 1}, Args: jobs.VoidLabel{LabelID: id, Carrier: n.kind}}
			require.NoError(n.t, n.box.NewVoider(n.accounts).Work(ctx, job))
		}
	}
	require.FailNow(n.t, "the order has neither ended nor gone to review")
	return query.Intent{}
}

// search takes the next step of the order's search or pursuit.
func (n *tenant) search() {
	n.t.Helper()
	n.exec(`UPDATE intent_searches SET began_at = began_at - (next_at - now()), next_at = now() WHERE next_at > now()`)
	n.exec(`UPDATE risked_calls SET next_at = now() WHERE next_at > now()`)
	job := &river.Job[jobs.SearchLabel]{JobRow: &rivertype.JobRow{}, Args: jobs.SearchLabel{IntentID: n.id, Carrier: n.kind}}
	require.NoError(n.t, n.searcher.Work(n.t.Context(), job))
}

func (n *tenant) trackingNos() []string {
	return testdb.Value[[]string](n.t, n.db, `SELECT ARRAY(SELECT tracking_no FROM labels)`)
}

func failOnce(t *testing.T, set *accounts.Set, fault simulator.Fault) {
	t.Helper()
	require.NoError(t, set.Sim.SetFaults(simulator.Faults{Rules: []simulator.Rule{{Fault: fault, Count: 1}}}))
}

// shareReference gives two databases the same order number. The first buys its label, whose number is returned.
func shareReference(t *testing.T, set *accounts.Set, kind string) (second *tenant, foreign string) {
	t.Helper()
	s, to := submission(), nextDoor
	if kind == "fedex" { // FedEx states only the city.
		to = inBoston
	}
	first, second := newTenant(t, set, kind, s, inPortland), newTenant(t, set, kind, s, to)
	sold := first.run()
	require.Equal(t, machine.Purchased, sold.State)
	require.Equal(t, 1, second.count(`SELECT count(*) FROM label_intents WHERE reference = $1`, sold.Reference), "the databases must share their references")
	return second, first.trackingNos()[0]
}

func requireNotVoided(t *testing.T, set *accounts.Set, trackingNo string) {
	t.Helper()
	require.False(t, slices.ContainsFunc(set.Sim.Entries(), func(e simulator.Entry) bool { return e.Kind == simulator.Void && e.TrackingNo == trackingNo }))
}

func TestNoOrderGetsAnotherRecipientsLabel(t *testing.T) {
	t.Parallel()
	for _, kind := range recipientKinds {
		for name, fault := range map[string]simulator.Fault{"NoFailure": "", "Unsold": simulator.ErrorBeforeCharge, "Lost": simulator.ErrorAfterCharge} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				set := startSharedAccount(t, kind)
				second, foreign := shareReference(t, set, kind)
				if fault != "" {
					failOnce(t, set, fault)
				}
				intent := second.run()
				require.NoError(t, set.Sim.SetFaults(simulator.Faults{}))
				if kind == "usps" && fault != simulator.ErrorBeforeCharge { // The simulator refuses a key that comes with another body.
					require.Equal(t, machine.Rejected, intent.State)
					require.Len(t, set.Sim.Entries(), 1)
					return
				}
				// These carriers sell a second label under the same reference, and show it after a lost response.
				sellsAgain := slices.Contains([]string{"ups", "fedex", "easypost"}, kind) && fault != simulator.ErrorBeforeCharge
				require.Equal(t, sellsAgain, intent.State == machine.Purchased, intent.LastReason)
				if !sellsAgain {
					require.Equal(t, string(machine.OtherRecipient), intent.LastReason)
					require.Empty(t, second.trackingNos())
					require.Zero(t, second.count(`SELECT count(*) FROM kept_documents`))
					second.again(second.id)
					require.Equal(t, machine.Purchased, second.run().State)
					second.search() // The first call is pursued.
				}
				require.NotContains(t, second.trackingNos(), foreign)
				require.Equal(t, 1, second.count(`SELECT count(*) FROM labels WHERE void_state = 'none'`))
				requireNotVoided(t, set, foreign)
				live := 0
				for _, e := range set.Sim.Entries() {
					live += map[simulator.Kind]int{simulator.Charge: 1, simulator.Void: -1}[e.Kind]
				}
				require.Equal(t, 2, live)
			})
		}

		t.Run(kind+"/Cancelled", func(t *testing.T) {
			t.Parallel()
			set := startSharedAccount(t, kind)
			second, foreign := shareReference(t, set, kind)
			failOnce(t, set, simulator.ErrorBeforeCharge)
			_ = second.work(second.id) // An error only asks for another attempt.
			second.cancel(second.id)
			second.run()
			require.Empty(t, second.trackingNos())
			requireNotVoided(t, set, foreign)
		})
	}
}

func TestACorrectedAddressNeedsNoReview(t *testing.T) {
	t.Parallel()
	for _, kind := range recipientKinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			set := startSharedAccount(t, kind)
			require.Equal(t, machine.Purchased, newTenant(t, set, kind, submission(), corrected).run().State)
			for _, e := range set.Exchanges() {
				require.False(t, e.Method == http.MethodGet && strings.Contains(e.Path, "/shipments") || strings.Contains(e.Path, "/track"), e.Path)
			}
			failOnce(t, set, simulator.ErrorAfterCharge)
			lost := newTenant(t, set, kind, submission(), corrected)
			require.Equal(t, machine.Purchased, lost.run().State)
			require.Contains(t, lost.trackingNos(), set.Sim.Entries()[1].TrackingNo)
		})
	}
}

func TestAnotherRecipientsLabelIsNotDiscarded(t *testing.T) {
	t.Parallel()
	failed := carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodePaidButFailed, Label: dearLabel()}
	failed.Label.TrackingNo, failed.Label.Failure = "", "refused"
	for name, res := range map[string]carrier.Result{"OverPrice": tooDear(), "PaidButFailed": failed} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, carrier.Capabilities{Key: &carrier.Key{}, Void: true})
			res.Label.ShipTo = &inBoston
			b.carrier.will(reply{answer: res})
			id := b.attempted()
			require.Zero(t, b.row(id).Labels)
			b.again(id)
			require.Equal(t, 2, b.count(`SELECT key_generation FROM label_intents`))
		})
	}
}

func TestAnotherRecipientIsRemembered(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Reprints: true}, soldButLost())
	found := &b.carrier.sold[b.intent().Reference][0]
	found.ShipTo = &inBoston
	b.step()
	found.ShipTo = nil
	for b.step().NextSearch != nil {
		require.Zero(t, b.row(b.id).Labels)
	}
	require.Equal(t, string(machine.OtherRecipient), b.intent().LastReason)

	previews, err := b.box.Settlements.Preview(t.Context(), []settle.Settlement{{
		IntentID: b.id, Verdict: settle.Bought, Account: b.carrier.Account(), Label: found, Actor: "ops", Why: "in the portal",
	}}, nil)
	require.NoError(t, err)
	require.Contains(t, strings.Join(previews[0].Warnings, " "), "another recipient")
}

func TestLateLabelOfAnotherRecipientIsNoSale(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	_, id := b.accepted()
	first := b.claim(id)
	b.tryAgain(id)

	late := bought(first)
	late.Conclusion.Label.ShipTo = &inBoston
	res := machine.RequireRecipient(carrier.Result{Outcome: carrier.Bought, Label: late.Conclusion.Label}, first.Order.Shipment)
	late.Conclusion = machine.ConcludeCall(first.Before, res, blind, b.box.cfg.Policy)
	_, err := b.box.intents.TryComplete(t.Context(), late)
	require.NoError(t, err)
	require.Zero(t, b.row(id).Labels)

	require.NoError(t, b.work(id))
	require.Equal(t, machine.Purchased, b.row(id).State)
	require.Equal(t, 1, b.carrier.callCount())
}

func TestPursuitNeverVoidsAnotherRecipientsLabel(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Reprints: true}, neverSold())
	require.NoError(t, b.verdict(settle.TryAgain, b.intent().Attempts))
	b.step() // The search ends.
	require.NoError(t, b.work(b.id))
	for _, stated := range []*carrier.Address{&inBoston, nil} {
		b.carrier.cancelled = []carrier.Label{{ID: "other", TrackingNo: "other", Reference: b.intent().Reference, ShipTo: stated}}
		b.exec(`UPDATE risked_calls SET next_at = now()`)
		b.runSearch()
	}
	require.Equal(t, 2, b.count(`SELECT searches FROM risked_calls`))
	require.Empty(t, b.discarded())
}
