package intent

import (
	"context"
	"encoding/json/v2"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/internal/txn"
)

// Sender identifies the credentials with which an open call was sent. The zero value means those of the present attempt.
type Sender struct {
	// Credentials is the call's [Account.Credentials].
	Credentials int32

	// Recovery is set instead for a call that this recovery has assumed. Its credentials are those of the backup's last label.
	Recovery int64
}

// KnownLabel is a label that an account has sold, with what is needed to ask the carrier for it.
type KnownLabel struct {
	// Query has no remote id, because a carrier reports an unknown id as an error, and an unknown reference as a miss.
	Query    carrier.Query
	Document carrier.DocumentRequest

	// Cancelled is true if the label's void has been requested.
	Cancelled bool

	// Credentials are those with which the label was bought, or 0 if they were not recorded.
	Credentials int32
}

// knownLabelsPerCaller bounds the labels that are read on each side of the call's time.
const knownLabelsPerCaller = 100

// KnownLabel returns a label that the account has sold to the sender, as near as possible to the time of the call. It returns
// nil if there is none. A label whose order is erased comes last, because USPS's lookup needs the order's destination.
func (s *Store) KnownLabel(ctx context.Context, account string, sender Sender, calledAt time.Time) (*KnownLabel, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var k KnownLabel
	var request []byte
	selected := columns.List{
		columns.Read("l.reference", &k.Query.Reference),
		columns.Read("i.created_at", &k.Query.Since),
		columns.Read("l.carrier_key", &k.Query.CarrierKey),
		columns.Read("i.request", &request),
		columns.Read("l.carrier_label_id", &k.Document.LabelID),
		columns.Read("l.tracking_no", &k.Document.TrackingNo),
		columns.Read("l.label_format", &k.Document.Format),
		columns.Read("l.void_state <> 'none'", &k.Cancelled),
		columns.Read("coalesce(i.called_credentials, 0)", &k.Credentials),
	}
	// These comparisons select the index labels_by_carrier.
	const ofAccount = `FROM labels WHERE carrier COLLATE "POSIX" = $1 AND caller_id COLLATE "POSIX"`
	err := selected.Scan(s.cfg.Txn.DB.QueryRow(ctx, `
		WITH RECURSIVE callers (id) AS (
			SELECT '' COLLATE "POSIX"
			UNION ALL
			SELECT (SELECT min(caller_id COLLATE "POSIX") `+ofAccount+` > c.id) FROM callers AS c WHERE c.id IS NOT NULL
		), around (at) AS (
			SELECT coalesce((SELECT began_at FROM recoveries WHERE recovery_id = $3), $4)
		)
		SELECT `+selected.SQL()+`
		FROM callers AS c, around, LATERAL (
			(SELECT * `+ofAccount+` = c.id AND bought_at <= around.at ORDER BY bought_at DESC LIMIT $5)
			UNION ALL
			(SELECT * `+ofAccount+` = c.id AND bought_at > around.at AND $3 = 0 ORDER BY bought_at LIMIT $5)
		) AS l
		CROSS JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = l.intent_id LIMIT 1) AS i
		WHERE l.learned_by <> 'person' AND l.discarded IS NULL AND ($3 <> 0 OR i.called_credentials = $2)
		ORDER BY i.called_credentials IS NULL, i.erased_at IS NOT NULL, l.void_state <> 'none', l.bought_at DESC LIMIT 1`,
		account, sender.Credentials, sender.Recovery, calledAt, knownLabelsPerCaller))
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	_ = json.Unmarshal(request, &k.Query.Shipment) // A lookup by reference works without it.
	k.Document.CarrierKey = k.Query.CarrierKey
	return &k, txn.ReadError("known label", err)
}
