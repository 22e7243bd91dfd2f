package archive

import "time"

// Order is a row of the dataset [Orders]: an intent with its labels and its timeline. The names are those of the
// columns in Postgres. It has no field for addresses, metadata, notes, people or their words, so none can reach a file.
//
// Files never change. A field can be added if it is optional, and none can be removed.
type Order struct {
	IntentID    string `json:"intent_id" parquet:"intent_id"`
	CallerID    string `json:"caller_id" parquet:"caller_id"`
	IdemKey     string `json:"idem_key" parquet:"idem_key"`
	RequestHash string `json:"request_hash" parquet:"request_hash"`
	RequestID   string `json:"request_id" parquet:"request_id"`

	OrderID      *int64  `json:"order_id,omitzero" parquet:"order_id,optional"`
	OrderText    *string `json:"order_text,omitzero" parquet:"order_text,optional"`
	OrderQuoted  bool    `json:"order_quoted" parquet:"order_quoted"`
	Shop         string  `json:"shop" parquet:"shop"`
	ParcelNo     int32   `json:"parcel_no" parquet:"parcel_no"`
	LabelVersion int32   `json:"label_version" parquet:"label_version"`
	Pieces       int32   `json:"pieces" parquet:"pieces"`
	Reference    string  `json:"reference" parquet:"reference"`

	Carrier       string     `json:"carrier" parquet:"carrier"`
	CalledAccount *string    `json:"called_account,omitzero" parquet:"called_account,optional"`
	Request       Request    `json:"request" parquet:"request"`
	Normalized    string     `json:"normalized" parquet:"normalized"`
	Priority      int32      `json:"priority" parquet:"priority"`
	VoidPrevious  bool       `json:"void_previous" parquet:"void_previous"`
	BuyBy         *time.Time `json:"buy_by,omitzero" parquet:"buy_by,optional,timestamp(microsecond)"`

	State           string  `json:"state" parquet:"state"`
	EndReason       *string `json:"end_reason,omitzero" parquet:"end_reason,optional"`
	CancelRequested bool    `json:"cancel_requested" parquet:"cancel_requested"`
	CarrierCode     *string `json:"carrier_code,omitzero" parquet:"carrier_code,optional"`
	CarrierMessage  *string `json:"carrier_message,omitzero" parquet:"carrier_message,optional"`
	LabelID         *string `json:"label_id,omitzero" parquet:"label_id,optional"`
	Attempts        int32   `json:"attempts" parquet:"attempts"`
	Calls           int32   `json:"calls" parquet:"calls"`

	CreatedAt     time.Time  `json:"created_at" parquet:"created_at,timestamp(microsecond)"`
	FirstCalledAt *time.Time `json:"first_called_at,omitzero" parquet:"first_called_at,optional,timestamp(microsecond)"`
	LastCallUntil *time.Time `json:"last_call_until,omitzero" parquet:"last_call_until,optional,timestamp(microsecond)"`
	FinishedAt    time.Time  `json:"finished_at" parquet:"finished_at,timestamp(microsecond)"`

	Labels   []Label `json:"labels" parquet:"labels,list"`
	Timeline []Entry `json:"timeline" parquet:"timeline,list"`
}

// Request is what erasure leaves of the shipment that was ordered.
type Request struct {
	Service      string      `json:"service" parquet:"service"`
	WeightG      int64       `json:"weight_g" parquet:"weight_g"`
	DimensionsMM *Dimensions `json:"dimensions_mm,omitzero" parquet:"dimensions_mm,optional"`
	LabelFormat  string      `json:"label_format" parquet:"label_format"`
	MaxCostCents *int64      `json:"max_cost_cents,omitzero" parquet:"max_cost_cents,optional"`
}

// Dimensions are in millimetres.
type Dimensions struct {
	Length int64 `json:"length" parquet:"length"`
	Width  int64 `json:"width" parquet:"width"`
	Height int64 `json:"height" parquet:"height"`
}

