package manifest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/outbox/internal/txn"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

// visible is true of a manifest m that the scope ($1, $2) has created or has a label on.
const visible = `($1 OR m.caller_id = $2
	OR EXISTS (SELECT FROM all_manifest_labels AS ml WHERE ml.manifest_id = m.manifest_id AND ml.caller_id = $2 OFFSET 0))`

// Get returns a manifest with the ids of its labels. The error is problem.ErrNotFound if it is not in scope.
func (s *Service) Get(ctx context.Context, scope query.Scope, id uuid.UUID) (Manifest, error) {
	found, err := s.read(ctx, scope, true, `m.manifest_id = $3`, id)
	if err != nil {
		return Manifest{}, err
	}
	if len(found) == 0 {
		return Manifest{}, problem.ErrNotFound
	}
	return found[0], nil
}

// Filter selects the manifests with a batch of an account and ship date. Empty fields match all.
type Filter struct{ Carrier, ShipDate string }

// defaultLimit is the size of a page that states none.
const defaultLimit = 50

// List returns manifests without the ids of their labels, newest first, and whether more follow.
func (s *Service) List(ctx context.Context, scope query.Scope, f Filter, page query.Page) ([]Manifest, bool, error) {
	var found strictjson.Errors
	if f.ShipDate != "" {
		checkDate(&found, f.ShipDate)
	}
	if err := found.Err(); err != nil {
		return nil, false, err
	}
	if page.Limit <= 0 {
		page.Limit = defaultLimit
	}
	if page.After == uuid.Nil() {
		page.After = uuid.Max()
	}
	leave, err := s.conns.Acquire(ctx, scope.CallerID)
	if err != nil {
		return nil, false, fmt.Errorf("listing manifests: %w", err)
	}
	defer leave()
	ids, err := s.find(ctx, scope, f, page)
	if err != nil {
		return nil, false, txn.ReadError("list of manifests", err)
	}
	list, err := s.read(ctx, scope, false, `m.manifest_id = ANY ($3) ORDER BY m.manifest_id DESC`, ids[:min(len(ids), page.Limit)])
	return list, len(ids) > page.Limit, err
}

// find returns the ids of a page of manifests, and of one more.
func (s *Service) find(ctx context.Context, scope query.Scope, f Filter, page query.Page) ([]uuid.UUID, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	if err := Counts.CatchUp(ctx, s.txn.DB, time.Time{}); err != nil {
		return nil, err
	}
	walk := bykey.Walk{Columns: "id", Bounds: "id < @after", Descending: true}
	if f.ShipDate != "" {
		walk.Sources = append(walk.Sources, bykey.Range("manifest_batches", "ship_date", "@date::text::date", "manifest_id"))
	}
	if f.Carrier != "" {
		walk.Sources = append(walk.Sources, bykey.Range("manifest_batches", bykey.Listed("carrier"), "@carrier", "manifest_id"))
	}
	if !scope.All {
		walk.Sources = append(walk.Sources, bykey.Range(
			`(SELECT caller_id, manifest_id FROM manifests UNION ALL SELECT caller_id, manifest_id FROM manifest_counts) AS own`,
			bykey.Listed("caller_id"), "@caller", "manifest_id"))
	}
	if len(walk.Sources) == 0 {
		walk.Sources = []string{`SELECT 0, manifest_id FROM manifests`}
	}
	args := pgx.NamedArgs{
		"all": scope.All, "caller": scope.CallerID, "after": page.After, "carrier": s.carriers.ID(f.Carrier), "date": f.ShipDate, "limit": page.Limit + 1,
	}
	from, order, err := walk.Choose(ctx, s.txn.DB, args)
	if err != nil {
		return nil, err
	}
	rows, _ := bykey.InOrder(s.txn.DB).Query(ctx, `
		SELECT DISTINCT ON (prefix, id) id FROM `+from+`
		WHERE (SELECT `+strings.NewReplacer("$1", "@all", "$2", "@caller").Replace(visible)+` FROM manifests AS m WHERE manifest_id = s.id)
			AND (@carrier = '' AND @date = '' OR (
				SELECT bool_or(@carrier IN ('', carrier) AND @date IN ('', to_char(ship_date, 'YYYY-MM-DD'))) FROM manifest_batches WHERE manifest_id = s.id
				GROUP BY manifest_id
			))
		ORDER BY `+order+` LIMIT @limit`, args)
	return pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
}

