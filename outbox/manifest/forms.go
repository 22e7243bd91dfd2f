package manifest

import (
	"context"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/internal/txn"
)

// formSet is the forms that a carrier has made of a batch's labels.
type formSet struct {
	forms  []carrier.ManifestForm
	labels []*label

	// owner is the only caller whose parcels the forms can list, or nil.
	owner *string
}

// newFormSet works out who may read the forms. If that fails, only operators may.
func (a *attempt) newFormSet(ctx context.Context, forms []carrier.ManifestForm, labels []*label) *formSet {
	set := &formSet{forms: forms, labels: labels}
	if len(labels) == 0 || slices.ContainsFunc(labels, func(l *label) bool { return l.caller != labels[0].caller }) {
		return set
	}
	shared := false
	if a.wholeAccount {
		ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
		defer cancel()
		// This reads intents, not labels: the close may have taken a label whose purchase is still in flight.
		if err := a.txn.DB.QueryRow(ctx, `
			SELECT EXISTS (
				SELECT FROM label_intents AS i
				WHERE i.created_at > $3::text::date - 9 AND i.carrier = $1 AND i.caller_id <> $2 AND i.calls > 0 AND (
					i.request ->> 'ship_date' = $3
					OR coalesce(i.request ->> 'ship_date', '') < $3 AND coalesce(i.finished_at, now()) > $3::date - interval '14 hours'
				)
			)`, a.carrier, labels[0].caller, a.shipDate).Scan(&shared); err != nil {
			return set
		}
	}
	if !shared {
		set.owner = &labels[0].caller
	}
	return set
}

// queueInsert stores the forms, and leaves off the labels that are on none of them.
func (s *formSet) queueInsert(batch *pgx.Batch, b *batch) {
	remaining := slices.Clone(s.labels)
	for _, f := range s.forms {
		listed := make(map[string]bool, len(f.TrackingNos))
		for _, number := range f.TrackingNos {
			listed[number] = true
		}
		var ids []uuid.UUID
		remaining = slices.DeleteFunc(remaining, func(l *label) bool {
			on := slices.ContainsFunc(l.parcels, func(p carrier.ParcelRef) bool { return listed[p.TrackingNo] })
			if on {
				ids = append(ids, l.id)
			}
			return on
		})
		state, content := documentOf(f)
		batch.Queue(`
			WITH form AS (
				INSERT INTO manifest_forms (manifest_id, form_no, batch_id, carrier_form_id, caller_id, document_state, format, content)
				VALUES ($1, (SELECT coalesce(max(form_no), 0) + 1 FROM manifest_forms WHERE manifest_id = $1), $2, $3, $4, $5, $6, $7)
				RETURNING form_no
			)
			UPDATE manifest_labels SET form_no = (SELECT form_no FROM form)
			-- One lookup per label. The planner takes a new batch for empty, and would compare every pair.
			WHERE ctid = ANY (ARRAY(
				SELECT ml.ctid FROM unnest($8::uuid[]) AS t (label_id), `+placeOfLabel("t")+` WHERE ml.batch_id = $2
			))`,
			b.manifestID, b.id, carrier.Sanitise(f.ID), s.owner, state, carrier.Sanitise(string(f.Document.Format)), content, ids)
	}
	batch.Queue(`UPDATE manifest_labels SET left_off = $2 WHERE batch_id = $1 AND left_off IS NULL AND form_no IS NULL`, b.id, offOmitted)
	// An erasure that came while the call was in flight found no form to delete.
	batch.Queue(`
		SELECT erase_forms(ARRAY[$1::uuid], i.intent_id)
		FROM manifest_labels AS ml, LATERAL (
			SELECT intent_id, erased_at FROM label_intents WHERE intent_id = (SELECT l.intent_id FROM labels AS l WHERE l.label_id = ml.label_id) LIMIT 1
		) AS i
		WHERE ml.batch_id = $1 AND ml.left_off IS NULL AND i.erased_at IS NOT NULL`, b.id)
}

// queueDocuments adds the documents that the batch's stored forms lack.
func (s *formSet) queueDocuments(batch *pgx.Batch, b *batch) {
	for _, f := range s.forms {
		if state, content := documentOf(f); state != documentPending {
			batch.Queue(`
				UPDATE manifest_forms SET document_state = $3, format = $4, content = $5
				WHERE batch_id = $1 AND carrier_form_id IN ($2, '') AND document_state IN ('pending', 'lost')`,
				b.id, carrier.Sanitise(f.ID), state, carrier.Sanitise(string(f.Document.Format)), content)
		}
	}
}

func documentOf(f carrier.ManifestForm) (state string, content []byte) {
	switch {
	case len(f.Document.Content) > 0:
		return documentStored, f.Document.Content
	case f.DocumentLost:
		return documentLost, nil
	default:
		return documentPending, nil
	}
}
