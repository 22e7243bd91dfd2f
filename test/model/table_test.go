package model_test

// variant is one exploration of one of the models.
type variant struct {
	name    string
	file    string
	define  []string
	workers int // 0 is two

	// law is the one that must be broken; none may be where it is empty. alone checks no other of the
	// laws that hold in every state: a mistake may break several, and one of them is the point.
	law   string
	alone bool

	// heavy variants have so many states that compiling for speed pays.
	heavy bool

	// long variants are explored only when all are asked for.
	long bool
}

// The models.
const (
	intent   = "intent.pml"
	clock    = "clock.pml"
	risk     = "risk.pml"
	recovery = "recovery.pml"
	question = "question.pml"
	secret   = "secret.pml"
)

var models = []string{intent, clock, risk, recovery, question, secret}

// What a carrier offers.
var (
	keyed       = []string{"KEYED"}
	byLookup    = []string{"LOOKUP"}
	keyedLookup = []string{"KEYED", "LOOKUP"}
	blind       = []string{}
	byKey       = []string{"LOOKUP", "BYKEY", "REKEYED"}
	searched    = []string{"SEARCH"}
	replaced    = []string{"SEARCH", "REPLACE"}
)

// returning lets an order move to its second choice and back.
var returning = []string{"FAILOVER", "RETURN"}

// with is a carrier in a variant of the model.
func with(carrier []string, more ...string) []string {
	return append(append([]string{}, carrier...), more...)
}

// The design as it is: no law is ever broken, and every step of the model is taken.
var holds = []variant{
	{name: "keyed", file: intent, define: keyed},
	{name: "lookup", file: intent, define: byLookup},
	{name: "blind", file: intent, define: blind},
	{name: "keyed and lookup", file: intent, define: keyedLookup, heavy: true},
	{name: "keyed, manual settlement and voids", file: intent, define: with(keyed, "PERSON")},
	{name: "lookup, manual settlement and voids", file: intent, define: with(byLookup, "PERSON")},
	{name: "blind, manual settlement and voids", file: intent, define: with(blind, "PERSON")},
	{name: "keyed and lookup, manual settlement and voids", file: intent, define: with(keyedLookup, "PERSON"), heavy: true},
	{name: "keyed, account reconfigured", file: intent, define: with(keyed, "RECONFIGURED")},
	{name: "lookup, account reconfigured", file: intent, define: with(byLookup, "RECONFIGURED")},
	{name: "blind, account reconfigured", file: intent, define: with(blind, "RECONFIGURED")},
	{name: "blind, reconfigured as keyed", file: intent, define: with(keyed, "REKEYED")},
	{name: "lookup, reconfigured as keyed", file: intent, define: with(keyedLookup, "REKEYED"), heavy: true},
	{name: "keyed, restored from a backup", file: intent, define: with(keyed, "RESTORED")},
	{name: "lookup, restored from a backup", file: intent, define: with(byLookup, "RESTORED")},
	{name: "blind, restored from a backup", file: intent, define: with(blind, "RESTORED")},
	{name: "keyed and lookup, restored from a backup", file: intent, define: with(keyedLookup, "RESTORED"), heavy: true},
	{name: "keyed, cancelled", file: intent, define: with(keyed, "CANCEL")},
	{name: "keyed, failover", file: intent, define: with(keyed, "FAILOVER")},
	{name: "lookup, cancelled", file: intent, define: with(byLookup, "CANCEL")},
	{name: "lookup, failover", file: intent, define: with(byLookup, "FAILOVER")},
	{name: "blind, cancelled", file: intent, define: with(blind, "CANCEL", "PERSON")},
	{name: "blind, failover", file: intent, define: with(blind, "FAILOVER", "PERSON")},
	{name: "lookup, failover and restore", file: intent, define: with(byLookup, "FAILOVER", "RESTORED")},
	{name: "lookup, cancelled and restored", file: intent, define: with(byLookup, "CANCEL", "RESTORED")},
	{name: "lookup by key, reconfigured from blind", file: intent, define: byKey},
	{name: "search", file: intent, define: searched},
	{name: "search, manual settlement and voids", file: intent, define: with(searched, "PERSON")},
	{name: "search, cancelled", file: intent, define: with(searched, "CANCEL", "PERSON")},
	{name: "search, restored from a backup", file: intent, define: with(searched, "RESTORED")},
	{name: "search and replacement", file: intent, define: replaced},
	{name: "search and replacement, manual settlement and voids", file: intent, define: with(replaced, "PERSON")},
	{name: "search and replacement, failover", file: intent, define: with(replaced, "FAILOVER", "PERSON")},
	{name: "search and replacement, restored from a backup", file: intent, define: with(replaced, "RESTORED")},
	{name: "keyed, return to the first choice", file: intent, define: with(returning, "KEYED")},
	{name: "lookup, return to the first choice", file: intent, define: with(returning, "LOOKUP")},
	{name: "keyed, return and manual settlement", file: intent, define: with(returning, "KEYED", "PERSON"), heavy: true},
	{name: "lookup, return and manual settlement", file: intent, define: with(returning, "LOOKUP", "PERSON"), heavy: true},
	{name: "blind, return and manual settlement", file: intent, define: with(returning, "PERSON")},
	{name: "search and replacement, return", file: intent, define: with(returning, replaced...)},
	{name: "keyed with early lookups, return", file: intent, define: with(returning, "KEYED", "LOOKUP", "EARLY_LOOKUP"), heavy: true},
	{name: "lookup, reconfigured and review reconsidered", file: intent, define: with(byLookup, "RECONFIGURED", "RECONSIDER")},
	{name: "keyed, reconfigured and review reconsidered", file: intent, define: with(keyed, "RECONFIGURED", "RECONSIDER")},
	{name: "lookup, manual settlement and review reconsidered", file: intent, define: with(byLookup, "PERSON", "RECONSIDER")},
	{name: "ship anyway", file: risk, define: []string{}},
	{name: "ship anyway, manual settlement and restore", file: risk, define: []string{"PERSON", "RESTORED"}},
	{name: "first_sent_at and declarations", file: recovery, define: []string{}},
	{name: "a restart or a restore in place", file: question, define: []string{"WITHDRAWS"}},
	{name: "a rotation or another customer", file: secret, define: []string{}},
	{name: "lookup", file: intent, define: byLookup, workers: 3, heavy: true},
	{name: "blind", file: intent, define: blind, workers: 3},
	{name: "blind, manual settlement and voids", file: intent, define: with(blind, "PERSON"), workers: 3},
	{name: "keyed", file: intent, define: keyed, workers: 3, heavy: true},
	{name: "lookup, manual settlement and voids", file: intent, define: with(byLookup, "PERSON"), workers: 3, long: true, heavy: true},
	{name: "keyed, manual settlement and voids", file: intent, define: with(keyed, "PERSON"), workers: 3, long: true, heavy: true},

	{name: "keyed", file: clock, define: keyed},
	{name: "lookup", file: clock, define: byLookup},
	{name: "keyed and lookup", file: clock, define: keyedLookup, heavy: true},
	{name: "keyed", file: clock, define: keyed, workers: 3},
	{name: "lookup", file: clock, define: byLookup, workers: 3},
	{name: "lookup, paused for a quiet period and the margin", file: clock, define: with(byLookup, "SLEEP=4")},
	{name: "keyed and lookup", file: clock, define: keyedLookup, workers: 3, long: true, heavy: true},
}