// read returns the visible manifests m that a condition with parameters from $3 selects, from one snapshot.
func (s *Service) read(ctx context.Context, scope query.Scope, withIDs bool, condition string, args ...any) (list []Manifest, err error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	err = pgx.BeginTxFunc(ctx, s.txn.DB, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, bykey.Settings); err != nil {
			return err
		}
		var changed []uuid.UUID // These manifests' stored counts are out of date.
		if err := tx.QueryRow(ctx, `SELECT array_agg(id) FROM stale_marks WHERE target = $1 AND NOT $2`, Counts.Name, withIDs).Scan(&changed); err != nil {
			return err
		}
		rows, _ := tx.Query(ctx, `SELECT m.manifest_id AS id, m.created_at, m.truncated FROM manifests AS m WHERE `+visible+` AND `+condition,
			append([]any{scope.All, scope.CallerID}, args...)...)
		if list, err = pgx.CollectRows(rows, pgx.RowToStructByNameLax[Manifest]); err != nil {
			return err
		}
		batch := &pgx.Batch{}
		for i := range list {
			v := &view{Manifest: &list[i], scope: scope, names: s.carriers, batches: map[uuid.UUID][]uuid.UUID{}, counts: map[uuid.UUID]int{}, forms: map[int]int{}}
			v.queueLabels(batch, withIDs, slices.Contains(changed, v.ID))
			v.queueBatches(batch)
			v.queueForms(batch)
		}
		return tx.SendBatch(ctx, batch).Close()
	})
	if err != nil {
		return nil, txn.ReadError("manifest", err)
	}
	return list, nil
}

// view fills in the part of a manifest that a scope may see: the batches and forms that have its labels.
type view struct {
	*Manifest

	scope query.Scope
	names Carriers

	// The ids and the number of the labels on each batch, and the number on each form. counts also has the
	// batches whose labels were all left off.
	batches map[uuid.UUID][]uuid.UUID
	counts  map[uuid.UUID]int
	forms   map[int]int
}

func (v *view) queueLabels(batch *pgx.Batch, withIDs, recount bool) {
	source := `(SELECT *, NULL::uuid AS label_id FROM manifest_counts)`
	if withIDs || recount {
		source = `(SELECT *, 1 AS labels FROM all_manifest_labels)`
	}
	batch.Queue(`
		SELECT coalesce(batch_id, '00000000-0000-0000-0000-000000000000'), coalesce(form_no, 0), coalesce(left_off, ''),
			sum(labels)::bigint, array_agg(label_id ORDER BY label_id) FILTER (WHERE $4)
		FROM `+source+` AS ml
		WHERE manifest_id = $3 AND ($1 OR caller_id = $2)
		GROUP BY 1, 2, 3
		ORDER BY 3, 2, 1`, v.scope.All, v.scope.CallerID, v.ID, withIDs,
	).Query(func(rows pgx.Rows) error {
		var batchID uuid.UUID
		var formNo, n int
		var leftOff string
		var ids []uuid.UUID
		_, err := pgx.ForEachRow(rows, []any{&batchID, &formNo, &leftOff, &n, &ids}, func() error {
			if leftOff != "" {
				for _, id := range ids {
					v.LeftOff = append(v.LeftOff, LeftOff{id, leftOff})
				}
				v.LeftOffCount, n, ids = v.LeftOffCount+n, 0, nil
			}
			v.LabelCount += n
			v.counts[batchID] += n
			v.forms[formNo] += n
			v.batches[batchID] = append(v.batches[batchID], ids...)
			return nil
		})
		return err
	})
}

