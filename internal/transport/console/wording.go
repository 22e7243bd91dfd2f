package console

import (
	"regexp"
	"strings"

	"waybill/internal/finance/ledger"
	"waybill/reconcile/invoice"
)

// tones gives the colour of a state's badge. Other states are grey.
var tones = map[string]string{
	"purchased": "good", "bought": "good", "found": "good", "active": "good", "delivered": "good", "credited": "good",
	"pending": "info", "waiting": "info", "void_requested": "info", "disputed": "info", "due": "info",
	"in_doubt": "warn", "void_in_doubt": "warn", "unknown": "warn", "paused": "warn", "throttled": "warn",
	"carrier_down": "warn", "carrier_recovering": "info", "spend_reserved": "warn",
	"new": "warn", "open": "warn", "warning": "warn", "on_hold": "warn", "withheld": "warn", "needs_review": "warn",
	"duties_not_prepaid": "warn", "forms_not_recovered": "warn", "unknown_document": "warn",
	"rejected": "bad", "failed": "bad", "void_refused": "bad", "out_of_funds": "bad", "bad_credentials": "bad",
	"spend_limit": "bad", "given_up": "bad", "error": "bad",
	"created": "good", "partial": "warn", "scanned": "good",
	"settled": "good", "prepaid": "good", "credit": "info", "claimed": "info", "partly_credited": "info", "withdrawn": "bad",
	"revoked": "bad", "no_label": "bad", "replacement_failed": "warn", "void_pending": "info", "shipped": "info", "stalled": "warn", "unused": "warn",
	"in_transit": "info", "out_for_delivery": "info", "exception": "warn", "delivery_failed": "warn", "returned": "warn",
}

