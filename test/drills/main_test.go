//go:build drills

// Package drills rehearses outages, restores, copies, upgrades and changes of settings with real programs.
// Run it with "make drills".
package drills

import (
	"testing"

	"waybill/test"
	"waybill/test/seaweed"
	"waybill/test/stack"
)

func TestMain(m *testing.M) { test.Main(m) }

// TestDrills rehearses the operations that must lose neither money nor documents.
func TestDrills(t *testing.T) {
	t.Parallel()
	s3 := seaweed.Start(t)
	drill := func(name, tree string, run func(*testing.T, *site)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, newSite(t, s3, tree))
		})
	}
	drill("RestoreDump", stack.Current, drillRestoreDump)
	drill("RestoreToAPointInTime", stack.Current, drillPointInTime)
	drill("PgUpgrade", stack.Current, drillPgUpgrade)
	drill("LogicalCopy", stack.Current, drillLogicalCopy)
	drill("PhysicalCopy", stack.Current, drillPhysicalCopy)
	drill("ChangeBucket", stack.Current, drillChangeBucket)
	drill("RenameAccount", stack.Current, drillRenameAccount)
	drill("FourDaysWithoutWorkers", stack.Current, drillDowntime(4))
	drill("TenDaysWithoutWorkers", stack.Current, drillDowntime(10)) // Longer than documents are tried.
	released := stack.PreviousTree(t)
	drill("Upgrade/APIFirst", released, drillAPIFirst)
	drill("Upgrade/WorkersFirst", released, drillWorkersFirst)
	drill("Upgrade/RollBack", released, drillRollBack)
	drill("Upgrade/Recover", released, drillRecoverBesideRelease)
}
