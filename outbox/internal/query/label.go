package query

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"time"

	"github.com/google/uuid"

	"waybill/outbox/internal/machine"
)

// Label is a purchased label.
type Label struct {
	ID         uuid.UUID
	IntentID   uuid.UUID
	Parcel     Parcel
	Carrier    string
	Account    string
	Service    string
	TrackingNo string
	CostCents  int64
	Currency   string
	Format     string
	BoughtAt   time.Time
	CallerID   string

	// CostUnknown is true if the carrier stated no price. CostCents is then meaningless.
	CostUnknown bool

	// Test is true if the label was bought in the carrier's test mode.
	Test bool

	// Discarded says why the label was charged but not delivered to the caller, or is empty.
	Discarded machine.EndReason

	// Warning is a code if the label lacks something that was ordered; see [carrier.Label.Warning].
	Warning string

	// Pieces lists the tracking numbers of a multi-piece label. The first is TrackingNo.
	Pieces TrackingList

	// The remaining fields can change after the purchase and are not part of the saved response.
	VoidState string

	// VoidCode is the carrier's code for the void's result. VoidMessage is our description.
	VoidCode    string
	VoidMessage string

	Held            bool
	Note            string
	CustomReference string

	// WeightG is the weight that the caller declared after the purchase, or 0.
	WeightG int64

	// Revision starts at 1 and increases with every change.
	Revision int64

	// ManifestID is the manifest that the label is on, or uuid.Nil. It and Scan are not part of the revision.
	ManifestID uuid.UUID
	Scan       Scan
}

// labelBody fixes the JSON fields and their order. Saved responses are rebuilt from it after their key
// is purged, so a new field must be omitted for existing labels.
type labelBody struct {
	LabelID      uuid.UUID         `json:"label_id"`
	IntentID     uuid.UUID         `json:"intent_id"`
	State        machine.State     `json:"state"`
	OrderID      jsontext.Value    `json:"order_id"`
	Shop         string            `json:"shop,omitzero"`
	ParcelNo     int32             `json:"parcel_no"`
	LabelVersion int32             `json:"label_version"`
	Carrier      string            `json:"carrier"`
	Account      string            `json:"account"`
	Service      string            `json:"service"`
	TrackingNo   string            `json:"tracking_no"`
	CostCents    *int64            `json:"cost_cents"`
	CostUnknown  bool              `json:"cost_unknown,omitzero"`
	Currency     string            `json:"currency"`
	LabelFormat  string            `json:"label_format"`
	Document     string            `json:"document"`
	BoughtAt     time.Time         `json:"bought_at"`
	Test         bool              `json:"test,omitzero"`
	Discarded    machine.EndReason `json:"discarded,omitzero"`
	Warning      string            `json:"warning,omitzero"`
	Pieces       []pieceBody       `json:"pieces,omitempty"`

	Changeable *changeable `json:",embed"`
}

type changeable struct {
	VoidState       string `json:"void_state"`
	VoidCode        string `json:"void_code,omitzero"`
	VoidMessage     string `json:"void_message,omitzero"`
	Held            bool   `json:"held"`
	Note            string `json:"note,omitzero"`
	CustomReference string `json:"custom_reference,omitzero"`
	WeightG         int64  `json:"weight_g,omitzero"`
	Revision        int64  `json:"revision"`

	ManifestID uuid.UUID `json:"manifest_id,omitzero"`
	Scan       Scan      `json:"scan,omitzero"`
}

func (l *Label) body() labelBody {
	cost := &l.CostCents
	if l.CostUnknown {
		cost = nil
	}
	return labelBody{
		LabelID:      l.ID,
		IntentID:     l.IntentID,
		State:        machine.Purchased,
		OrderID:      l.Parcel.OrderJSON(),
		Shop:         l.Parcel.Shop,
		ParcelNo:     l.Parcel.ParcelNo,
		LabelVersion: l.Parcel.LabelVersion,
		Carrier:      l.Carrier,
		Account:      l.Account,
		Service:      l.Service,
		TrackingNo:   l.TrackingNo,
		CostCents:    cost,
		CostUnknown:  l.CostUnknown,
		Test:         l.Test,
		Discarded:    l.Discarded,
		Warning:      l.Warning,
		Pieces:       l.pieceBodies(),
		Currency:     l.Currency,
		LabelFormat:  l.Format,
		Document:     "/v1/labels/" + l.ID.String() + "/document",
		BoughtAt:     DBTime(l.BoughtAt),
	}
}

// Encode returns the body of the purchase's 201 response.
func (l *Label) Encode() []byte { return encodeBody(l.body()) }

// EncodeCurrent is Encode with the fields that can change after the purchase.
func (l *Label) EncodeCurrent() []byte {
	body := l.body()
	body.Changeable = &changeable{
		VoidState:       l.VoidState,
		VoidCode:        l.VoidCode,
		VoidMessage:     l.VoidMessage,
		Held:            l.Held,
		Note:            l.Note,
		CustomReference: l.CustomReference,
		WeightG:         l.WeightG,
		Revision:        l.Revision,
		ManifestID:      l.ManifestID,
		Scan:            l.Scan,
	}
	return encodeBody(body)
}

func encodeBody(body labelBody) []byte {
	b, err := json.Marshal(body, json.Deterministic(true))
	if err != nil {
		panic(fmt.Sprintf("outbox: encoding label %s: %v", body.LabelID, err)) // plain values only
	}
	return b
}

// DBTime returns t as Postgres stores it: UTC, in microseconds.
func DBTime(t time.Time) time.Time { return t.UTC().Truncate(time.Microsecond) }

// LabelColumns selects the immutable fields of a label l, which may be the NULL side of an outer join.
const LabelColumns = `
	coalesce(l.label_id, '00000000-0000-0000-0000-000000000000'),
	coalesce(l.intent_id, '00000000-0000-0000-0000-000000000000'),
	coalesce(l.order_id, 0), coalesce(l.parcel_no, 0), coalesce(l.label_version, 0),
	coalesce(l.carrier_name, l.carrier, ''), coalesce(l.account, ''), coalesce(l.service, ''),
	coalesce(l.tracking_no, ''), coalesce(l.cost_cents, 0), coalesce(l.currency, ''),
	coalesce(l.label_format, ''), coalesce(l.bought_at, 'epoch'), coalesce(l.caller_id, ''),
	coalesce(l.shop, ''), coalesce(l.order_text, ''), coalesce(l.order_quoted, false),
	coalesce(l.cost_unknown, false), coalesce(l.test_mode, false), coalesce(l.discarded, ''), coalesce(l.warning, ''),
	` + piecesColumn

// LabelTargets returns the scan targets of [LabelColumns].
func LabelTargets(l *Label) []any {
	return []any{
		&l.ID, &l.IntentID, &l.Parcel.OrderID, &l.Parcel.ParcelNo, &l.Parcel.LabelVersion,
		&l.Carrier, &l.Account, &l.Service, &l.TrackingNo, &l.CostCents, &l.Currency,
		&l.Format, &l.BoughtAt, &l.CallerID,
		&l.Parcel.Shop, &l.Parcel.OrderText, &l.Parcel.Quoted, &l.CostUnknown, &l.Test, &l.Discarded, &l.Warning, &l.Pieces,
	}
}

// CurrentColumns selects all fields of an existing label l.
const CurrentColumns = LabelColumns + `,
	l.void_state, l.void_code, l.void_message, l.held, l.note, l.custom_reference, coalesce(l.weight_g, 0), l.revision,` + handoverColumns

// CurrentTargets returns the scan targets of [CurrentColumns].
func CurrentTargets(l *Label) []any {
	return append(LabelTargets(l),
		&l.VoidState, &l.VoidCode, &l.VoidMessage, &l.Held, &l.Note, &l.CustomReference, &l.WeightG, &l.Revision, &l.ManifestID, &l.Scan)
}
