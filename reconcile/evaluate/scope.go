package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"waybill/reconcile/store"
	"waybill/storage/archive"
)

// A key is a tracking number in canonical form. These expressions match the indexes of
// invoice_lines (s), labels (l) and label_pieces (p).
const (
	lineKey     = archive.LineKey
	labelNumber = archive.LabelNumber
	labelKey    = archive.LabelKey
	carriersID  = archive.CarriersID
	pieceKey    = `reconcile_key(p.tracking_no) COLLATE "C"`

	// labelOfFinding is the label of a finding "f". A corrupt saved response may name any text.
	labelOfFinding = `CASE WHEN f.label_id ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' THEN f.label_id::uuid END`
)

// createScope creates the relations that later queries read. scope_lines and scope_labels are either whole tables, or the part that
// is being examined. scope_findings has the findings that are examined, as they were when their lines and labels were read.
func (e *evaluation) createScope(ctx context.Context) error {
	if !e.inRanges() {
		if err := e.load(ctx, `true`); err != nil {
			return err
		}
		return e.exec(ctx, "selecting everything", `ANALYZE staged_bills`, e.withLines(`
			CREATE TEMPORARY VIEW scope_lines AS SELECT * FROM {lines} AS s;
			CREATE TEMPORARY VIEW scope_labels AS SELECT *, `+labelKey+` COLLATE "C" AS key FROM all_labels l;
			CREATE TEMPORARY VIEW scope_findings AS TABLE findings`))
	}
	entries, err := store.New(e.conn).Entries(ctx, nil)
	for _, entry := range entries {
		if slices.Contains(e.partners.Names, entry.Name) {
			e.accounts = append(e.accounts, entry.Accounts...)
		}
	}
	if err == nil {
		e.conn.tables["scope_labels"] = true
		err = e.exec(ctx, "creating temporary tables", `
			CREATE TEMPORARY TABLE pending_keys (key text COLLATE "C" PRIMARY KEY);
			CREATE TEMPORARY TABLE examined_keys (key text COLLATE "C" PRIMARY KEY);
			CREATE TEMPORARY TABLE replaced_keys (key text COLLATE "C" PRIMARY KEY);
			CREATE TEMPORARY TABLE active_intents (intent_id uuid PRIMARY KEY, expiring boolean DEFAULT false);
			CREATE TEMPORARY TABLE candidates (key text COLLATE "C");
			CREATE TEMPORARY TABLE frontier (key text COLLATE "C");
			CREATE TEMPORARY TABLE scope_keys (key text COLLATE "C");
			CREATE TEMPORARY TABLE scope_lines (LIKE invoice_lines, key text COLLATE "C");
			CREATE TEMPORARY TABLE scope_labels (LIKE all_labels, key text COLLATE "C");
			CREATE TEMPORARY TABLE scope_findings (LIKE findings, PRIMARY KEY (finding_id));
			CREATE TEMPORARY TABLE counted_copies (invoice_id bigint PRIMARY KEY, before boolean, now boolean)`)
	}
	if err != nil {
		return err
	}
	before := cmp.Or(e.previous, new(checkpoint)).Copies
	all := maps.Clone(e.next.Copies)
	maps.Copy(all, before)
	var rows [][]any
	for id := range all {
		rows = append(rows, []any{id, before[id] != "", e.next.Copies[id] != ""})
	}
	if err := copyRows(ctx, e.conn, "counted_copies", "invoice_id, before, now", rows); err != nil {
		return err
	}
	return e.analyze("staged_bills, counted_copies")(ctx)
}

