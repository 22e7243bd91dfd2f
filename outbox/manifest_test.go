package outbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/order/printing/printingtest"
	"waybill/outbox/accept"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/jobs"
	"waybill/outbox/manifest"
	"waybill/outbox/problem"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/revise"
	"waybill/test/testdb"
)

// manifestCarrier makes forms, and fails the test if a parcel is on two.
type manifestCarrier struct {
	*piecesCarrier

	rules carrier.ManifestRules

	// script decides the next calls. made is the truth, which a call returns once the script has ended.
	script []func(r carrier.ManifestRequest, made func() carrier.ManifestResult) carrier.ManifestResult
	sent   []carrier.ManifestRequest
	looked []carrier.ManifestRequest
	forms  []carrier.ManifestForm

	// findResult replaces the result of lookups, if it has an outcome.
	findResult carrier.ManifestResult
}

type manifestStep = func(carrier.ManifestRequest, func() carrier.ManifestResult) carrier.ManifestResult

func (c *manifestCarrier) ManifestRules() carrier.ManifestRules { return c.rules }

func (c *manifestCarrier) ManifestGroup(s carrier.Shipment) (string, bool) {
	return s.ShipDate + s.ShipFrom.PostalCode, s.Service != "express"
}

func (c *manifestCarrier) Manifest(_ context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	c.sent = append(c.sent, r)
	made := func() carrier.ManifestResult {
		f := carrier.ManifestForm{ID: fmt.Sprint("F", len(c.forms)+1), Document: carrier.Document{Format: carrier.PDF, Content: []byte("%PDF form")}}
		for _, p := range r.Parcels {
			require.Empty(c.t, c.formsOf(p), "%s is already on a form", p.TrackingNo)
			f.TrackingNos = append(f.TrackingNos, p.TrackingNo)
		}
		c.forms = append(c.forms, f)
		return carrier.ManifestResult{Outcome: carrier.ManifestCreated, Forms: []carrier.ManifestForm{f}}
	}
	if len(c.script) == 0 {
		return made()
	}
	step := c.script[0]
	c.script = c.script[1:]
	return step(r, made)
}

func (c *manifestCarrier) formsOf(p carrier.ParcelRef) []carrier.ManifestForm {
	return slices.DeleteFunc(slices.Clone(c.forms), func(f carrier.ManifestForm) bool { return !slices.Contains(f.TrackingNos, p.TrackingNo) })
}

func (c *manifestCarrier) FindManifest(_ context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	c.looked = append(c.looked, r)
	if c.findResult.Outcome != "" {
		return c.findResult
	}
	if forms := c.formsOf(r.Parcels[0]); len(forms) > 0 {
		return carrier.ManifestResult{Outcome: carrier.ManifestCreated, Forms: forms}
	}
	return carrier.ManifestResult{Outcome: carrier.ManifestNotCreated}
}

// responds returns a step that makes no form.
func responds(result carrier.ManifestResult) manifestStep {
	return func(carrier.ManifestRequest, func() carrier.ManifestResult) carrier.ManifestResult { return result }
}

// madeBut returns a step that makes the form, and then changes the response.
func madeBut(change func(*carrier.ManifestResult)) manifestStep {
	return func(_ carrier.ManifestRequest, made func() carrier.ManifestResult) carrier.ManifestResult {
		r := made()
		change(&r)
		return r
	}
}

func loseResponse(r *carrier.ManifestResult) {
	*r = carrier.ManifestResult{Outcome: carrier.ManifestUnknown}
}

// oneAccount is a catalog whose account "sim" has the given name.
type oneAccount struct {
	name    string
	account carrier.Carrier
}

func (a oneAccount) Names() []string                             { return []string{a.name} }
func (a oneAccount) Name(string) string                          { return a.name }
func (a oneAccount) Carrier(name string) (carrier.Carrier, bool) { return a.account, name == a.name }

func (a oneAccount) ID(name string) string {
	if name == a.name {
		return "sim"
	}
	return name
}

type manifesting struct {
	*testBundle

	account   *manifestCarrier
	manifests *manifest.Service
	sender    *manifest.Sender
	date      string
}

var (
	ownScope   = query.Scope{CallerID: "fulfilment"}
	otherScope = query.Scope{CallerID: "returns"}
	allScope   = query.Scope{All: true}
)

func setupManifests(t *testing.T, rules carrier.ManifestRules) *manifesting {
	t.Helper()
	b, pieces := setupPieces(t, keyed)
	c := &manifestCarrier{piecesCarrier: pieces, rules: rules}
	return &manifesting{
		testBundle: b, account: c, manifests: b.box.Manifests(oneAccount{"sim", c}),
		sender: b.box.NewManifester(map[string]purchase.Account{"sim": {Carrier: c, Timeout: 20 * time.Second}}),
		date:   time.Now().UTC().AddDate(0, 0, 2).Format(time.DateOnly),
	}
}

// buyWith buys a label.
func (b *testBundle) buyWith(changes ...func(*accept.Submission)) query.Label {
	b.t.Helper()
	s := submission()
	for _, change := range changes {
		change(&s)
	}
	id := b.accept(s).IntentID
	b.workUntilSettled(id)
	intent := b.intent(id)
	return b.label(s.CallerID, intent.LabelID)
}

