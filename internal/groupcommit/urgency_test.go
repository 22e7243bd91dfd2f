package groupcommit_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/groupcommit"
)

func TestTheMostUrgentItemDecidesWhenItsBatchBegins(t *testing.T) {
	t.Parallel()
	const (
		ms                   = time.Millisecond
		took, gather, linger = 10 * ms, 40 * ms, 100 * ms
		arrival              = 20 * ms
		paced, now, patient  = groupcommit.Paced, groupcommit.Immediate, groupcommit.Patient
	)
	for name, tt := range map[string]struct {
		items []groupcommit.Urgency // They arrive one after the other, while a heavy load makes batches wait.
		heavy bool

		// batches has the start of each batch, measured from that of the batch before the items.
		batches []time.Duration
	}{
		"Patient":               {items: []groupcommit.Urgency{patient, patient}, batches: []time.Duration{linger}},
		"Paced":                 {items: []groupcommit.Urgency{paced, paced}, batches: []time.Duration{gather}},
		"Immediate":             {items: []groupcommit.Urgency{now}, batches: []time.Duration{arrival}},
		"PacedAfterPatient":     {items: []groupcommit.Urgency{patient, paced}, batches: []time.Duration{gather}},
		"ImmediateAfterPatient": {items: []groupcommit.Urgency{patient, now}, batches: []time.Duration{arrival + ms}},
		"ImmediateAfterPaced":   {items: []groupcommit.Urgency{paced, now}, batches: []time.Duration{arrival + ms}},
		"PatientAfterImmediate": {items: []groupcommit.Urgency{now, patient}, batches: []time.Duration{arrival, arrival + linger}},
		"Full":                  {items: []groupcommit.Urgency{patient, patient, patient, patient}, batches: []time.Duration{arrival + 3*ms}},
		"BehindAHeavyItem":      {items: []groupcommit.Urgency{patient, patient}, heavy: true, batches: []time.Duration{linger, linger + took}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var began []time.Time
				b := groupcommit.NewWeighed(t.Context(), groupcommit.Config{Flushers: 1, MaxBatch: 4, MaxWeight: 1, Gather: gather, Linger: linger},
					func(heavy bool) int { return map[bool]int{true: 1}[heavy] },
					func(_ context.Context, items []bool) ([]bool, error) {
						began = append(began, time.Now())
						<-time.After(took)
						return items, nil
					})
				var done sync.WaitGroup
				submit := func(u groupcommit.Urgency, heavy bool) {
					done.Go(func() { _, _ = b.Do(groupcommit.WithUrgency(t.Context(), u), heavy) })
					synctest.Wait()
				}
				for range 3 { // The second batch has two items, which is a heavy load.
					submit(paced, false)
				}
				<-time.After(took + arrival)
				for _, u := range tt.items {
					submit(u, tt.heavy)
					<-time.After(ms)
				}
				done.Wait()
				require.NoError(t, b.Close(t.Context()))
				var batches []time.Duration
				for _, at := range began[2:] {
					batches = append(batches, at.Sub(began[1]))
				}
				require.Equal(t, tt.batches, batches)
			})
		})
	}
}