func (v *view) queueBatches(batch *pgx.Batch) {
	batch.Queue(`
		SELECT b.batch_id, b.batch_no, b.carrier, to_char(b.ship_date, 'YYYY-MM-DD'), b.state,
			CASE
				WHEN b.state = 'pending' AND EXISTS (SELECT FROM removed_accounts AS r WHERE r.carrier = b.carrier) THEN $4
				WHEN b.state = 'pending' AND EXISTS (SELECT FROM dispatch_tickets AS t WHERE t.work_id = b.batch_id) THEN $5
				ELSE b.reason
			END,
			b.carrier_code,
			-- The message may name another caller's parcel.
			CASE WHEN b.carrier_message = '' OR $1 OR NOT b.whole_account AND NOT EXISTS (
				SELECT FROM all_manifest_labels AS ml WHERE ml.manifest_id = b.manifest_id AND ml.caller_id <> $2
			) THEN b.carrier_message ELSE '' END,
			coalesce(b.finished_at, now())
		FROM manifest_batches AS b
		WHERE b.manifest_id = $3
		ORDER BY b.batch_no`, v.scope.All, v.scope.CallerID, v.ID, reasonAccountRemoved, reasonAccountBusy,
	).Query(func(rows pgx.Rows) error {
		var id uuid.UUID
		var b Batch
		var at time.Time
		_, err := pgx.ForEachRow(rows, []any{&id, &b.No, &b.Carrier, &b.ShipDate, &b.State, &b.Reason, &b.CarrierCode, &b.CarrierMessage, &at}, func() error {
			if n, own := v.counts[id]; own {
				b.Carrier, b.LabelCount, b.LabelIDs = v.names.Name(b.Carrier), n, v.batches[id]
				b.Detail = detailOf(b, v.statedDeadline(b.Carrier), at)
				v.Batches = append(v.Batches, b)
			}
			return nil
		})
		v.State = stateOf(v.Batches)
		return err
	})
}

// statedDeadline returns the deadline of the named account, or the zero value if the account has been removed.
func (v *view) statedDeadline(name string) carrier.ManifestDeadline {
	account, _ := v.names.Carrier(name)
	if m, ok := account.(carrier.Manifester); ok {
		return m.ManifestRules().Deadline
	}
	return carrier.ManifestDeadline{}
}

// documentState is the state of the document of a form f for the scope ($1, $2).
const documentState = `CASE WHEN $1 OR f.caller_id = $2 THEN f.document_state ELSE '` + documentRestricted + `' END`

func (v *view) queueForms(batch *pgx.Batch) {
	batch.Queue(`
		SELECT f.form_no, b.batch_no, f.carrier_form_id, f.format, `+documentState+`
		FROM manifest_forms AS f
		JOIN manifest_batches AS b USING (batch_id)
		WHERE f.manifest_id = $3
		ORDER BY f.form_no`, v.scope.All, v.scope.CallerID, v.ID,
	).Query(func(rows pgx.Rows) error {
		var f Form
		_, err := pgx.ForEachRow(rows, []any{&f.No, &f.BatchNo, &f.CarrierFormID, &f.Format, &f.DocumentState}, func() error {
			if f.LabelCount = v.forms[f.No]; f.LabelCount > 0 || f.DocumentState != documentRestricted {
				v.Forms = append(v.Forms, f)
			}
			return nil
		})
		return err
	})
}

// Document returns the document of a form. The error is problem.ErrNotFound if the form is not in scope.
func (s *Service) Document(ctx context.Context, scope query.Scope, id uuid.UUID, formNo int) (d carrier.Document, err error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var state string
	err = s.txn.DB.QueryRow(ctx, `
		SELECT `+documentState+`, f.format, f.content
		FROM manifests AS m
		JOIN manifest_forms AS f USING (manifest_id)
		WHERE `+visible+` AND m.manifest_id = $3 AND f.form_no = $4::bigint`, scope.All, scope.CallerID, id, formNo).Scan(&state, &d.Format, &d.Content)
	switch state {
	case documentRestricted:
		return carrier.Document{}, problem.Refuse(problem.Forbidden,
			"This form may list other callers' parcels. An operator can download it with callers=all, or from the console.")
	case documentPending:
		return d, problem.Refuse(problem.DocumentPending, "The form exists, and its document is still being fetched from the carrier.")
	case documentLost:
		return d, problem.Refuse(problem.NotFound,
			"The form exists, but the carrier cannot supply its document again. Print it from the carrier's portal, or have the driver scan each parcel.")
	case documentExpired:
		return d, problem.Refuse(problem.DocumentExpired, "The document was deleted by retention or erasure. The manifest's record remains.")
	default:
		return d, txn.ReadError("manifest form", err)
	}
}