func (b *testBundle) change(l query.Label, c revise.Change) {
	b.t.Helper()
	_, err := b.box.Revisions.Revise(b.t.Context(), l.CallerID, l.ID, c, nil)
	require.NoError(b.t, err)
}

func (b *testBundle) markVoided(l query.Label) {
	b.t.Helper()
	b.exec(`UPDATE labels SET void_state = 'voided', void_requested_at = now(), voided_at = now() WHERE label_id = $1`, l.ID)
}

func byOther(s *accept.Submission) { s.CallerID = otherScope.CallerID }

func inThreePieces(s *accept.Submission) {
	s.Shipment.Pieces = &carrier.Pieces{{WeightG: 1}, {WeightG: 2}, {WeightG: 3}}
}

func (m *manifesting) buy(changes ...func(*accept.Submission)) query.Label {
	m.t.Helper()
	return m.buyWith(append([]func(*accept.Submission){func(s *accept.Submission) { s.Shipment.ShipDate = m.date }}, changes...)...)
}

func (m *manifesting) try(scope query.Scope, labels ...query.Label) (manifest.Manifest, error) {
	r := manifest.Request{Key: uuid.New().String(), Carrier: "sim", ShipDate: m.date}
	if len(labels) > 0 {
		r = manifest.Request{Key: r.Key, LabelIDs: idsOfLabels(labels...)}
	}
	made, _, err := m.manifests.Create(m.t.Context(), scope, r)
	return made, err
}

func (m *manifesting) create(labels ...query.Label) manifest.Manifest {
	m.t.Helper()
	made, err := m.try(ownScope, labels...)
	require.NoError(m.t, err)
	return made
}

func (m *manifesting) get(scope query.Scope, id uuid.UUID) manifest.Manifest {
	m.t.Helper()
	found, err := m.manifests.Get(m.t.Context(), scope, id)
	require.NoError(m.t, err)
	return found
}

// step takes one step of every unfinished batch, without waiting for its backoff.
func (m *manifesting) step() (steps int) {
	m.t.Helper()
	var ids []uuid.UUID
	require.NoError(m.t, m.db.QueryRow(m.t.Context(), `
		WITH due AS (UPDATE manifest_batches SET next_at = now() WHERE next_at IS NOT NULL RETURNING batch_id, batch_no)
		SELECT ARRAY(SELECT batch_id FROM due ORDER BY batch_no)`).Scan(&ids))
	for _, id := range ids {
		err := m.sender.Work(m.t.Context(), &river.Job[jobs.SendManifest]{JobRow: &rivertype.JobRow{Attempt: 1}, Args: jobs.SendManifest{BatchID: id, Carrier: "sim"}})
		if err != nil {
			require.ErrorAs(m.t, err, new(*river.JobSnoozeError))
		}
	}
	return len(ids)
}

func (m *manifesting) finish(made manifest.Manifest) manifest.Manifest {
	m.t.Helper()
	for range 10 {
		if m.step() == 0 {
			return m.get(ownScope, made.ID)
		}
	}
	m.t.Fatal("the manifest did not finish in 10 steps")
	return made
}

func (m *manifesting) endCall() {
	m.exec(`UPDATE manifest_batches SET last_call_until = now(), locked_until = CASE WHEN locked_until IS NOT NULL THEN now() END`)
}

func idsOfLabels(labels ...query.Label) (ids []uuid.UUID) {
	for _, l := range labels {
		ids = append(ids, l.ID)
	}
	return ids
}

func leftOff(m manifest.Manifest) map[uuid.UUID]string {
	reasons := map[uuid.UUID]string{}
	for _, l := range m.LeftOff {
		reasons[l.LabelID] = l.Reason
	}
	return reasons
}

func requireRefusal(t *testing.T, err error, code problem.Code) string {
	t.Helper()
	var refusal *problem.Error
	require.ErrorAs(t, err, &refusal)
	require.Equal(t, code, refusal.Document.Code)
	return refusal.Document.Detail
}

