package e2e

import (
	"errors"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/Shopify/toxiproxy/v2/toxics"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	waybill "waybill/client"
	"waybill/simulator"
	"waybill/test/rig"
)

// shop is a stack whose caller buys with package client, over a link that can be troubled.
type shop struct {
	*stack
	api   *process
	link  *link
	buyer *waybill.Client

	// hold, while there is one, is where charges are held back.
	hold atomic.Pointer[gate]

	// busy counts the answers 503.
	busy atomic.Int64
}

func newShop(t *testing.T) *shop {
	t.Helper()
	s := &shop{}
	carrier := startCarrier(t, simulator.Faults{}, hooks{charged: func(e simulator.Entry) {
		if hold := s.hold.Load(); hold != nil {
			hold.charged(e)
		}
	}})
	// An API that was killed comes back under its address.
	addr := rig.FreeAddr(t)
	s.stack = newStack(t, carrier, settings{cuttable: true, env: []string{"WAYBILL_API_ADDR=" + addr}})
	s.api = s.startAPI()
	s.startWorker()
	s.link = newLink(t, addr)
	var err error
	s.buyer, err = waybill.New(waybill.Config{URL: "http://" + s.link.listen, APIKey: s.key, Transport: s})
	require.NoError(t, err)
	return s
}

// RoundTrip sends the client's requests, and counts those that meet a busy service.
func (s *shop) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := s.client.Transport.RoundTrip(r)
	if err == nil && resp.StatusCode == http.StatusServiceUnavailable {
		s.busy.Add(1)
	}
	return resp, err
}

// holdCharges has the carrier charge and not answer, until the gate is opened.
func (s *shop) holdCharges() *gate {
	hold := newGate()
	s.t.Cleanup(hold.open)
	s.hold.Store(hold)
	return hold
}

func parcelOf(order int64) waybill.LabelRequest {
	return waybill.LabelRequest{
		OrderID: order, ParcelNo: 1, Service: "ground", WeightG: 1450,
		ShipTo: waybill.Address{
			Name: "Ada Byron", Street1: "12 Mill Lane", City: "Boise", State: "ID", PostalCode: "83702", Country: "US",
			Phone: "2085550100", Email: "ada@example.com",
		},
	}
}

// whatever buys a label while something breaks, and mends it; the label is there all the same, and whoever asks again
// gets the same one.
func (s *shop) whatever(r waybill.LabelRequest, breaks func(), mends func()) {
	s.t.Helper()
	var buying errgroup.Group
	var label waybill.BoughtLabel
	breaks()
	buying.Go(func() (err error) {
		label, err = s.buyer.Buy(s.t.Context(), r)
		return err
	})
	mends()
	require.NoError(s.t, buying.Wait())
	require.NotEmpty(s.t, label.TrackingNo)
	for range 4 {
		buying.Go(func() error {
			again, err := s.buyer.Buy(s.t.Context(), r)
			if err == nil && again != label {
				err = errors.New("another answer to " + r.IdempotencyKey())
			}
			return err
		})
	}
	require.NoError(s.t, buying.Wait())
}

// TestPackageClient: labels are bought with package client while everything between it and the carrier breaks. Each is
// bought once, and there is no error that its caller would have to see to.
func TestPackageClient(t *testing.T) {
	t.Parallel()
	s := newShop(t)

	// The API dies when the label is charged for and the client waits.
	var hold *gate
	s.whatever(parcelOf(1), func() { hold = s.holdCharges() }, func() {
		<-hold.reached
		s.api.Kill()
		s.api = s.startAPI()
		hold.open()
	})

	// Answers are cut off: in their head, then in their body.
	for n, bytes := range []int64{100, 600} {
		s.whatever(parcelOf(int64(2+n)), func() {
			s.link.set("downstream", &toxics.LimitDataToxic{Bytes: bytes})
		}, func() {
			before := s.link.passed["downstream"].Load()
			rig.Await(t, "two answers are cut off", func() bool {
				return s.link.passed["downstream"].Load() >= before+2
			})
			s.link.set("downstream", nil)
		})
	}

	// The database is away, and the client is told so.
	s.whatever(parcelOf(4), s.database.shut, func() {
		rig.Await(t, "the client hears of it", func() bool { return s.busy.Load() > 0 })
		require.NoError(t, s.database.open(t.Context()))
	})

	s.restartsTheProgram()

	const orders = 5
	require.Equal(t, ended{purchased: orders}, requireTruth(s.stack))
	require.Len(t, s.carrier.charges(), orders)
}