// Label is a label that was charged for an order.
type Label struct {
	LabelID        string  `json:"label_id" parquet:"label_id"`
	LostNo         int32   `json:"lost_no" parquet:"lost_no"`
	Carrier        string  `json:"carrier" parquet:"carrier"`
	CarrierName    *string `json:"carrier_name,omitzero" parquet:"carrier_name,optional"`
	Account        string  `json:"account" parquet:"account"`
	Service        string  `json:"service" parquet:"service"`
	TrackingNo     string  `json:"tracking_no" parquet:"tracking_no"`
	CarrierLabelID string  `json:"carrier_label_id" parquet:"carrier_label_id"`
	CarrierKey     string  `json:"carrier_key" parquet:"carrier_key"`
	LabelFormat    string  `json:"label_format" parquet:"label_format"`
	LearnedBy      string  `json:"learned_by" parquet:"learned_by"`
	Warning        string  `json:"warning" parquet:"warning"`
	Discarded      *string `json:"discarded,omitzero" parquet:"discarded,optional"`
	TestMode       bool    `json:"test_mode" parquet:"test_mode"`
	BilledOnUse    bool    `json:"billed_on_use" parquet:"billed_on_use"`
	SavedAsReturn  bool    `json:"saved_as_return" parquet:"saved_as_return"`

	CostCents   int64     `json:"cost_cents" parquet:"cost_cents"`
	CostUnknown bool      `json:"cost_unknown" parquet:"cost_unknown"`
	Currency    string    `json:"currency" parquet:"currency"`
	BoughtAt    time.Time `json:"bought_at" parquet:"bought_at,timestamp(microsecond)"`

	DeliveryDays *int32  `json:"delivery_days,omitzero" parquet:"delivery_days,optional"`
	DeliveryDate *string `json:"delivery_date,omitzero" parquet:"delivery_date,optional"`

	Pieces           int32    `json:"pieces" parquet:"pieces"`
	PieceTrackingNos []string `json:"piece_tracking_nos" parquet:"piece_tracking_nos,list"`

	VoidState       string     `json:"void_state" parquet:"void_state"`
	VoidCode        string     `json:"void_code" parquet:"void_code"`
	VoidMessage     string     `json:"void_message" parquet:"void_message"`
	VoidRequestedAt *time.Time `json:"void_requested_at,omitzero" parquet:"void_requested_at,optional,timestamp(microsecond)"`
	VoidedAt        *time.Time `json:"voided_at,omitzero" parquet:"voided_at,optional,timestamp(microsecond)"`
	ReplacedAt      *time.Time `json:"replaced_at,omitzero" parquet:"replaced_at,optional,timestamp(microsecond)"`
	Held            bool       `json:"held" parquet:"held"`
	WeightG         *int64     `json:"weight_g,omitzero" parquet:"weight_g,optional"`
	Revision        int32      `json:"revision" parquet:"revision"`

	ManifestID *string `json:"manifest_id,omitzero" parquet:"manifest_id,optional"`
	Scan       *Scan   `json:"scan,omitzero" parquet:"scan,optional"`
}

// Scan is what tracking showed about a label.
type Scan struct {
	State     string     `json:"state" parquet:"state"`
	Unused    bool       `json:"unused" parquet:"unused"`
	CheckedAt *time.Time `json:"checked_at,omitzero" parquet:"checked_at,optional,timestamp(microsecond)"`
	ScannedAt *time.Time `json:"scanned_at,omitzero" parquet:"scanned_at,optional,timestamp(microsecond)"`

	Status    *string   `json:"status,omitzero" parquet:"status,optional"`
	Stalled   bool      `json:"stalled" parquet:"stalled"`
	Histories []History `json:"histories" parquet:"histories,list"`
}

// History holds the tracking events of one piece, without their descriptions and places.
type History struct {
	Events []Event `json:"events" parquet:"events,list"`
}

// Event is a tracking event. If Local is true, At is the local time read as UTC.
type Event struct {
	Kind  string     `json:"kind" parquet:"kind"`
	Code  string     `json:"code" parquet:"code"`
	At    *time.Time `json:"at,omitzero" parquet:"at,optional,timestamp(microsecond)"`
	Local bool       `json:"local" parquet:"local"`
}

// Entry is a result of a carrier request, or a decision. Decisions also stay in Postgres, with their actor and reason.
type Entry struct {
	CallID         int64     `json:"call_id" parquet:"call_id"`
	RecordedAt     time.Time `json:"recorded_at" parquet:"recorded_at,timestamp(microsecond)"`
	Kind           string    `json:"kind" parquet:"kind"`
	Outcome        string    `json:"outcome" parquet:"outcome"`
	Reason         string    `json:"reason" parquet:"reason"`
	Decision       bool      `json:"decision" parquet:"decision"`
	CarrierCode    string    `json:"carrier_code" parquet:"carrier_code"`
	CarrierLabelID *string   `json:"carrier_label_id,omitzero" parquet:"carrier_label_id,optional"`
	TrackingNo     *string   `json:"tracking_no,omitzero" parquet:"tracking_no,optional"`
	CostCents      *int64    `json:"cost_cents,omitzero" parquet:"cost_cents,optional"`
	Currency       *string   `json:"currency,omitzero" parquet:"currency,optional"`
	ChoiceCarrier  *string   `json:"choice_carrier,omitzero" parquet:"choice_carrier,optional"`
	ChoiceService  *string   `json:"choice_service,omitzero" parquet:"choice_service,optional"`
}