func TestManifestContents(t *testing.T) {
	t.Parallel()

	t.Run("AreGroupedAndSplitWithPiecesTogether", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{MaxParcels: 3})
		first, pieces, last := m.buy(), m.buy(inThreePieces), m.buy()
		elsewhere := m.buy(func(s *accept.Submission) { s.Shipment.ShipFrom.PostalCode = "89501" })
		m.buy(func(s *accept.Submission) {
			s.Shipment.ShipDate = time.Now().UTC().AddDate(0, 0, 4).Format(time.DateOnly)
		})
		m.buy(byOther)
		ready, err := m.manifests.Ready(t.Context(), ownScope, "", m.date)
		require.NoError(t, err)
		require.Equal(t, []manifest.Group{
			{Carrier: "sim", ShipDate: m.date, Origin: "Springfield 62701", Labels: 3, Parcels: 5, LeftOff: map[string]int{}},
			{Carrier: "sim", ShipDate: m.date, Origin: "Springfield 89501", Labels: 1, Parcels: 1, LeftOff: map[string]int{}},
		}, ready.Groups)
		require.Zero(t, ready.CountedSince)

		made := m.create()
		require.Equal(t, 4, m.count(`SELECT count(*) FROM river_job WHERE kind = 'send_manifest' AND queue = 'handover'`))
		done := m.finish(made)
		require.Equal(t, "created", done.State)
		for i, l := range []query.Label{first, pieces, last, elsewhere} {
			require.Equal(t, []uuid.UUID{l.ID}, done.Batches[i].LabelIDs)
			require.Equal(t, made.ID, m.label(l.CallerID, l.ID).ManifestID)
		}
		require.Equal(t, pieces.Pieces.Numbers(), m.account.forms[1].TrackingNos)
		require.Equal(t, "id-"+pieces.TrackingNo, m.account.sent[1].Parcels[0].PieceID)
		require.EqualValues(t, query.FirstRevision, m.label(first.CallerID, first.ID).Revision)
		document, err := m.manifests.Document(t.Context(), ownScope, made.ID, 4)
		require.NoError(t, err)
		require.Equal(t, "%PDF form", string(document.Content))
		require.Equal(t, "empty", m.create().State)
		ready, err = m.manifests.Ready(t.Context(), allScope, "sim", "")
		require.NoError(t, err)
		require.Len(t, ready.Groups, 2, "the other caller's label, and the later one")
	})

	t.Run("CountLabelsHoweverManyAreNewer", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		oldest := m.buy()
		m.exec(`
			SET LOCAL session_replication_role = replica; -- Skips foreign keys.
			` + testdb.InsertLabels(testdb.UnstoredIntents(`generate_series(1, 20000)`), testdb.Columns{
			"caller_id": "(ARRAY['fulfilment', 'returns'])[order_id % 2 + 1]", "carrier": "'busy'",
		}))
		newest := m.buy()

		ready, err := m.manifests.Ready(t.Context(), allScope, "", m.date)
		require.NoError(t, err)
		require.Equal(t, 2, ready.Groups[0].Labels)
		require.Zero(t, ready.CountedSince)
		made, _, err := m.manifests.Create(t.Context(), allScope, manifest.Request{Key: "k", Carrier: "sim", ShipDate: m.date})
		require.NoError(t, err)
		require.Equal(t, []uuid.UUID{oldest.ID, newest.ID}, made.Batches[0].LabelIDs)
		require.False(t, made.Truncated)
	})

	t.Run("LeaveOffWhatMustNotShip", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		taken, held, voided, voiding, replaced, erased, foreign := m.buy(), m.buy(), m.buy(), m.buy(), m.buy(), m.buy(), m.buy(byOther)
		express := m.buy(func(s *accept.Submission) { s.Shipment.Service = "express" })
		reprint := m.buy(func(s *accept.Submission) { s.Parcel = replaced.Parcel; s.Parcel.LabelVersion = 2 })
		m.create(taken)
		m.change(held, revise.Change{Held: new(true)})
		m.change(voiding, revise.Change{Void: true})
		m.markVoided(voided)
		m.eraseOrder("", erased.Parcel.Order())
		done := m.finish(m.create(taken, held, voided, voiding, replaced, erased, foreign, express, reprint, reprint))
		require.Equal(t, map[uuid.UUID]string{
			taken.ID: "already_manifested", held.ID: "held", voided.ID: "voided", voiding.ID: "voiding", replaced.ID: "replaced",
			erased.ID: "erased", foreign.ID: "not_found", express.ID: "not_eligible",
		}, leftOff(done))
		require.Equal(t, []uuid.UUID{reprint.ID}, done.Batches[0].LabelIDs)
		_, err := m.manifests.Get(t.Context(), otherScope, done.ID)
		require.ErrorIs(t, err, problem.ErrNotFound, "naming a label does not show the manifest to its owner")
	})

	t.Run("TakeTheVersionThatMayShip", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		for _, c := range printingtest.Reprints {
			first := m.buy()
			versions := []query.Label{first, m.buy(func(s *accept.Submission) { s.Parcel = first.Parcel; s.Parcel.LabelVersion = 2 })}
			m.exec(`UPDATE labels SET `+c.Change+` WHERE label_id = $1`, versions[1].ID)
			done := m.finish(m.create(versions...))
			require.Equal(t, []uuid.UUID{versions[c.Ships-1].ID}, done.Batches[0].LabelIDs, c.Change)
			require.Equal(t, map[uuid.UUID]string{versions[2-c.Ships].ID: string(c.Obstacle)}, leftOff(done), c.Change)
		}
	})

	t.Run("AreCheckedAgainBeforeSending", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		good, held, voiding := m.buy(), m.buy(), m.buy()
		made := m.create()
		m.change(held, revise.Change{Held: new(true)})
		m.change(voiding, revise.Change{Void: true})
		require.Equal(t, map[uuid.UUID]string{held.ID: "held", voiding.ID: "voiding"}, leftOff(m.finish(made)))
		require.Equal(t, []string{good.TrackingNo}, m.account.forms[0].TrackingNos)

		m.change(held, revise.Change{Held: new(false)})
		made = m.create()
		m.change(held, revise.Change{Held: new(true)})
		require.Equal(t, "empty", m.finish(made).State)
		require.Len(t, m.account.sent, 1)
	})

	t.Run("IncludeALabelThatWasBoughtAfterItsShipDate", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		late := m.buy(func(s *accept.Submission) {
			s.Shipment.ShipDate, s.Shipment.TimeZone = "2020-01-01", "Pacific/Kiritimati"
		})
		m.date = late.BoughtAt.UTC().Add(14 * time.Hour).Format(time.DateOnly)
		redated := m.buy(func(s *accept.Submission) { s.Shipment.ShipDate = "2020-01-01" })
		m.exec(`UPDATE label_intents SET remote_id = $2 WHERE intent_id = $1`, redated.IntentID, m.date)
		require.Equal(t, 2, m.finish(m.create()).LabelCount)
		require.Equal(t, m.date, m.account.sent[0].Shipment.ShipDate)
	})

	t.Run("NeverOverlap", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		for range 5 {
			m.buy()
		}
		made, errs := make([]manifest.Manifest, 4), make([]error, 4)
		var wg sync.WaitGroup
		for i := range made {
			wg.Go(func() { made[i], errs[i] = m.try(query.Scope{CallerID: fmt.Sprint("operator", i), All: true}) })
		}
		wg.Wait()
		total := 0
		for i := range made {
			require.NoError(t, errs[i])
			total += made[i].LabelCount
		}
		require.Equal(t, 5, total)
		_, err := m.db.Exec(t.Context(), `
			INSERT INTO manifest_labels (manifest_id, caller_id, label_id, batch_id)
			SELECT manifest_id, 'second', label_id, batch_id FROM manifest_labels WHERE left_off IS NULL`)
		require.ErrorContains(t, err, "manifest_labels_once")
	})

	t.Run("AreReplayedAfterARename", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		m.buy()
		r := manifest.Request{Key: "close", Carrier: "sim", ShipDate: m.date}
		made, replayed, err := m.manifests.Create(t.Context(), ownScope, r)
		require.NoError(t, err)
		require.False(t, replayed)
		m.buy()
		renamed := m.box.Manifests(oneAccount{"west", m.account})
		r.Carrier = "west"
		again, replayed, err := renamed.Create(t.Context(), ownScope, r)
		require.NoError(t, err)
		require.True(t, replayed)
		require.Equal(t, []any{made.ID, 1, "west"}, []any{again.ID, again.LabelCount, again.Batches[0].Carrier})
		r.ShipDate = "2030-01-01"
		_, _, err = renamed.Create(t.Context(), ownScope, r)
		requireRefusal(t, err, problem.IdempotencyKeyReused)
	})
}

