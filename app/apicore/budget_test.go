package apicore

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/order"
	"waybill/outbox/problem"
	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

type recorder struct{ *httptest.ResponseRecorder }

func (recorder) SetReadDeadline(time.Time) error { return nil }

// impatient returns a Core whose requests do not wait for their turn.
func impatient() *Core { return &Core{Config: Config{Now: time.Now}, bodies: newBudget()} }

// read sends a body that expands to the decoded size, and checks that all of it was consumed.
func read(t *testing.T, c *Core, sent, decoded int) (*Reservation, error) {
	t.Helper()
	body := bytes.NewReader(make([]byte, sent))
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", body)
	_, reservation, err := c.ReadBody(recorder{httptest.NewRecorder()}, r, order.MaxBatchBody, func([]byte) int { return decoded })
	require.Zero(t, body.Len())
	return reservation, err
}

func TestLargeBodiesTakeTurnsAndSmallOnesPass(t *testing.T) {
	t.Parallel()
	c := impatient()
	first, err := read(t, c, 4000, order.MaxBatchBody)
	require.NoError(t, err)
	_, err = read(t, c, order.MaxBatchBody, order.MaxBatchBody)
	require.Equal(t, problem.Overloaded, Refusal(err).Document.Code)
	require.Zero(t, c.bodies.received.Load(), "a refused body holds nothing")

	for range decodingMedium / order.MaxBody {
		_, err = read(t, c, order.MaxBody, order.MaxBody)
		require.NoError(t, err)
	}
	_, err = read(t, c, order.MaxBody, order.MaxBody)
	require.Equal(t, problem.Overloaded, Refusal(err).Document.Code)
	_, err = read(t, c, 500, 500)
	require.NoError(t, err)

	first.Release()
	first.Release()
	_, err = read(t, c, order.MaxBatchBody, order.MaxBatchBody)
	require.NoError(t, err)
}

func TestReceivedBytesLeaveRoomForSmallerBodies(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		others   int64
		size     int
		accepted bool
	}{
		{receivedLarge - order.MaxBatchBody, order.MaxBatchBody, true},
		{receivedLarge, mediumBody + 1, false},
		{receivedLarge, order.MaxBody, true},
		{receivedMedium, order.MaxBody, false},
		{receivedMedium, smallBody, true},
	} {
		core := impatient()
		core.bodies.received.Store(c.others)
		reservation, err := read(t, core, c.size, c.size)
		if c.accepted {
			require.NoError(t, err, c)
		} else {
			require.Equal(t, problem.Overloaded, Refusal(err).Document.Code, c)
		}
		reservation.Release()
		require.Equal(t, c.others, core.bodies.received.Load())
	}
}

func TestSomeOfManyLargeBodiesAreReceived(t *testing.T) {
	t.Parallel()
	b := newBudget()
	var bodies []*Reservation
	for range 16 {
		bodies = append(bodies, &Reservation{budget: b})
	}
	// The bodies arrive at the same rate, and the handlers of the refused ones have not returned yet.
	for size := int64(64 << 10); size <= 4<<20; size += 64 << 10 {
		bodies = slices.DeleteFunc(bodies, func(r *Reservation) bool { return !r.receive(size) })
	}
	require.Len(t, bodies, receivedLarge/(4<<20))
	require.EqualValues(t, receivedLarge, b.received.Load())
}