// events names timeline entries ("kind.outcome") and audit actions. In a timeline, {carrier} is the account
// that the order was using, and {choice} the one that the entry is about.
var events = map[string]string{
	"buy.bought":                  "{carrier} sold a label",
	"buy.purchased":               "A late response from {carrier} showed a label",
	"buy.rejected":                "{carrier} refused the order",
	"buy.not_bought":              "{carrier} sold no label",
	"buy.unknown":                 "Purchase sent to {carrier}, result unknown",
	"find.found":                  "A lookup at {carrier} found a label",
	"find.found_void":             "A lookup at {carrier} found a voided label",
	"find.none":                   "A lookup at {carrier} found no label",
	"find.failed":                 "A lookup at {carrier} failed",
	"search.found":                "A search at {carrier} found a label",
	"search.found_void":           "A search at {carrier} found a voided label",
	"search.none":                 "A search at {carrier} found no label",
	"search.failed":               "A search at {carrier} failed",
	"void.voided":                 "{carrier} voided the label",
	"void.refused":                "{carrier} refused the void",
	"void.unknown":                "Void sent to {carrier}, result unknown",
	"settle.bought":               "Settled as bought",
	"settle.not_bought_try_again": "Settled as not bought, to be retried",
	"settle.not_bought_give_up":   "Settled as not bought, and given up",
	"settle.cancel_requested":     "Cancellation requested",
	"settle.cancelled":            "Order cancelled",
	"settle.expired":              "Order expired",
	"settle.superseded":           "Ended without a label, because the parcel has a later version",
	"settle.void_requested":       "Void requested",
	"settle.void_withdrawn":       "Void withdrawn",
	"settle.looking_up":           "Looking for the label at {choice}",
	"settle.unlocated":            "No account with lookups is left to ask",
	"settle.ranked":               "Prices compared: {choice} goes first",
	"settle.replace":              "Buying a replacement",
	"settle.risked":               "Shipping anyway",
	"settle.resumed":              "Review no longer needed",
	"settle.review":               "Needs review",
	"settle.failed_over":          "Moved from {carrier} to {choice}",
	"settle.returned":             "Returned from {carrier} to {choice}",
	"settle.quoted":               "{choice} quoted a price",
	"settle.unquoted":             "{choice} gave no price to compare",
	"settle.skipped":              "Skipped {choice}",

	"intent.bought":               "Settled as bought",
	"intent.not_bought_try_again": "Settled as not bought, retried",
	"intent.not_bought_give_up":   "Settled as not bought, gave up",
	"intent.cancel_requested":     "Cancelled order",
	"intent.cancel":               "Cancelled order",
	"intent.void":                 "Requested void",
	"intent.hold":                 "Put label on hold",
	"intent.confirm":              "Confirmed label",
	"intent.pull":                 "Pulled box",
	"intent.release":              "Released hold",
	"wave.create":                 "Created wave",
	"print.repeat":                "Reprinted labels",
	"print.skip":                  "Marked labels as printed",
	"account.pause":               "Paused account",
	"account.resume":              "Resumed account",
	"account.rename":              "Renamed account",
	"account.change":              "Changed account",
	"manifest.create":             "Created manifest",
	"manifest.cancel":             "Cancelled manifest",
	"order.erase":                 "Erased personal data",
	"finding.note":                "Added note",
	"finding.open":                "Reopened finding",
	"finding.acknowledged":        "Acknowledged finding",
	"finding.disputed":            "Disputed finding",
	"finding.credited":            "Marked finding credited",
	"finding.write_off":           "Wrote off finding",
	"invoice.import":              "Imported invoice file",
	"invoice.withdraw":            "Withdrew invoice file",
	"invoice.allocate":            "Allocated credit",
	"invoice.restore":             "Restored invoice file",
	"payment.record":              "Recorded payment",
	"payment.reverse":             "Reversed payment",
	"month.close":                 "Closed month",
	"month.reopen":                "Reopened month",
	"webhook.redeliver":           "Redelivered webhook",
	"webhook.create":              "Created webhook endpoint",
	"webhook.disable":             "Disabled webhook endpoint",
	"webhook.enable":              "Enabled webhook endpoint",
	"webhook.rotate":              "Rotated signing secret",
	"key.create":                  "Created API key",
	"key.revoke":                  "Revoked API key",
	"recovery.begin":              "Began recovery",
	"recovery.dismiss":            "Dismissed lost commits",
	"session.end":                 "Ended sessions",
	"recovery.end":                "Ended recovery",
	"recovery.repeated":           "Declared repeating finished",
	"documents.take_over":         "Took over document store",
	"documents.relocate":          "Changed document store address",
	"documents.forget":            "Removed document store",
	"documents.dismiss_deletions": "Dismissed document deletions",
}

// responses names the purchase responses ("outcome.code") whose code says more than their outcome.
var responses = map[string]string{
	"unknown.over_price":      "{carrier} sold a label above the maximum cost",
	"rejected.over_price":     "The price at {carrier} was above the maximum cost, so nothing was bought",
	"unknown.paid_but_failed": "{carrier} charged for a label, but could not produce it",
	"unknown.missing_pieces":  "{carrier} returned fewer labels than the shipment has pieces",
	"unknown.wrong_service":   "{carrier} sold a label that may be for another service",
	"unknown.unusable_label":  "{carrier} returned a label that cannot be used",
}

// withdrawals explains, by end reason, why an order was withdrawn.
var withdrawals = map[string]string{
	"cancelled":  "The order was cancelled on request.",
	"expired":    "The order passed its deadline before a label was bought.",
	"superseded": "A later version replaced the order.",
}

// changeTitles names the kinds of records.Change that are steps of their own.
var changeTitles = map[string]string{
	"replace": "Replaced by a later version", "void": "Void requested", "hold": "Put on hold", "release": "Hold released",
	"print": "Label printed", "pull": "Box pulled", "manifest": "Added to a manifest",
}

// fieldNames renames the parts of a JSON pointer, and separates them with spaces.
var fieldNames = strings.NewReplacer("/ship_to/", "recipient's ", "/ship_from/", "sender's ", "street", "street_line_", "items/", "item ", "references/", "reference ", "/", " ")

