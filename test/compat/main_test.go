//go:build compat

// Package compat opens the data of every release with this build, and compares this build with the previous release.
// Run it with "make compat".
package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test"
	"waybill/test/stack"
)

func TestMain(m *testing.M) { test.Main(m) }

// TestReleases stores each kind of data with every release that has it, and continues with this build.
func TestReleases(t *testing.T) {
	t.Parallel()
	for _, released := range releaseTrees(t) {
		run := func(name string, check func(t *testing.T, released string)) {
			t.Run(commit(released)+"/"+name, func(t *testing.T) {
				t.Parallel()
				check(t, released)
			})
		}
		for _, check := range []struct {
			name  string
			run   func(t *testing.T, released string)
			since string // the first release with the feature; empty for all
		}{
			{"Upgrade", testUpgrade, ""},
			{"MigrationDuringACall", testMigrationDuringACall, ""},
			{"Fingerprints", testFingerprints, ""},
			{"InvoiceVersionsSurvive", testInvoiceVersionsSurvive, ""},
			{"InvoicesAndDecisionsSurvive", testInvoicesAndDecisionsSurvive, ""},
			{"UndeliveredWebhookSurvives", testUndeliveredWebhookSurvives, ""},
			{"UpgradeUPS", testUpgradeUPS, "65a87fb"},
			{"FingerprintsWithOptions", testFingerprintsWithOptions, "65a87fb"},
			{"DisputesSurvive", testDisputesSurvive, "65a87fb"},
			{"NightlyCheckpoint", testNightlyCheckpoint, "65a87fb"},
			{"EncryptedWebhookSecret", testEncryptedWebhookSecret, "65a87fb"},
			{"TextOrderIDs", testTextOrderIDs, "65a87fb"},
			{"FailoverChoices", testFailoverChoices, "65a87fb"},
			{"Cancellations", testCancellations, "65a87fb"},
			{"PausedAccount", testPausedAccount, "65a87fb"},
			{"CustomsForms", testCustomsForms, "65a87fb"},
			{"DocumentsInS3", testDocumentsInS3, "65a87fb"},
			{"ErasureInS3", testErasureInS3, "65a87fb"},
			{"ParkedOrders", testParkedOrders, "e30978c4"},
			{"Pieces", testPieces, "e30978c4"},
			{"Manifests", testManifests, "e30978c4"},
			{"Tracking", testTracking, "e30978c4"},
			{"KafkaDeliveries", testKafkaDeliveries, "e30978c4"},
			{"PaymentsAndClosedMonth", testPaymentsAndClosedMonth, "e30978c4"},
			{"Archive", testArchive, "e30978c4"},
			{"Allocations", testAllocations, "e7ae5a9f"},
			{"ReopenedMonth", testReopenedMonth, "e7ae5a9f"},
			{"TrackingHistories", testTrackingHistories, "e7ae5a9f"},
			{"RiskedCalls", testRiskedCalls, "e7ae5a9f"},
			{"Metadata", testMetadata, "e7ae5a9f"},
			{"ConnectorDeclaration", testConnectorDeclaration, "e7ae5a9f"},
			{"WavesAndHolds", testWavesAndHolds, "7c22a901"},
			{"StoppedParcels", testStoppedParcels, "7c22a901"},
			{"RegulatedGoods", testRegulatedGoods, "7c22a901"},
			{"SharedAccountsAndDecisionsByCause", testSharedAccountsAndDecisionsByCause, "7c22a901"},
			{"LostOrderWithASkippedAlternative", testLostOrderWithASkippedAlternative, "7c22a901"},
			{"CancelledLabels", testCancelledLabels, "eb30429c"},
			{"RefusedVoids", testRefusedVoids, "eb30429c"},
			{"Confirmations", testConfirmations, "eb30429c"},
			{"RepeatedCharges", testRepeatedCharges, "eb30429c"},
			{"IncrementalCloses", testIncrementalCloses, "eb30429c"},
			{"EndedStops", testEndedStops, "313967a8"},
			{"OperatorsCancellation", testOperatorsCancellation, "313967a8"},
			{"ConfirmedAddresses", testConfirmedAddresses, "313967a8"},
			{"WithdrawnClaims", testWithdrawnClaims, "313967a8"},
			{"VoidsWithNothingToRefund", testVoidsWithNothingToRefund, "313967a8"},
			{"WaitingLabels", testWaitingLabels, "313967a8"},
			{"OrdersKeepTheirRevision", testOrdersKeepTheirRevision, "313967a8"},
			{"LostOrderWithALongCompany", testLostOrderWithALongCompany, "313967a8"},
			{"SkippedFirstChoice", testSkippedFirstChoice, "4a24100c"},
			{"UnstoredLabel", testUnstoredLabel, "4a24100c"},
			{"Departures", testDepartures, "4a24100c"},
			{"ImportVAT", testImportVAT, "4a24100c"},
			{"GroundsOnPaidInvoices", testGroundsOnPaidInvoices, "4a24100c"},
			{"Windows1252", testWindows1252, "4a24100c"},
			{"FileWithoutCurrency", testFileWithoutCurrency, "4a24100c"},
			{"InterruptedImport", testInterruptedImport, "4a24100c"},
			{"InterruptedEvaluation", testInterruptedEvaluation, "4a24100c"},
		} {
			if includes(t, released, check.since) {
				run(check.name, check.run)
			}
		}
		// This is the last release that matches an invoice only with the labels of one account.
		if commit(released) == "e7ae5a9f" {
			run("MisfiledInvoices", testMisfiledInvoices)
			run("OpeningPaymentStaysPaid", testOpeningPaymentStaysPaid)
		}
		if commit(released) == "7c22a901" {
			run("GoodsThatAreRefusedToday", testGoodsThatAreRefusedToday)
			run("ReviewAfterUpgrade", testReviewAfterUpgrade)
		}
		if commit(released) == "eb30429c" {
			run("FalseFindingsAreTakenBack", testFalseFindingsAreTakenBack)
		}
		// Only these releases misread a USPS transaction that covers several parcels.
		if commit(released) == "e7ae5a9f" || commit(released) == "7c22a901" {
			run("MisreadFileIsRequested", testMisreadFileIsRequested)
		}
		// This is the last release that lets a payer's number follow an order anywhere.
		if commit(released) == "e7ae5a9f" {
			run("PendingPayerStaysWithItsCarrier", testPendingPayerStaysWithItsCarrier)
		}
		// This is the last release that does not describe parcels for Mexico, or convert text to ASCII.
		if commit(released) == "7c22a901" {
			run("Places", testPlaces)
		}
		// This is the last release that books all charges of a finding to one ledger account.
		if commit(released) == "4a24100c" {
			run("LedgerAccountsAreCorrected", testLedgerAccountsAreCorrected)
		}
		if includes(t, released, "313967a8") {
			run("GateStopsAForgottenWorker", testGateStopsAForgottenWorker)
		}
		if isPrevious(t, released) {
			run("WorkerRoleAsksAfterARestore", testWorkerRoleAsksAfterARestore)
		}
	}
}

// releaseTrees returns the source trees of the releases, oldest first.
func releaseTrees(t *testing.T) []string {
	t.Helper()
	trees := strings.Fields(os.Getenv("RELEASE_TREES"))
	require.NotEmpty(t, trees, "RELEASE_TREES is not set: run make compat")
	return trees
}

// isPrevious reports whether a release is the latest one. Only its programs may keep running during the migration.
func isPrevious(t *testing.T, released string) bool {
	t.Helper()
	return released == stack.PreviousTree(t)
}

// commit returns the name of the release in a tree.
func commit(released string) string { return strings.TrimPrefix(filepath.Base(released), "release-") }

// includes reports whether a release contains the given commit. Every release contains "".
func includes(t *testing.T, released, since string) bool {
	t.Helper()
	return since == "" || tool(t, stack.Current, "git", "rev-list", "-1", commit(released)+".."+since) == ""
}
