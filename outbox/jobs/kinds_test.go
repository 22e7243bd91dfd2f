package jobs_test

import (
	"encoding/json"
	"testing"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/outbox/jobs"
	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

// TestKindsAreStable pins what is stored with a job, because a worker must run the jobs of other releases.
func TestKindsAreStable(t *testing.T) {
	t.Parallel()
	id := uuid.New()
	want := map[string]struct {
		idField, queue string
		priority       int
	}{
		"buy_label":      {"intent_id", "labels", 0},
		"fetch_document": {"label_id", "labels-ups", 2},
		"void_label":     {"label_id", "labels-ups", 2},
		"search_label":   {"intent_id", "searches", 0},
		"check_label":    {"check_id", "searches", 2},
		"send_manifest":  {"batch_id", "handover", 0},
		"track_labels":   {"", "handover", 2},
	}
	require.Len(t, jobs.Kinds, len(want))
	for kind, w := range want {
		require.Contains(t, jobs.Kinds, kind)
		job := jobs.Resume(kind, id, "ups", jobs.Resumed{Retries: 3, Permit: true})
		require.Equal(t, kind, job.Kind())

		args := `"carrier":"ups","resumed":{"retries":3,"permit":true}}`
		if w.idField != "" {
			args = `"` + w.idField + `":"` + id.String() + `",` + args
		}
		encoded, err := json.Marshal(job)
		require.NoError(t, err)
		require.JSONEq(t, "{"+args, string(encoded))

		require.Equal(t, river.InsertOpts{
			Queue: w.queue, Priority: w.priority, MaxAttempts: 10_000,
			UniqueOpts: river.UniqueOpts{ByArgs: true, ByState: []rivertype.JobState{"available", "pending", "retryable", "running", "scheduled"}},
		}, job.(river.JobArgsWithInsertOpts).InsertOpts(), kind)
	}
	require.Equal(t, "send_events", jobs.SendEvents{}.Kind())
	require.Equal(t, river.InsertOpts{Queue: "webhooks"}, jobs.SendEvents{}.InsertOpts())
}
