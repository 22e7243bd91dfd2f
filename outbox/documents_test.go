package outbox

import (
	"context"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/fetch"
	"waybill/outbox/maintenance"
	"waybill/outbox/problem"
	"waybill/outbox/purchase"
	"waybill/outbox/recovery"
	"waybill/storage/document"
	"waybill/storage/document/documenttest"
)

func setupObjects(t *testing.T) (*testBundle, *documenttest.Memory) {
	t.Helper()
	objects := &documenttest.Memory{}
	return setup(t, keyed, func(c *Config) { c.Objects = objects }), objects
}

func (b *testBundle) must(n int, err error) int {
	b.t.Helper()
	require.NoError(b.t, err)
	return n
}

func (b *testBundle) documentError(id uuid.UUID) error {
	_, _, err := b.box.Documents.Label(b.t.Context(), "fulfilment", id, 1)
	return err
}

func TestObjectStorage(t *testing.T) {
	t.Parallel()
	b, objects := setupObjects(t)
	const inPostgres = `SELECT count(content) FROM label_documents`
	_, uploaded := b.sold()
	require.Zero(t, b.count(inPostgres))
	require.NoError(t, b.documentError(uploaded))

	objects.Down.Store(true)
	_, kept := b.sold()
	require.NoError(t, b.documentError(kept))
	require.ErrorIs(t, b.documentError(uploaded), problem.ErrUnavailable)
	_, err := b.box.Documents.Files.Move(t.Context())
	require.Error(t, err)
	require.Equal(t, 1, b.count(inPostgres))

	objects.Down.Store(false)
	require.Equal(t, 1, b.must(b.box.Documents.Files.Move(t.Context())))
	require.Zero(t, b.count(inPostgres))
	require.NoError(t, b.documentError(kept))
	require.NoError(t, objects.Put(t.Context(), objects.Keys()[0], []byte("corrupt")))
	require.ErrorContains(t, b.documentError(uploaded), "checksum")
}

func TestOrphanedObjects(t *testing.T) {
	t.Parallel()
	b, objects := setupObjects(t)
	_, label := b.sold()
	old := "2015/01/01/00/0000_" + label.String()
	for _, key := range []string{old + "_used", old + "_orphan", "2015/01/foreign", objects.Keys()[0] + "young"} {
		require.NoError(t, objects.Put(t.Context(), key, []byte("x")))
	}
	b.exec(`UPDATE label_documents SET object_key = $1`, old+"_used")
	store := b.box.Documents.Files
	require.Zero(t, b.must(store.FindOrphans(t.Context())), "objects that predate the database are not its own")
	b.exec(`UPDATE maintenance_cursors SET orphans_after = ''`)
	require.NoError(t, recoveries(b.box).Begin(t.Context(), recovery.Restore{LostSince: time.Now().Add(-time.Hour), Actor: "ops", Why: "restore"}))
	require.Zero(t, b.must(store.FindOrphans(t.Context())))
	b.must(recoveries(b.box).End(t.Context(), "ops", "done"))
	require.Equal(t, 3, b.must(store.FindOrphans(t.Context())))
	require.Zero(t, b.must(store.FindOrphans(t.Context())))
	require.Equal(t, 1, b.must(store.DeleteObjects(t.Context())))
	require.NotContains(t, objects.Keys(), old+"_orphan")
	require.Len(t, objects.Keys(), 4)
}

type formCarrier struct {
	*twoStepCarrier
}

func invoiceForm() carrier.Form {
	return carrier.Form{Kind: carrier.CommercialInvoice, Document: carrier.Document{Format: carrier.PDF, Content: []byte("%PDF invoice")}}
}

func (formCarrier) Forms(context.Context, carrier.DocumentRequest) ([]carrier.Form, error) {
	return []carrier.Form{invoiceForm()}, nil
}

