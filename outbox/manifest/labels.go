package manifest

import (
	"context"
	"crypto/sha256"
	"encoding/json/v2"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/outbox/internal/txn"
	"waybill/outbox/query"
	"waybill/outbox/shippable"
	"waybill/outbox/void"
)

// label is a label that may go on a manifest.
type label struct {
	id                                 uuid.UUID
	caller, carrier, account, shipDate string
	parcels                            []carrier.ParcelRef
	boughtAt                           time.Time

	voidState    string
	voidFailures int
	erased       bool
	scanned      bool
	obstacles    shippable.Obstacles

	// accepted is true if the request lets the close of a whole account take the label although it is stopped.
	accepted bool

	// batchID is the batch that the label is on, or uuid.Nil.
	batchID uuid.UUID

	// group is nil if the label is not eligible for any manifest.
	group *group

	// otherAccount is true if the account's number has changed since the purchase.
	otherAccount bool

	// classLabels and classParcels are the size of the class that the label stands for in a count.
	classLabels, classParcels int
}

// group is what the labels that may share a manifest have in common.
type group struct {
	carrier, account string
	hash             [sha256.Size]byte
	rules            carrier.ManifestRules

	// shipment is that of the first label read.
	shipment carrier.Shipment
}

// leftOff returns why the label must not be sent with a batch, or "". batchID is uuid.Nil for a new batch.
func (l *label) leftOff(batchID uuid.UUID) string {
	switch {
	case l.batchID != uuid.Nil() && l.batchID != batchID:
		return offManifested
	case l.obstacles.Has(shippable.Voided):
		return offVoided
	case l.obstacles.Has(shippable.Test):
		return offTest
	case l.erased:
		return offErased
	case l.otherAccount:
		return offOtherAccount
	case l.group == nil:
		return offNotEligible
	case len(l.obstacles) == 0, l.accepted && l.closedAnyway():
		return ""
	case l.obstacles.Has(shippable.Voiding):
		return offVoiding
	case l.obstacles[0] == shippable.Held:
		return offHeld
	case l.obstacles[0] == shippable.Discarded, l.obstacles[0] == shippable.Cancelled: // The released reasons also cover the newer obstacles.
		return offDiscarded
	default:
		return offReplaced
	}
}

// closedAnyway reports whether the carrier would take the label even if it is stopped, because it closes the whole account. A void that
// is in progress may still remove the label, and one without a tracking number does not exist at the carrier.
func (l *label) closedAnyway() bool {
	return l.inWholeClose() && l.voidState != void.Requested && l.parcels[0].TrackingNo != ""
}

func (l *label) inWholeClose() bool { return l.group != nil && l.group.rules.WholeAccount }

// blocksClose reports whether the label is stopped and cannot be left off, although nobody has accepted that.
func (l *label) blocksClose(batchID uuid.UUID) bool {
	return l.closedAnyway() && slices.Contains([]string{offVoiding, offHeld, offDiscarded, offReplaced}, l.leftOff(batchID))
}

// readTimeout bounds one query for labels.
const readTimeout = 20 * time.Second

// labelReader reads labels and puts them into groups. Labels of one group share its pointer.
type labelReader struct {
	db *pgxpool.Pool

	// accounts holds the accounts that take manifests, by id.
	accounts map[string]carrier.Manifester
	groups   map[[2]string]*group
}

func newLabelReader(db *pgxpool.Pool, accounts map[string]carrier.Manifester) *labelReader {
	return &labelReader{db: db, accounts: accounts, groups: map[[2]string]*group{}}
}

const batchOfLabel = `(SELECT ml.batch_id FROM manifest_labels AS ml WHERE ml.label_id = l.label_id AND ml.left_off IS NULL)`

// placeOfLabel is a FROM item ml with the row that puts the label of the named item on a manifest.
func placeOfLabel(item string) string {
	return `LATERAL (SELECT ctid, batch_id FROM manifest_labels WHERE label_id = ` + item + `.label_id AND left_off IS NULL LIMIT 1) AS ml`
}

// byID returns those of the labels that exist in the scope.
func (r *labelReader) byID(ctx context.Context, scope query.Scope, ids []uuid.UUID) ([]*label, error) {
	return r.read(ctx, `
		unnest($1::uuid[]) AS t (label_id)
		CROSS JOIN LATERAL (SELECT * FROM labels AS l WHERE l.label_id = t.label_id LIMIT 1) AS l`,
		`$2 OR l.caller_id = $3`, ids, scope.All, scope.CallerID)
}

// onBatch returns the labels of a batch.
func (r *labelReader) onBatch(ctx context.Context, batchID uuid.UUID) ([]*label, error) {
	return r.read(ctx, `
		manifest_labels AS t
		CROSS JOIN LATERAL (SELECT * FROM labels AS l WHERE l.label_id = t.label_id LIMIT 1) AS l`,
		`t.batch_id = $1 AND t.left_off IS NULL`, batchID)
}

// takeShipment makes the label's shipment that of its group.
func (r *labelReader) takeShipment(ctx context.Context, l *label) error {
	again, err := newLabelReader(r.db, r.accounts).byID(ctx, query.Scope{All: true}, []uuid.UUID{l.id})
	if len(again) > 0 && again[0].group != nil {
		l.group.shipment = again[0].group.shipment
	}
	return err
}

// read returns the labels l of a FROM clause that meet a condition, oldest first.
func (r *labelReader) read(ctx context.Context, from, condition string, args ...any) ([]*label, error) {
	return r.readWith(ctx, func(*label) columns.List { return nil }, from, condition, args...)
}

// readWith is read with further columns.
func (r *labelReader) readWith(ctx context.Context, further func(*label) columns.List, from, condition string, args ...any) (labels []*label, _ error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	var l label
	var request []byte
	selected := columns.List{
		columns.Read("l.label_id", &l.id),
		columns.Read("l.caller_id", &l.caller),
		columns.Read("l.carrier", &l.carrier),
		columns.Read("l.account", &l.account),
		columns.Read("d.ship_date", &l.shipDate),
		columns.Read("l.bought_at", &l.boughtAt),
		columns.Read(query.ParcelRefs, &l.parcels),
		columns.Read("l.void_state", &l.voidState),
		columns.Read("l.void_failures", &l.voidFailures),
		columns.Read("i.erased_at IS NOT NULL", &l.erased),
		columns.Read(shippable.ObstaclesOf("l"), &l.obstacles),
		columns.Read(shippable.Scanned("l"), &l.scanned),
		columns.Read("coalesce("+batchOfLabel+", "+query.NilUUID+")", &l.batchID),
		columns.Read("i.request", &request),
	}
	selected = append(selected, further(&l)...)
	batch := &pgx.Batch{}
	batch.Queue(bykey.Settings + bykey.NoSort)
	batch.Queue(`
		SELECT `+selected.SQL()+`
		FROM `+from+`
		CROSS JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = l.intent_id LIMIT 1) AS i
		CROSS JOIN LATERAL (SELECT `+shippable.ShipDate+` AS ship_date OFFSET 0) AS d
		WHERE `+condition+`
		ORDER BY l.label_id`, args...,
	).Query(func(rows pgx.Rows) error {
		return selected.ForEach(rows, func() error {
			found := l
			l = label{} // The next label must not share its parcels.
			labels = append(labels, &found)
			return r.assignGroup(&found, request)
		})
	})
	err := r.db.SendBatch(ctx, batch).Close()
	return labels, txn.ReadError("list of labels", err)
}

func (r *labelReader) assignGroup(l *label, request []byte) error {
	account, ok := r.accounts[l.carrier]
	if l.otherAccount = ok && account.Account() != l.account; !ok || l.otherAccount || l.erased {
		return nil
	}
	var s carrier.Shipment
	if err := json.Unmarshal(request, &s); err != nil {
		return fmt.Errorf("%w: decoding the shipment of label %s: %w", txn.ErrBroken, l.id, err)
	}
	s.ShipDate = l.shipDate
	key, ok := account.ManifestGroup(s)
	if !ok || s.Return {
		return nil
	}
	if l.group = r.groups[[2]string{l.carrier, key}]; l.group == nil {
		l.group = &group{carrier: l.carrier, account: l.account, hash: sha256.Sum256([]byte(key)), rules: account.ManifestRules(), shipment: s}
		r.groups[[2]string{l.carrier, key}] = l.group
	}
	return nil
}

// byGroup returns the labels of each group, in the order of the groups' first labels. Labels without a
// group are omitted.
func byGroup(labels []*label) [][]*label {
	var groups [][]*label
	index := map[*group]int{}
	for _, l := range labels {
		if l.group == nil {
			continue
		}
		if _, seen := index[l.group]; !seen {
			index[l.group], groups = len(groups), append(groups, nil)
		}
		groups[index[l.group]] = append(groups[index[l.group]], l)
	}
	return groups
}

func labelIDs(labels []*label) []uuid.UUID {
	return columns.Values(labels, func(l **label) uuid.UUID { return (*l).id })
}
