package reconcile

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/accountstate"
	"waybill/reconcile/evaluate"
	"waybill/test/testdb"
)

// doubt inserts an intent in doubt that was called for an account, as the worker leaves one.
func (b *bundle) doubt(n int, account string) {
	b.t.Helper()
	b.intent(label{n: n}, "in_doubt")
	b.exec(`
		UPDATE label_intents
		SET calls = 1, open_calls = 1, first_called_at = $2, called_account = $3,
			request = '{"service": "ground", "label_format": "pdf", "max_cost_cents": 2000}'
		WHERE intent_id = $1`, label{n: n}.intentID(), bought, account)
	b.exec(`
		INSERT INTO idempotency_keys (caller_id, idem_key, request_hash, created_at)
		VALUES ('fulfilment', $1, decode(repeat('00', 32), 'hex'), $2)`, key(n), bought)
}

func (b *bundle) intentState() string {
	b.t.Helper()
	return testdb.Value[string](b.t, b.pool,
		`SELECT state FROM label_intents WHERE intent_id = $1`, label{n: 1}.intentID())
}

func TestAnInvoiceLineSettlesAnIntentInDoubt(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.doubt(1, "SIM-1")
	b.invoiceFile("march.csv", "INV-1", "9.30",
		row{tracking: "SIM000077", ref: reference(1), amount: "8.40"},
		row{kind: "fuel", tracking: "SIM000077", ref: reference(1), amount: "0.90"},
	)
	require.Equal(t, exitFindings, b.run("--no-store").status)
	require.Equal(t, "in_doubt", b.intentState(), "without --settle nothing of the outbox is changed")

	// Once, however often it is run.
	for range 2 {
		got := b.run("--settle")
		require.Equal(t, exitClean, got.status, got.stderr)
		require.Equal(t, []string{"info intent_settled SIM000077 0.00"}, b.exceptions())
	}
	require.Equal(t, "purchased", b.intentState())
	var cost int64
	var account, service, actor, why string
	require.NoError(t, b.pool.QueryRow(t.Context(), `
		SELECT l.cost_cents, l.account, l.service, c.actor, c.carrier_message
		FROM labels l
		JOIN carrier_calls c USING (intent_id)
		WHERE c.kind = 'settle'`).Scan(&cost, &account, &service, &actor, &why))
	require.Equal(t, int64(930), cost)
	require.Equal(t, []string{"SIM-1", "ground", evaluate.Actor}, []string{account, service, actor})
	require.Contains(t, why, "INV-1")
}

func TestAnInvoiceLineSettlesAnOrderWithATextID(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.doubt(1, "SIM-1")
	const ref = "WBX5KR0NMQ0Q0MDIKKVEO19D5DSC"
	b.exec(`UPDATE label_intents SET order_id = NULL, order_text = 'S42', order_quoted = true, reference = $1`, ref)
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: ref, amount: "8.40"})
	got := b.run("--settle")
	require.Equal(t, exitClean, got.status, got.stderr)
	require.Equal(t, "purchased", b.intentState())
}

func TestAnInvoiceLineSettlesTheMatchOfASearch(t *testing.T) {
	t.Parallel()
	for reason, want := range map[string]string{"search_found_label": "purchased", "lookup_found_another_shipment": "in_doubt"} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.doubt(1, "SIM-1")
			b.exec(`
				INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_label_id, tracking_no, recorded_at)
				VALUES ($1, 'find', 'found', $2, 'SIM000077', 'SIM000077', $3)`, label{n: 1}.intentID(), reason, bought)
			b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
			got := b.run("--settle")
			require.Equal(t, want, b.intentState(), got.stderr)
			require.Equal(t, want == "purchased", got.status == exitClean, b.exceptions())
		})
	}
}

