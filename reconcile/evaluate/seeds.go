package evaluate

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
)

// An incremental evaluation first lists what to examine: tracking numbers in pending_keys, and the intents whose records
// it must check in active_intents. Without a checkpoint, that is everything.

// addKeys and addIntents return statements that add the result of a query to those lists.
func addKeys(query string) string {
	return `INSERT INTO pending_keys SELECT * FROM (` + query + `) AS k ON CONFLICT DO NOTHING`
}

func addIntents(query string) string {
	return `INSERT INTO active_intents SELECT * FROM (` + query + `) AS i WHERE NOT @books ON CONFLICT DO NOTHING`
}

// keysOfIntents selects the keys of the labels of a relation's intents.
func keysOfIntents(relation string) string {
	return `
		SELECT ` + labelKey + ` FROM ` + relation + ` AS i, ` + probe("all_labels", "l", `l.intent_id = i.intent_id`) + `
		WHERE l.carrier = ANY (@partners)`
}

// seed lists the keys of everything that was left open, of changed invoices, and of the labels that have changed or are overdue.
func (e *evaluation) seed(ctx context.Context) error {
	steps := []step{e.byIndex(e.seedOpen), e.conn.endRange, e.seedCopies(e.changedCopies())}
	if e.previous == nil {
		return inOrder(ctx, append(steps, e.seedPurchases(e.begin, e.until, addPageKeys, addPagePurchases), e.seedAllIntents())...)
	}
	return inOrder(ctx, append(steps,
		e.seedPurchases(e.previous.Watermark, e.until, addPageKeys, addPagePurchases), e.seedCalls, e.seedVoids(), e.seedScans(), e.seedOverdue)...)
}

// A night examines a dormant finding only if its lines or labels have changed, because acknowledged findings accumulate
// without limit. The exception is the latest few, so that reports show recent decisions.
const (
	isDormant        = `dormant AND state = 'acknowledged'`
	repeatedFindings = `200`
)

// doubtKeys selects the keys of the lines that name an intent in doubt.
const doubtKeys = `
	SELECT ` + lineKey + ` FROM label_intents i JOIN invoice_lines s ON s.reference <> '' AND s.reference = i.reference
	WHERE i.carrier = @carrier AND i.settled_by = 'person'`

// partnerKeys selects the partners' findings that are open or newly decided, because a decision affects every line of its shipment.
const partnerKeys = `
	SELECT key FROM findings WHERE carrier = ANY (@billers) AND carrier <> @carrier AND state <> 'cleared' AND NOT (` + isDormant + `)
	UNION ALL
	SELECT f.key FROM finding_changes c, LATERAL (SELECT key, carrier FROM findings WHERE finding_id = c.finding_id OFFSET 0) AS f
	WHERE c.actor <> '` + Actor + `' AND c.changed_at >= @watermark AND f.carrier = ANY (@billers) AND f.carrier <> @carrier`

// datedKeys selects the keys that were settled at the checkpoint, but may not be on the day of the books: void labels whose refund
// was not overdue yet, accruals that were written off later, and findings that depend on payments.
const datedKeys = `
	SELECT ` + labelKey + ` FROM (SELECT * FROM all_labels WHERE voided_at >= @refunds_since OFFSET 0) AS l WHERE carrier = ANY (@partners)
	UNION ALL
	SELECT key FROM findings WHERE carrier = @carrier AND kind = 'never_billed' AND written_off_on > @as_of::date - @grace::integer
	UNION ALL
	SELECT reconcile_key(tracking_no) FROM findings WHERE carrier = ANY (@billers) AND withheld_from_paid`

