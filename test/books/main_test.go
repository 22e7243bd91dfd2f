// Package books plays three months of shipping and bookkeeping against `waybill reconcile`.
//
// The test keeps its own record of what is owed. It shares no code with the evaluator: it inserts labels, runs
// commands and reads their output.
//
// TestWorkload and TestOrdinaryInvoices use carriers' own formats, and check how much review the default rules ask for.
// TestDamagedInvoices checks what those rules approve.
package books

import (
	"testing"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }
