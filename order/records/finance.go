package records

import (
	"context"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/store"
	"waybill/storage/archive"
)

// Charge is an invoice line.
type Charge struct {
	reconcile.InvoiceKey
	Date, File, Kind, Text string
	Cents                  int64
}

// Charges returns the stored invoice lines that bear a label's tracking number or carrier id, except
// those of withdrawn files.
func (s Store) Charges(ctx context.Context, labelID uuid.UUID) (charges []Charge, err error) {
	err = archive.WithLines(ctx, s.DB, func(tx pgx.Tx, lines string) error {
		charges, err = readCharges(ctx, tx, lines, labelID)
		return err
	}, `f.file_id IN (
		SELECT c.file_id FROM all_labels AS l
		JOIN archived_charges AS c ON c.key_hash IN (charge_hash(reconcile_key(l.tracking_no)), charge_hash(reconcile_key(l.carrier_label_id)))
		WHERE l.label_id = $1
	)`, labelID)
	return charges, err
}

func readCharges(ctx context.Context, tx pgx.Tx, lines string, labelID uuid.UUID) ([]Charge, error) {
	rows, _ := tx.Query(ctx, `
		SELECT i.carrier, i.account, i.invoice_no, i.currency, to_char(i.invoice_date, 'YYYY-MM-DD'), f.name, c.kind, c.charge_text, c.cents
		FROM all_labels AS l
		CROSS JOIN LATERAL (
			SELECT * FROM `+lines+` AS s
			WHERE `+archive.LineKey+` COLLATE "C"
				IN (nullif(reconcile_key(l.tracking_no), ''), nullif(reconcile_key(l.carrier_label_id), ''))
			OFFSET 0
		) AS c
		JOIN invoices AS i ON i.invoice_id = c.invoice_id AND i.carrier = l.carrier AND NOT i.superseded
		JOIN invoice_files AS f ON f.file_id = c.file_id
		WHERE l.label_id = $1
			AND (SELECT withdrawn FROM invoice_withdrawals WHERE sha256 = f.sha256 ORDER BY withdrawal_id DESC LIMIT 1) IS NOT TRUE
		ORDER BY i.invoice_date, c.invoice_id, c.row_no, c.cents
		LIMIT 200`, labelID)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Charge])
}

// Findings returns the findings about an intent.
func (s Store) Findings(ctx context.Context, intentID uuid.UUID) ([]reconcile.Finding, error) {
	ids, err := list[struct{ ID string }](ctx, s, `
		SELECT finding_id FROM findings WHERE intent_id = $1 ORDER BY first_seen, finding_id LIMIT $2`, intentID.String(), PageSize)
	findings := make([]reconcile.Finding, len(ids))
	for i := 0; i < len(ids) && err == nil; i++ {
		findings[i], _, err = store.New(s.DB).Finding(ctx, ids[i].ID)
	}
	return findings, err
}

// TimeZones returns the time zone of each carrier whose reconciliation has one. The others use UTC.
func (s Store) TimeZones(ctx context.Context) (map[string]string, error) {
	zones := make(map[string]string)
	var name, zone string
	rows, _ := s.DB.Query(ctx, `SELECT carrier, settings ->> 'Timezone' FROM reconcile_checkpoints WHERE settings ->> 'Timezone' <> ''`)
	_, err := pgx.ForEachRow(rows, []any{&name, &zone}, func() error {
		zones[name] = zone
		return nil
	})
	return zones, err
}

// findingChanges is the table finding_changes with the column written_off. An entry of release 0.6.0 or earlier has no action, and
// marks a write-off by a prefix of its reason.
const findingChanges = `(
	SELECT change_id, finding_id, changed_at, state, action, actor, prefixed OR action IS NOT DISTINCT FROM 'write_off' AS written_off,
		CASE WHEN prefixed THEN substr(why, length('` + store.WriteOffPrefix + `') + 1) ELSE why END AS why
	FROM finding_changes,
		LATERAL (SELECT action IS NULL AND state = 'acknowledged' AND starts_with(why, '` + store.WriteOffPrefix + `')) AS p (prefixed)
)`

// FindingChange is an entry in a finding's history. Its Why has no prefix.
type FindingChange struct {
	store.Change
	WrittenOff bool
}

// FindingHistory returns the history of a finding, oldest first.
func (s Store) FindingHistory(ctx context.Context, id string) ([]FindingChange, error) {
	// The subquery hides the id from the planner, whose stale statistics may say that one finding has most of the rows.
	return list[FindingChange](ctx, s, `
		SELECT changed_at, state, actor, why, written_off FROM `+findingChanges+` AS c WHERE finding_id = (SELECT $1::text) ORDER BY change_id`, id)
}
