package session

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
)

// SaveUpload keeps a file of size bytes for an hour. It replaces the session's previous upload.
//
// It streams the file with a binary COPY, because pgx would hold several copies of a parameter in memory.
func (s Store) SaveUpload(ctx context.Context, token, name string, content io.Reader, size int64) (uuid.UUID, error) {
	const signature, noFlagsOrExtension, fourFields, trailer = "PGCOPY\n\xff\r\n\x00", "\x00\x00\x00\x00\x00\x00\x00\x00", "\x00\x04", "\xff\xff"
	id, head := uuid.New(), []byte(signature+noFlagsOrExtension+fourFields)
	for _, field := range [][]byte{hash(token), id[:], []byte(name)} {
		head = append(binary.BigEndian.AppendUint32(head, uint32(len(field))), field...) //nolint:gosec // G115: the fields are short.
	}
	head = binary.BigEndian.AppendUint32(head, uint32(size)) //nolint:gosec // G115: an upload is far below 4 GiB.
	return id, pgx.BeginTxFunc(ctx, s.DB, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
		// The lock orders two uploads of one session, which may reach different APIs.
		var batch pgx.Batch
		batch.Queue(`SELECT pg_advisory_xact_lock('console_uploads'::regclass::oid::integer, hashtext(encode($1, 'hex')))`, hash(token))
		batch.Queue(`DELETE FROM console_uploads WHERE token_hash = $1`, hash(token))
		if err := tx.SendBatch(ctx, &batch).Close(); err != nil {
			return err
		}
		_, err := tx.Conn().PgConn().CopyFrom(ctx, io.MultiReader(bytes.NewReader(head), content, bytes.NewReader([]byte(trailer))),
			`COPY console_uploads (token_hash, upload_id, name, content) FROM STDIN (FORMAT binary)`)
		return err
	})
}

// ReadUpload writes the session's file to w, and returns its name.
func (s Store) ReadUpload(ctx context.Context, token string, id uuid.UUID, w io.Writer) (name string, err error) {
	// Each row is one part. The concatenation makes Postgres decompress the file once, instead of once for each part.
	rows, _ := s.DB.Query(ctx, `
		SELECT name, substring(content FROM start FOR $3)
		FROM (
			SELECT name, content || ''::bytea AS content FROM console_uploads
			WHERE token_hash = $1 AND upload_id = $2 AND expires_at > now() OFFSET 0
		) AS upload, generate_series(1, length(content) + 1, $3) AS start`, hash(token), id, 256<<10)
	var part pgtype.DriverBytes
	found, err := pgx.ForEachRow(rows, []any{&name, &part}, func() error {
		_, err := w.Write(part)
		return err
	})
	if err == nil && found.RowsAffected() == 0 {
		err = ErrNotFound
	}
	return name, err
}

// DeleteUpload removes a file.
func (s Store) DeleteUpload(ctx context.Context, token string, id uuid.UUID) error {
	_, err := s.DB.Exec(ctx, `DELETE FROM console_uploads WHERE token_hash = $1 AND upload_id = $2`, hash(token), id)
	return err
}
