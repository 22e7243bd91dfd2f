//go:build compat

package compat

import (
	"testing"

	"waybill/test/seaweed"
)

// TestDrills rehearses the operations that must lose neither money nor documents. Run it with "make drills".
func TestDrills(t *testing.T) {
	t.Parallel()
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
	drill("FourDaysWithoutWorkers", current, drillDowntime(4))
	drill("TenDaysWithoutWorkers", current, drillDowntime(10)) // Longer than documents are tried.
	for _, released := range releaseTrees(t) {
		if isPrevious(t, released) {
			drill(commit(released)+"/APIFirst", released, drillAPIFirst)
			drill(commit(released)+"/WorkersFirst", released, drillWorkersFirst)
			drill(commit(released)+"/RollBack", released, drillRollBack)
		} else {
			drill(commit(released)+"/DirectUpgrade", released, drillDirectUpgrade)
			drill(commit(released)+"/OutdatedAPI", released, drillWorkersFirst)
		}
		drill(commit(released)+"/Recover", released, drillRecoverBesideRelease)
	}
}
