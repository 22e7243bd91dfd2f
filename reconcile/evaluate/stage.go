package evaluate

import (
	"context"
	"fmt"
	"slices"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

func (e *evaluation) createTables(ctx context.Context) error {
	return e.exec(ctx, "creating temporary tables", `
		CREATE TEMPORARY TABLE staged_findings AS SELECT `+record.Columns+` FROM findings LIMIT 0;
		CREATE TEMPORARY TABLE staged_results (key text, bill_no bigint, outcome text, currency text, count bigint, cents bigint,
			tracking_no text, quoted_cents bigint, credited_cents bigint);
		CREATE TEMPORARY TABLE unpacked_copies (invoice_id bigint PRIMARY KEY, merge_key text);
		CREATE TEMPORARY TABLE duplicate_rows (invoice_id bigint, row_no integer, PRIMARY KEY (invoice_id, row_no));
		CREATE TEMPORARY TABLE staged_settled (invoice_no text, tracking_no text, line_no text, finding_id text);
		CREATE TEMPORARY TABLE staged_bills (
			invoice_id bigint, bill_no bigint, part_no integer, account text, invoice_no text, currency text, invoice_date integer,
			with_informative boolean, merge_key text, origin text, received integer, unstated boolean, carrier text
		)`, `
		CREATE TEMPORARY TABLE staged_charges AS SELECT jsonb_object_agg(lower(key), value) AS kinds FROM jsonb_each(@charges)`)
}

// linesQuery selects the lines in scope that count. A line with the carrier's id of a label or a piece takes
// its number. Its placeholder is the expression for the kind.
const linesQuery = `
	SELECT s.*, ` + lineKey + ` COLLATE "C" AS key
	FROM (
		SELECT b.bill_no, b.part_no, b.carrier, b.account, b.invoice_no, b.currency, b.invoice_date, b.origin, b.received, b.unstated, s.file_id, s.row_no,
			s.line_no, %s AS kind, s.correction, s.master_no, s.original_no, s.carrier_label_id, s.reference, s.charge_text, s.cents,
			coalesce(a.number, nullif(s.tracking_no, ''), s.carrier_label_id) AS tracking_no,
			coalesce(s.ship_date - date '1970-01-01', 0) AS ship_date
		FROM scope_lines s
		JOIN staged_bills b USING (invoice_id)
		LEFT JOIN staged_aliases a ON a.carrier_label_id = s.carrier_label_id AND a.days @> coalesce(s.ship_date - date '1970-01-01', b.invoice_date)
		WHERE (b.with_informative OR NOT s.informative)
			AND NOT EXISTS (SELECT FROM staged_duplicates d WHERE d.invoice_id = s.invoice_id AND d.row_no = s.row_no)
	) AS s`

// aliasesQuery gives the number that each of the carrier's ids stands for. An id that the carrier has reused passes to
// the next label just before its purchase. One that two labels share within two months stands for neither.
const aliasesQuery = `
	SELECT carrier_label_id, number, int4range(CASE WHEN earlier IS NOT NULL THEN day END, later) AS days
	FROM (
		SELECT *, lag(day) OVER holders AS earlier, lead(day) OVER holders AS later
		FROM (
			SELECT carrier, ` + carriersID + ` AS carrier_label_id, ` + labelNumber + ` AS number, ` + dayBeforePurchase + ` AS day FROM scope_labels l
			UNION ALL
			SELECT l.carrier, p.carrier_piece_id, p.tracking_no, ` + dayBeforePurchase + `
			FROM ` + scopePieces + `
			WHERE p.carrier_piece_id NOT IN ('', ` + carriersID + `)
		) AS named
		WHERE carrier = ANY (@partners) AND carrier_label_id IN (SELECT carrier_label_id FROM scope_lines WHERE carrier_label_id <> '')
			AND EXISTS (SELECT FROM scope_lines WHERE carrier_label_id <> '')
		WINDOW holders AS (PARTITION BY carrier_label_id COLLATE "C" ORDER BY day)
	) AS held
	WHERE (day - earlier < 60 OR later - day < 60) IS NOT TRUE`

// scopePieces has the pieces "p" of the labels "l" in scope. It must not read all of label_pieces for each range.
const scopePieces = `(SELECT * FROM scope_labels WHERE pieces > 1) AS l, LATERAL (SELECT * FROM label_pieces WHERE label_id = l.label_id OFFSET 0) AS p`

// dayBeforePurchase allows for a carrier's time zone.
const dayBeforePurchase = `(l.bought_at AT TIME ZONE 'UTC')::date - date '1970-01-01' - 1`

// kindByRules applies the charges of the rules file by whole name, or by the code that ends the line number.
const kindByRules = `coalesce(
	(SELECT kinds FROM staged_charges) ->> lower(s.charge_text),
	(SELECT kinds FROM staged_charges) ->> lower(substring(s.line_no FROM '^(?:xc-|.*/.*/.*/)(.+)')),
	s.kind)`

// shipmentsQuery groups parcels with their shipment, and a number with the one it replaced. Carriers print at most two such steps.
const shipmentsQuery = `
	WITH linked AS MATERIALIZED (
		SELECT key, min(shipment) AS shipment
		FROM (
			SELECT key, reconcile_key(coalesce(nullif(master_no, ''), original_no)) COLLATE "C" AS shipment
			FROM staged_lines
			WHERE tracking_no <> '' AND (master_no <> '' OR original_no <> '')
			UNION ALL
			SELECT ` + pieceKey + `, l.key
			FROM ` + scopePieces + `
			WHERE l.carrier = ANY (@partners) AND ` + pieceKey + ` IN (SELECT key FROM staged_lines)
		) AS named
		WHERE shipment <> key
		GROUP BY key
	)
	SELECT s.key, coalesce(t.shipment, s.shipment) AS shipment FROM linked s LEFT JOIN linked t ON t.key = s.shipment AND t.shipment <> s.key`

// stageLines provides staged_lines and staged_shipments. A range's lines are copied, because several queries read them.
func (e *evaluation) stageLines(ctx context.Context) error {
	kind := "s.kind"
	if len(e.Rules.Charges) > 0 {
		kind = kindByRules
	}
	query := fmt.Sprintf(linesQuery, kind)
	lines := []step{e.fill("staged_lines", query), e.analyze("staged_lines (key, bill_no)")}
	if !e.inRanges() {
		lines = []step{e.statements("staging lines", `CREATE TEMPORARY VIEW staged_lines AS `+query)}
	}
	return inOrder(ctx, slices.Concat([]step{
		e.stageDuplicates,
		e.fill("staged_aliases", aliasesQuery), e.analyze("staged_duplicates, staged_aliases"),
	}, lines, []step{e.fill("staged_shipments", shipmentsQuery), e.analyze("staged_shipments")})...)
}

// bill is an invoice that counts. Its id, the bill number, is that of its first copy.
type bill struct {
	*reconcile.Version
	id      int64
	sums    reconcile.InvoiceSums
	causes  []reconcile.CauseTotal
	refunds *reconcile.FixedOffsets
	// changed is true if all of its lines are examined.
	changed bool
	// seen adds up the lines that have been examined so far.
	seen partialSums
}

func (e *evaluation) billOf(c *reconcile.Charge) *bill {
	return e.bills[reconcile.InvoiceKey{Carrier: c.Carrier, Account: c.Account, InvoiceNo: c.InvoiceNo, Currency: c.Amount.Currency}]
}

func (e *evaluation) billOfFinding(f reconcile.Finding) *bill {
	return e.bills[reconcile.InvoiceKey{Carrier: f.Carrier, Account: f.Account, InvoiceNo: f.InvoiceNo, Currency: f.Billed.Currency}]
}

// detail says which of the stored lines count.
func (b *bill) detail() record.InvoiceDetail {
	key, ids := mergeKey(b.Parts)
	d := record.InvoiceDetail{Copies: ids, Informative: b.Informative.Count == 0, Causes: b.causes}
	if b.Merged {
		d.MergeKey = key
	}
	return d
}

// stageBills lists the copies that count, each with its invoice.
func (e *evaluation) stageBills(ctx context.Context) error {
	e.bills, e.billsByID = make(map[reconcile.InvoiceKey]*bill), make(map[int64]*bill)
	var rows [][]any
	for _, v := range e.resolved.Versions {
		b := &bill{Version: v, id: v.Parts[0].ID}
		e.bills[v.InvoiceKey], e.billsByID[b.id] = b, b
		d := b.detail()
		parts, _ := mergeKey(v.Parts)
		for i, p := range v.Parts {
			rows = append(rows, []any{
				p.ID, b.id, i, v.Account, v.InvoiceNo, v.Currency, int32(v.Date), d.Informative, d.MergeKey, p.Origin, int32(p.Received), v.Unstated, v.Carrier,
			})
			// A change to any part brings the whole invoice into scope.
			e.next.Copies[p.ID] = fmt.Sprintf("%.12s %t %t %s", parts, d.Informative, v.Merged, v.Carrier)
		}
	}
	return copyRows(ctx, e.conn, "staged_bills",
		"invoice_id, bill_no, part_no, account, invoice_no, currency, invoice_date, with_informative, merge_key, origin, received, unstated, carrier", rows)
}