func TestManifestOutcomes(t *testing.T) {
	t.Parallel()
	unknown := carrier.ManifestResult{Outcome: carrier.ManifestUnknown}

	t.Run("ALostResponseIsLookedUp", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		l := m.buy()
		m.account.script = append(m.account.script, madeBut(func(r *carrier.ManifestResult) {
			require.Equal(t, 1, m.count(`SELECT count(*) FROM manifest_batches WHERE call_open AND lease_token IS NOT NULL`))
			loseResponse(r)
		}))
		made := m.create()
		m.step()
		require.Equal(t, "outcome_unknown", m.get(ownScope, made.ID).Batches[0].Reason)
		m.change(l, revise.Change{Held: new(true)})
		done := m.finish(made)
		require.Equal(t, []any{"created", 1}, []any{done.State, done.LabelCount}, "the label is on the form, held or not")
		require.Len(t, m.account.sent, 1)
		require.Zero(t, m.account.sent[0].Since)
		require.NotZero(t, m.account.looked[0].Since)
	})

	t.Run("ALookupRepeatsTheRequest", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		first := m.buy(func(s *accept.Submission) { s.Shipment.ShipFrom.Street2 = "Dock 2" })
		second := m.buy()
		m.buy()
		m.account.script = append(m.account.script, madeBut(loseResponse))
		made := m.create()
		m.change(first, revise.Change{Held: new(true)})
		m.step()
		m.change(first, revise.Change{Held: new(false)})
		m.change(second, revise.Change{Held: new(true)})
		m.finish(made)
		require.Equal(t, m.account.sent[0].Shipment, m.account.looked[0].Shipment)
		require.Equal(t, m.account.sent[0].Parcels, m.account.looked[0].Parcels)
	})

	t.Run("AMissCountsOnlyAfterTheCallHasEnded", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		m.buy()
		m.account.script = append(m.account.script, responds(unknown))
		made := m.create()
		for range 3 {
			m.step()
		}
		require.Len(t, m.account.sent, 1)
		m.endCall()
		require.Equal(t, "created", m.finish(made).State)
		require.Len(t, m.account.sent, 2)
	})

	t.Run("APendingRequestIsPolledByItsID", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		m.buy()
		m.account.script = append(m.account.script, madeBut(func(r *carrier.ManifestResult) {
			*r = carrier.ManifestResult{Outcome: carrier.ManifestPending, RemoteID: "request-7"}
		}))
		require.Equal(t, "created", m.finish(m.create()).State)
		require.Equal(t, "request-7", m.account.looked[0].RemoteID)
	})

	t.Run("ARefusedLabelDoesNotBlockTheRest", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		good, bad := m.buy(), m.buy(inThreePieces)
		m.account.script = append(m.account.script, responds(carrier.ManifestResult{Outcome: carrier.ManifestRejected, Refused: bad.Pieces.Numbers()[2:]}))
		done := m.finish(m.create())
		require.Equal(t, map[uuid.UUID]string{bad.ID: "refused"}, leftOff(done))
		require.Equal(t, []uuid.UUID{good.ID}, done.Batches[0].LabelIDs)
		require.Equal(t, 1, m.finish(m.create()).LabelCount, "the refused label is free")
	})

	t.Run("AVoidInFlightDoesNotFailTheRest", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		m.buy()
		voided := m.buy()
		m.account.script = append(m.account.script, func(carrier.ManifestRequest, func() carrier.ManifestResult) carrier.ManifestResult {
			m.markVoided(voided)
			return carrier.ManifestResult{Outcome: carrier.ManifestRejected, Code: "refunded"}
		})
		done := m.finish(m.create())
		require.Equal(t, "created", done.State)
		require.Equal(t, map[uuid.UUID]string{voided.ID: "voided"}, leftOff(done))
	})

	t.Run("RejectedAndOmittedLabelsAreFreed", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{MaxParcels: 2})
		kept, omitted, rejected := m.buy(), m.buy(), m.buy()
		m.account.script = append(m.account.script,
			madeBut(func(r *carrier.ManifestResult) { r.Forms[0].TrackingNos = []string{kept.TrackingNo} }),
			responds(carrier.ManifestResult{Outcome: carrier.ManifestRejected, Code: "160006", Message: "mixed dates"}))
		done := m.finish(m.create())
		require.Equal(t, []string{"partial", "rejected", "160006", "mixed dates"},
			[]string{done.State, done.Batches[1].Reason, done.Batches[1].CarrierCode, done.Batches[1].CarrierMessage})
		require.Equal(t, map[uuid.UUID]string{omitted.ID: "omitted", rejected.ID: "failed"}, leftOff(done))
		require.Equal(t, 2, m.create().LabelCount)
	})

	t.Run("AMissingDocumentIsFetchedUnlessItIsLost", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{MaxParcels: 1})
		m.buy()
		m.buy()
		m.account.script = append(m.account.script,
			madeBut(func(r *carrier.ManifestResult) { r.Forms[0].Document = carrier.Document{} }),
			madeBut(func(r *carrier.ManifestResult) {
				r.Forms[0].Document, r.Forms[0].DocumentLost = carrier.Document{}, true
			}))
		made := m.create()
		m.step()
		_, err := m.manifests.Document(t.Context(), ownScope, made.ID, 1)
		requireRefusal(t, err, problem.DocumentPending)
		done := m.finish(made)
		require.Equal(t, []string{"stored", "lost"}, []string{done.Forms[0].DocumentState, done.Forms[1].DocumentState})
		require.Len(t, m.account.looked, 1)
	})

	t.Run("AStalledWorkerStillDeliversItsDocument", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		l := m.buy()
		m.account.findResult = carrier.ManifestResult{
			Outcome: carrier.ManifestCreated, Forms: []carrier.ManifestForm{{ID: "F1", TrackingNos: []string{l.TrackingNo}, DocumentLost: true}},
		}
		m.account.script = append(m.account.script, madeBut(func(*carrier.ManifestResult) {
			m.step()
			require.Empty(t, m.account.looked, "the lease keeps other workers out")
			m.endCall()
			m.step()
			require.Len(t, m.account.looked, 1)
		}))
		done := m.finish(m.create())
		require.Len(t, done.Forms, 1)
		require.Equal(t, "stored", done.Forms[0].DocumentState)
	})

	t.Run("AStalledWorkerCannotUndoAResult", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		m.buy()
		m.account.script = append(m.account.script, madeBut(func(r *carrier.ManifestResult) {
			m.endCall()
			m.step()
			*r = carrier.ManifestResult{Outcome: carrier.ManifestRejected}
		}))
		done := m.finish(m.create())
		require.Equal(t, []any{"created", 1}, []any{done.State, done.LabelCount})
	})

	t.Run("EndAfterTheLastFailedAttempt", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		doubtful, unsent := m.buy(), m.buy()
		m.account.script = append(m.account.script, responds(unknown))
		first := m.create(doubtful)
		m.step()
		second := m.create(unsent)
		m.leaveAttempts(2)
		unavailable := responds(carrier.ManifestResult{Outcome: carrier.ManifestNotCreated})
		m.account.script, m.account.findResult = append(m.account.script, unavailable, unavailable), unknown
		require.Equal(t, "in_doubt", m.finish(first).State)
		require.Equal(t, []int{3, 2}, []int{len(m.account.sent), len(m.account.looked)})
		require.Equal(t, "given_up", m.get(ownScope, second.ID).Batches[0].Reason)
		require.Equal(t, map[uuid.UUID]string{doubtful.ID: "already_manifested"}, leftOff(m.create(doubtful, unsent)))

		kept, err := m.manifests.Cancel(t.Context(), ownScope, first.ID)
		require.NoError(t, err)
		require.Equal(t, "in_doubt", kept.State)
		freed, err := m.manifests.Cancel(t.Context(), allScope, first.ID)
		require.NoError(t, err)
		require.Equal(t, map[uuid.UUID]string{doubtful.ID: "failed"}, leftOff(freed))
		require.Equal(t, 1, m.count(`SELECT count(*) FROM audit_log WHERE action = 'manifest.cancel'`))
	})

	t.Run("ACallInFlightCannotBeCancelled", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		m.buy()
		made := m.create()
		m.account.script = append(m.account.script, madeBut(func(*carrier.ManifestResult) {
			_, err := m.manifests.Cancel(t.Context(), allScope, made.ID)
			require.NoError(t, err)
		}))
		require.Equal(t, "created", m.finish(made).State)
	})

	t.Run("ARestoreLooksUpFirst", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		sent, unsent := m.buy(), m.buy()
		m.account.forms = []carrier.ManifestForm{{ID: "lost", TrackingNos: []string{sent.TrackingNo}, DocumentLost: true}}
		before := m.create(sent)
		m.exec(`INSERT INTO recoveries (lost_since, began_by, began_why) VALUES (now() - interval '1 hour', 'ada', 'restore')`)
		after := m.create(unsent)
		require.Equal(t, "lost", m.finish(before).Forms[0].CarrierFormID)
		require.Equal(t, "created", m.get(ownScope, after.ID).State)
		require.Len(t, m.account.looked, 2)
		require.Len(t, m.account.sent, 1)
	})

	t.Run("ACredentialFaultDoesNotHoldPurchases", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		m.buy()
		m.account.script = append(m.account.script, responds(carrier.ManifestResult{Outcome: carrier.ManifestNotCreated, AccountFault: carrier.BadCredentials}))
		require.Equal(t, "created", m.finish(m.create()).State)
		require.Zero(t, m.count(`SELECT count(*) FROM carrier_accounts WHERE fault IS NOT NULL`))
	})
}

