package query

import (
	"encoding/json/jsontext"
	"fmt"
	"strconv"

	"waybill/internal/columns"
)

// Parcel identifies one version of one parcel's label. At most one intent ever exists for it.
type Parcel struct {
	// OrderID is the id of a numeric order without a shop, and 0 for all others.
	OrderID      int64
	ParcelNo     int32
	LabelVersion int32

	// Shop and OrderText identify an order whose OrderID is 0. Set them with [Parcel.WithOrder].
	Shop, OrderText string

	// Quoted is true if the order id was sent as a JSON string. It is not part of the identity.
	Quoted bool
}

// WithOrder returns p with the given order in canonical form: 1001 and "1001" are the same order, and
// "01001" is another.
func (p Parcel) WithOrder(shop, id string, quoted bool) Parcel {
	n, err := strconv.ParseInt(id, 10, 64)
	numeric := err == nil && n > 0 && strconv.FormatInt(n, 10) == id
	p.OrderID, p.Shop, p.OrderText, p.Quoted = 0, shop, id, quoted || !numeric
	if numeric && shop == "" {
		p.OrderID, p.OrderText = n, ""
	}
	return p
}

// Order returns the order id as text.
func (p Parcel) Order() string {
	if p.OrderText != "" {
		return p.OrderText
	}
	return strconv.FormatInt(p.OrderID, 10)
}

// OrderJSON returns the order id as it was first sent: a JSON number or string.
func (p Parcel) OrderJSON() jsontext.Value {
	if !p.Quoted {
		return jsontext.Value(p.Order())
	}
	quoted, _ := jsontext.AppendQuote(nil, p.Order()) // Invalid UTF-8 is replaced, and cannot be stored anyway.
	return quoted
}

// ParcelColumns reads the parcel of an intent i into p.
func ParcelColumns(p *Parcel) columns.List {
	return columns.List{
		columns.Read("coalesce(i.order_id, 0)", &p.OrderID),
		columns.Read("i.parcel_no", &p.ParcelNo),
		columns.Read("i.label_version", &p.LabelVersion),
		columns.Read("i.shop", &p.Shop),
		columns.Read("coalesce(i.order_text, '')", &p.OrderText),
		columns.Read("i.order_quoted", &p.Quoted),
	}
}

// SameParcel is the SQL condition that rows a and b, intents or labels, belong to one parcel. Like any
// comparison of nullable columns, it may be NULL instead of false.
func SameParcel(a, b string) string {
	return fmt.Sprintf(`(%s AND %s.parcel_no = %s.parcel_no)`, SameOrder(a, b), a, b)
}

// SameOrder is like [SameParcel] for any parcels of one order.
func SameOrder(a, b string) string {
	return fmt.Sprintf(`(%[1]s.order_id = %[2]s.order_id OR %[1]s.order_text = %[2]s.order_text AND %[1]s.shop = %[2]s.shop)`, a, b)
}

// ShareParcel is like [SameParcel] for any of the rows' pieces.
func ShareParcel(a, b string) string {
	return fmt.Sprintf(`(%[3]s AND %[1]s.parcel_no::bigint + %[1]s.pieces > %[2]s.parcel_no AND %[1]s.parcel_no < %[2]s.parcel_no::bigint + %[2]s.pieces)`,
		a, b, SameOrder(a, b))
}

// SameCaller is the SQL condition that rows a and b have one caller, for use beside [SameOrder]. No index can serve this form. With
// stale statistics, Postgres would otherwise read the index entries of all the caller's orders too.
func SameCaller(a, b string) string {
	return fmt.Sprintf(`%s.caller_id IS NOT DISTINCT FROM %s.caller_id`, a, b)
}

// OtherVersion is true if the caller of an intent i has ordered a version o of its parcel that compares
// as given, such as "<" for an earlier one, and meets the condition.
func OtherVersion(i, comparison, condition string) string {
	return fmt.Sprintf(`EXISTS (
		SELECT FROM label_intents AS o
		WHERE %s AND o.label_version %s %s.label_version AND %s AND %s
		OFFSET 0
	)`, SameParcel("o", i), comparison, i, SameCaller("o", i), condition)
}

// LaterVersion is true if the caller of an intent i has ordered a later version of any of its parcels.
var LaterVersion = laterVersion("true")

// Replacement is like [LaterVersion], but an outbound order and a return do not count for each other.
var Replacement = laterVersion("is_return(o.intent_id) = is_return(i.intent_id)")

func laterVersion(condition string) string {
	return `EXISTS (
		SELECT FROM all_intents AS o
		WHERE ` + ShareParcel("o", "i") + ` AND o.label_version > i.label_version AND ` + SameCaller("o", "i") + ` AND ` + condition + `
		OFFSET 0
	)`
}

// EarlierUnfinished is true if an intent i has an earlier version o that is unfinished, and is not exempt by the
// given condition. Only a recovery accepts such an order.
func EarlierUnfinished(exempt string) string {
	return `(i.label_version > 1 AND ` + OtherVersion("i", "<", "o.finished_at IS NULL AND NOT ("+exempt+")") + `)`
}
