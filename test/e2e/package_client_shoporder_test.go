package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	waybill "waybill/client"
	"waybill/simulator"
	"waybill/test/rig"
	"waybill/test/testfile"
)

// buyMoveReturnCancel is a shop's program. It buys a label, changes the address, adds a return and cancels the shop's order.
// It knows no rule for versions and stores nothing, so after a crash it runs again from the start.
func buyMoveReturnCancel(ctx context.Context, c *waybill.Client, order waybill.LabelRequest, newAddress, warehouse waybill.Address) error {
	id := order.ShopOrderID()
	type prepare func(waybill.ShopOrder, waybill.LabelRequest, string) (waybill.LabelRequest, error)
	mayOrderAgain := func(err error) bool { // Any other reason, such as an operator's cancellation, needs a person.
		e, ok := errors.AsType[*waybill.Error](err)
		return ok && slices.Contains([]string{"refused", "over_price", "paid_but_failed"}, e.Reason)
	}

	// buyFor buys the label for a named change. A refusal by the carrier is final, so each attempt has its own name.
	buyFor := func(change string, next prepare, r waybill.LabelRequest) error {
		for attempt := 1; ; attempt++ {
			current, err := c.ShopOrder(ctx, id)
			if err != nil {
				return err
			}
			request, err := next(current, r, fmt.Sprintf("%s, attempt %d", change, attempt))
			if err != nil {
				return err
			}
			if _, err = c.Buy(ctx, request); !mayOrderAgain(err) || attempt == 3 {
				return err
			}
		}
	}

	_, err := c.Buy(ctx, order)
	if mayOrderAgain(err) {
		err = buyFor("first label", waybill.ShopOrder.Replacement, order)
	}
	if err != nil {
		return err
	}
	order.ShipTo = newAddress
	if err := buyFor("ticket 17", waybill.ShopOrder.Replacement, order); err != nil {
		return err
	}
	order.ShipFrom, order.ShipTo, order.WeightG, order.Pieces = newAddress, warehouse, 900, nil
	if err := buyFor("RMA 4", waybill.ShopOrder.Return, order); err != nil {
		return err
	}
	_, err = c.AwaitStop(ctx, id, waybill.AnyRevision)
	return err
}

var (
	newAddress = waybill.Address{Name: "Ada Byron", Street1: "12 Elm Street", City: "Portland", State: "OR", PostalCode: "97205", Country: "US", Phone: "5035550100", Email: "ada@example.com"}
	ourDock    = waybill.Address{Name: "Returns", Street1: "1 Dock Road", City: "Reno", State: "NV", PostalCode: "89501", Country: "US", Phone: "7755550100", Email: "dock@example.com"}
	twoPieces  = &waybill.Pieces{{WeightG: 900}, {WeightG: 700}}
)

// observedClient returns a client that calls before for each request. If before returns false, the response is lost.
func (s *stack) observedClient(before func(*http.Request) bool) *waybill.Client {
	c, err := waybill.New(waybill.Config{URL: s.api().URL, APIKey: s.key, WaitOutDoubt: true, Transport: observer{s.client.Transport, before}})
	require.NoError(s.t, err)
	return c
}

type observer struct {
	next   http.RoundTripper
	before func(*http.Request) bool
}

func (o observer) RoundTrip(r *http.Request) (*http.Response, error) {
	if o.before(r) {
		return o.next.RoundTrip(r)
	}
	resp, err := o.next.RoundTrip(r.WithContext(context.WithoutCancel(r.Context())))
	if err == nil {
		err = errors.Join(errors.New("the response was lost"), resp.Body.Close())
	}
	return nil, err
}

// requireAllVoid checks the ledger: the shop got three labels, no order was charged twice, and every charge is void.
func requireAllVoid(t *testing.T, c *waybill.Client, id waybill.ShopOrderID, carrier *carrierBox, discarded int) {
	t.Helper()
	order, err := c.ShopOrder(t.Context(), id)
	require.NoError(t, err)
	require.True(t, order.Stopped)
	require.Len(t, order.Labels, 3)
	for _, l := range order.Labels {
		require.Equal(t, waybill.Voided, l.VoidState, "version %d", l.LabelVersion)
	}
	charged := 0
	for _, i := range order.Intents {
		charges := carrier.charges()[i.Reference]
		require.LessOrEqual(t, len(charges), 1, "version %d", i.LabelVersion)
		charged += len(charges)
		// The read leaves out discarded labels, so the program has not waited for their voids.
		rig.Await(t, "the label is void at the carrier", func() bool { return len(carrier.live()[i.Reference]) == 0 })
	}
	require.Equal(t, 3+discarded, charged)
}

