//go:build drills

package drills

import (
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/test/pgrig"
	"waybill/test/seaweed"
	"waybill/test/stack"
)

type event struct {
	config managedConfig
	happen func(*managed)
}

// TestDrillsOfLosslessEvents requires that purchases resume without a person, given a witness or the declaration.
func TestDrillsOfLosslessEvents(t *testing.T) {
	t.Parallel()
	plain, declared, marker := managedConfig{}, managedConfig{declared: true}, managedConfig{store: seaweed.Start(t)}
	move := func(mode pgcluster.StopMode) func(*managed) {
		return func(m *managed) { m.leadTo(pgrig.Move(m.T, m.cluster, mode)) }
	}
	crash, reschedule := move(pgcluster.Immediate), move(pgcluster.Fast)
	restarted := func(happen func(*managed)) func(*managed) {
		return func(m *managed) {
			m.Stop()
			happen(m)
			m.Restart(stack.Current)
		}
	}
	newPort := restarted(func(m *managed) { m.moveTo(ownerURL(serverAddress(pgrig.Move(m.T, m.cluster, pgcluster.Fast)))) })
	for name, e := range map[string]event{
		"NodeLost/ProcessesRun": {plain, func(m *managed) { m.underLoad(func() { crash(m) }) }},
		"NodeLost/OnlyTheAPIRuns": {plain, func(m *managed) {
			m.Running[1].Kill()
			crash(m)
			m.Start("worker")
		}},
		"NodeLost/Declared": {declared, restarted(crash)},
		"NodeLost/Marker":   {marker, restarted(crash)},
		"Rescheduled":       {plain, restarted(reschedule)},
		"RescheduledAfterANewName": {plain, func(m *managed) {
			m.name = pgrig.NewEndpoint(m.T, m.cluster)
			m.moveTo(strings.Replace(ownerURL(m.name.Address()), "127.0.0.1", "localhost", 1))
			m.Restart(stack.Current)
			m.resumes()
			restarted(reschedule)(m)
		}},
		"NewPort/Declared": {declared, newPort},
		"NewPort/Marker":   {marker, newPort},
		"AsynchronousSwitchover": {plain, func(m *managed) {
			standby := m.standby(false)
			m.underLoad(func() { m.promote(standby, pgcluster.Fast) })
		}},
		"SynchronousSwitchoverAfterTwoDays": {plain, func(m *managed) {
			standby := m.standby(true)
			m.Stop()
			require.NoError(m.T, standby.Restart(m.T.Context(), pgcluster.Fast)) // The update begins with the standby.
			age(m.T, m.cluster, "2 days")
			m.promote(standby, pgcluster.Fast)
			m.Restart(stack.Current)
		}},
		"Neon/WakesAfterTwoDays": {managedConfig{neon: true}, restarted(func(m *managed) {
			age(m.T, m.cluster, "2 days")
			crash(m)
		})},
		"Aurora/ProcessesRun": {managedConfig{aurora: true}, crash},
		"Aurora/Declared":     {managedConfig{aurora: true, declared: true}, restarted(crash)},
		"Aurora/FunctionsAppear": {managedConfig{aurora: true}, restarted(func(m *managed) {
			asSuperuser(m.T, m.cluster, `GRANT EXECUTE ON FUNCTION pg_current_wal_lsn, pg_walfile_name TO PUBLIC`)
			require.NoError(m.T, m.cluster.Restart(m.T.Context(), pgcluster.Fast))
			m.DB.Reset()
		})},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newManaged(t, e.config)
			e.happen(m)
			m.resumes()
		})
	}
}

