package outbox

import (
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/manifest"
	"waybill/outbox/query"
)

var untilMidnight = carrier.ManifestRules{Deadline: carrier.ManifestDeadline{Time: 24 * time.Hour}}

// buyLate returns a label that was bought three days ago, and shipped on that day.
func (m *manifesting) buyLate() query.Label {
	m.t.Helper()
	l := m.buy(func(s *accept.Submission) { s.Shipment.ShipDate = "" })
	day, err := time.Parse(time.DateOnly, m.date)
	require.NoError(m.t, err)
	m.exec(`UPDATE labels SET bought_at = $2 WHERE label_id = $1`, l.ID, day.AddDate(0, 0, -5))
	return l
}

func TestManifestDeadlines(t *testing.T) {
	t.Parallel()
	rejects := func(labels ...query.Label) manifestStep {
		r := carrier.ManifestResult{Outcome: carrier.ManifestRejected, Code: "160398"}
		for _, l := range labels {
			r.Refused = append(r.Refused, l.TrackingNo)
		}
		return responds(r)
	}

	t.Run("DecideWhatIsOffered", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, untilMidnight)
		m.buy(func(s *accept.Submission) { s.Shipment.TimeZone = "Asia/Tokyo" })
		m.buyLate()
		day, err := time.Parse(time.DateOnly, m.date)
		require.NoError(t, err)
		ready := func(day time.Time) manifest.Readiness {
			r, err := m.manifests.Ready(t.Context(), ownScope, "", day.Format(time.DateOnly))
			require.NoError(t, err)
			return r
		}
		require.Equal(t, day.Add(15*time.Hour), ready(day).Groups[0].Deadline)
		require.Empty(t, ready(day).PastDeadline)

		past := day.AddDate(0, 0, -5)
		late := ready(past)
		require.Empty(t, late.Groups)
		require.Equal(t, []any{1, past.AddDate(0, 0, 1)}, []any{late.PastDeadline[0].Labels, late.PastDeadline[0].Deadline})

		m.account.rules.Deadline.Time = time.Hour
		m.exec(`UPDATE labels SET bought_at = bought_at + interval '2 hours' WHERE bought_at = $1`, past)
		require.Equal(t, past.Add(25*time.Hour), ready(past).PastDeadline[0].Deadline, "a label bought after the nightly run waits for the next")

		m.account.rules = carrier.ManifestRules{}
		require.Zero(t, ready(past).Groups[0].Deadline)
	})

	t.Run("NeverPreventARequestOrALookup", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, untilMidnight)
		good, bad := m.buyLate(), m.buyLate()
		m.account.script = append(m.account.script, rejects(bad), madeBut(loseResponse))
		made := m.create(good, bad)
		require.Contains(t, made.Batches[0].Detail, "deadline for the ship date "+made.Batches[0].ShipDate+" has passed")
		require.Contains(t, made.Batches[0].Detail, "scan each parcel")
		done := m.finish(made)
		require.Equal(t, []any{"created", "", 1}, []any{done.State, done.Batches[0].Detail, len(m.account.looked)})
		require.Equal(t, map[uuid.UUID]string{bad.ID: "refused"}, leftOff(done))
	})

	t.Run("ExplainARejection", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, untilMidnight)
		first, second, timely := m.buyLate(), m.buyLate(), m.buy()
		for _, script := range [][]manifestStep{{rejects()}, {rejects(first, second)}, {rejects(first), rejects(second)}} {
			m.account.script = script
			done := m.finish(m.create(first, second))
			b := done.Batches[0]
			require.Equal(t, []any{"failed", "deadline_passed", "160398", 2}, []any{done.State, b.Reason, b.CarrierCode, done.LeftOffCount})
			require.Contains(t, b.Detail, "The labels are still valid. Have the driver scan each parcel.")
		}
		m.account.script = []manifestStep{rejects()}
		b := m.finish(m.create(timely)).Batches[0]
		require.Equal(t, "rejected", b.Reason)
		require.NotContains(t, b.Detail, "deadline")
	})
}