// networkError matches Go's texts for a failed call. Failed lookups have no code that would identify them.
var networkError = regexp.MustCompile(`^sent, but no response: |\b(dial|read|write|proxyconnect) tcp|\b(tls|net/http): |` +
	`context (deadline exceeded|canceled)|connection lost, or not an HTTP response`)

// plainMessage replaces a network error, whose details only an operator can use. It keeps the carrier's own messages.
func plainMessage(message string) string {
	if networkError.MatchString(message) {
		return "The connection to the carrier failed or timed out."
	}
	return message
}

// controls turns advice about a command's flags into advice about the upload form.
var controls = strings.NewReplacer(
	"set --date-order (date_order) to day-first or month-first", "choose Day first or Month first in the Dates menu of the upload preview",
	"set --date-order (date_order)", "change the Dates menu of the upload preview",
	"read it again with --date-order", "withdraw its file, upload it again and use the Dates menu",
	"set --decimal-mark (decimal_mark) to point or comma", "choose Point or Comma in the Decimal mark menu of the upload preview",
	"set --account", "fill in Account number in the upload preview",
	"describe its columns with --columns (see docs/finance/invoice-formats.md)", "upload it and choose Map columns",
	"describe its columns with --columns", "upload it and choose Map columns",
	unknownKind(), "this type of charge is new. In the file's upload preview, choose Change columns and say what it means",
	"--format:", "the format",
)

// unknownKind returns the reader's complaint about a type of charge, which lists names that the console never shows.
func unknownKind() string {
	var names []string
	for _, kind := range invoice.Kinds() {
		names = append(names, string(kind))
	}
	return "kind must be one of " + strings.Join(names, ", ") + "; translate other values under values.kind in the column map"
}