func TestManifestJobs(t *testing.T) {
	t.Parallel()

	t.Run("SurviveAnEmptiedQueue", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		m.buy()
		m.create()
		m.exec(`DELETE FROM river_job`)
		m.exec(`UPDATE manifest_batches SET next_at = now() - interval '1 minute'`)
		require.Equal(t, 1, m.must(requeueOrphans(t.Context(), m.box)))
		require.Zero(t, m.must(requeueOrphans(t.Context(), m.box)))
		m.exec(`UPDATE river_job SET state = 'running', attempted_at = now() - interval '1 hour'`)
		require.Equal(t, 1, m.must(m.box.Maintenance.ReviveJobs(t.Context())))
	})

	t.Run("GoAheadOfAWave", func(t *testing.T) {
		t.Parallel()
		b, accounts := setupLimited(t, keyed)
		account := accounts["sim"]
		c := &manifestCarrier{piecesCarrier: &piecesCarrier{fakeCarrier: b.carrier}}
		account.Carrier = c
		m := &manifesting{testBundle: b, account: c, manifests: b.box.Manifests(oneAccount{"sim", c})}
		m.sender = b.box.NewManifester(map[string]purchase.Account{"sim": account})
		b.nextSlot()
		made := m.create(b.buyWith())
		b.parked(from("fulfilment", query.PriorityHigh))
		job := &river.Job[jobs.SendManifest]{JobRow: &rivertype.JobRow{Attempt: 1}}
		require.NoError(t, b.db.QueryRow(t.Context(), `SELECT id, args FROM river_job WHERE kind = 'send_manifest'`).Scan(&job.ID, &job.Args))
		require.ErrorIs(t, m.sender.Work(t.Context(), job), dispatch.Parked)
		require.Equal(t, "account_busy", m.get(ownScope, made.ID).Batches[0].Reason)
		b.nextSlot()
		b.dispatch()
		require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job WHERE kind = 'send_manifest' AND queue = 'handover'`))
		require.Equal(t, 1, b.count(`SELECT count(*) FROM dispatch_tickets WHERE kind = 'buy_label'`))
	})
}

func TestClosingAWholeAccount(t *testing.T) {
	t.Parallel()
	whole := carrier.ManifestRules{WholeAccount: true}

	t.Run("IsRefusedForHeldOrUnnamedLabels", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, whole)
		own, held, foreign := m.buy(), m.buy(), m.buy(byOther)
		_, err := m.try(ownScope, own)
		require.Contains(t, requireRefusal(t, err, problem.ManifestBlocked), held.ID.String())
		m.change(held, revise.Change{Held: new(true)})
		m.change(foreign, revise.Change{Held: new(true)})
		_, err = m.try(ownScope)
		detail := requireRefusal(t, err, problem.ManifestBlocked)
		require.Contains(t, detail, held.ID.String())
		require.NotContains(t, detail, foreign.ID.String())
		require.Zero(t, m.count(`SELECT count(*) FROM manifests`))
	})

	t.Run("NamesEveryStoppedLabelFirst", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, whole)
		good, held, replaced, cancelled, foreign := m.buy(), m.buy(), m.buy(), m.buy(), m.buy(byOther)
		next := m.buy(func(s *accept.Submission) { s.Parcel, s.Parcel.LabelVersion = replaced.Parcel, 2 })
		for _, l := range []query.Label{held, cancelled} {
			m.change(l, revise.Change{Held: new(true)})
		}
		m.cancel(cancelled.IntentID)
		m.exec(`UPDATE labels SET void_state = 'refused' WHERE label_id = $1`, cancelled.ID)
		include := func(scope query.Scope, labels ...query.Label) (manifest.Manifest, map[uuid.UUID]string) {
			r := manifest.Request{Key: uuid.New().String(), Carrier: "sim", ShipDate: m.date, IncludeStopped: idsOfLabels(labels...)}
			made, _, err := m.manifests.Create(t.Context(), scope, r)
			if err == nil {
				return made, nil
			}
			requireRefusal(t, err, problem.ManifestBlocked)
			refusal, _ := errors.AsType[*problem.Error](err)
			actions := map[uuid.UUID]string{}
			for _, l := range refusal.Document.StoppedLabels {
				actions[l.LabelID] = l.Action
			}
			return made, actions
		}
		_, actions := include(ownScope)
		require.Equal(t, map[uuid.UUID]string{held.ID: "release", replaced.ID: "void", cancelled.ID: "include"}, actions)
		m.change(held, revise.Change{Held: new(false)})
		_, actions = include(ownScope, cancelled)
		require.Equal(t, map[uuid.UUID]string{replaced.ID: "void"}, actions)

		m.change(foreign, revise.Change{Held: new(true)})
		_, actions = include(ownScope, cancelled, replaced, foreign)
		require.Equal(t, map[uuid.UUID]string{}, actions, "a caller neither sees nor includes another's label")
		made, _ := include(allScope, cancelled, replaced, foreign)
		m.step()
		done := m.get(allScope, made.ID)
		require.Equal(t, manifest.Created, done.State)
		require.ElementsMatch(t, idsOfLabels(good, held, replaced, cancelled, foreign, next), done.Batches[0].LabelIDs)
	})

	t.Run("FailsIfAVoidIsRefusedMeanwhile", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, whole)
		m.buy()
		l := m.buy()
		m.cancel(l.IntentID)
		made := m.create()
		m.exec(`UPDATE labels SET void_state = 'refused' WHERE label_id = $1`, l.ID)
		require.Equal(t, "labels_stopped", m.finish(made).Batches[0].Reason)
		require.Empty(t, m.account.sent)
	})

	t.Run("TakesAnIncludedLabelWhoseVoidIsRefusedMeanwhile", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, whole)
		good, refused, voided := m.buy(), m.buy(), m.buy()
		m.cancel(refused.IntentID)
		m.cancel(voided.IntentID)
		made, _, err := m.manifests.Create(t.Context(), ownScope,
			manifest.Request{Key: "close", Carrier: "sim", ShipDate: m.date, IncludeStopped: idsOfLabels(refused, voided)})
		require.NoError(t, err)
		m.exec(`UPDATE labels SET void_state = 'refused' WHERE label_id = $1`, refused.ID)
		m.markVoided(voided)
		done := m.finish(made)
		require.Equal(t, manifest.Created, done.State)
		require.ElementsMatch(t, idsOfLabels(good, refused), done.Batches[0].LabelIDs)
	})

	t.Run("NeverAdvisesVoidingAParcelThatHasLeft", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, whole)
		left := m.buy()
		m.buy(func(s *accept.Submission) { s.Parcel, s.Parcel.LabelVersion = left.Parcel, 2 })
		m.exec(`
			INSERT INTO label_tracking (label_id, carrier, caller_id, ship_date, ships_at, rank, state, scan_recorded_at)
			SELECT label_id, carrier, caller_id, now(), now(), 0, 'scanned', now() FROM labels WHERE label_id = $1`, left.ID)
		_, _, err := m.manifests.Create(t.Context(), ownScope, manifest.Request{Key: "close", Carrier: "sim", ShipDate: m.date})
		refusal, _ := errors.AsType[*problem.Error](err)
		require.Equal(t, "include", refusal.Document.StoppedLabels[0].Action)
	})

	t.Run("WaitsForVoidsAndTakesLaterLabels", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, whole)
		first, voiding := m.buy(), m.buy()
		m.change(voiding, revise.Change{Void: true})
		made := m.create()
		m.step()
		require.Equal(t, "waiting_for_voids", m.get(ownScope, made.ID).Batches[0].Reason)
		require.Empty(t, m.account.sent)
		later := m.buy()
		_, err := m.try(ownScope)
		requireRefusal(t, err, problem.ManifestBlocked)
		m.markVoided(voiding)
		done := m.finish(made)
		require.Equal(t, idsOfLabels(first, later), done.Batches[0].LabelIDs)
		require.Equal(t, map[uuid.UUID]string{voiding.ID: "voided"}, leftOff(done))
		require.Equal(t, "stored", done.Forms[0].DocumentState)
	})

	t.Run("FailsForALateHoldOrAVoidThatNeverEnds", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, whole)
		m.buy()
		l := m.buy()
		made := m.create()
		m.change(l, revise.Change{Held: new(true)})
		require.Equal(t, "labels_held", m.finish(made).Batches[0].Reason)
		m.change(l, revise.Change{Void: true})
		made = m.create()
		m.exec(`UPDATE manifest_batches SET created_at = now() - interval '4 days', void_waits = $1`, manifest.VoidWaits.Attempts-2)
		for range 3 {
			m.step()
		}
		m.exec(`UPDATE labels SET void_failures = 1 WHERE label_id = $1`, l.ID)
		m.step()
		require.Equal(t, "waiting_for_voids", m.get(ownScope, made.ID).Batches[0].Reason, "a void that was never sent uses no wait")
		require.Equal(t, "voids_unfinished", m.finish(made).Batches[0].Reason)
		require.Empty(t, m.account.sent)
	})

	t.Run("HidesOtherCallersParcels", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, whole)
		own, foreign := m.buy(), m.buy(byOther)
		done := m.finish(m.create())
		require.Equal(t, []uuid.UUID{own.ID}, done.Batches[0].LabelIDs)
		require.Equal(t, []uuid.UUID{foreign.ID}, m.get(otherScope, done.ID).Batches[0].LabelIDs)
		for _, scope := range []query.Scope{ownScope, otherScope} {
			_, err := m.manifests.Document(t.Context(), scope, done.ID, 1)
			requireRefusal(t, err, problem.Forbidden)
		}
		_, err := m.manifests.Document(t.Context(), allScope, done.ID, 1)
		require.NoError(t, err)
		_, err = m.manifests.Cancel(t.Context(), otherScope, done.ID)
		require.ErrorIs(t, err, problem.ErrNotFound)
	})

	t.Run("MayListAPurchaseThatWasInFlight", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, whole)
		m.buy()
		var foreign query.Label
		m.account.script = append(m.account.script, madeBut(func(*carrier.ManifestResult) { foreign = m.buy(byOther) }))
		done := m.finish(m.create())
		require.Equal(t, "restricted", done.Forms[0].DocumentState)
		m.eraseOrder("", foreign.Parcel.Order())
		m.endPickups()
		require.Equal(t, "expired", m.get(allScope, done.ID).Forms[0].DocumentState)
	})
}

// endPickups lets the time pass for which an erasure keeps forms.
func (m *manifesting) endPickups() {
	m.exec(`UPDATE manifest_forms SET erase_at = now() WHERE erase_at IS NOT NULL`)
	require.NoError(m.t, m.box.Maintenance.EraseForms(m.t.Context()))
}

func TestAnErasureKeepsTheFormUntilItsPickup(t *testing.T) {
	t.Parallel()
	m := setupManifests(t, carrier.ManifestRules{})
	erased := m.buy()
	m.buy()
	done := m.finish(m.create())
	unlisted := m.buy()
	erase := func(l query.Label) *time.Time {
		erasure, err := m.box.Maintenance.EraseOrder(t.Context(), "", l.Parcel.Order(), "ada", "asked")
		require.NoError(t, err)
		return erasure.FormsKeptUntil
	}
	until := erase(erased)
	day, err := time.Parse(time.DateOnly, m.date)
	require.NoError(t, err)
	require.WithinRange(t, *until, day.Add(36*time.Hour), day.Add(72*time.Hour), "the ship date ends last at UTC-12")
	require.Equal(t, until, erase(erased), "a repeat")
	require.Nil(t, erase(unlisted))
	_, err = m.manifests.Document(t.Context(), ownScope, done.ID, 1)
	require.NoError(t, err)

	m.endPickups()
	_, err = m.manifests.Document(t.Context(), ownScope, done.ID, 1)
	requireRefusal(t, err, problem.DocumentExpired)
	require.Nil(t, erase(erased))
}

func TestManifestFormsAreDeleted(t *testing.T) {
	t.Parallel()
	m := setupManifests(t, carrier.ManifestRules{MaxParcels: 1})
	inFlight, erased := m.buy(), m.buy()
	m.buy()
	erase := func(l query.Label) {
		m.eraseOrder("", l.Parcel.Order())
	}
	m.account.script = append(m.account.script, madeBut(func(*carrier.ManifestResult) { erase(inFlight) }))
	done := m.finish(m.create())
	stored := func() int { return m.count(`SELECT count(*) FROM manifest_forms WHERE content IS NOT NULL`) }
	require.NoError(t, m.box.Maintenance.EraseForms(t.Context()))
	require.Equal(t, 3, stored(), "the driver has not come yet")
	m.endPickups()
	require.Equal(t, 2, stored())
	m.exec(`UPDATE manifest_batches SET ship_date = ship_date - 10; UPDATE manifest_forms SET created_at = now() - interval '25 hours' WHERE form_no = 2`)
	erase(erased)
	_, err := m.manifests.Document(t.Context(), ownScope, done.ID, 2)
	requireRefusal(t, err, problem.DocumentExpired)
	m.must(m.box.Maintenance.ExpireDocuments(t.Context(), time.Hour))
	require.Equal(t, 1, stored())
	m.exec(`UPDATE manifest_forms SET created_at = now() - interval '2 hours'`)
	require.Equal(t, 1, m.must(m.box.Maintenance.ExpireDocuments(t.Context(), time.Hour)))
	require.Zero(t, stored())
}
