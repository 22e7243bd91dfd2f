package shippable

import (
	"fmt"

	"waybill/carrier"
)

// Versions returns a FROM item v with the other versions of a parcel. It has the columns of the database function other_versions,
// and later. The state of a version with a label is live or withdrawn, and that of any other is buying, cancelled or failed.
func Versions(row string) string {
	return fmt.Sprintf(`LATERAL (
		SELECT *, label_version > %[1]s.label_version AS later
		FROM other_versions(%[1]s.intent_id, %[1]s.order_id, %[1]s.order_text, %[1]s.shop, %[1]s.parcel_no, %[1]s.pieces, %[1]s.label_version)
	) AS v`, row)
}

// overVersions aggregates the versions of a label. Its condition saves the function call for the many parcels that have only one.
func overVersions(l, aggregate string) string {
	return fmt.Sprintf(`(SELECT %[2]s FROM %[3]s WHERE %[1]s.label_version > 1 OR %[1]s.replaced_at IS NOT NULL OR CASE
		WHEN %[1]s.order_id IS NOT NULL THEN EXISTS (%[4]s AND n.order_id = %[1]s.order_id OFFSET 0)
		ELSE EXISTS (%[4]s AND n.order_text = %[1]s.order_text AND n.shop = %[1]s.shop OFFSET 0)
	END)`, l, aggregate, Versions(l),
		fmt.Sprintf(`SELECT FROM label_intents AS n WHERE n.label_version > 1 AND n.parcel_no BETWEEN %[1]s.parcel_no - %[2]d AND %[1]s.parcel_no::bigint + %[2]d`,
			l, carrier.MaxPieces-1))
}

// AnyVersion returns the SQL condition that one of the [Versions] v meets a condition.
func AnyVersion(row, condition string) string {
	return `EXISTS (SELECT FROM ` + Versions(row) + ` WHERE ` + condition + ` OFFSET 0)`
}

const replacedBy = `(array_agg(v.label_id ORDER BY v.label_version DESC) FILTER (WHERE v.later AND v.state = 'live'))[1]`

// ReplacedBy returns SQL for the id of the parcel's current label if that is a later one, and otherwise NULL.
func ReplacedBy(l string) string { return overVersions(l, replacedBy) }

// Previous returns SQL for the ids of the labels that an intent takes the place of: the latest earlier one, and the parcel's
// current one. They pass on an operator's hold, and are the ones that void_previous means.
func Previous(i string) string { return `previous_labels(` + i + `.intent_id)` }

// cancellation is the rest of a query for the timeline entry that cancels an order. Such an entry outlives the order's archiving.
func cancellation(row string) string {
	return `FROM carrier_calls AS cancellation WHERE cancellation.intent_id = ` + row + `.intent_id AND cancellation.outcome = 'cancel_requested' LIMIT 1 OFFSET 0`
}

// CancelledBy returns SQL for the role that first cancelled an order: caller, operator or NULL.
func CancelledBy(row string) string {
	return `(SELECT CASE actor WHEN ` + row + `.caller_id THEN 'caller' ELSE 'operator' END ` + cancellation(row) + `)`
}