func TestForms(t *testing.T) {
	t.Parallel()
	for name, form := range map[string]carrier.Form{"Inline": invoiceForm(), "Linked": {Kind: carrier.CommercialInvoice}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, c, _ := setupTwoSteps(t)
			fetcher := b.box.NewFetcher(map[string]purchase.Account{"sim": {Carrier: formCarrier{c}, Timeout: time.Second}})
			label := *dearLabel()
			label.Forms = []carrier.Form{form}
			c.will(reply{answer: carrier.Result{Outcome: carrier.Bought, Label: &label}})
			s, id := b.sold()
			if name == "Linked" {
				requireSnooze(t, fetchOnce(t, fetcher, id))
				require.NoError(t, b.documentError(id))
				_, err := b.box.Documents.Forms(t.Context(), s.CallerID, id)
				require.ErrorIs(t, err, fetch.ErrDue)
			}
			require.NoError(t, fetchOnce(t, fetcher, id))
			forms, err := b.box.Documents.Forms(t.Context(), s.CallerID, id)
			require.NoError(t, err)
			require.Equal(t, []document.File{{LabelID: id, No: 1, Kind: form.Kind, Format: carrier.PDF, Copies: 1}}, forms)
			doc, err := b.box.Documents.Form(t.Context(), s.CallerID, id, 1)
			require.NoError(t, err)
			require.Equal(t, invoiceForm().Document, doc)
			_, err = b.box.Documents.Form(t.Context(), "another", id, 1)
			require.ErrorIs(t, err, problem.ErrNotFound)
			b.must(b.box.Maintenance.ExpireDocuments(t.Context(), -time.Minute))
			_, err = b.box.Documents.Form(t.Context(), s.CallerID, id, 1)
			require.ErrorIs(t, err, fetch.ErrExpired)
		})
	}
}

func TestRetention(t *testing.T) {
	t.Parallel()
	const addresses = `SELECT count(*) FROM label_intents AS i WHERE i::text LIKE '%Elm St%'`
	t.Run("Documents", func(t *testing.T) {
		t.Parallel()
		b, objects := setupObjects(t)
		_, label := b.sold()
		require.Zero(t, b.must(b.box.Maintenance.ExpireDocuments(t.Context(), time.Hour)))
		require.Equal(t, 1, b.must(b.box.Maintenance.ExpireDocuments(t.Context(), -time.Minute)))
		require.ErrorIs(t, b.documentError(label), fetch.ErrExpired)
		b.must(b.box.Documents.Files.DeleteObjects(t.Context()))
		require.Empty(t, objects.Keys())
		require.Equal(t, 1, b.count(addresses))
	})
	t.Run("PersonalDataOfUnresolvedIntentsWaits", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		_, pending := b.accepted()
		b.sold()
		b.must(b.box.Maintenance.ExpirePersonalData(t.Context(), time.Hour))
		require.Equal(t, 2, b.count(addresses))
		b.must(b.box.Maintenance.ExpirePersonalData(t.Context(), 0))
		require.Equal(t, 1, b.count(addresses))
		require.NoError(t, b.work(pending))
		require.Equal(t, "2 Elm St", b.carrier.calls[1].Shipment.ShipTo.Street1)
		require.Equal(t, 1, b.must(b.box.Maintenance.ExpirePersonalData(t.Context(), 0)))
		require.Zero(t, b.count(addresses))
	})
	t.Run("EraseOrder", func(t *testing.T) {
		t.Parallel()
		b, _, s := setupFailover(t, keyed)
		s.Parcel = s.Parcel.WithOrder("shop", "#1", true)
		id := b.accept(s).IntentID
		_, err := b.box.Maintenance.EraseOrder(t.Context(), "shop", "#1", "ops", "request")
		require.ErrorIs(t, err, maintenance.ErrUnresolved)
		_, err = b.box.Maintenance.EraseOrder(t.Context(), "", "#1", "ops", "request")
		require.ErrorIs(t, err, problem.ErrNotFound)
		require.NoError(t, b.work(id))
		before := b.accept(s)
		for range 2 {
			require.Equal(t, 1, b.eraseOrder("shop", "#1"))
		}
		require.Zero(t, b.count(addresses))
		require.Equal(t, 1, b.count(`SELECT count(*) FROM audit_log WHERE subject = 'shop #1'`))
		require.ErrorIs(t, b.documentError(before.LabelID), fetch.ErrExpired)
		b.exec(`DELETE FROM idempotency_keys`)
		require.Equal(t, before.Body, b.accept(s).Body)
		s.Key = "another"
		require.Equal(t, accept.ParcelLabelled, b.accept(withBody(s, "another")).Kind)
	})
}

// eraseOrder returns the number of the order's intents.
func (b *testBundle) eraseOrder(shop, order string) int {
	b.t.Helper()
	erasure, err := b.box.Maintenance.EraseOrder(b.t.Context(), shop, order, "ops", "request")
	require.NoError(b.t, err)
	return erasure.Intents
}
