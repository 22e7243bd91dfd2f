// Package books plays three months of shipping and bookkeeping against `waybill reconcile`.
//
// The test keeps its own record of what is owed. It shares no code with the evaluator: it inserts labels, runs
// commands and reads their output.
//
// TestWorkload and TestOrdinaryInvoices use carriers' own formats, and check how much review the default rules ask for.
// TestDamagedInvoices checks what those rules approve.
//
// The record follows the evaluator in tie-breaks and in how tax is split, and no amount needs rounding, so the test cannot check
// those three. To add a case, list it in scenarios, and give its verdict in judge. To play more seeds:
//
//	go test ./test/books -timeout 1h -skip= -books.seed=2 -books.seeds=10 -books.gap=3
//	go test ./test/books -timeout 1h -run Damaged -books.seed=100 -books.seeds=10 -books.specimens=40
package books

import (
	"testing"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }
