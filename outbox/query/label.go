package query

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"strings"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/machine"
	"waybill/outbox/shippable"
)

// FirstRevision is the revision of a label when it is bought.
const FirstRevision = 1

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

	// SavedAsReturn is true if the saved response says that the label is a return. Those of releases up to 0.8.0 do not.
	SavedAsReturn bool

	// Delivery is the carrier's estimate at the time of the purchase. Neither it nor any later field is part of the
	// saved response, which must be rebuilt byte for byte as any release saved it.
	Delivery carrier.Delivery

	// ServiceName is the readable name of Service. It is not stored: whoever knows the accounts may set it before
	// calling EncodeCurrent.
	ServiceName string

	// TrackingURLs has a line for each piece, or one for an ordinary label: its public tracking page, if that is known.
	// Like ServiceName, it is not stored.
	TrackingURLs string

	// Metadata is that of the label's order.
	Metadata Metadata

	// The remaining fields can change after the purchase.
	VoidState string

	// VoidCode is the carrier's code for the void's result. VoidMessage describes it, with the carrier's redacted reason.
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

	// DeliveryStatus is empty until an account that follows deliveries has checked the label. It is not part of the revision.
	DeliveryStatus carrier.DeliveryStatus

	// ChangeID and ChangedAt are set only in a list with [LabelFilter.ChangedFrom], which is paged by ChangeID.
	ChangeID  uuid.UUID
	ChangedAt time.Time

	// Standing has the reasons not to ship the label, and the label that has replaced it. It is not part of the revision.
	Standing shippable.Standing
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
	Return       bool              `json:"return,omitzero"`

	Changeable *changeable `json:",embed"`
}

type changeable struct {
	Status          string `json:"status"`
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

	DeliveryStatus carrier.DeliveryStatus `json:"delivery_status,omitzero"`

	ServiceName  string         `json:"service_name,omitzero"`
	TrackingURL  string         `json:"tracking_url,omitzero"`
	DeliveryDays int            `json:"delivery_days,omitzero"`
	DeliveryDate string         `json:"delivery_date,omitzero"`
	Metadata     jsontext.Value `json:"metadata,omitzero"`

	HeldByOperator    bool      `json:"held_by_operator,omitzero"`
	ReplacedBy        uuid.UUID `json:"replaced_by,omitzero"`
	DoNotShip         []string  `json:"do_not_ship,omitempty"`
	NeedsConfirmation []string  `json:"needs_confirmation,omitempty"`
	ChangedAt         time.Time `json:"changed_at,omitzero"`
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
		Return:       l.SavedAsReturn,
		Currency:     l.Currency,
		LabelFormat:  l.Format,
		Document:     l.documentPath(),
		BoughtAt:     DBTime(l.BoughtAt),
	}
}

// Encode returns the body of the purchase's 201 response.
func (l *Label) Encode() []byte { return encodeBody(l.body()) }

// EncodeCurrent is Encode with the fields that are not part of the saved response.
func (l *Label) EncodeCurrent() []byte {
	body := l.body()
	urls := strings.Split(l.TrackingURLs, "\n")
	for i := range min(len(urls), len(body.Pieces)) {
		body.Pieces[i].TrackingURL = urls[i]
	}
	body.Return = l.SavedAsReturn || l.Standing.Return
	body.Changeable = &changeable{
		Status:          shippable.Status(l.VoidState, l.Discarded != ""),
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
		DeliveryStatus:  l.DeliveryStatus,
		ServiceName:     l.ServiceName,
		TrackingURL:     urls[0],
		DeliveryDays:    l.Delivery.Days,
		DeliveryDate:    l.Delivery.Date,
		Metadata:        l.Metadata.JSON(),

		HeldByOperator:    l.Standing.HeldByOperator,
		ReplacedBy:        l.Standing.ReplacedBy,
		DoNotShip:         strings.Fields(l.Standing.Obstacles),
		NeedsConfirmation: strings.Fields(l.Standing.Confirmations),
		ChangedAt:         l.ChangedAt.UTC(),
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

// NilUUID is uuid.Nil in SQL.
const NilUUID = `'00000000-0000-0000-0000-000000000000'`

// LabelColumns reads the immutable fields of a label l, which may be the NULL side of an outer join.
func LabelColumns(l *Label) columns.List {
	return columns.List{
		columns.Read("coalesce(l.label_id, "+NilUUID+")", &l.ID),
		columns.Read("coalesce(l.intent_id, "+NilUUID+")", &l.IntentID),
		columns.Read("coalesce(l.order_id, 0)", &l.Parcel.OrderID),
		columns.Read("coalesce(l.parcel_no, 0)", &l.Parcel.ParcelNo),
		columns.Read("coalesce(l.label_version, 0)", &l.Parcel.LabelVersion),
		columns.Read("coalesce(l.carrier_name, l.carrier, '')", &l.Carrier),
		columns.Read("coalesce(l.account, '')", &l.Account),
		columns.Read("coalesce(l.service, '')", &l.Service),
		columns.Read("coalesce(l.tracking_no, '')", &l.TrackingNo),
		columns.Read("coalesce(l.cost_cents, 0)", &l.CostCents),
		columns.Read("coalesce(l.currency, '')", &l.Currency),
		columns.Read("coalesce(l.label_format, '')", &l.Format),
		columns.Read("coalesce(l.bought_at, 'epoch')", &l.BoughtAt),
		columns.Read("coalesce(l.caller_id, '')", &l.CallerID),
		columns.Read("coalesce(l.shop, '')", &l.Parcel.Shop),
		columns.Read("coalesce(l.order_text, '')", &l.Parcel.OrderText),
		columns.Read("coalesce(l.order_quoted, false)", &l.Parcel.Quoted),
		columns.Read("coalesce(l.cost_unknown, false)", &l.CostUnknown),
		columns.Read("coalesce(l.test_mode, false)", &l.Test),
		columns.Read("coalesce(l.discarded, '')", &l.Discarded),
		columns.Read("coalesce(l.warning, '')", &l.Warning),
		columns.Read(piecesColumn, &l.Pieces),
		columns.Read("coalesce(l.saved_as_return, false)", &l.SavedAsReturn),
	}
}

var standingColumn = shippable.StandingOf("l")

// CurrentColumns reads all fields of an existing label l.
func CurrentColumns(l *Label) columns.List {
	return append(LabelColumns(l),
		columns.Read("coalesce(l.delivery_days, 0)", &l.Delivery.Days),
		columns.Read("coalesce(to_char(l.delivery_date, 'YYYY-MM-DD'), '')", &l.Delivery.Date),
		columns.Read(metadataColumn("l"), &l.Metadata),
		columns.Read("l.void_state", &l.VoidState),
		columns.Read("l.void_code", &l.VoidCode),
		columns.Read("l.void_message", &l.VoidMessage),
		columns.Read("l.held", &l.Held),
		columns.Read("l.note", &l.Note),
		columns.Read("l.custom_reference", &l.CustomReference),
		columns.Read("coalesce(l.weight_g, 0)", &l.WeightG),
		columns.Read("l.revision", &l.Revision),
		columns.Read(manifestColumn, &l.ManifestID),
		columns.Read(standingColumn, &l.Standing),
		columns.Read(scanColumn, &l.Scan),
		columns.Read("coalesce("+ofTracking("status")+", '')", &l.DeliveryStatus))
}
