//go:build compat

// Package compat checks this build against every release ("make compat"), and rehearses restores, copies,
// upgrades and changes of settings ("make drills").
package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// current is this build's source tree. Like a release's tree, it has its programs in bin/.
const current = "../.."

// TestReleases runs every check against every release.
func TestReleases(t *testing.T) {
	t.Parallel()
	trees := strings.Fields(os.Getenv("RELEASE_TREES"))
	require.NotEmpty(t, trees, "RELEASE_TREES is not set: run make compat")
	for _, released := range trees {
		for _, check := range []struct {
			name  string
			run   func(t *testing.T, released string)
			since string // the first release with the feature; empty for all
		}{
			{"Upgrade", testUpgrade, ""},
			{"ExportedGo", testExportedGo, ""},
			{"HTTPContract", testHTTPContract, ""},
			{"CommandsFlagsAndSettings", testCommandsFlagsAndSettings, ""},
			{"ReleasedClientAndMetrics", testReleasedClientAndMetrics, ""},
			{"ReleasedConfigurationLoads", testReleasedConfigurationLoads, ""},
			{"ReleasedClientTakesCancellationAndExpiryAsFinal", testReleasedClientTakesCancellationAndExpiryAsFinal, ""},
			{"Fingerprints", testFingerprints, ""},
			{"InvoiceVersionsSurvive", testInvoiceVersionsSurvive, ""},
			{"InvoicesAndDecisionsSurvive", testInvoicesAndDecisionsSurvive, ""},
			{"UndeliveredWebhookSurvives", testUndeliveredWebhookSurvives, ""},
			{"ReleasedWorkerLeavesKafkaEvents", testReleasedWorkerLeavesKafkaEvents, ""},
			{"ArchivedOrders", testArchivedOrders, ""},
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
		} {
			if includes(t, released, check.since) {
				t.Run(commit(released)+"/"+check.name, func(t *testing.T) {
					t.Parallel()
					check.run(t, released)
				})
			}
		}
	}
}

// commit returns the name of the release in a tree.
func commit(released string) string { return strings.TrimPrefix(filepath.Base(released), "release-") }

// includes reports whether a release contains the given commit. Every release contains "".
func includes(t *testing.T, released, since string) bool {
	t.Helper()
	return since == "" || tool(t, current, "git", "rev-list", "-1", commit(released)+".."+since) == ""
}