// overScope runs a step on everything that must be examined, range by range. A range consists of whole groups of related numbers.
func (e *evaluation) overScope(ctx context.Context, examine step) error {
	if !e.inRanges() {
		return examine(ctx)
	}
	// The first range is empty. It creates the tables that examine fills, even if nothing has changed.
	if err := inOrder(ctx, e.seed, e.checkExpiring, e.expandScope, examine); err != nil {
		return err
	}
	sweep := func(after step) step {
		return e.inPages(pages{
			columns: `key`, from: `pending_keys`, where: `true`, order: []column{{"key", "text"}},
			writes: []string{`INSERT INTO candidates SELECT key FROM page`},
			then:   func(ctx context.Context) error { return inOrder(ctx, e.expandScope, after) },
		})
	}
	outdated, changed := make(map[int64]bool), e.changedCopies()
	err := inOrder(ctx, e.analyze("pending_keys"), sweep(func(ctx context.Context) error {
		return inOrder(ctx, e.findOutdated(changed, outdated), examine)
	}))
	if err != nil {
		return err
	}
	copies, err := e.markOutdated(ctx, outdated)
	if err != nil || len(copies) == 0 {
		return err
	}
	if err := e.exec(ctx, "selecting outdated invoices", `TRUNCATE pending_keys`); err != nil {
		return err
	}
	return inOrder(ctx, e.seedCopies(copies), e.analyze("pending_keys"), sweep(examine))
}

// probe returns a lateral subquery that looks up the rows of a relation for each row to its left. Postgres must run it in that
// order, however stale its statistics are, so further conditions belong outside it.
func probe(relation, alias, condition string) string {
	return `LATERAL (SELECT * FROM ` + relation + ` ` + alias + ` WHERE ` + condition + ` OFFSET 0) AS ` + alias
}

// expandQuery adds the lines and labels of the frontier to the scope. The keys that they link to, as
// a shipment, a piece, a replaced number or a carrier's label id, become the next candidates. Each link is followed in
// both directions, so that a group is whole in whichever range it is met first.
var expandQuery = `
	WITH lines AS (
		INSERT INTO scope_lines
		SELECT s.*, k.key FROM frontier k, ` + probe("{lines}", "s", lineKey+` = k.key`) + `
		RETURNING master_no, original_no, carrier_label_id
	), found AS (
		INSERT INTO scope_labels AS l
		SELECT l.*, k.key FROM frontier k, ` + probe("all_labels", "l", `l.tracking_no = k.key COLLATE "default"`) + `
		WHERE l.carrier = ANY (@partners) AND k.key <> ''
		UNION ALL
		SELECT l.*, k.key FROM frontier k, ` + probe("all_labels", "l", labelKey+` = k.key AND l.tracking_no <> `+labelKey) + `
		WHERE l.carrier = ANY (@partners)
		RETURNING label_id, pieces, ` + carriersID + ` AS carrier_label_id, ` + archive.HasSuffix + ` AS id_reused
	), pieces AS (
		SELECT p.* FROM found, ` + probe("label_pieces", "p", `p.label_id = found.label_id`) + ` WHERE found.pieces > 1
	), billed_ids AS (
		SELECT DISTINCT carrier_label_id AS id FROM lines WHERE carrier_label_id <> ''
	), bought_ids AS (
		SELECT carrier_label_id AS id FROM found UNION ALL SELECT carrier_piece_id FROM pieces
	)
	INSERT INTO candidates
	SELECT reconcile_key(master_no) FROM lines WHERE master_no <> ''
	UNION ALL
	SELECT reconcile_key(original_no) FROM lines WHERE original_no <> ''
	UNION ALL
	SELECT ` + lineKey + ` FROM frontier k, ` + probe("{lines}", "s", `s.master_no <> '' AND reconcile_key(s.master_no) = k.key`) + `
	UNION ALL
	SELECT ` + lineKey + ` FROM frontier k, ` + probe("{lines}", "s", `s.original_no <> '' AND reconcile_key(s.original_no) = k.key`) + `
	UNION ALL
	SELECT ` + pieceKey + ` FROM pieces p
	UNION ALL
	SELECT ` + labelKey + `
	FROM frontier k, ` + probe("label_pieces", "p", pieceKey+` = k.key`) + `, ` + probe("all_labels", "l", `l.label_id = p.label_id`) + `
	WHERE l.carrier = ANY (@partners)
	UNION ALL
	SELECT ` + lineKey + ` FROM bought_ids b, ` + probe("{lines}", "s", `s.carrier_label_id = b.id AND s.carrier_label_id <> ''`) + `
	UNION ALL
	-- Archive files of 0.5.0 index a line that names only a reused id under that id, and not under its earlier label.
	SELECT reconcile_key(carrier_label_id) FROM found WHERE id_reused
	UNION ALL
	SELECT ` + pieceKey + ` FROM billed_ids b, ` + probe("label_pieces", "p", `p.carrier_piece_id = b.id AND p.carrier_piece_id <> ''`) + `
	UNION ALL
	SELECT ` + labelKey + `
	FROM billed_ids b, ` + probe("all_labels", "l", `l.carrier = ANY (@partners) AND l.account = ANY (@accounts) AND l.carrier_label_id = b.id`) + `
	UNION ALL
	SELECT ` + labelKey + ` FROM billed_ids b, ` + probe("all_labels", "l", archive.HasSuffix+` AND `+carriersID+` = b.id`) + `
	WHERE l.carrier = ANY (@partners)`