// Each fault has its own account, and strikes each of the program's three purchases.
func TestAShopsProgramOutlastsEveryFault(t *testing.T) {
	t.Parallel()
	faults := []simulator.Fault{
		simulator.OutOfFunds, simulator.AccountRefused, simulator.RefuseGeneric, simulator.UpstreamOutage, simulator.UnexplainedOutage,
		simulator.PaidButFailed, simulator.MissingPieces,
	}
	for _, rule := range everyFault(1, 1) {
		faults = append(faults, rule.Fault)
	}
	var entries []string
	carriers := map[simulator.Fault]*carrierBox{}
	for i, fault := range faults {
		carriers[fault] = startCarrier(t, simulator.Faults{}, hooks{})
		name := string(fault)
		if fault == simulator.PaidButFailed { // Only Easyship has this fault. It sells no returns, so those fail over.
			entries, name = append(entries, realCarriers["easyship"].yaml(name, carriers[fault].url, time.Second)), "returns"
		}
		entries = append(entries, fmt.Sprintf("{name: %s, kind: sim, base_url: %q, account: SIM-%d, currency: USD, class: keyed, lookup_processing: 1s}",
			name, carriers[fault].url, i))
	}
	s := newStack(t, carriers[simulator.Refuse], settings{
		carriers: writeEntries(t, string(simulator.Refuse), entries...), lease: shortLease, timeout: shortTimeout, connections: 8,
		env: []string{neverPause, "CARRIER_SECRET=s3cret"},
	})
	s.startAPI()
	s.startWorker()

	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
	defer cancel()
	var running errgroup.Group
	for _, fault := range faults {
		running.Go(func() error {
			t.Run(string(fault), func(t *testing.T) {
				carrier, seen := carriers[fault], map[string]bool{}
				discarded := map[simulator.Fault]int{simulator.OverPrice: 3, simulator.PaidButFailed: 2}[fault]
				rejects := discarded > 0 || fault == simulator.Refuse || fault == simulator.RefuseGeneric
				holdsAccount := fault == simulator.OutOfFunds || fault == simulator.AccountRefused
				c := s.observedClient(func(r *http.Request) bool {
					if key := r.Header.Get("Idempotency-Key"); key != "" && !seen[key] {
						seen[key] = true
						// If the fault ends an order, the program's second attempt is spared. A fault that holds the account
						// costs 15 seconds, so it strikes only the replacement.
						if spared := rejects && len(seen)%2 == 0 || holdsAccount && len(seen) != 2; !spared {
							require.NoError(t, carrier.sim.SetFaults(simulator.Faults{LateMS: 200, Rules: []simulator.Rule{{Fault: fault, Count: 1}}}))
						}
					}
					return true
				})
				order := parcelOf(1)
				order.Shop, order.Carrier, order.MaxCostCents = string(fault), string(fault), 5000
				switch fault {
				case simulator.MissingPieces:
					order.WeightG, order.Pieces = 0, twoPieces
				case simulator.PaidButFailed:
					order.Failover = &waybill.Failover{Alternatives: []waybill.Choice{{Carrier: "returns", Service: "ground"}}}
					order.DimensionsMM = waybill.Dimensions{Length: 300, Width: 200, Height: 100}
				}
				require.NoError(t, buyMoveReturnCancel(ctx, c, order, newAddress, ourDock))
				requireAllVoid(t, c, order.ShopOrderID(), carrier, discarded)
				require.Empty(t, (&stack{t: t, client: s.client, carrier: carrier}).faultsLeft(), "the fault has struck")
			})
			return nil
		})
	}
	require.NoError(t, running.Wait())
}