// TestDrillsOfRestoresUnderTheSameURL requires that a restore is held, unless doctor has said that it would not be.
func TestDrillsOfRestoresUnderTheSameURL(t *testing.T) {
	t.Parallel()
	s3 := seaweed.Start(t)
	// snapshot restores a backup of the given age on another server, while all processes are stopped.
	snapshot := func(interval, command string) func(*managed) {
		return func(m *managed) {
			backup := pgrig.BaseBackup(m.T, m.cluster)
			lost := m.lose()
			m.Stop()
			m.leadTo(pgrig.StartFrom(m.T, backup))
			age(m.T, m.cluster, interval)
			if m.config.aurora {
				asSuperuser(m.T, m.cluster, `INSERT INTO clean_start DEFAULT VALUES`) // Aurora keeps unlogged tables.
			}
			if m.config.neon {
				asSuperuser(m.T, m.cluster, `ALTER DATABASE waybill SET neon.timeline_id = 'b'`)
			}
			m.Restart(stack.Current)
			m.holds(lost, command)
		}
	}
	for name, e := range map[string]event{
		"Snapshot":                  {managedConfig{}, snapshot("0", "dismiss")},
		"Snapshot/Declared":         {managedConfig{declared: true}, snapshot("10 minutes", "begin")},
		"Snapshot/DeclaredAndFresh": {managedConfig{declared: true, store: s3}, snapshot("0", "begin")},
		"Aurora/Declared":           {managedConfig{aurora: true, declared: true}, snapshot("10 minutes", "begin")},
		"Neon":                      {managedConfig{neon: true, declared: true}, snapshot("0", "begin")},
		"Aurora/Marker":             {managedConfig{aurora: true, store: s3}, snapshot("0", "begin")},
		"Aurora": {managedConfig{aurora: true}, func(m *managed) {
			report := m.doctor()
			require.Contains(m.T, report, "warn  no protection by system identifier and timeline: the server refuses")
			require.Contains(m.T, report, "- a snapshot or base backup that is restored at the server's own address")
			snapshot("0", "dismiss")(m)
			require.Less(m.T, m.refusals(), 15, "each process and command tries the functions once, not every second")
		}},
		"PointInTime/Declared": {managedConfig{declared: true}, func(m *managed) {
			require.Contains(m.T, m.doctor(), "within five minutes of being taken")
			backup := pgrig.BaseBackup(m.T, m.cluster)
			target := time.Now()
			lost := m.lose()
			m.Stop()
			m.leadTo(pgrig.RestoreTo(m.T, m.cluster, backup, target))
			m.Restart(stack.Current)
			m.holds(lost, "begin")
		}},
		"InPlace/TheAPIReconnectsLate": {managedConfig{declared: true}, func(m *managed) {
			backup := pgrig.BaseBackup(m.T, m.cluster)
			lost := m.lose()
			m.Running[1].Kill()
			api := m.Running[0]
			require.NoError(m.T, api.Signal(syscall.SIGSTOP))
			pgrig.RestoreInPlace(m.T, m.cluster, backup)
			m.DB.Reset()
			m.Start("worker")
			m.AwaitTrue(`(SELECT lost_reason LIKE '%has not reported yet%' FROM database_lineage)`)
			require.NoError(m.T, api.Signal(syscall.SIGCONT))
			m.holds(lost, "begin")
		}},
		"PausedAPIIsNoWitness": {managedConfig{}, func(m *managed) {
			m.Running[1].Kill()
			lost, api := m.next(), m.Running[0]
			require.Equal(m.T, http.StatusAccepted, m.Post(lost).Status)
			require.NoError(m.T, api.Signal(syscall.SIGSTOP))
			pausedAt, backup := time.Now(), pgrig.BaseBackup(m.T, m.cluster)
			worker := m.Start("worker")
			m.AwaitTrue(`NOT EXISTS (SELECT FROM label_intents WHERE finished_at IS NULL)`)
			m.Await("the pause is too long for a stall", func() bool { return time.Since(pausedAt) > 7*time.Second })
			worker.Kill()
			m.leadTo(pgrig.StartFrom(m.T, backup))
			require.NoError(m.T, api.Signal(syscall.SIGCONT))
			m.AwaitTrue(`EXISTS (SELECT FROM lineage_witnesses WHERE cardinality(servers) = 2)`)
			m.Start("worker")
			m.holds(lost, "dismiss")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e.happen(newManaged(t, e.config))
		})
	}
}
