package promise

import (
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test"
	"waybill/test/day/record"
)

func TestMain(m *testing.M) { test.Main(m) }

func is(reference string) func(string) bool { return func(r string) bool { return r == reference } }

func startsWith(prefix string) func(string) bool {
	return func(r string) bool { return strings.HasPrefix(r, prefix) }
}

func purchase(reference string, status int, seconds float64) record.Request {
	return record.Request{At: at(seconds), Route: record.Purchase, Reference: reference, Status: status}
}

// plants each change the fixture. The check must report want, or nothing if want is empty.
var plants = []struct {
	name  string
	check func(*record.Day, *Result)
	want  string
	plant func(fixture)
}{
	{"SecondCarrier", chargedOnce, "charged 2 times", func(f fixture) { f.sell(f.get("dear"), "budget", "ground", at(26)) }},
	{"UnrecordedCharge", chargedOnce, "without a record", func(f fixture) { f.get("plain").Labels = nil }},
	{"ChargeInDoubt", chargedOnce, "", func(f fixture) { f.get("plain").Labels, f.get("plain").Intent.State = nil, record.InDoubt }},
	{"WrongCost", chargedOnce, "did not sell", func(f fixture) { f.get("plain").Labels[0].Cents++ }},
	{"ForeignLabel", chargedOnce, "was given label", func(f fixture) { f.get("plain").Printed = "postal0" }},
	{"UnorderedCharge", chargedOnce, "no caller ordered", func(f fixture) { f.entry("plain").Reference = "other" }},

	{"CancelledButLive", liveAsAsked, "1 live labels instead of 0", func(f fixture) { f.get("plain").Cancelled = true }},
	{"ReplacedButLive", liveAsAsked, "replaced: true", func(f fixture) {
		a := f.Account("courier")
		a.Ledger = slices.DeleteFunc(a.Ledger, func(e record.Entry) bool { return e.Kind == record.Void })
	}},
	{"VoidedUnasked", liveAsAsked, "0 live labels instead of 1", func(f fixture) { f.void(f.get("plain")) }},

	{"DroppedOption", asOrdered, `signature "adult"`, func(f fixture) { delete(f.entry("plain").Order, "options") }},
	{"AddedOption", asOrdered, "did not order signature", func(f fixture) { delete(f.get("plain").Body.Shipment, "signature") }},
	{"WrongService", asOrdered, "not among its choices", func(f fixture) { f.entry("plain").Order["service"] = "express" }},

	{"NoIncident", worseChoiceJustified, "budget/ground could sell", func(f fixture) { f.Account("budget").Incidents = nil }},
	{"LongRecovered", worseChoiceJustified, "could sell", func(f fixture) { f.get("dear").Sent, f.entry("dear").At = at(46), at(47) }},
	{"JustRecovered", worseChoiceJustified, "", func(f fixture) { f.get("dear").Sent, f.entry("dear").At = at(35), at(36) }},
	{"InBackoff", worseChoiceJustified, "", func(f fixture) { f.failOverAfterLostCall(55) }},
	{"AfterBackoff", worseChoiceJustified, "could sell", func(f fixture) { f.failOverAfterLostCall(58) }},
	{"DuringTheTrial", worseChoiceJustified, "", func(f fixture) {
		f.failOverAfterLostCall(60.1)
		f.request("budget", purchase("trial", http.StatusCreated, 60))
	}},
	{"AfterAnEarlyTrial", worseChoiceJustified, "could sell", func(f fixture) {
		f.failOverAfterLostCall(55)
		f.request("budget", purchase("trial", http.StatusCreated, 50))
	}},
	{"InTheLongestBackoff", worseChoiceJustified, "", func(f fixture) { f.failOverAfterLongOutage(205) }},
	{"AfterTheLongestBackoff", worseChoiceJustified, "could sell", func(f fixture) { f.failOverAfterLongOutage(215) }},
	{"InABlindAccountsBackoff", worseChoiceJustified, "", func(f fixture) {
		f.failOverAfterLongOutage(215)
		f.Account("budget").Blind = true
	}},
	{"ShortThrottle", worseChoiceJustified, "could sell", func(f fixture) {
		f.Account("budget").Incidents = nil
		f.request("budget", purchase("dear", http.StatusTooManyRequests, 22))
	}},
	{"OwnFailure", worseChoiceJustified, "", func(f fixture) {
		f.Account("budget").Incidents = nil
		f.request("budget", purchase("dear", http.StatusInternalServerError, 22))
	}},
	{"OutOfOrder", worseChoiceJustified, "courier/express could sell", func(f fixture) { f.get("cheap").Body.Failover.Strategy = "" }},
	{"NeverDown", ordersReturn, "no order found budget down", func(f fixture) { f.get("dear").Intent.Timeline[2].Reason = "failing" }},
	{"DownAtAnotherTime", ordersReturn, "no order found budget down", func(f fixture) { f.get("dear").Intent.Timeline[2].At = at(10) }},
	{"NoLaterSale", ordersReturn, "budget sold no order", func(f fixture) { f.entry("later").Reference = "other" }},
	{"LaterSaleHadNoAlternative", ordersReturn, "budget sold no order", func(f fixture) { f.get("later").Body.Failover = record.Failover{} }},
	{"BackoffOutlastsTheDay", ordersReturn, "budget sold no order", func(f fixture) {
		f.Account("budget").Incidents[0].To = at(50)
		f.request("budget", purchase("lost", http.StatusInternalServerError, 49))
	}},
	{"OwnQueueAsReason", choicesRecorded, "why budget/ground was skipped", func(f fixture) { f.get("dear").Intent.Timeline[2].Reason = "request_limit" }},
	{"MissingQuote", choicesRecorded, "neither the price", func(f fixture) { f.get("cheap").Intent.Timeline = nil }},
	{"OverPrice", priceLimitHeld, "limit of 5.99", func(f fixture) { f.get("plain").Body.MaxCost = 599 }},

	{"OneRequestTooMany", requestLimitHeld, "received 128 requests", func(f fixture) { f.Account("postal").RequestsPerMinute = 127 }},
	{"AtTheRequestLimit", requestLimitHeld, "", func(f fixture) {
		f.Account("postal").RequestsPerMinute = 128
		f.request("postal", record.Request{At: slot(0).Add(time.Minute)})
	}},
	{"SecondLabelOverTheLimit", spendLimitHeld, "12.00 was already spent", func(f fixture) { f.Account("capped").LimitRaised = at(200) }},
	{"LatePurchase", deadlinesHeld, "after its deadline", func(f fixture) { f.get("plain").Body.BuyBy = at(-2) }},
	{"LateRetry", deadlinesHeld, "after its deadline", func(f fixture) {
		f.Account("courier").Requests = []record.Request{purchase("plain", http.StatusPaymentRequired, 1), purchase("plain", http.StatusCreated, 20)}
	}},
	{"LateRepeatOfOpenCall", deadlinesHeld, "", func(f fixture) {
		f.Account("courier").Requests = []record.Request{purchase("plain", 0, 1), purchase("plain", http.StatusCreated, 20)}
	}},
	{"EarlyExpiry", deadlinesHeld, "before its deadline", func(f fixture) { f.get("plain").Intent.Reason = "expired" }},

	{"PackerBehindWave", priorityFirst, "packer:v1 (high", func(f fixture) { f.delay(30, is("packer")) }},
	{"PackerBehindReleasedOrders", priorityFirst, "", func(f fixture) { f.delay(15, is("packer")) }},
	{"PackerOfKilledWorker", priorityFirst, "", func(f fixture) { f.delay(60, is("packer")); f.Kills = []time.Time{slot(10)} }},
	{"PackerAfterKill", priorityFirst, "packer:v1", func(f fixture) { f.delay(60, is("packer")); f.Kills = []time.Time{at(-1)} }},
	{"LowStarves", noStarvation, "while low orders waited", func(f fixture) { f.delay(40, startsWith("low")) }},
	{"OldOrderLast", oldestFirst, "shop-0:v1 was passed by 40", func(f fixture) { f.delay(200, is("shop-0")) }},
	{"ShuffledBatch", oldestFirst, "", func(f fixture) { f.delay(36, is("shop-0")) }},
	{"KillExcusesOnlyTheHead", oldestFirst, "shop-20:v1", func(f fixture) { f.delay(200, is("shop-20")); f.Kills = []time.Time{slot(1)} }},
	{"OneCallerFirst", callersTakeTurns, "than market", func(f fixture) { f.delay(30, startsWith("market")) }},
	{"QuotesTakeOver", quotesBounded, "more than a quarter", func(f fixture) {
		for range 30 {
			f.request("postal", record.Request{At: slot(20), Route: record.Quote})
		}
	}},
	{"QuotesAtIdleAccount", quotesBounded, "", func(f fixture) {
		for range 30 {
			f.request("postal", record.Request{At: at(90), Route: record.Quote})
		}
	}},

	{"SilentQueue", waitsNamed, "without saying why", func(f fixture) { silence(f.Samples[0]); silence(f.Samples[1]) }},
	{"NotYetParked", waitsNamed, "", func(f fixture) { silence(f.Samples[0]) }},
	{"LeftWithoutReason", leftoversExplained, "no operator can end", func(f fixture) { silence(f.Leftovers) }},
	{"StrandedReservation", leftoversExplained, "charged only 12.00", func(f fixture) { f.Account("capped").SpendLimit = 1800 }},
	{"PaidButHeld", leftoversExplained, "has sold its label", func(f fixture) { f.entry("held").At = at(3) }},
	{"NeedsReview", leftoversExplained, "", func(f fixture) {
		f.Leftovers.Intents[0] = record.Intent{ID: "held", Reference: "held", Carrier: "capped", State: record.InDoubt, SettledBy: "person"}
	}},
	{"NeverFinished", allFinished, "still pending", func(f fixture) { f.get("held").Intent.State = record.Pending }},
	{"GaveUp", allFinished, "failed (unavailable)", func(f fixture) { f.get("held").Intent = record.Intent{State: "failed", Reason: "unavailable"} }},
	{"OpenVoid", allFinished, "void of reprint:v1", func(f fixture) { f.get("reprint").Labels[0].VoidState = "requested" }},

	{"VoidGivenUp", voidsSent, "plain:v1 is in_doubt", func(f fixture) { f.get("plain").Labels[0].VoidState = "in_doubt" }},
	{"VoidRefusedUnsent", voidsSent, "plain:v1 is refused", func(f fixture) { f.get("plain").Labels[0].VoidState = "refused" }},
	{"VoidRefusedByCarrier", voidsSent, "", func(f fixture) {
		f.get("plain").Labels[0].VoidState = "refused"
		f.request("courier", record.Request{At: at(50), Route: record.Voiding, Status: http.StatusConflict})
	}},
	{"DocumentGivenUp", documentsFetched, "plain:v1 has status 404", func(f fixture) { f.get("plain").Labels[0].DocumentStatus = http.StatusNotFound }},
	{"SettledWithoutDocument", documentsFetched, "", func(f fixture) {
		f.get("plain").Labels[0].DocumentStatus = http.StatusNotFound
		f.get("plain").Intent.Timeline = []record.Event{{Kind: "settle", Outcome: "bought"}}
	}},
	{"ManifestGivenUp", manifestsSent, "at hub with given_up", func(f fixture) { f.Manifests[0].Batches[0].Reason = "given_up" }},
	{"EventGivenUp", eventsDelivered, "intent.purchased for plain:v1", func(f fixture) { delete(f.Received, "plain") }},
	{"VoidEventGivenUp", eventsDelivered, "label.voided for mislaid:v1", func(f fixture) { f.Received["mislaid"] = []string{"intent.purchased"} }},

	{"PieceNotSold", piecesRecorded, "hub sold 1", func(f fixture) { f.entry("boxes").OtherPieces = "" }},
	{"PieceNotStored", piecesRecorded, "has the pieces [hub0]", func(f fixture) { f.get("boxes").Labels[0].Pieces = nil }},
	{"PrintedOutOfOrder", printedInOrder, "a wave printed", func(f fixture) { slices.Sort(f.Prints[0].Barcodes) }},
	{"SkippedSilently", printedInOrder, "cancelled: true, refused: false", func(f fixture) { f.Prints[0].Refused = nil }},
	{"SecondForm", manifestedOnce, "on two forms", func(f fixture) {
		a := f.Account("hub")
		a.Forms = append(a.Forms, record.Form{ID: "f2", TrackingNos: []string{"hub0"}})
	}},
	{"UnrecordedForm", manifestedOnce, "no manifest has", func(f fixture) { f.Manifests[0].Forms = nil }},
	{"PieceOffTheForm", manifestedOnce, "its parcel hub0b", func(f fixture) { f.Account("hub").Forms[0].TrackingNos = []string{"hub0"} }},
	{"FailedManifest", manifestedOnce, "is failed", func(f fixture) { f.Manifests[0].State = "failed" }},
	{"HeldOnManifest", manifestedAsAsked, "held or void: true", func(f fixture) { f.get("on-hold").Labels[0].ManifestID = "m1" }},
	{"LeftOffManifest", manifestedAsAsked, "on it: false", func(f fixture) { f.get("boxes").Labels[0].ManifestID = "" }},
	{"ShippedButReported", unusedRefunded, "although it was scanned", func(f fixture) { f.get("boxes").Dock.Reported = true }},
	{"ScannedLate", unusedRefunded, "", func(f fixture) { f.get("boxes").Dock = record.Dock{Scanned: at(12), Reported: true} }},
	{"NotRefunded", unusedRefunded, "6.00 was not refunded", func(f fixture) { f.get("on-hold").Dock.Held = false }},
	{"ShippedButVoided", liveAsAsked, "0 live labels instead of 1", func(f fixture) { f.void(f.get("boxes")) }},
	{"HeldButVoided", liveAsAsked, "0 live labels instead of 1", func(f fixture) { f.void(f.get("on-hold")) }},
	{"ManifestedButVoided", liveAsAsked, "0 live labels instead of 1", func(f fixture) { f.void(f.get("unscanned")) }},
	{"ManifestedButUnreported", unusedRefunded, "was never reported", func(f fixture) { f.get("unscanned").Dock.Reported = false }},
	{"VoidedWhileHeld", usedLabelsKept, "although it was held", func(f fixture) { f.void(f.get("on-hold")) }},
	{"VoidedAfterScan", usedLabelsKept, "although it was scanned", func(f fixture) { f.get("mislaid").Dock.Scanned = at(49) }},
	{"VoidedBeforeScan", usedLabelsKept, "", func(f fixture) { f.get("mislaid").Dock.Scanned = at(51) }},
	{"VoidedOnManifest", usedLabelsKept, "although it was on a manifest", func(f fixture) { f.void(f.get("unscanned")) }},
	{"VoidedBeforeManifest", usedLabelsKept, "", func(f fixture) {
		f.void(f.get("unscanned"))
		f.Account("hub").Forms[0].Voided = []string{"hub4"}
	}},
	{"CancelledOnManifest", usedLabelsKept, "", func(f fixture) { f.void(f.get("unscanned")); f.get("unscanned").Cancelled = true }},

	{"BudgetUsed", reviewsWithinBudget, "", func(f fixture) { f.review("hub", 10) }},
	{"BudgetExceeded", reviewsWithinBudget, "11 orders need review at hub", func(f fixture) { f.review("hub", 11) }},
	{"NeedlessReview", reviewsNeeded, "at budget could settle it", func(f fixture) { f.review("budget", 1) }},

	{"OneCentApproved", accountedFor, "budget: approved 6.01", func(f fixture) { f.Account("budget").Books.Approved++ }},
}

