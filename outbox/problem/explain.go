package problem

// ReferencePath is the path of the page that explains every code. Each code is an anchor on that page.
const ReferencePath = "/docs/errors"

// DocURL returns the link to the code's explanation, relative to the server that reported the problem.
func (c Code) DocURL() string { return ReferencePath + "#" + string(c) }

// Explanation tells a caller why a code occurs and what to do about it. Backticks enclose names and values.
type Explanation struct {
	Cause  string
	Remedy string
}

// Explain returns the explanation of a code.
func Explain(code Code) Explanation { return explanations[code] }

var explanations = map[Code]Explanation{
	IdempotencyKeyMissing: {
		"The request has no `Idempotency-Key` header. Orders, manifests and settlements need one, so that Waybill can recognise a retry. " +
			"`GET /v1/intents` returns this code when it is called without any parameter.",
		"Send a key that you can compute again after a restart, such as `label:example/1001:1:v1` for version 1 of parcel 1 of order 1001 in the shop `example`. " +
			"For `GET /v1/intents`, add `idempotency_key` or a filter.",
	},
	IdempotencyKeyInvalid: {
		"The idempotency key is empty, is too long, contains a space or a character outside ASCII, or was sent more than once.",
		"Send exactly one key of 1 to 255 visible ASCII characters.",
	},
	MalformedJSON: {
		"The body could not be parsed as UTF-8 JSON. Nothing was changed.",
		"Correct the body and send the request again. The idempotency key is still unused.",
	},
	InvalidRequest: {
		"A field, parameter or header is invalid, or the order asks for an option that its carrier does not offer. Nothing was changed.",
		"Correct what `detail` describes. For a body, `errors` lists each invalid field by its JSON pointer. " +
			"The idempotency key is still unused, so send the corrected request with the same key.",
	},
	Unauthenticated: {
		"The request has no API key, or its key is unknown, expired or revoked.",
		"Send the key in the header `Authorization: Bearer KEY`. An operator can create a key with `waybill keys create`.",
	},
	Forbidden: {
		"The API key is valid, but it lacks the scope that this request needs. Scopes are independent: `labels:write` does not include `labels:read`.",
		"Use a key with the scope that `detail` names. With an operator's key, add `callers=all` to read other callers' records.",
	},
	NotFound: {
		"The route or the record does not exist. A record that belongs to another caller is also reported as not found.",
		"Check the path and the id, and use a key of the caller that placed the order. " +
			"If a bought label has no document, print it from the carrier's portal instead of ordering it again.",
	},
	MethodNotAllowed: {
		"The route exists, but does not support this HTTP method.",
		"Use one of the methods in the response's `Allow` header.",
	},
	RequestTimeout: {
		"The body arrived too slowly or was incomplete. Nothing was changed.",
		"Wait for `Retry-After` seconds, then send the same request again.",
	},
	RequestInProgress: {
		"Waybill has already stored an order with this idempotency key, and has not finished buying its label. " +
			"If the order is waiting, `reason` says why, such as `paused` or `carrier_down`. If the carrier has responded with an error, `carrier_message` has its text.",
		"Wait for `Retry-After` seconds and send the same request again. Add `Prefer: wait=20` to receive the label as soon as it is bought.",
	},
	PurchaseInDoubt: {
		"A call to the carrier ended without a clear response, so the carrier may have sold the label. " +
			"Waybill is checking with the carrier, or the order needs review by an operator.",
		"Send the same request again after `Retry-After` seconds, or wait for a webhook. " +
			"If the parcel cannot wait, cancel the order and order the next `label_version`. You could then pay twice, but Waybill voids the first label if it appears.",
	},
	ParcelAlreadyLabelled: {
		"This parcel and label version were already ordered with a different idempotency key. Either the body differs, or the label is void or being voided. " +
			"With the reason `test_label`, the key may be the same, but the label is a test label and the order is now for a real account. Nothing new was bought.",
		"Read the existing order at `/v1/intents/{intent_id}`. To replace its label, or to add a return label, order the next `label_version`. " +
			"If the response has no `intent_id`, another caller ordered the parcel; set `shop` if your order numbers overlap with theirs.",
	},
	LabelVersionConflict: {
		"The previous `label_version` of this parcel has neither finished nor been cancelled, or this caller never ordered it. Versions are bought one after another.",
		"Order the previous version, wait for it to finish, or cancel it. Then send this request again. " +
			"The response has no `Retry-After`, because you must decide whether the previous version should still be bought.",
	},
	NotSettleable: {
		"An operator tried to settle an order that does not need review, or the order has had another attempt since the operator checked with the carrier.",
		"Read the intent again. If it still needs review, check with the carrier once more and send the intent's current `attempts`.",
	},
	DocumentPending: {
		"The label is bought, but Waybill is still fetching its document from the carrier.",
		"Repeat the download after `Retry-After` seconds. Do not order the label again.",
	},
	DocumentExpired: {
		"Waybill deleted the document, because its retention period ended or an operator erased the order's personal data.",
		"The document cannot be restored. If the parcel has still to ship, print the label from the carrier's portal or order the next `label_version`.",
	},
	DocumentMissing: {
		"The label is bought, but its document is missing or damaged in object storage.",
		"Print the label from the carrier's portal, and tell your operator. Do not order the label again.",
	},
	OrderUnresolved: {
		"An operator tried to erase an order while one of its purchases or voids was unfinished. Nothing was erased.",
		"Repeat the erasure after `Retry-After` seconds. If the order keeps waiting, cancel or settle it.",
	},
	OrderStopped: {
		"Your caller has stopped this shop's order, so Waybill refuses its new parcels and versions, except returns. Nothing was stored.",
		"Do not ship the parcel. If it should ship after all, resume the order at `/v1/shop-order/stop`, and send this request again with the same key.",
	},
	LabelArchived: {
		"The label is old and has been archived. An archived label cannot be changed or voided.",
		"Do not retry, because this response is final. You can still read the label.",
	},
	LabelsNotPrintable: {
		"At least one of the requested labels cannot be printed. Waybill printed none, so that a missing label cannot go unnoticed.",
		"`unprintable` lists each of those labels with a `reason`. Remove those that are not `pending`, and send the request again. " +
			"If all are `pending`, the response has `Retry-After`.",
	},
	ManifestBlocked: {
		"This carrier closes all of a day's labels at once, and the request conflicts with that: a label in `stopped_labels` must not ship, " +
			"`label_ids` omits a label, or another manifest for the day is pending. Nothing was stored.",
		"Unless the response has `Retry-After`, fix the cause that `detail` names. Then send the request again. The idempotency key is still unused.",
	},
	PreconditionFailed: {
		"The label, or the stop of a shop's order, has changed since you read it, so its revision no longer matches `If-Match`. This request changed nothing.",
		"Read the label or the order again. If your change is still needed, send it with the new `ETag` in `If-Match`.",
	},
	BodyTooLarge: {
		"The body is larger than 64 KiB, or than 4 MiB for a batch of orders.",
		"Send a smaller body. Split a large batch into several requests.",
	},
	UnsupportedMediaType: {
		"The request's `Content-Type` is not JSON in UTF-8, or its body is compressed.",
		"Send an uncompressed body with the header `Content-Type: application/json`.",
	},
	IdempotencyKeyReused: {
		"This idempotency key was first used with a different body. Waybill refused the new body, and the first request still stands.",
		"To retry, send the original values. To change an order, first read `/v1/intents/{intent_id}`, because its label may already be bought. " +
			"Then order the next `label_version` with a new key.",
	},
	CarrierRejected: {
		"The order ended without a usable label, and `reason` says why. `refused`: the carrier refused the shipment. " +
			"`over_price`: the price was above `max_cost_cents`. `paid_but_failed`: the carrier charged but could not produce the label. " +
			"`cancelled`: you or an operator cancelled the order, as the intent's `cancelled_by` shows. `expired`: its `buy_by` time passed. " +
			"`superseded`: after a database restore, the parcel turned out to have a later version or another label.",
		"This response is final, and every retry returns it again. Correct the order, using `carrier_message` if there is one, " +
			"and send it as the next `label_version` with a new idempotency key. " +
			"After `cancelled`, order again only if a person decides that the parcel should ship. For `superseded`, list the order's labels, and take the one without `do_not_ship`.",
	},
	PreconditionRequired: {
		"Changing a label needs an `If-Match` header that names a revision, so that two clients cannot overwrite each other's changes.",
		"Read the label, and send its `ETag` in `If-Match`.",
	},
	RateLimited: {
		"Your caller has sent more requests than its rate limit allows. Nothing was changed.",
		"Wait for `Retry-After` seconds, then send the same request again.",
	},
	Internal: {
		"Waybill met an unexpected error. The request may or may not have been applied.",
		"Wait for `Retry-After` seconds, then send the same request again. If the error persists, give your operator the value of `instance`, " +
			"which identifies the request in Waybill's log.",
	},
	CarrierUnavailable: {
		"The order ended and nothing was bought. `reason` is `unavailable` if every attempt to reach the carrier failed, " +
			"or `given_up` if an operator ended the order.",
		"This response is final. Order the next `label_version` with a new idempotency key, but after `given_up` ask the operator first. " +
			"A 502 without this code comes from a proxy and is not final, so retry that one with the same key.",
	},
	Overloaded: {
		"Waybill has more work than it can accept at the moment. Nothing was changed.",
		"Wait for `Retry-After` seconds, then send the same request again.",
	},
	Unavailable: {
		"Waybill could not reach its database or object storage, is shutting down, or has never reached the account's connector. The request may or may not have been applied.",
		"Wait for `Retry-After` seconds, then send the same request again with the same idempotency key.",
	},
}