// stored is a line of an earlier run's invoice, whose parcel belongs to a shipment or replaced another.
func (b *bundle) stored(invoiceNo, tracking, master, original string) {
	b.t.Helper()
	b.exec(`
		WITH file AS (
			INSERT INTO invoice_files (carrier, sha256, name, format, lines, rejected, first_as_of)
			VALUES ('sim', repeat('0', 64), 'before.csv', 'neutral', 1, 0, '2015-03-01')
			RETURNING file_id
		), invoice AS (
			INSERT INTO invoices (
				carrier, account, invoice_no, currency, invoice_date, stated_cents, lines, cents, foots, digests,
				first_as_of
			) VALUES ('sim', 'SIM-1', $1, 'USD', '2015-03-15', 100, 1, 100, true, '{1}', '2015-03-01')
			RETURNING invoice_id
		)
		INSERT INTO invoice_lines (
			invoice_id, file_id, row_no, line_no, kind, correction, tracking_no, master_no, original_no, reference,
			charge_text, cents
		)
		SELECT invoice_id, file_id, 2, '1', 'fuel', false, $2, $3, $4, '', 'Fuel', 100
		FROM file, invoice`, invoiceNo, tracking, master, original)
}

func TestASettledLabelIsListedOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.doubt(1, "SIM-1")
	one := row{tracking: "SIM000077", ref: reference(1), amount: "8.40"}
	b.invoiceFile("march.csv", "INV-1", "8.40", one)
	require.Equal(t, exitClean, b.run("--settle").status)
	b.file("april.csv", printInvoiceFile("INV-0", "2015-03-22", "8.40", one))
	require.Equal(t, exitFindings, b.run("--settle").status)
	require.Equal(t, []string{"error billed_twice SIM000077 8.40", "info intent_settled SIM000077 0.00"}, b.exceptions())
	require.Equal(t, "INV-1", b.exceptionRows()[1]["invoice_no"], "the line that proved it")
}

func TestWhatDoesNotProveAPurchaseSettlesNothing(t *testing.T) {
	t.Parallel()
	one := row{tracking: "SIM000077", ref: reference(1), amount: "8.40"}
	for name, tt := range map[string]struct {
		account string
		total   string
		rows    []row
		also    func(*bundle)
	}{
		"ChargedTwice":             {"SIM-1", "16.80", []row{one, one}, nil},
		"ChargedTwiceAndNamedOnce": {"SIM-1", "16.80", []row{one, {tracking: "SIM000077", amount: "8.40"}}, nil},
		"CorrectedWithoutItsName":  {"SIM-1", "9.40", []row{one, {kind: "adjustment", tracking: "SIM000077", amount: "1.00"}}, nil},
		"ChargedAndCredited":       {"SIM-1", "0.00", []row{one, {kind: "void_credit", tracking: "SIM000077", amount: "-8.40"}}, nil},
		"AnotherAccountCalled":     {"SIM-2", "8.40", []row{one}, nil},
		"NoTrackingNumber":         {"SIM-1", "8.40", []row{{ref: reference(1), amount: "8.40"}}, nil},
		"TwoTrackingNumbers": {"SIM-1", "9.30", []row{
			one, {kind: "fuel", tracking: "SIM000078", ref: reference(1), amount: "0.90"},
		}, nil},
		"NoFreight":      {"SIM-1", "8.40", []row{{kind: "fuel", tracking: "SIM000077", ref: reference(1), amount: "8.40"}}, nil},
		"MoreThanItMay":  {"SIM-1", "20.01", []row{{tracking: "SIM000077", ref: reference(1), amount: "20.01"}}, nil},
		"DoesNotFoot":    {"SIM-1", "9.00", []row{one}, nil},
		"AnothersNumber": {"SIM-1", "8.40", []row{one}, func(b *bundle) { b.buy(label{n: 2, tracking: "SIM000077"}) }},
		"ClaimedByTwo": {"SIM-1", "8.40", []row{one}, func(b *bundle) {
			b.doubt(2, "SIM-1")
			b.invoiceFile("b.csv", "INV-2", "8.40", row{tracking: "SIM000077", ref: reference(2), amount: "8.40"})
		}},
		"CalledLongAfter": {"SIM-1", "8.40", []row{one}, func(b *bundle) { b.exec(`UPDATE label_intents SET first_called_at = '2015-03-20T00:00:00Z'`) }},
		"CalledAgainAfterIt": {"SIM-1", "8.40", []row{one}, func(b *bundle) {
			b.exec(`UPDATE label_intents SET calls = 2, attempts = 2, last_call_until = '2015-03-25T00:00:00Z'`)
		}},
		"HeldByAWorker": {"SIM-1", "8.40", []row{one}, func(b *bundle) {
			b.exec(`SET LOCAL waybill.worker_schema = 104;
				UPDATE idempotency_keys SET lease_token = gen_random_uuid(), locked_until = now() + interval '1 hour'`)
		}},
		"AnothersByItsID": {"SIM-1", "8.40", []row{one}, func(b *bundle) {
			b.buy(label{n: 2})
			b.exec(`UPDATE labels SET carrier_label_id = 'SIM000077'`)
		}},
		"NumberOfAShipment": {"SIM-1", "8.40", []row{one}, func(b *bundle) {
			b.stored("INV-0", "SIM000078", "SIM000077", "")
		}},
		"NumberThatWasReplaced": {"SIM-1", "8.40", []row{one}, func(b *bundle) {
			b.stored("INV-0", "SIM000078", "", "SIM000077")
		}},
		"InTwoCurrencies": {"SIM-1", "8.40", []row{
			one, {kind: "fuel", tracking: "SIM000077", amount: "8.40", currency: "EUR"},
		}, nil},
		"InvoiceContested": {"SIM-1", "8.40", []row{one}, func(b *bundle) {
			b.invoiceFile("other.csv", "INV-1", "0.00", one, row{kind: "void_credit", tracking: "SIM000077", amount: "-8.40"})
		}},
		"LookupMayTell": {"SIM-1", "8.40", []row{one}, func(b *bundle) { b.exec(`UPDATE label_intents SET settled_by = 'lookup'`) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.doubt(1, tt.account)
			b.invoiceFile("march.csv", "INV-1", tt.total, tt.rows...)
			if tt.also != nil {
				tt.also(b)
			}
			got := b.run("--settle")
			require.NotEqual(t, exitInternal, got.status, got.stderr)
			require.Equal(t, "in_doubt", b.intentState())
			require.Equal(t, 0, b.count("carrier_calls"))
		})
	}
}