// failOverAfterLostCall loses a call nine seconds into the outage, and moves the dear order to a later time.
func (f fixture) failOverAfterLostCall(sent float64) {
	f.request("budget", purchase("lost", http.StatusInternalServerError, 29))
	f.get("dear").Sent, f.entry("dear").At = at(sent), at(sent+1)
}

// failOverAfterLongOutage loses a call 69 seconds into an outage, after which the account gets no purchase.
func (f fixture) failOverAfterLongOutage(sent float64) {
	a := f.Account("budget")
	a.Incidents[0].To, a.Requests = at(90), []record.Request{purchase("lost", http.StatusInternalServerError, 89)}
	f.get("dear").Sent, f.entry("dear").At = at(sent), at(sent+1)
}

func (f fixture) review(account string, n int) {
	for range n {
		f.Leftovers.Intents = append(f.Leftovers.Intents, record.Intent{State: record.InDoubt, SettledBy: "person", Carrier: account})
	}
}

func silence(s record.Sample) {
	for i := range s.Intents {
		s.Intents[i].Waiting = record.Waiting{}
	}
}

func TestFixtureKeepsEveryPromise(t *testing.T) {
	t.Parallel()
	for _, v := range Judge(newFixture().Day) {
		require.False(t, v.Failed(), v.String())
	}
}

func TestEmptyDayFailsEveryCheck(t *testing.T) {
	t.Parallel()
	for _, v := range Judge(&record.Day{}) {
		require.Equal(t, len(v.Results), strings.Count(v.String(), "nothing in the day exercised"), v.String())
		require.True(t, v.Failed(), v.Promise)
	}
}

func TestPlants(t *testing.T) {
	t.Parallel()
	for _, p := range plants {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			f := newFixture()
			p.plant(f)
			var r Result
			p.check(f.Day, &r)
			require.Equal(t, p.want != "", r.Failed(), "%+v", r)
			require.Contains(t, strings.Join(r.Violations, "\n"), p.want)
		})
	}
}

func TestEveryCheckHasAPlantedViolation(t *testing.T) {
	t.Parallel()
	planted := map[uintptr]bool{}
	for _, p := range plants {
		if p.want != "" {
			planted[reflect.ValueOf(p.check).Pointer()] = true
		}
	}
	for _, p := range promises {
		for _, c := range p.checks {
			require.True(t, planted[reflect.ValueOf(c.run).Pointer()], c.name)
		}
	}
}