// reasons explains the outbox's reason codes.
var reasons = map[string]string{ //nolint:gosec // G101: bad_credentials is a reason code.
	"nothing_open":                  "No earlier request was unresolved.",
	"sold_meanwhile":                "A late response showed that a label was sold.",
	"same_key_repeat":               "The request was repeated with the same carrier key, which cannot charge twice.",
	"quiet_period_over":             "Repeated lookups found no label, so it was safe to try again.",
	"look_up_first":                 "Waybill looks the purchase up at the carrier before it tries again.",
	"look_up_later":                 "Waybill is waiting for the carrier's records to catch up.",
	"nothing_to_ask":                "The carrier offers no safe way to repeat or look up this purchase.",
	"account_removed":               "The account was removed from carriers.yaml, so Waybill cannot ask the carrier.",
	"another_account":               "The account number or options were changed while a request was unresolved.",
	"bought_at_once":                "The carrier confirmed the purchase.",
	"found_by_lookup":               "The label was found under the order's reference.",
	"refused_for_good":              "Sending the same order again would not help.",
	"refused_after_an_unknown":      "The carrier refused a retry, but an earlier request may have bought a label.",
	"proved_not_bought":             "The request failed before anything was charged.",
	"asked_to_wait":                 "The carrier asked Waybill to try again later.",
	"attempts_spent":                "All allowed attempts were used.",
	"outcome_unknown":               "No usable response arrived. The carrier may have charged for a label.",
	"bought_otherwise_than_ordered": "The carrier returned a label that does not match the order.",
	"key_names_another_order":       "The carrier knows this key for a different order.",
	"failure_stays_with_the_key":    "The carrier repeats the same error for this key.",
	"lookup_failed":                 "The carrier's records could not be read.",
	"lookup_found_none":             "The carrier lists no label under this reference so far.",
	"lookup_found_another_shipment": "The label that the carrier lists under this reference does not match the order.",
	"lookup_found_only_voided":      "The carrier lists only voided labels under this reference.",
	"lookup_found_several":          "The carrier lists several labels under this reference.",
	"lookup_found_over_price":       "The label found costs more than the order allows.",
	"lost_lease":                    "The response arrived after another attempt or a person had taken the order over.",
	"too_late":                      "The response arrived after the order had ended.",
	"not_begun":                     "The request was never sent.",
	"sold_before":                   "The carrier returned a label that it had sold before.",
	"lost_with_restore":             "The database was restored, so a purchase may be missing from Waybill's records.",
	"look_at_another_choice":        "After the restore, the label may have been bought at any of the order's choices.",
	"found_voided_by_lookup":        "The label was bought and voided before the restore.",
	"checking_other_versions":       "Waybill checks the parcel's other versions before it buys.",
	"superseded":                    "A later version of this label was bought before the restore.",
	"account_held":                  "The account cannot buy labels at the moment.",
	"refused_repeatedly":            "The carrier returned the same refusal several times.",
	"chargeable_calls_spent":        "Waybill reached its limit of requests that could be charged.",
	"withdrawn":                     "The order was cancelled, passed its deadline or was replaced by a later version.",
	"failed_over":                   "The previous choice sold nothing, so Waybill moved on.",
	"choices_ranked":                "The choices were sorted by quoted price, cheapest first.",
	"lookup_inconclusive":           "The carrier can no longer show whether this label was sold.",
	"search_first":                  "Waybill searches the carrier's records for the label.",
	"search_found_none":             "A search that finds nothing does not prove that no label was sold.",
	"search_found_label":            "A search found the label, but Waybill cannot print or replace it.",
	"search_refused":                "The carrier refused the search. Check the account's credentials and its access to tracking.",
	"search_postponed":              "The search could not be sent. Waybill will try again.",
	"shipped_anyway":                "Searches found no label, so the account ships anyway. The first call may still be charged.",
	"replaced_in_doubt":             "The caller cancelled this order and ordered a later version. The call may still be charged.",
	"risk_limit_reached":            "The search found no label, and today's limit for shipping anyway is used up.",
	"risked_label_found":            "The first call had bought a label after all. Waybill voids it.",
	"risked_label_not_voided":       "The first call had bought a label after all. It may be in use, so Waybill has not voided it.",
	"review_ended":                  "The cause of the review has gone, so Waybill continues by itself.",
	"searches_spent":                "A day of searches found no label. This does not prove that none was sold.",
	"cancelling_lost_label":         "A search found the label. It cannot be printed again, so Waybill is cancelling it.",
	"lost_label_cancelled":          "The carrier confirmed that the lost label is cancelled, so it was safe to buy another.",
	"lost_label_not_cancelled":      "The carrier did not confirm that the lost label is cancelled. No replacement was bought.",
	"settled_by_hand":               "Decided from the carrier's records or an invoice.",
	"unused":                        "The carrier never scanned the label, so Waybill requested its void automatically.",
	"parcel_stopped":                "An operator cancelled the purchased order, which also stops the parcel's earlier labels.",
	"scanned":                       "The carrier has scanned the parcel.",
	"held":                          "The label is on hold.",
	"manifested":                    "The label is on a manifest, so its parcel may travel without a scan.",
	"manifest_requested":            "A manifest was requested for the label, so its parcel may have been handed over.",
	"auto_void_not_due":             "The period auto_void_after has been raised, or has started again with the release of a hold.",
	"acceptance_pending":            "The carrier scanned a manifest with this label, so its parcel may travel without a scan.",
	"label_voided":                  "Tracking shows that the label has been cancelled.",
	"auto_void_off":                 "Automatic voids have been turned off for the account.",
	"account_paused":                "The account is paused.",
	"recovery_open":                 "A recovery is open, and the restore may have lost a hold.",
	"tracking_postponed":            "The label could not be tracked again, because the budget is spent or tracking is backing off.",
	"tracking_unclear":              "Tracking failed, or no longer showed clearly that the label is unused.",
	"void_stopped":                  "Do not ship this label. Waybill voids it if the obstacle goes away and the label stays unused.",
	"void_answered":                 "Confirmed by the carrier's response.",
	"void_outcome_unknown":          "No usable response arrived. Waybill will ask again.",
	"void_given_up":                 "Every attempt failed, so Waybill stopped asking. Check the label on the carrier's site.",
	"void_asked_too_late":           "The label is over 90 days old, so its number may be another parcel's. Waybill did not send this void.",
	"void_found_by_lookup":          "The carrier's records list the label as void.",

	// Why a choice was taken, skipped or left without a price.
	"returned":        "This choice can be tried again, and no other has sold a label.",
	"quoted":          "The carrier stated this price for the parcel.",
	"no_rates":        "The carrier has no price for this service and parcel.",
	"quote_failed":    "The request for a price failed.",
	"other_carrier":   "The payer's account number may belong to another carrier.",
	"other_currency":  "The price is in another currency, so it cannot be compared.",
	"not_configured":  "The account is not in the worker's carriers.yaml.",
	"refused":         "The carrier refused the order, so this choice is not tried again.",
	"failing":         "Purchases for this order kept failing here, so the other choices go first.",
	"paused":          "The account was paused.",
	"spend_limit":     "The account had reached its daily spend limit.",
	"out_of_funds":    "The account was out of funds.",
	"bad_credentials": "The carrier refused the account's credentials.",
	"carrier_down":    "The carrier was down.",
	"throttled":       "The carrier was throttling the account.",

	// Why an alternative was skipped when the order was accepted.
	"unsuitable_billing":   "This alternative cannot bill the payer's account, which belongs to the first choice's carrier.",
	"unsuitable_packaging": "This alternative does not offer the order's packaging under the same code.",
	"unsuitable_shipment":  "This alternative cannot take the shipment as it was ordered.",
}

