// Package printingtest stores purchased labels for tests of printing.
package printingtest

import (
	"testing"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/shippable"
	"waybill/storage/document"
	"waybill/test/testdb"
)

// Caller owns the labels.
const Caller = "shop"

// Intent stores a pending intent.
func Intent(t testing.TB, db *pgxpool.Pool) uuid.UUID {
	t.Helper()
	id := uuid.New()
	_, err := db.Exec(t.Context(), `
		WITH caller AS (INSERT INTO callers VALUES ($2) ON CONFLICT DO NOTHING)
		INSERT INTO label_intents (intent_id, caller_id, idem_key, request_hash, request_id, order_text, parcel_no, label_version, carrier, reference, request)
		VALUES ($1::text::uuid, $2, $1, sha256(''), '', $1, 1, 1, 'sim', upper(md5($1)), '{}')`, id.String(), Caller)
	require.NoError(t, err)
	return id
}

// Label stores a label with one document per piece, and returns its id.
func Label(t testing.TB, db *pgxpool.Pool, pieces []carrier.Document, forms ...carrier.Form) uuid.UUID {
	t.Helper()
	intent, id := Intent(t, db), uuid.New()
	files := document.Files(id, pieces[0], forms)
	for i, piece := range pieces[1:] {
		files = append(files, document.File{LabelID: id, No: document.PieceFile(i + 2), Kind: document.PieceKind, Format: piece.Format, Content: piece.Content})
	}
	require.NoError(t, pgx.BeginFunc(t.Context(), db, func(tx pgx.Tx) error {
		_, err := tx.Exec(t.Context(), `
			WITH i AS (
				UPDATE label_intents SET state = 'purchased', label_id = $2, finished_at = now() WHERE intent_id = $1 RETURNING *
			), pieces AS (
				INSERT INTO label_pieces SELECT $2, n, $1::uuid::text || n, '' FROM generate_series(1, $4::int) AS n WHERE $4 > 1
			)
			`+testdb.InsertLabels(`i`, testdb.Columns{"label_format": "$3"}), intent, id, pieces[0].Format, len(pieces))
		if err != nil {
			return err
		}
		return document.Insert(t.Context(), tx, files)
	}))
	return id
}

// Replace turns the label later into the next version of the label earlier.
func Replace(t testing.TB, db *pgxpool.Pool, earlier, later uuid.UUID) {
	t.Helper()
	_, err := db.Exec(t.Context(), `
		WITH e AS (UPDATE labels SET replaced_at = now() WHERE label_id = $1 RETURNING *)
		UPDATE labels AS l SET order_id = e.order_id, order_text = e.order_text, label_version = e.label_version + 1 FROM e WHERE l.label_id = $2`,
		earlier, later)
	require.NoError(t, err)
}

// Reprints lists what may happen to version 2 of a label. Printing, manifests and the console must agree on each case.
var Reprints = []struct {
	// Change is the SET list of an UPDATE of version 2.
	Change string

	// Ships is the version that may be shipped, and Obstacle is why the other may not.
	Ships    int
	Obstacle shippable.Obstacle
}{
	{`void_state = 'none'`, 2, shippable.Replaced},
	{`void_state = 'refused'`, 2, shippable.Replaced},
	{`void_state = 'voided', voided_at = now()`, 1, shippable.Voided},
	{`void_state = 'requested'`, 1, shippable.Voiding},
	{`void_state = 'in_doubt'`, 1, shippable.Voiding},
	{`discarded = 'cancelled'`, 1, shippable.Discarded},
}

// Reset is the ZPL that precedes every file in a wave of 203 dpi.
const Reset = "^XA^MCY^LH0,0^LS0^PON^PMN^LRN^FWN^CI0^CFA,9,5^BY2,3,10^CVN^PW812^LL1218^XZ\n"
