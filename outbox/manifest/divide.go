package manifest

import (
	"context"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/jobs"
)

// divided returns the conclusion of a batch whose labels need several requests. The batch keeps the first part, and
// each further part becomes a new batch of the same manifest. The batch must have no open call.
func divided(c conclusion, parts [][]*label) conclusion {
	c.state, c.reason, c.wait, c.moved = Pending, reasonQueued, 0, parts[1:]
	return c
}

// partsOf divides labels as a carrier has grouped their tracking numbers. A label's pieces stay together, and the
// labels that the carrier has not named join the first group.
func partsOf(labels []*label, groups [][]string) [][]*label {
	index := map[string]int{}
	for i, numbers := range groups {
		for _, number := range numbers {
			index[number] = i
		}
	}
	parts := make([][]*label, max(len(groups), 1))
	for _, l := range labels {
		i := index[l.parcels[0].TrackingNo]
		parts[i] = append(parts[i], l)
	}
	return slices.DeleteFunc(parts, func(part []*label) bool { return len(part) == 0 })
}

// moveLabels puts each part on a new batch with a job. The caller holds the manifest's lock, which serialises the
// numbering of batches. The new batches keep the time of the request, which decides their place in the queue.
func (a *attempt) moveLabels(ctx context.Context, tx pgx.Tx, parts [][]*label) error {
	if len(parts) == 0 {
		return nil
	}
	batch := &pgx.Batch{}
	var sends []jobs.SendManifest
	for _, labels := range parts {
		id := uuid.New()
		batch.Queue(`
			INSERT INTO manifest_batches (batch_id, manifest_id, batch_no, carrier, account, ship_date, group_hash, whole_account, reason, created_at)
			SELECT $2, manifest_id, (SELECT max(batch_no) + 1 FROM manifest_batches WHERE manifest_id = b.manifest_id),
				carrier, account, ship_date, group_hash, whole_account, $3, created_at
			FROM manifest_batches AS b
			WHERE batch_id = $1`, a.id, id, reasonQueued)
		queueEntries(batch, a.manifestID, &id, entriesOf(labels))
		sends = append(sends, jobs.SendManifest{BatchID: id, Carrier: a.carrier})
	}
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return err
	}
	return jobs.Insert(ctx, tx, a.river, sends)
}