// waits explains why an intent is waiting, and what ends the wait.
var waits = map[string]string{ //nolint:gosec // G101: bad_credentials is a reason code.
	"paused":          "The account is paused until an operator resumes it.",
	"spend_limit":     "The account has reached its daily spend limit. Purchases continue when its day ends or the limit is raised.",
	"out_of_funds":    "The account is out of funds. Add funds at the carrier.",
	"bad_credentials": "The carrier refuses the account. Run waybill carriers check to see its reason.",
	"throttled":       "The carrier has asked Waybill to slow down.",
	"carrier_down":    "The carrier is down, at least for orders like this one. The order continues when a trial purchase succeeds.",
	"request_limit":   "The account's requests per minute are all in use.",
	"purchase_rate":   "The account's purchases per second are all in use.",
	"concurrency":     "Waybill is waiting for the carrier to respond to earlier purchases.",
	"account_removed": "No running worker has the account. Configure it again, or cancel the order.",
	"lost_commits":    "The database may have lost commits. Orders wait until a recovery begins.",
	"worker_outdated": "A worker is too old to buy this order. Upgrade the workers.",
	"earlier_version": "An earlier version of the parcel is unfinished. Settle or cancel it.",
	"spend_reserved":  "Purchases in flight have reserved the rest of the daily spend limit.",
	"queued":          "It is in the account's queue.",
	"retrying":        "The last call failed, and Waybill will try again.",
	"looking_up":      "Waybill is asking the carrier whether it sold the label.",
}

// leftOffReasons says why a label is not on a manifest. Other codes are plain words.
var leftOffReasons = map[string]string{
	"held":               "on hold",
	"voiding":            "void requested",
	"replaced":           "replaced or being replaced",
	"discarded":          "order cancelled or rejected",
	"erased":             "personal data erased",
	"other_account":      "bought with another account number",
	"already_manifested": "on another manifest",
	"refused":            "refused by the carrier",
	"omitted":            "omitted by the carrier",
	"failed":             "the manifest failed or was cancelled",
}

var ledgerAccounts = map[ledger.Account]string{
	ledger.Fees:        "Account fees",
	ledger.Duty:        "Duty and brokerage",
	ledger.WriteOffs:   "Write-offs",
	ledger.Differences: "Payment differences",
	ledger.ImportTax:   "Import VAT",
	ledger.Receivable:  "Refunds due",
	ledger.Held:        "Withheld charges",
	ledger.Prepaid:     "Prepaid postage",
	ledger.Payable:     "Accounts payable",
	ledger.Accrued:     "Accrued freight",
}
