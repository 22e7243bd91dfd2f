package outbox

import (
	"context"
	"errors"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/fetch"
	"waybill/outbox/internal/intent"
	"waybill/outbox/purchase"
)

// linkingCarrier's responses link to their documents.
type linkingCarrier struct {
	*twoStepCarrier
	err     error
	fetched []string
}

func (c *linkingCarrier) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	res := c.twoStepCarrier.Buy(ctx, p)
	res.Label.DocumentLink = "https://files.example/" + res.Label.ID
	return res
}

func (c *linkingCarrier) FetchLink(_ context.Context, link string, format carrier.Format) (carrier.Document, error) {
	c.fetched = append(c.fetched, link)
	return carrier.Document{Format: format, Content: []byte("%PDF from the link")}, c.err
}

func TestLinkedDocumentCommitsWithItsLabel(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		caps          carrier.Capabilities
		err           error
		fetches, jobs int
	}{
		"Fetched":      {caps: byLookup, fetches: 1},
		"HostDown":     {caps: byLookup, err: errors.New("status 503"), fetches: 1, jobs: 1},
		"BlindAccount": {caps: blind, jobs: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, tt.caps)
			c := &linkingCarrier{twoStepCarrier: &twoStepCarrier{fakeCarrier: b.carrier}, err: tt.err}
			accounts := map[string]purchase.Account{"sim": {Carrier: c, Timeout: b.box.cfg.Lease / 3}}
			b.use(accounts)
			s, id := b.sold()

			require.Len(t, c.fetched, tt.fetches)
			require.Equal(t, tt.jobs, b.count(`SELECT count(*) FROM river_job WHERE kind = 'fetch_document'`))
			if tt.jobs > 0 {
				require.ErrorIs(t, b.documentError(id), fetch.ErrDue)
				require.NoError(t, fetchOnce(t, b.box.NewFetcher(accounts), id))
			}
			doc, _, err := b.box.Documents.Label(t.Context(), s.CallerID, id, 1)
			require.NoError(t, err)
			require.Equal(t, tt.jobs == 0, string(doc.Content) == "%PDF from the link")
		})
	}
}

func TestLinkedDocumentIsKeptForTheReview(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup)
	b.use(map[string]purchase.Account{"sim": {Carrier: &linkingCarrier{twoStepCarrier: &twoStepCarrier{fakeCarrier: b.carrier}}, Timeout: b.box.cfg.Lease / 3}})
	s, id := b.accepted()
	label := *dearLabel()
	label.Reference = referenceOf(s)
	b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Unknown, Code: "wrong_service", Label: &label}})
	b.workOn(id, 1)
	require.Equal(t, 1, b.count(`SELECT count(*) FROM kept_documents WHERE format = 'pdf' AND content = '%PDF from the link'`))
}

// Each call of one batch gets its own result and its own preparation.
func TestJournalBatchDecidesEachCall(t *testing.T) {
	t.Parallel()
	b, c, _ := setupTwoSteps(t)
	var ids []uuid.UUID
	var items []*intent.Call
	for _, remoteID := range []string{"shp_ok", "shp_expired", "shp_cancelled", "shp_other"} {
		_, id := b.accepted()
		claim, err := b.box.claim(t.Context(), id, c)
		require.NoError(t, err)
		claim.Order.RemoteID = remoteID
		ids, items = append(ids, id), append(items, &intent.Call{Claim: claim})
	}
	b.expireLease(ids[1])
	b.exec(`UPDATE label_intents SET cancelled_by = 'shop' WHERE intent_id = $1`, ids[2])

	for range 2 { // as after a commit whose outcome is unknown
		held, err := b.box.intents.RecordCallBatch(t.Context(), items)
		require.NoError(t, err)
		require.Equal(t, []bool{true, false, false, true}, held)
	}
	for n, want := range []string{"shp_ok", "", "", "shp_other"} {
		require.Equal(t, want, b.remoteID(ids[n]))
		require.Equal(t, min(len(want), 1), b.row(ids[n]).Calls)
		require.Equal(t, 1, b.row(ids[n]).Attempts)
	}
}