// TestANumberThatWasChargedTwiceIsOfferedToAPerson: the sum of two carriages is no label's cost.
func TestANumberThatWasChargedTwiceIsOfferedToAPerson(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.doubt(1, "SIM-1")
	b.invoiceFile("march.csv", "INV-1", "16.80",
		row{tracking: "SIM000077", ref: reference(1), amount: "8.40"}, row{tracking: "SIM000077", amount: "8.40"})
	require.Equal(t, exitFindings, b.run("--settle").status)
	require.Equal(t, []string{"error possible_duplicate_line SIM000077 8.40", "error billed_no_label SIM000077 8.40"}, b.exceptions())
	require.Equal(t, label{n: 1}.intentID(), b.exceptionRows()[1]["intent_id"])
}

// TestALabelThatTheCarrierShowedOtherwiseIsNotSettledWith: our own evidence says why the label was not taken. An
// invoice bears its reference all the same, and before a credit comes nothing on it tells.
func TestALabelThatTheCarrierShowedOtherwiseIsNotSettledWith(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		kind, outcome, reason, code string
		cost                        any
		want                        string
	}{
		"Void":                   {"find", "found_void", "lookup_found_only_voided", "", 840, "in_doubt"},
		"AnotherShipment":        {"find", "found", "lookup_found_another_shipment", "", 840, "in_doubt"},
		"AnotherService":         {"buy", "unknown", "outcome_unknown", "wrong_service", 840, "in_doubt"},
		"AnotherServiceUnpriced": {"buy", "unknown", "outcome_unknown", "wrong_service", nil, "in_doubt"},
		"AnotherRecipient":       {"buy", "unknown", "label_for_another_recipient", "other_recipient", nil, "in_doubt"},
		"NotReadable":            {"buy", "unknown", "outcome_unknown", "malformed_answer", nil, "purchased"},
		"GoodButTheLeaseWasLost": {"buy", "bought", "lost_lease", "", 840, "purchased"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.doubt(1, "SIM-1")
			b.exec(`
				INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code, carrier_label_id, tracking_no, cost_cents, recorded_at)
				VALUES ($1, $2, $3, $4, $5, 'C77', 'SIM000077', $6, $7)`,
				label{n: 1}.intentID(), tt.kind, tt.outcome, tt.reason, tt.code, tt.cost, bought)
			b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
			b.run("--settle")
			require.Equal(t, tt.want, b.intentState())
		})
	}
}