// restartsTheProgram kills the program that the package's documentation shows while its label is being bought, and
// starts it again, twice.
func (s *shop) restartsTheProgram() {
	s.t.Helper()
	env := []string{"WAYBILL_URL=http://" + s.link.listen, "WAYBILL_API_KEY=" + s.key}
	hold := s.holdCharges()
	first := start(s.t, env, "example")
	<-hold.reached
	first.Kill()
	second := start(s.t, env, "example")
	hold.open()
	second.awaitEnd()
	third := start(s.t, env, "example")
	third.awaitEnd()
	require.Empty(s.t, first.log())
	require.Contains(s.t, second.log(), "bought: ")
	require.Equal(s.t, second.log(), third.log())
}

// TestPackageClientOnALabelsLife: every method of package client against the service.
func TestPackageClientOnALabelsLife(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	ctx, first := t.Context(), parcelOf(7)

	intentID, err := s.buyer.Order(ctx, first)
	require.NoError(t, err)
	bought, err := s.buyer.Buy(ctx, first)
	require.NoError(t, err)
	require.Equal(t, intentID, bought.IntentID)
	again, err := s.buyer.Order(ctx, first)
	require.NoError(t, err)
	require.Equal(t, intentID, again)

	intent, err := s.buyer.Intent(ctx, intentID)
	require.NoError(t, err)
	require.Equal(t, waybill.Purchased, intent.State)
	byKey, err := s.buyer.IntentByKey(ctx, first.IdempotencyKey())
	require.NoError(t, err)
	require.Equal(t, intent, byKey)
	document, err := s.buyer.Document(ctx, bought.LabelID)
	require.NoError(t, err)
	require.Equal(t, "application/pdf", document.ContentType)
	require.NotEmpty(t, document.Content)

	label, err := s.buyer.Label(ctx, bought.LabelID)
	require.NoError(t, err)
	require.Equal(t, waybill.Label{
		BoughtLabel: bought, Status: "active", VoidState: waybill.NotVoided, Revision: 1, ServiceName: "ground", DeliveryDays: 4,
	}, label)
	held, err := s.buyer.Hold(ctx, bought.LabelID)
	require.NoError(t, err)
	require.True(t, held.Held)
	released, err := s.buyer.Release(ctx, bought.LabelID)
	require.NoError(t, err)
	require.False(t, released.Held)
	_, err = s.buyer.Revise(ctx, held, waybill.Change{Note: new("ring twice")})
	require.ErrorIs(t, err, waybill.PreconditionFailed)
	require.ErrorIs(t, err, waybill.ErrRefused)
	revised, err := s.buyer.Revise(ctx, released, waybill.Change{Note: new("ring twice"), WeightG: new(1500)})
	require.NoError(t, err)
	require.Equal(t, "ring twice", revised.Note)
	require.Equal(t, 1500, revised.WeightG)

	next := first.NextVersion()
	next.VoidPrevious = true
	reprint, err := s.buyer.Buy(ctx, next)
	require.NoError(t, err)
	require.Equal(t, 2, reprint.LabelVersion)
	_, err = s.buyer.Buy(ctx, next.NextVersion().NextVersion())
	require.ErrorIs(t, err, waybill.LabelVersionConflict)
	voided, err := s.buyer.AwaitVoid(ctx, bought.LabelID)
	require.NoError(t, err)
	require.Equal(t, waybill.Voided, voided.VoidState)

	other := first
	other.WeightG++
	_, err = s.buyer.Buy(ctx, other)
	require.ErrorIs(t, err, waybill.IdempotencyKeyReused)
	other.ShipTo.Country = "Oz"
	_, err = s.buyer.Buy(ctx, other.NextVersion().NextVersion())
	var refused *waybill.Error
	require.ErrorAs(t, err, &refused)
	require.Equal(t, "/ship_to/country", refused.Errors[0].Pointer)

	// By pages of one, and only as far as is looked.
	var ids []string
	for l, err := range s.buyer.Labels(ctx, waybill.LabelFilter{OrderID: first.OrderID, BoughtBefore: time.Now().Add(time.Hour), PageSize: 1}) {
		require.NoError(t, err)
		ids = append(ids, l.LabelID)
	}
	require.Equal(t, []string{bought.LabelID, reprint.LabelID}, ids)
	for i, err := range s.buyer.Intents(ctx, waybill.IntentFilter{OrderID: first.OrderID, PageSize: 1}) {
		require.NoError(t, err)
		require.Equal(t, intentID, i.IntentID)
		break
	}
	for _, err := range s.buyer.Intents(ctx, waybill.IntentFilter{State: "lost"}) {
		require.ErrorIs(t, err, waybill.ErrRefused, "an unknown state")
	}
	require.Equal(t, ended{purchased: 2}, requireTruth(s.stack))
}
