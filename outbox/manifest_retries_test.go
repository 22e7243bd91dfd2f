package outbox

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/manifest"
)

// leaveAttempts uses up all but n attempts of every batch.
func (m *manifesting) leaveAttempts(n int) {
	m.exec(`UPDATE manifest_batches SET failures = $1`, manifest.Retries.Attempts-n)
}

func TestManifestRetries(t *testing.T) {
	t.Parallel()
	unavailable := responds(carrier.ManifestResult{Outcome: carrier.ManifestNotCreated})

	t.Run("IgnoreDowntimeAndARemovedAccount", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		made := m.create(m.buy())
		m.exec(`UPDATE manifest_batches SET created_at = created_at - interval '4 days'`)
		m.leaveAttempts(1)
		working := m.sender
		m.sender = m.box.NewManifester(nil)
		m.step()
		require.Equal(t, "pending", m.get(ownScope, made.ID).State)
		m.sender = working
		require.Equal(t, "created", m.finish(made).State)
	})

	t.Run("IgnoreThrottling", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		made := m.create(m.buy())
		m.leaveAttempts(1)
		m.account.script = append(m.account.script, responds(carrier.ManifestResult{Outcome: carrier.ManifestNotCreated, AccountFault: carrier.Throttled}))
		m.step()
		require.Len(t, m.account.sent, 1)
		require.Equal(t, "pending", m.get(ownScope, made.ID).State)
	})

	t.Run("StartAgainForAMissingDocument", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		made := m.create(m.buy())
		m.leaveAttempts(1)
		m.account.script = append(m.account.script, madeBut(func(r *carrier.ManifestResult) { r.Forms[0].Document = carrier.Document{} }))
		m.account.findResult = carrier.ManifestResult{Outcome: carrier.ManifestUnknown}
		m.step()
		m.step()
		require.Equal(t, "pending", m.get(ownScope, made.ID).Forms[0].DocumentState)
		m.leaveAttempts(1)
		done := m.finish(made)
		require.Equal(t, []string{"created", "lost"}, []string{done.State, done.Forms[0].DocumentState})
		require.Len(t, m.account.looked, 2)
	})

	t.Run("NameAShipDateThatHasPassed", func(t *testing.T) {
		t.Parallel()
		m := setupManifests(t, carrier.ManifestRules{})
		l := m.buy()
		past := time.Now().UTC().AddDate(0, 0, -2).Format(time.DateOnly)
		for reason, step := range map[string]manifestStep{
			"rejected": responds(carrier.ManifestResult{Outcome: carrier.ManifestRejected}), "given_up": unavailable,
		} {
			for _, date := range []string{m.date, past} {
				made := m.create(l)
				m.exec(`UPDATE manifest_batches SET ship_date = $1::text::date`, date)
				m.leaveAttempts(1)
				m.account.script = append(m.account.script, step)
				b := m.finish(made).Batches[0]
				require.Equal(t, reason, b.Reason)
				if date == past {
					require.Contains(t, b.Detail, "The ship date, "+past+", has passed")
				} else {
					require.NotContains(t, b.Detail, "ship date")
				}
			}
		}
		require.Len(t, m.account.sent, 4, "a late manifest is still sent")
	})
}