// TestALabelLeavesTheDoubtAboutALaterCall: it came when another call had been made, whose label may be on the next invoice.
func TestALabelLeavesTheDoubtAboutALaterCall(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.doubt(1, "SIM-1")
	b.exec(`UPDATE label_intents SET calls = 2, attempts = 2, open_calls = 1, call_token = gen_random_uuid()`)
	b.exec(`
		INSERT INTO carrier_calls (intent_id, lease_token, kind, outcome, reason, carrier_label_id, tracking_no, cost_cents, recorded_at)
		VALUES ($1, gen_random_uuid(), 'buy', 'bought', 'lost_lease', 'C77', 'SIM000077', 840, $2)`, label{n: 1}.intentID(), bought)
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
	require.Equal(t, exitFindings, b.run("--settle").status)
	require.Equal(t, "in_doubt", b.intentState())
}

// TestALabelThatWasVoidedByHandIsNotSettledWith: its charge is billed, its credit is still to come, and the carrier was called
// again meanwhile, for a label whose number nobody knows.
func TestALabelThatWasVoidedByHandIsNotSettledWith(t *testing.T) {
	t.Parallel()
	for name, known := range map[string]bool{"FromTheTimeline": true, "FromThePortal": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.doubt(1, "SIM-1")
			b.exec(`UPDATE label_intents SET calls = 2, attempts = 2, open_calls = 1, call_token = gen_random_uuid()`)
			if known {
				b.exec(`
					INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code, carrier_label_id, tracking_no, recorded_at)
					VALUES ($1, 'buy', 'unknown', 'outcome_unknown', 'malformed_answer', 'SIM000077', 'SIM000077', $2)`, label{n: 1}.intentID(), bought)
			}
			b.exec(`
				INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_message, actor, recorded_at)
				VALUES ($1, 'settle', 'not_bought_try_again', 'settled_by_hand', 'voided in the portal', 'jane', $2)`, label{n: 1}.intentID(), bought)
			b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
			b.run("--settle")
			require.Equal(t, "in_doubt", b.intentState())
		})
	}
}

// TestNothingIsSettledWhileInputsAreNotRead: what is missing may be the credit of the label that would be settled.
func TestNothingIsSettledWhileInputsAreNotRead(t *testing.T) {
	t.Parallel()
	credit := func(tracking string) string {
		return printInvoiceFile("INV-2", "2015-03-22", "-8.40", row{kind: "void_credit", tracking: tracking, amount: "-8.40"})
	}
	for name, unread := range map[string]string{
		"RowRejected": credit("7.94E+11"),
		"FileRefused": strings.Replace(credit("SIM000077"), "amount", "sum", 1),
		"FileEmpty":   "",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.doubt(1, "SIM-1")
			b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
			b.file("credit.csv", unread)
			require.Equal(t, exitInput, b.run("--settle").status)
			require.Equal(t, "in_doubt", b.intentState())
			charge := slices.IndexFunc(b.exceptionRows(), func(e map[string]string) bool { return e["kind"] == "billed_no_label" })
			require.Contains(t, b.exceptionRows()[charge]["advice"], "--settle settled nothing")

			require.NoError(t, os.Remove(filepath.Join(b.in, "credit.csv")))
			require.Equal(t, exitInput, b.run("--settle").status)
			require.Equal(t, "in_doubt", b.intentState(), "it was never read")
			if name != "RowRejected" {
				b.decide("ack", b.exceptionRows()[0]["finding_id"])
			}
			b.file("credit.csv", printInvoiceFile("INV-2", "2015-03-22", "0.00", row{kind: "tax", amount: "0.00"}))
			b.run("--settle")
			require.Equal(t, "purchased", b.intentState(), "once the file is mended")
		})
	}
}

// TestADecisionAboutAnInputLetsSettle: a letter stays among the invoices, and somebody has said that it is none.
func TestADecisionAboutAnInputLetsSettle(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.doubt(1, "SIM-1")
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
	b.file("letter.txt", "Dear customer")
	require.Equal(t, exitInput, b.run("--settle").status)
	require.Equal(t, "in_doubt", b.intentState())
	for _, e := range b.exceptionRows() {
		if e["kind"] == "file_unreadable" {
			require.Equal(t, exitClean, b.command("findings", "ack", e["finding_id"], "--why=a letter", "--actor=ann").status)
		}
	}
	require.Equal(t, exitClean, b.run("--settle").status)
	require.Equal(t, "purchased", b.intentState())
}

