//go:build compat

package compat

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/seaweed"
)

// TestDrills rehearses the operations that must lose neither money nor documents. Run it with "make drills".
func TestDrills(t *testing.T) {
	t.Parallel()
	releases := strings.Fields(os.Getenv("RELEASE_TREES"))
	require.NotEmpty(t, releases, "RELEASE_TREES is not set: run make drills")
	s3 := seaweed.Start(t)
	drill := func(name, tree string, run func(*testing.T, *site)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, newSite(t, s3, tree))
		})
	}
	drill("RestoreDump", current, drillRestoreDump)
	drill("RestoreToAPointInTime", current, drillPointInTime)
	drill("PgUpgrade", current, drillPgUpgrade)
	drill("LogicalCopy", current, drillLogicalCopy)
	drill("PhysicalCopy", current, drillPhysicalCopy)
	drill("ChangeBucket", current, drillChangeBucket)
	drill("RenameAccount", current, drillRenameAccount)
	for _, released := range releases {
		drill(commit(released)+"/APIFirst", released, drillAPIFirst)
		drill(commit(released)+"/WorkersFirst", released, drillWorkersFirst)
		drill(commit(released)+"/RollBack", released, drillRollBack)
		drill(commit(released)+"/Recover", released, drillRecoverBesideRelease)
	}
}
