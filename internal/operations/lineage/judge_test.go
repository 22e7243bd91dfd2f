package lineage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestQuestion(t *testing.T) {
	t.Parallel()
	seen := time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)
	original := server{
		identity: "1/2", timeline: "1", synchronous: true, seenAt: seen, clean: true,
		place: place{StartedAt: seen.Add(-time.Hour), Database: 5, Host: "10.0.0.1", Port: "5432", Endpoint: "db:5432"},
	}
	type change func(*server)
	var (
		crashed   change = func(s *server) { s.clean = false }
		elsewhere change = func(s *server) { s.place.Host = "10.0.0.2" }
		otherPort change = func(s *server) { s.place.Port = "5433" }
		otherURL  change = func(s *server) { s.place.Endpoint = "staging:5432" }
		promoted  change = func(s *server) { s.timeline, s.clean = "2", false }
		template  change = func(s *server) { s.place.Database = 6 }
	)
	followed := witness{present: true, followed: true}
	for name, tt := range map[string]struct {
		changes []change
		witness witness
		stored  string
		want    string
	}{
		"Restart":                 {},
		"PowerLoss":               {changes: []change{crashed}},
		"NewProxy":                {changes: []change{crashed, otherURL}},
		"Rescheduled":             {changes: []change{elsewhere}},
		"Failover":                {changes: []change{elsewhere, promoted}},
		"CrashWithWitness":        {changes: []change{elsewhere, crashed}, witness: followed},
		"BaseBackup":              {changes: []change{otherPort, crashed, otherURL}, want: movedReason},
		"SnapshotUnderTheSameURL": {changes: []change{elsewhere, crashed}, want: movedReason},
		"ColdCopy":                {changes: []change{elsewhere, otherURL}, want: movedReason},
		"PromotedCopy":            {changes: []change{elsewhere, promoted, otherURL}, want: movedReason},
		"Template":                {changes: []change{template}, want: "copied within its cluster"},
		"WitnessRefutes":          {stored: movedReason, witness: followed},
		"WorkerOfTheCopyDoesNot":  {stored: movedReason, witness: witness{present: true}, want: movedReason},
		"WitnessKeepsOthers":      {stored: "a dump", witness: followed, want: "a dump"},
		"WitnessMissesACommit":    {stored: movedReason, witness: witness{true, true, true}, want: "lacks a commit"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			now := original
			now.place.StartedAt = seen.Add(time.Minute)
			for _, change := range tt.changes {
				change(&now)
			}
			got := (&record{server: original, reason: tt.stored}).question(now, tt.witness)
			if tt.want == "" {
				require.Empty(t, got)
			} else {
				require.Contains(t, got, tt.want)
			}
		})
	}
}

func TestDataDirectoryOutranksThePort(t *testing.T) {
	t.Parallel()
	last := place{Host: "laptop", Port: "40001", Directory: "/run/data"}
	require.False(t, place{Host: "laptop", Port: "40002", Directory: "/run/data"}.movedFrom(last))
	require.True(t, place{Host: "laptop", Port: "40001", Directory: "/copy/data"}.movedFrom(last))
	require.True(t, place{Host: "laptop", Port: "40002"}.movedFrom(last))
}