// TestNothingIsSettledWhileAnInvoiceHasChanged: the content that is not judged takes the purchase back, on the same
// invoice or on another.
func TestNothingIsSettledWhileAnInvoiceHasChanged(t *testing.T) {
	t.Parallel()
	for _, corrected := range []string{"INV-1", "INV-2"} {
		t.Run(corrected, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.doubt(1, "SIM-1")
			one := row{tracking: "SIM000077", ref: reference(1), amount: "8.40"}
			b.invoiceFile("march.csv", "INV-1", "8.40", one)
			b.invoiceFile("other.csv", "INV-2", "0.00", row{kind: "tax", amount: "0.00"})
			require.Equal(t, exitFindings, b.run().status)
			credit := b.invoiceFile("corrected.csv", corrected, "-8.40", row{kind: "void_credit", tracking: "SIM000077", amount: "-8.40"})
			require.Equal(t, exitInput, b.run("--as-of=2015-04-01", "--settle").status)
			require.Equal(t, "in_doubt", b.intentState())
			id := b.exceptionRows()[0]["finding_id"]
			require.NoError(t, os.Remove(credit))
			require.Equal(t, exitInput, b.run("--as-of=2015-04-02", "--settle").status)
			require.Equal(t, "in_doubt", b.intentState())

			require.Equal(t, exitClean, b.command("findings", "accept", id, "--why=the first is valid", "--actor=ann").status)
			require.Equal(t, exitClean, b.run("--as-of=2015-04-03", "--settle").status)
			require.Equal(t, "purchased", b.intentState())
		})
	}
}

func TestSettlingIsNoMatterOfALookBack(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.doubt(1, "SIM-1")
	require.Equal(t, exitClean, b.runOver([]string{b.invoiceFile("a.csv", "INV-0", "0.00", row{kind: "tax", amount: "0.00"})}, "--as-of=2015-04-30").status)
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
	require.Equal(t, exitFindings, b.run("--settle").status)
	require.Equal(t, "in_doubt", b.intentState())
}

// TestTheAccountThatWasCalledIsKept: carriers pad accounts with zeros on their invoices.
func TestTheAccountThatWasCalledIsKept(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.doubt(1, "0SIM-1")
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
	b.run("--settle")
	require.Equal(t, "purchased", b.intentState())
	account := testdb.Value[string](t, b.pool, `SELECT account FROM labels`)
	require.Equal(t, "0SIM-1", account)
}

func TestSettlingNeedsTheMemory(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.doubt(1, "SIM-1")
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
	got := b.run("--settle", "--no-store")
	require.Equal(t, exitUsage, got.status, got.stderr)
	require.Contains(t, got.stderr, "--no-store")
	require.Equal(t, "in_doubt", b.intentState())
}

func TestAChargeForARiskedCallIsClaimed(t *testing.T) {
	t.Parallel()
	for verdict, name := range map[string]string{
		"none": "billed_risked", "not_bought_try_again": "billed_risked", "not_bought_give_up": "billed_no_label", "bought": "billed_no_label",
	} {
		t.Run(verdict, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			l := b.buy(label{n: 1, cents: 840})
			b.exec(`
				INSERT INTO risked_calls (intent_id, call_no, carrier, account, reference, service, key_generation, cents)
				VALUES ($1, 1, 'sim', 'SIM-1', $2, 'ground', 1, 900)`, l.intentID(), reference(1))
			if verdict != "none" {
				b.exec(`INSERT INTO carrier_calls (intent_id, kind, outcome, reason) VALUES ($1, 'settle', $2, 'settled_by_hand')`, l.intentID(), verdict)
			}
			b.invoiceFile("march.csv", "INV-1", "16.80",
				row{tracking: tracking(1), ref: reference(1), amount: "8.40"}, row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
			require.Equal(t, exitFindings, b.run().status)
			require.Equal(t, []string{"error " + name + " SIM000077 8.40"}, b.exceptions())
			claims := slices.DeleteFunc(b.listing(), func(file string) bool { return !strings.HasPrefix(file, "disputes-") })
			require.Equal(t, name == "billed_no_label", len(claims) == 0)

			risks, err := accountstate.Store{DB: b.pool}.Risks(t.Context(), time.Hour)
			require.NoError(t, err)
			require.Equal(t, []int64{900, 840}, []int64{risks[0].RiskedCents, risks[0].BilledCents})
		})
	}
}
