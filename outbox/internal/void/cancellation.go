package void

import (
	"context"
	"time"
)

// isScanned is SQL that is true if the carrier has scanned a label l. byCancellation is true while the label waits for a void
// that only its order's cancellation has asked for. Like an automatic void, that is withdrawn if the label is scanned first.
const (
	isScanned      = `(SELECT state = 'scanned' FROM label_tracking WHERE label_id = l.label_id) IS TRUE`
	byCancellation = `(l.void_state = 'requested' AND EXISTS (
		SELECT FROM carrier_calls AS c WHERE c.intent_id = l.intent_id AND c.outcome = 'cancel_requested' AND c.recorded_at = l.void_requested_at OFFSET 0
	))`
)

// withdrawIfScanned tracks a cancelled order's label once more, because its parcel may have left since the last check. If that
// gives no result, the void is sent, because the caller has asked for it.
func (v *Voider) withdrawIfScanned(ctx context.Context, p *pending, deadline time.Time) (withdrawn bool, err error) {
	if !p.unlessScanned {
		return false, nil
	}
	if _, err := v.guard.Recheck(ctx, p.carrier, p.labelID, p.sentBefore, deadline); err != nil {
		return false, err
	}
	err = v.store.txn.ByKey().QueryRow(ctx, `SELECT `+isScanned+` FROM labels AS l WHERE label_id = $1`, p.labelID).Scan(&withdrawn)
	if err != nil || !withdrawn {
		return false, err
	}
	return true, v.store.withdraw(ctx, p, Scanned)
}