// Mistakes. Each must be refuted: a model that lets one pass proves nothing.
var bugs = []variant{
	{name: "cancelled with a call open", file: intent, define: with(keyed, "CANCEL", "BUG_OPEN_CALL_IGNORED"), law: "CHARGE_KNOWN", alone: true},
	{name: "completion misses a cancellation", file: intent, define: with(blind, "CANCEL", "BUG_CANCEL_NOT_SEEN"), law: "CANCELLED_IS_VOIDED", alone: true},
	{name: "failover with a call open", file: intent, define: with(keyed, "FAILOVER", "BUG_OPEN_CALL_IGNORED"), law: "CHARGED_ONCE", alone: true},
	{name: "return with a call open", file: intent, define: with(returning, "KEYED", "BUG_RETURN_WITH_CALL_OPEN"), law: "CHARGED_ONCE", alone: true},
	{name: "move leaves the lease in place", file: intent, define: with(returning, "KEYED", "BUG_MOVE_KEEPS_LEASE"), law: "CHARGED_ONCE", alone: true},
	{name: "early lookup without quiet period", file: intent, define: with(keyedLookup, "FAILOVER", "EARLY_LOOKUP", "BUG_EARLY_MISS_TRUSTED"), law: "CHARGED_ONCE", alone: true},
	{name: "late label adopted at another choice", file: intent, define: with(returning, "PERSON", "BUG_ADOPTED_AT_ANY_CHOICE"), law: "LABEL_MATCHES_CHOICE", alone: true},
	{name: "late label judged without the key's generation", file: intent, define: with(returning, "KEYED", "PERSON", "BUG_GENERATION_IGNORED"), law: "DOUBT_IS_KEPT", alone: true},
	{name: "only the first choice looked up after a restore", file: intent, define: with(byLookup, "FAILOVER", "RESTORED", "BUG_RESTORE_ASKS_ONE_CARRIER"), law: "CHARGED_ONCE", alone: true},
	{name: "completion without the token", file: intent, define: with(keyed, "BUG_NO_TOKEN"), law: "CHARGE_KNOWN", alone: true},
	{name: "completion without token and state", file: intent, define: with(blind, "BUG_NO_TOKEN_NO_STATE"), law: "LABEL_ONCE", alone: true},
	{name: "final state overwritten", file: intent, define: with(keyed, "BUG_NO_TOKEN_NO_STATE"), law: "ANSWER_STAYS_TRUE", alone: true},
	{name: "label stored in a second transaction", file: intent, define: with(blind, "BUG_LABEL_IN_SECOND_TRANSACTION"), law: "PURCHASED_HAS_LABEL", alone: true},
	{name: "own label not recognised after a lost COMMIT", file: intent, define: with(blind, "BUG_OWN_LABEL_NOT_RECOGNISED"), law: "LABEL_ONCE"},
	{name: "new carrier key on takeover", file: intent, define: with(keyed, "BUG_NEW_KEY_ON_TAKEOVER"), law: "CHARGED_ONCE", alone: true},
	{name: "lookup without quiet period", file: intent, define: with(byLookup, "BUG_NO_QUIET_PERIOD"), law: "CHARGED_ONCE", alone: true},
	{name: "quiet period without the lag", file: intent, define: with(byLookup, "BUG_LAG_LEFT_OUT"), law: "CHARGED_ONCE", alone: true},
	{name: "blind carrier called again", file: intent, define: with(blind, "BUG_BLIND_RESEND"), law: "CHARGED_ONCE", alone: true},
	{name: "call recorded after the send (blind)", file: intent, define: with(blind, "BUG_JOURNAL_AFTER_SEND"), law: "CHARGED_ONCE", alone: true},
	{name: "call recorded after the send (lookup)", file: intent, define: with(byLookup, "BUG_JOURNAL_AFTER_SEND"), law: "CHARGED_ONCE", alone: true},
	{name: "lease not checked before the send", file: intent, define: with(byLookup, "BUG_LEASE_NOT_CHECKED"), law: "CHARGED_ONCE", alone: true},
	{name: "refusal final although a call is open", file: intent, define: with(keyed, "BUG_REFUSAL_ALWAYS_FINAL"), law: "CHARGE_KNOWN", alone: true},
	{name: "unknown outcome stored as failed", file: intent, define: with(blind, "BUG_UNKNOWN_IS_FAILED"), law: "CHARGE_KNOWN", alone: true},
	{name: "parcel not unique", file: intent, define: with(blind, "BUG_PARCEL_NOT_UNIQUE"), law: "ORDERED_ONCE"},
	{name: "started key purged", file: intent, define: with(blind, "BUG_PURGE_STARTED_KEY"), law: "UNFINISHED_HAS_KEY"},
	{name: "uniqueness purged with the key", file: intent, define: with(blind, "BUG_PURGE_INTENT_WITH_KEY", "LAW=true"), law: "ORDERED_ONCE"},
	{name: "response sent before COMMIT", file: intent, define: with(blind, "BUG_ANSWER_BEFORE_COMMIT"), law: "NONE_VANISHES"},
	{name: "lost job not requeued", file: intent, define: with(blind, "BUG_NO_RINGER"), law: "NONE_IS_FORGOTTEN"},
	{name: "settled without a lookup", file: intent, define: with(byLookup, "PERSON", "BUG_SETTLE_WITHOUT_LOOKUP"), law: "CHARGED_ONCE", alone: true},
	{name: "voided label not shown by the lookup", file: intent, define: with(byLookup, "PERSON", "BUG_VOIDED_LEFT_OUT"), law: "VOID_BUYS_NOTHING"},
	{name: "open call judged by the current account (keyed)", file: intent, define: with(keyed, "RECONFIGURED", "BUG_ACCOUNT_OF_TODAY"), law: "CHARGED_ONCE", alone: true},
	{name: "open call judged by the current account (lookup)", file: intent, define: with(byLookup, "RECONFIGURED", "BUG_ACCOUNT_OF_TODAY"), law: "CHARGED_ONCE", alone: true},
	{name: "open call judged by the current key", file: intent, define: with(keyed, "REKEYED", "BUG_KEY_OF_TODAY"), law: "CHARGED_ONCE", alone: true},
	{name: "restore ignored (blind)", file: intent, define: with(blind, "RESTORED", "BUG_RESTORE_NOT_RECKONED_WITH"), law: "CHARGED_ONCE", alone: true},
	{name: "restore ignored (lookup)", file: intent, define: with(byLookup, "RESTORED", "BUG_RESTORE_NOT_RECKONED_WITH"), law: "CHARGED_ONCE", alone: true},
	{name: "call without a key looked up by key", file: intent, define: with(byKey, "BUG_KEYLESS_CALL_LOOKED_UP"), law: "CHARGED_ONCE", alone: true},
	{name: "search's miss taken for proof", file: intent, define: with(searched, "BUG_MISS_ALLOWS_A_CALL"), law: "CHARGED_ONCE", alone: true},
	{name: "replacement without a confirmed void", file: intent, define: with(replaced, "BUG_REPLACED_WITHOUT_CONFIRMATION"), law: "CHARGED_ONCE", alone: true},
	{name: "late response revives a discarded label", file: intent, define: with(replaced, "BUG_LOST_LABEL_ADOPTED"), law: "LOST_STAYS_DISCARDED", alone: true},
	{name: "label replaced after a restore", file: intent, define: with(replaced, "RESTORED", "BUG_REPLACED_AFTER_RESTORE"), law: "SHIPPED_IS_KEPT", alone: true},
	{name: "reconsidering closes the open call", file: intent, define: with(byLookup, "RECONSIDER", "BUG_RECONSIDERED_AS_UNSOLD"), law: "CHARGED_ONCE", alone: true},
	{name: "order failed before the quiet period", file: intent, define: with(byLookup, "BUG_FAILED_ON_A_MISS"), law: "CHARGE_KNOWN", alone: true},
	{name: "next version without a cancellation", file: risk, define: []string{"BUG_REPLACED_WITHOUT_CANCELLING"}, law: "REPLACED_IS_UNPRINTED", alone: true},
	{name: "next version after a restore", file: risk, define: []string{"RESTORED", "BUG_REPLACED_AFTER_RESTORE"}, law: "REPLACED_IS_UNPRINTED", alone: true},
	{name: "risk not recorded", file: risk, define: []string{"BUG_RISK_NOT_RECORDED"}, law: "CHARGES_ARE_COVERED", alone: true},
	{name: "shipped anyway after a restore", file: risk, define: []string{"RESTORED", "BUG_RISK_AFTER_RESTORE"}, law: "PRINTED_ENDS_BUYING", alone: true},
	{name: "match voided while the order is unfinished", file: risk, define: []string{"BUG_PURSUIT_DOES_NOT_WAIT"}, law: "PRINTED_IS_KEPT", alone: true},
	{name: "match voided after a settlement", file: risk, define: []string{"PERSON", "BUG_PURSUIT_AFTER_SETTLEMENT"}, law: "PRINTED_IS_KEPT", alone: true},
	{name: "match voided after a restore", file: risk, define: []string{"RESTORED", "BUG_PURSUIT_AFTER_RESTORE"}, law: "PRINTED_IS_KEPT", alone: true},

	{name: "a future first_sent_at accepted", file: recovery, define: []string{"BUG_FUTURE_TIME_ACCEPTED"}, law: "CHARGED_ONCE"},
	{name: "no allowance for the caller's clock", file: recovery, define: []string{"BUG_NO_ALLOWANCE_FOR_SKEW"}, law: "CHARGED_ONCE"},
	{name: "a declaration outweighs an earlier first_sent_at", file: recovery, define: []string{"BUG_DECLARATION_OUTWEIGHS_TIME"}, law: "CHARGED_ONCE"},
	{name: "manual review not reopened", file: recovery, define: []string{"BUG_REVIEW_NOT_REOPENED"}, law: "CHARGED_ONCE"},
	{name: "the order does not wait for the response", file: question, define: []string{"BUG_NO_WAIT"}, law: "CHARGED_ONCE"},
	{name: "a question from before the restart counts", file: question, define: []string{"BUG_OLD_QUESTION_COUNTS"}, law: "CHARGED_ONCE"},
	{name: "a response counts after its lease was lost", file: question, define: []string{"BUG_LATE_RESPONSE_COUNTS"}, law: "ALARM_IS_TRUE"},
	{name: "an order is withdrawn without asking", file: question, define: []string{"WITHDRAWS", "BUG_WITHDRAWN_UNASKED"}, law: "NO_LABEL_LEFT_BEHIND"},
	{name: "references without the installation's name", file: question, define: []string{"BUG_NO_NAME"}, law: "ALARM_IS_TRUE"},
	{name: "the change is ignored", file: secret, define: []string{"BUG_CHANGE_IGNORED"}, law: "CHARGED_ONCE"},
	{name: "any earlier label is proof", file: secret, define: []string{"BUG_ANY_LABEL_PROVES"}, law: "CHARGED_ONCE"},

	{name: "quiet period without the lag", file: clock, define: with(byLookup, "BUG_LAG_LEFT_OUT"), law: "CHARGED_ONCE"},
	{name: "quiet period without the processing time", file: clock, define: with(byLookup, "BUG_PROCESSING_LEFT_OUT"), law: "CHARGED_ONCE"},
	{name: "quiet period from the claim", file: clock, define: with(byLookup, "BUG_QUIET_PERIOD_FROM_CLAIM"), law: "CHARGED_ONCE"},
	{name: "quiet period from the lease's end", file: clock, define: with(byLookup, "BUG_SLEEPER_NOT_WAITED_FOR"), law: "CHARGED_ONCE"},
	{name: "quiet period from another call's end", file: clock, define: with(keyedLookup, "BUG_OTHER_CALL_FORGOTTEN"), law: "CHARGED_ONCE"},
	{name: "lookup dated at its end", file: clock, define: with(byLookup, "BUG_LOOKUP_DATED_AT_ITS_END"), law: "CHARGED_ONCE"},
	{name: "call after a lookup not recorded", file: clock, define: with(byLookup, "BUG_SECOND_CALL_NOT_JOURNALLED"), law: "CHARGED_ONCE"},
	{name: "lease not checked before the send", file: clock, define: with(byLookup, "BUG_LEASE_NOT_CHECKED"), law: "CHARGED_ONCE"},
	{name: "key's age counted from its last use", file: clock, define: with(keyed, "BUG_KEY_AGE_FROM_LAST_CALL"), law: "CHARGED_ONCE"},
}

// What the design takes for granted. Each is needed: without it a law is broken.
var limits = []variant{
	{name: "a process pauses past the quiet period before its send", file: intent, define: with(byLookup, "LIMIT_LONG_SLEEP"), law: "CHARGED_ONCE", alone: true},
	{name: "a process pauses one tick longer than allowed", file: clock, define: with(byLookup, "SLEEP=5"), law: "CHARGED_ONCE"},
	{name: "the carrier forgets a key while a call is in flight", file: intent, define: with(keyed, "LIMIT_SHORT_KEY_MARGIN"), law: "CHARGED_ONCE", alone: true},
	{name: "the key's margin is one tick short", file: clock, define: with(keyed, "KEY_MARGIN=7"), law: "CHARGED_ONCE"},
	{name: "an order lost in a restore is repeated under another key", file: intent, define: with(keyed, "RESTORED", "LIMIT_OTHER_KEY_AFTER_RESTORE"), law: "CHARGED_ONCE", alone: true},
	{name: "an operator settles while a call is in flight", file: intent, define: with(blind, "PERSON", "LIMIT_PERSON_DOES_NOT_WAIT"), law: "CHARGED_ONCE", alone: true},
	{name: "repeating is declared finished too early", file: recovery, define: []string{"LIMIT_DECLARED_EARLY"}, law: "CHARGED_ONCE"},
	{name: "a caller states the time of each retry", file: recovery, define: []string{"LIMIT_TIME_OF_RETRY"}, law: "CHARGED_ONCE"},
	{name: "the carrier does not show the lost label in time", file: question, define: []string{"LIMIT_MISS"}, law: "CHARGED_ONCE"},
}