// seedOpen lists what open findings, doubts and people's allocations are about.
func (e *evaluation) seedOpen(ctx context.Context) error {
	open := `
		SELECT * FROM findings WHERE carrier = @carrier AND state <> 'cleared' AND NOT (` + isDormant + `)
		UNION ALL (
			SELECT * FROM findings WHERE carrier = @carrier AND NOT @books AND ` + isDormant + `
			ORDER BY first_seen DESC, finding_id DESC LIMIT ` + repeatedFindings + `
		)`
	if e.previous == nil {
		open = `SELECT * FROM findings WHERE carrier = @carrier AND state <> 'cleared'`
	}
	const intents = `(SELECT intent_id::uuid FROM scope_findings WHERE intent_id <> '')`
	statements := []string{
		`INSERT INTO scope_findings ` + open, `ANALYZE scope_findings (intent_id)`, addIntents(intents),
		addKeys(`SELECT key FROM scope_findings WHERE key <> '' UNION ALL` + keysOfIntents(intents) + ` UNION ALL` + decidedKeys),
		`INSERT INTO scope_findings SELECT * FROM findings WHERE key = '' AND carrier = ANY (@billers) ON CONFLICT DO NOTHING`,
	}
	if e.previous != nil {
		statements = append(statements, addKeys(doubtKeys+`
			UNION ALL
			SELECT key FROM reconcile_results r WHERE carrier = @carrier AND outcome = 'recheck' AND `+isPublished+`
			UNION ALL
			SELECT key FROM allocations WHERE allocation_id > @last_allocation AND carrier = @carrier AND starts_with(source_id, 'C-')`))
	}
	if e.previous != nil && len(e.partners.Billers) > 1 {
		statements = append(statements, addKeys(partnerKeys))
	}
	if e.mode.forBooks() {
		statements = append(statements, addKeys(datedKeys))
	}
	return e.exec(ctx, "selecting what is open", statements...)
}

// seedCopies returns a step that lists the keys on some copies.
func (e *evaluation) seedCopies(ids []int64) step {
	const numbers = `tracking_no, master_no, carrier_label_id`
	return e.overLines(ids, pages{
		columns: numbers, writes: []string{addKeys(`SELECT ` + lineKey + ` FROM (SELECT DISTINCT ` + numbers + ` FROM page) AS s`)},
	})
}

// These statements list a page of labels.
var (
	addPageKeys    = addKeys(`SELECT ` + labelKey + ` FROM page l WHERE l.selected`)
	addPageIntents = addIntents(`SELECT intent_id FROM page WHERE selected`)
	// addPagePurchases also marks the intents for [evaluation.checkExpiring].
	addPagePurchases = addIntents(`
		SELECT intent_id, now() - bought_at BETWEEN @key_ttl::interval / 2 AND @key_ttl::interval FROM page WHERE selected`)
)

const pageLabel = `l.intent_id, l.bought_at, l.tracking_no, l.carrier_label_id`

// buyersQuery lists the callers that have labels, with a loose index scan.
const buyersQuery = `
	WITH RECURSIVE buyers AS (
		SELECT min(caller_id) AS id FROM labels
		UNION ALL
		SELECT (SELECT min(caller_id) FROM labels WHERE caller_id > b.id) FROM buyers b WHERE b.id IS NOT NULL
	)
	SELECT id FROM buyers WHERE id IS NOT NULL`

// seedPurchases returns a step that passes the partners' labels of a period to statements, page by page.
func (e *evaluation) seedPurchases(from, until time.Time, writes ...string) step {
	const inPeriod = `l.bought_at >= @from AND l.bought_at < @until`
	return func(ctx context.Context) error {
		if !from.Before(until) {
			return nil
		}
		var steps []step
		var caller string
		err := e.each(ctx, buyersQuery, []any{&caller}, func() {
			for _, name := range e.partners.Names {
				steps = append(steps, e.inPages(pages{
					columns: pageLabel + `, true AS selected`, from: `labels l`,
					where: `l.carrier COLLATE "POSIX" = @name AND l.caller_id COLLATE "POSIX" = @caller AND ` + inPeriod,
					order: []column{{"l.bought_at", "timestamptz"}, {"l.label_id", "uuid"}}, writes: writes,
					args: pgx.NamedArgs{"name": name, "caller": caller, "from": from, "until": until},
				}))
			}
		})
		if err == nil {
			err = inOrder(ctx, steps...)
		}
		var archived bool
		if err == nil {
			err = e.conn.QueryRow(ctx, `SELECT ($1 <= max(newest)) IS TRUE FROM archive_files`, from).Scan(&archived)
		}
		if err != nil || !archived && e.previous != nil {
			return err
		}
		// The archive has no index by time.
		return e.inPages(pages{
			columns: pageLabel + `, l.carrier = ANY (@partners) AND ` + inPeriod + ` AS selected`, from: `archived_orders l`,
			where: `l.label_id IS NOT NULL`, order: []column{{"l.label_id", "uuid"}}, writes: writes, args: pgx.NamedArgs{"from": from, "until": until},
		})(ctx)
	}
}

