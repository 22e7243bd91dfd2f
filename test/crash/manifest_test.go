//go:build faultinject

package crash

import (
	"context"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/jobs"
	"waybill/outbox/manifest"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
)

// manifestReply is what the carrier does with one manifest call.
type manifestReply struct {
	creates bool
	outcome carrier.ManifestOutcome
}

// The carrier's replies to the first manifest calls of a scenario. Later calls succeed.
var (
	manifestLost    = []manifestReply{{creates: true, outcome: carrier.ManifestUnknown}}
	manifestNever   = []manifestReply{{outcome: carrier.ManifestUnknown}, {outcome: carrier.ManifestNotCreated}}
	manifestPending = []manifestReply{{creates: true, outcome: carrier.ManifestPending}}

	manifestEvents = []string{"manifest", "manifest_create", "manifest_claim", "manifest_call", "manifest_result"}
)

func (line) ManifestRules() carrier.ManifestRules { return carrier.ManifestRules{} }

func (line) ManifestGroup(s carrier.Shipment) (string, bool) { return s.ShipDate, true }

// Manifest makes another form at every call, even for parcels that are on one. Its document comes with a lookup.
func (l line) Manifest(_ context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	if l.proc.grave() {
		return carrier.ManifestResult{Outcome: carrier.ManifestUnknown}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	do := manifestReply{creates: true, outcome: carrier.ManifestCreated}
	if len(l.manifestScript) > 0 {
		do, l.manifestScript = l.manifestScript[0], l.manifestScript[1:]
	}
	form := carrier.ManifestForm{ID: fmt.Sprint("FORM-", len(l.forms)+1)}
	for _, p := range r.Parcels {
		form.TrackingNos = append(form.TrackingNos, p.TrackingNo)
	}
	if do.creates {
		l.forms = append(l.forms, form)
	}
	if do.outcome != carrier.ManifestCreated {
		return carrier.ManifestResult{Outcome: do.outcome}
	}
	return carrier.ManifestResult{Outcome: do.outcome, Forms: []carrier.ManifestForm{form}}
}

func (l line) FindManifest(context.Context, carrier.ManifestRequest) carrier.ManifestResult {
	if l.proc.grave() {
		return carrier.ManifestResult{Outcome: carrier.ManifestUnknown}
	}
	forms := l.manifests()
	if len(forms) == 0 {
		return carrier.ManifestResult{Outcome: carrier.ManifestNotCreated}
	}
	forms[0].Document = printable(carrier.PDF)
	return carrier.ManifestResult{Outcome: carrier.ManifestCreated, Forms: forms[:1]}
}

// manifests returns the forms that the carrier has made.
func (w *witness) manifests() []carrier.ManifestForm {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.forms)
}

// accountNames resolves the accounts of a process. Their names are their ids.
type accountNames map[string]purchase.Account

func (accountNames) Names() []string       { return []string{"sim", spare} }
func (accountNames) ID(name string) string { return name }
func (accountNames) Name(id string) string { return id }

func (a accountNames) Carrier(name string) (carrier.Carrier, bool) {
	account, ok := a[name]
	return account.Carrier, ok
}

// requestManifest asks for a manifest of the story's label.
func (s *story) requestManifest(p *process, key string) error {
	rows, _ := s.db.Query(ctx, `SELECT label_id FROM labels WHERE caller_id = $1 AND created_by_key = $2`, s.caller, s.order.Key)
	ids, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	if err != nil {
		return err
	}
	_, _, err = p.manifests.Create(p.ctx, query.Scope{CallerID: s.caller}, manifest.Request{Key: key, LabelIDs: ids})
	return err
}

// handOver requests a manifest under two keys, and lets the workers finish it.
func (s *story) handOver() {
	if s.scenario.manifest == nil {
		return
	}
	s.rival = s.competeForManifest
	defer func() { s.rival = s.compete }()
	for _, key := range []string{"first", "first", "second"} {
		s.retry("the manifest request", func(p *process) error { return s.requestManifest(p, key) })
	}
	for range 200 {
		switch {
		case s.count(`SELECT count(*) FROM manifest_batches WHERE next_at IS NOT NULL`) == 0:
			return
		case s.round():
		case s.mode == napping && s.wakeAll():
		default:
			s.turn(4 * time.Second)
		}
	}
	s.require().Fail("the manifest does not finish")
}

// competeForManifest is another process that requests and sends the manifest at the same moment.
func (s *story) competeForManifest(p *process) {
	_ = s.requestManifest(p, "rival") // The story repeats all of this.
	var id uuid.UUID
	if s.db.QueryRow(ctx, `SELECT batch_id FROM manifest_batches`).Scan(&id) == nil {
		_ = job{Kind: jobs.SendManifest{}.Kind(), Attempt: 1, Args: fmt.Appendf(nil, `{"batch_id":%q,"carrier":"sim"}`, id)}.run(p)
	}
}

// requireManifest checks that the carrier has made one form, with every parcel, and that it is stored with its label.
func (s *story) requireManifest(e end) {
	if s.scenario.manifest == nil {
		return
	}
	r := s.require()
	forms := s.witness.manifests()
	r.Len(forms, 1, "a label is on exactly one form")
	r.Len(forms[0].TrackingNos, len(s.order.Shipment.Parcels()), "a parcel is not on the form")
	r.Equal(1, s.count(`SELECT count(*) FROM manifests WHERE idem_key = 'first'`), "one key has one manifest")
	r.Equal(1, s.count(`SELECT count(*) FROM manifest_batches`), "the label was sent with a second manifest")
	r.Equal(1, s.count(`SELECT count(*) FROM manifest_forms`), "the form was stored twice")
	r.Equal(1, s.count(`
		SELECT count(*)
		FROM labels AS l
		JOIN manifest_labels AS ml ON ml.label_id = l.label_id AND ml.left_off IS NULL
		JOIN manifest_batches AS b ON b.batch_id = ml.batch_id
		JOIN manifest_forms AS f ON f.manifest_id = ml.manifest_id AND f.form_no = ml.form_no
		WHERE l.intent_id = $1 AND f.carrier_form_id = $2 AND f.document_state = 'stored'
			AND b.state = 'created' AND NOT b.call_open AND b.lease_token IS NULL`, e.ID, forms[0].ID),
		"the carrier's form is not on record")
}