func TestAShopsProgramOutlastsFailingVoids(t *testing.T) {
	t.Parallel()
	s := newStack(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{})
	s.startAPI()
	s.startWorker()
	c := s.observedClient(func(*http.Request) bool { return true })
	run := func(order waybill.LabelRequest, rule simulator.Rule) waybill.ShopOrder {
		require.NoError(t, s.carrier.sim.SetFaults(simulator.Faults{VoidRules: []simulator.Rule{rule}}))
		require.NoError(t, buyMoveReturnCancel(t.Context(), c, order, newAddress, ourDock))
		read, err := c.ShopOrder(t.Context(), order.ShopOrderID())
		require.NoError(t, err)
		return read
	}
	requireAllVoid(t, c, run(parcelOf(1), simulator.Rule{Fault: simulator.UpstreamOutage, Count: 2}).ShopOrderID, s.carrier, 0)
	requireAllVoid(t, c, run(parcelOf(2), simulator.Rule{Fault: simulator.NothingToRefund}).ShopOrderID, s.carrier, 0)

	// The carrier says that the label was used, so the customer keeps the return.
	refused := run(parcelOf(3), simulator.Rule{Fault: simulator.Refuse})
	require.Equal(t, waybill.VoidRefused, refused.Labels[1].VoidState)
	require.False(t, refused.Parcels[0].MayShip)
	require.True(t, refused.Parcels[0].Returns[0].MayShip)
}

// The program crashes after its first request, then after its second, and so on, and each time starts from the beginning.
func TestAShopsProgramOutlastsItsOwnCrashes(t *testing.T) {
	t.Parallel()
	s := newStack(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{})
	s.startAPI()
	s.startWorker()
	single, shipment := parcelOf(1), parcelOf(2)
	single.OrderText, shipment.WeightG, shipment.Pieces = "#1/a b", 0, twoPieces
	for _, order := range []waybill.LabelRequest{single, shipment} {
		for crashAt := 1; ; crashAt++ {
			ctx, crash := context.WithCancel(t.Context())
			sent := 0
			c := s.observedClient(func(*http.Request) bool {
				if sent++; sent == crashAt {
					crash()
				}
				return sent != crashAt
			})
			err := buyMoveReturnCancel(ctx, c, order, newAddress, ourDock)
			crash()
			if err == nil {
				requireAllVoid(t, c, order.ShopOrderID(), s.carrier, 0)
				break
			}
			require.ErrorIs(t, err, context.Canceled)
		}
	}
	require.Len(t, s.carrier.charges(), 6)
}