// expandScope makes the candidates the scope, apart from those that an earlier range had. It follows links until every group of
// related numbers is whole. Each round adds at least one key of a finite snapshot.
func (e *evaluation) expandScope(ctx context.Context) error {
	return e.byIndex(func(ctx context.Context) error {
		if err := e.exec(ctx, "starting a range", `TRUNCATE scope_keys, scope_lines, scope_labels`); err != nil {
			return err
		}
		for more := true; more; {
			var err error
			if more, err = e.followLinks(ctx); err != nil {
				return fmt.Errorf("following links: %w", err)
			}
		}
		return nil
	}, e.analyze(`scope_keys, scope_lines (invoice_id, carrier_label_id, key), scope_labels (carrier, bought_at, voided_at, discarded, key)`),
		e.addEarlier)(ctx)
}

func (e *evaluation) followLinks(ctx context.Context) (more bool, err error) {
	if _, err := e.conn.Exec(ctx, `TRUNCATE frontier`); err != nil {
		return false, err
	}
	added, err := e.conn.Exec(ctx, `
		WITH added AS (INSERT INTO examined_keys SELECT DISTINCT key FROM candidates ORDER BY 1 ON CONFLICT DO NOTHING RETURNING key),
			listed AS (INSERT INTO scope_keys TABLE added)
		INSERT INTO frontier TABLE added`)
	if err == nil {
		_, err = e.conn.Exec(ctx, `TRUNCATE candidates; ANALYZE frontier`)
	}
	if err != nil || added.RowsAffected() == 0 {
		return false, err
	}
	e.Progress.Add(int(added.RowsAffected()))
	err = e.load(ctx, `f.file_id = ANY (ARRAY(SELECT c.file_id FROM frontier k JOIN archived_charges c ON c.key_hash = charge_hash(k.key)))`)
	if err != nil {
		return false, err
	}
	linked, err := e.conn.Exec(ctx, e.withLines(expandQuery), e.args())
	return linked.RowsAffected() > 0, err
}

// addEarlier adds what earlier evaluations have stored for the keys in scope. replaced_keys gets those that have anything to replace.
func (e *evaluation) addEarlier(ctx context.Context) error {
	results := `SELECT r.* FROM scope_keys k, LATERAL (SELECT * FROM reconcile_results r WHERE carrier = @carrier AND key = k.key AND ` + isPublished + ` OFFSET 0) AS r`
	if e.previous == nil {
		results += ` LIMIT 0`
	}
	if err := inOrder(ctx, e.fill("earlier_results", results), e.analyze("earlier_results (key)")); err != nil {
		return err
	}
	return e.exec(ctx, "selecting findings", `
		INSERT INTO scope_findings
		SELECT f.* FROM scope_keys k, LATERAL (SELECT * FROM findings f WHERE f.key = k.key AND carrier = ANY (@billers) OFFSET 0) AS f
		ON CONFLICT DO NOTHING`, `
		INSERT INTO replaced_keys
		SELECT key FROM earlier_results
		UNION
		SELECT key FROM allocations WHERE carrier = @carrier AND key = ANY (ARRAY(TABLE scope_keys))
		UNION
		SELECT key FROM invoice_credits WHERE carrier = @carrier AND key = ANY (ARRAY(TABLE scope_keys))
		UNION
		SELECT key FROM applied_credits WHERE carrier = @carrier AND key = ANY (ARRAY(TABLE scope_keys))`)
}
