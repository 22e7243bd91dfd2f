//go:build compat

package compat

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
		return func(m *managed) { m.leadTo(pgrig.Move(m.t, m.cluster, mode)) }
	}
	crash, reschedule := move(pgcluster.Immediate), move(pgcluster.Fast)
	restarted := func(happen func(*managed)) func(*managed) {
		return func(m *managed) {
			m.stop()
			happen(m)
			m.restart(current)
		}
	}
	newPort := restarted(func(m *managed) { m.moveTo(ownerURL(serverAddress(pgrig.Move(m.t, m.cluster, pgcluster.Fast)))) })
	for name, e := range map[string]event{
		"NodeLost/ProcessesRun": {plain, func(m *managed) { m.underLoad(func() { crash(m) }) }},
		"NodeLost/OnlyTheAPIRuns": {plain, func(m *managed) {
			m.running[1].Kill()
			crash(m)
			m.start("worker")
		}},
		"NodeLost/Declared": {declared, restarted(crash)},
		"NodeLost/Marker":   {marker, restarted(crash)},
		"Rescheduled":       {plain, restarted(reschedule)},
		"RescheduledAfterANewName": {plain, func(m *managed) {
			m.name = pgrig.NewEndpoint(m.t, m.cluster)
			m.moveTo(strings.Replace(ownerURL(m.name.Address()), "127.0.0.1", "localhost", 1))
			m.restart(current)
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
			m.stop()
			require.NoError(m.t, standby.Restart(m.t.Context(), pgcluster.Fast)) // The update begins with the standby.
			age(m.t, m.cluster, "2 days")
			m.promote(standby, pgcluster.Fast)
			m.restart(current)
		}},
		"Neon/WakesAfterTwoDays": {managedConfig{neon: true}, restarted(func(m *managed) {
			age(m.t, m.cluster, "2 days")
			crash(m)
		})},
		"Aurora/ProcessesRun": {managedConfig{aurora: true}, crash},
		"Aurora/Declared":     {managedConfig{aurora: true, declared: true}, restarted(crash)},
		"Aurora/FunctionsAppear": {managedConfig{aurora: true}, restarted(func(m *managed) {
			asSuperuser(m.t, m.cluster, `GRANT EXECUTE ON FUNCTION pg_current_wal_lsn, pg_walfile_name TO PUBLIC`)
			require.NoError(m.t, m.cluster.Restart(m.t.Context(), pgcluster.Fast))
			m.db.Reset()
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
			backup := pgrig.BaseBackup(m.t, m.cluster)
			lost := m.lose()
			m.stop()
			m.leadTo(pgrig.StartFrom(m.t, backup))
			age(m.t, m.cluster, interval)
			if m.config.aurora {
				asSuperuser(m.t, m.cluster, `INSERT INTO clean_start DEFAULT VALUES`) // Aurora keeps unlogged tables.
			}
			if m.config.neon {
				asSuperuser(m.t, m.cluster, `ALTER DATABASE waybill SET neon.timeline_id = 'b'`)
			}
			m.restart(current)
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
			require.Contains(m.t, report, "warn  no protection by system identifier and timeline: the server refuses")
			require.Contains(m.t, report, "- a snapshot or base backup that is restored at the server's own address")
			snapshot("0", "dismiss")(m)
			require.Less(m.t, m.refusals(), 15, "each process and command tries the functions once, not every second")
		}},
		"PointInTime/Declared": {managedConfig{declared: true}, func(m *managed) {
			require.Contains(m.t, m.doctor(), "within five minutes of being taken")
			backup := pgrig.BaseBackup(m.t, m.cluster)
			target := time.Now()
			lost := m.lose()
			m.stop()
			m.leadTo(pgrig.RestoreTo(m.t, m.cluster, backup, target))
			m.restart(current)
			m.holds(lost, "begin")
		}},
		"InPlace/TheAPIReconnectsLate": {managedConfig{declared: true}, func(m *managed) {
			backup := pgrig.BaseBackup(m.t, m.cluster)
			lost := m.lose()
			m.running[1].Kill()
			api := m.running[0]
			require.NoError(m.t, api.Signal(syscall.SIGSTOP))
			pgrig.RestoreInPlace(m.t, m.cluster, backup)
			m.db.Reset()
			m.start("worker")
			m.awaitTrue(`(SELECT lost_reason LIKE '%has not reported yet%' FROM database_lineage)`)
			require.NoError(m.t, api.Signal(syscall.SIGCONT))
			m.holds(lost, "begin")
		}},
		"PausedAPIIsNoWitness": {managedConfig{}, func(m *managed) {
			m.running[1].Kill()
			lost, api := m.next(), m.running[0]
			require.Equal(m.t, http.StatusAccepted, m.post(lost).status)
			require.NoError(m.t, api.Signal(syscall.SIGSTOP))
			pausedAt, backup := time.Now(), pgrig.BaseBackup(m.t, m.cluster)
			worker := m.start("worker")
			m.awaitTrue(`NOT EXISTS (SELECT FROM label_intents WHERE finished_at IS NULL)`)
			m.await("the pause is too long for a stall", func() bool { return time.Since(pausedAt) > 7*time.Second })
			worker.Kill()
			m.leadTo(pgrig.StartFrom(m.t, backup))
			require.NoError(m.t, api.Signal(syscall.SIGCONT))
			m.awaitTrue(`EXISTS (SELECT FROM lineage_witnesses WHERE cardinality(servers) = 2)`)
			m.start("worker")
			m.holds(lost, "dismiss")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e.happen(newManaged(t, e.config))
		})
	}
}