func TestPackageClientOnAShopsOrder(t *testing.T) {
	t.Parallel()
	carrier := startCarrier(t, simulator.Faults{}, hooks{})
	s := newStack(t, carrier, settings{carriers: testfile.Temp(t, "carriers.yaml", testfile.Read(t, writeCarriers(t, carrier.url, "", time.Second))+
		"methods: {standard: {strategy: cheapest, max_transit_days: 3, choices: [{carrier: sim, service: ground}, {carrier: sim, service: express}]}}\n")})
	s.startAPI()
	s.startWorker()
	c, ctx := s.observedClient(func(*http.Request) bool { return true }), t.Context()
	choices := []waybill.Choice{{Carrier: "sim", Service: "ground"}, {Carrier: "sim", Service: "express"}}
	read := func(r waybill.LabelRequest) waybill.ShopOrder {
		order, err := c.ShopOrder(ctx, r.ShopOrderID())
		require.NoError(t, err)
		return order
	}

	t.Run("Checks", func(t *testing.T) {
		order := parcelOf(0)
		order.OrderText, order.Service, order.Method, order.ShipTo.State = "#1", "", "standard", "NV"
		check, err := c.Check(ctx, order)
		require.NoError(t, err)
		require.Equal(t, "#1", check.OrderText)
		require.Equal(t, choices, check.Choices)
		require.Equal(t, "postal_code_mismatch", check.Warnings[0].Code)

		// The last order conflicts with the first, although more than one request's worth of orders lies between them.
		var orders []waybill.LabelRequest
		for n := range int64(150) {
			orders = append(orders, parcelOf(1+n%149))
		}
		orders[1].ShipTo.City, orders[2].ShipTo.City, orders[149].WeightG = "", "\xff", 1
		for i, result := range c.CheckBatch(ctx, orders) {
			want := map[int]error{1: waybill.InvalidRequest, 2: waybill.InvalidRequest, 149: waybill.IdempotencyKeyReused}[i]
			require.ErrorIs(t, result.Err, want, i)
			require.True(t, want != nil || result.Check.OrderID == orders[i].OrderID, i)
		}
		require.Zero(t, s.count(`SELECT count(*) FROM label_intents`))
		require.Empty(t, carrier.charges())
	})

	t.Run("Methods", func(t *testing.T) {
		methods, err := c.Methods(ctx)
		require.NoError(t, err)
		require.Equal(t, []waybill.Method{{Name: "standard", Strategy: "cheapest", MaxTransitDays: 3, Choices: choices}}, methods)
		order := parcelOf(1)
		order.Service, order.Method = "", "standard"
		quote, err := c.Rates(ctx, waybill.RatesRequest{Method: "standard", WeightG: 900, ShipTo: order.ShipTo})
		require.NoError(t, err)
		require.Len(t, quote.Rates, 2)
		label, err := c.Buy(ctx, order)
		require.NoError(t, err)
		require.Equal(t, "express", label.Service)
	})

	t.Run("StopAndResume", func(t *testing.T) {
		order := parcelOf(2)
		stopped, err := c.Stop(ctx, order.ShopOrderID(), read(order).Revision)
		require.NoError(t, err)
		_, err = c.Buy(ctx, order)
		require.ErrorIs(t, err, waybill.OrderStopped)
		require.ErrorIs(t, err, waybill.ErrRefused)
		_, err = c.Resume(ctx, order.ShopOrderID(), stopped.Revision-1)
		require.ErrorIs(t, err, waybill.PreconditionFailed)
		_, err = c.Resume(ctx, order.ShopOrderID(), stopped.Revision)
		require.NoError(t, err)
		_, err = c.Buy(ctx, order)
		require.NoError(t, err)

		stopped, err = c.AwaitStop(ctx, order.ShopOrderID(), waybill.AnyRevision)
		require.NoError(t, err)
		_, err = c.ParcelDocument(ctx, stopped.Parcels[0].ParcelStatus)
		require.ErrorIs(t, err, waybill.LabelsNotPrintable)
		_, err = stopped.Replacement(order, "after all")
		require.ErrorIs(t, err, waybill.OrderStopped)
		resumed, err := c.Resume(ctx, order.ShopOrderID(), waybill.AnyRevision)
		require.NoError(t, err)
		again, err := resumed.Replacement(order, "after all")
		require.NoError(t, err)
		_, err = c.Buy(ctx, again)
		require.NoError(t, err)
		require.True(t, read(order).Parcels[0].MayShip)
	})

	t.Run("EachBoxOfAShipment", func(t *testing.T) {
		order := parcelOf(3)
		order.WeightG, order.Pieces, order.LabelFormat, order.Metadata = 0, twoPieces, waybill.ZPL, &waybill.Metadata{"wave": "7"}
		_, err := c.Buy(ctx, order)
		require.NoError(t, err)
		// One name is used for every box. It replaces the shipment once, and adds a return to each box.
		for no := range 2 {
			order.ParcelNo = no + 1
			back := parcelOf(3)
			back.ParcelNo, back.ShipFrom, back.ShipTo = no+1, order.ShipTo, ourDock
			replacement, err := read(order).Replacement(order, "ticket 1")
			require.NoError(t, err)
			_, err = c.Buy(ctx, replacement)
			require.NoError(t, err)
			back, err = read(order).Return(back, "ticket 1")
			require.NoError(t, err)
			_, err = c.Buy(ctx, back)
			require.NoError(t, err)
		}
		now := read(order)
		require.Len(t, now.Labels, 4)
		require.Equal(t, "7", now.Labels[1].Metadata.Get("wave"))
		require.Len(t, *order.Metadata, 1, "the caller's map is unchanged")
		for _, p := range now.Parcels {
			require.Len(t, p.Returns, 1)
			document, err := c.ParcelDocument(ctx, p.ParcelStatus)
			require.NoError(t, err)
			require.True(t, strings.Contains(string(document.Content), p.TrackingNo), "the document of parcel %d", p.ParcelNo)
		}

		_, err = now.Replacement(parcelOf(3), "without the other box")
		require.ErrorIs(t, err, waybill.InvalidRequest)
		_, err = now.Return(parcelOf(4), "of another shop's order")
		require.ErrorIs(t, err, waybill.InvalidRequest)
		_, err = now.Replacement(order, "")
		require.ErrorIs(t, err, waybill.InvalidRequest)
		order.ParcelNo = 3
		_, err = now.Replacement(order, "of an unknown box")
		require.ErrorIs(t, err, waybill.NotFound)
	})
}