func (e *evaluation) seedAllIntents() step {
	return e.inPages(pages{
		columns: `intent_id, carrier = @carrier AS selected`, from: `label_intents`, where: `true`,
		order: []column{{"intent_id", "uuid"}}, writes: []string{addPageIntents},
	})
}

// sameParcels selects the intents that share a parcel with a label that was learned late, because they may now be its second purchase.
var sameParcels = `
	SELECT o.intent_id
	FROM page c, ` + probe("labels", "l", `l.intent_id = c.intent_id`) + `, LATERAL (
		SELECT intent_id FROM labels o WHERE o.order_id = l.order_id AND o.parcel_no = l.parcel_no
		UNION ALL
		SELECT intent_id FROM labels o WHERE o.order_text = l.order_text AND o.shop = l.shop AND o.parcel_no = l.parcel_no OFFSET 0
	) AS o
	WHERE c.outcome IN ('bought', 'found') AND l.bought_at < @watermark`

// seedCalls lists the intents that have new carrier calls. These include every label that was recorded long after its purchase.
func (e *evaluation) seedCalls(ctx context.Context) error {
	last := e.next.LastCall
	if e.mode != refreshRun {
		if err := e.conn.QueryRow(ctx, `SELECT coalesce(max(call_id), 0) FROM carrier_calls`).Scan(&last); err != nil {
			return fmt.Errorf("finding the latest carrier call: %w", err)
		}
	}
	return e.inPages(pages{
		columns: `intent_id, kind, outcome`, from: `carrier_calls`, where: `call_id > @last_call AND call_id <= @latest_call`,
		order: []column{{"call_id", "bigint"}}, args: pgx.NamedArgs{"latest_call": last},
		writes: []string{
			addIntents(`SELECT intent_id FROM page UNION ALL` + sameParcels),
			addKeys(keysOfIntents("page") + `
				UNION ALL
				-- A settlement can give a discarded label another number.
				SELECT f.key FROM page c, LATERAL (SELECT key FROM findings WHERE intent_id = c.intent_id::text AND key <> '' OFFSET 0) AS f
				WHERE c.kind = 'settle'`),
		},
	})(ctx)
}

func (e *evaluation) seedVoids() step {
	return e.inPages(pages{
		columns: pageLabel + `, l.carrier = ANY (@partners) AS selected`, from: `labels l`, where: `l.voided_at >= @changed_since`,
		order: []column{{"l.voided_at", "timestamptz"}}, writes: []string{addPageKeys},
	})
}

// seedScans lists the void labels that were scanned.
func (e *evaluation) seedScans() step {
	return e.inPages(pages{
		columns: `label_id`, from: `label_tracking`, where: `scan_recorded_at >= @changed_since`, order: []column{{"scan_recorded_at", "timestamptz"}},
		writes: []string{addKeys(`SELECT ` + labelKey + ` FROM page, ` + probe("labels", "l", `l.label_id = page.label_id`) + `
			WHERE l.voided_at IS NOT NULL AND l.carrier = ANY (@partners)`)},
	})
}

// seedOverdue lists the labels without a line from the days whose grace has ended, if any of their labels was still waiting.
func (e *evaluation) seedOverdue(ctx context.Context) error {
	days := e.waiting.overdueDays(e.firstGraceDay())
	if len(days) == 0 {
		return nil
	}
	return e.seedPurchases(slices.Min(days).Start(e.rules.Zone), (slices.Max(days) + 1).Start(e.rules.Zone), addKeys(`
		SELECT `+labelKey+` FROM page l
		WHERE l.selected AND NOT EXISTS (
			SELECT FROM `+probe("invoice_lines", "s", lineKey+` COLLATE "C" = `+labelKey)+`, `+probe("counted_copies", "c", `c.invoice_id = s.invoice_id`)+`
			WHERE c.before OFFSET 0
		)`))(ctx)
}
