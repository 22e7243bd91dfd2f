package outbox

import (
	"encoding/json/v2"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/internal/query"
	"waybill/outbox/internal/txn"
)

// A worker never acts on an order that it does not fully understand. A trigger refuses it the lease if the
// order needs a later schema than the worker declares (migration 0035). The worker refuses by itself if it
// cannot decode every field, so a new field of a shipment needs no migration.

// refusedWait is how long an order that was refused waits for another worker.
const refusedWait = 5 * time.Second

// unleased is true of a key k that no attempt holds or has held.
const unleased = `coalesce(k.lease_token, ` + query.RefusedToken + `) = ` + query.RefusedToken

// understand decodes the order's shipment. It fails if that or another choice is from a later release.
func (o *order) understand() error {
	if o.format > carrier.CurrentRequestFormat {
		return fmt.Errorf("request format %d is unknown", o.format)
	}
	strict := json.RejectUnknownMembers(true)
	for _, c := range deref(o.choices).List {
		if err := json.Unmarshal([]byte(c.Request), new(carrier.Shipment), strict); err != nil {
			return err
		}
	}
	return json.Unmarshal(o.request, &o.shipment, strict)
}

// queueRefused exchanges leases for the mark that the trigger leaves, so that the intents say why they wait.
func queueRefused(batch *pgx.Batch, r releases) {
	if len(r.keys) == 0 {
		return
	}
	batch.Queue(`
		UPDATE idempotency_keys AS k
		SET locked_until = clock_timestamp(), lease_token = `+query.RefusedToken+`
		FROM unnest($1::text[], $2::text[], $3::uuid[]) AS t (caller_id, idem_key, token)
		WHERE k.caller_id = t.caller_id AND k.idem_key = t.idem_key AND k.lease_token = t.token`,
		r.callers, r.keys, r.tokens,
	).Exec(txn.Exactly("refusing orders", len(r.keys)))
}
