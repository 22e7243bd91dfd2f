package tracking

import "sync"

const (
	// budgetPerRequest is the part of the daily budget that allows one request in flight. An account can then spend any
	// budget within two hours at 0.3 s per request, and a small account sends no bursts.
	budgetPerRequest = 10_000

	// maxParcels bounds the parcels in flight, and so the memory and the size of a transaction.
	maxParcels = 1000
)

// window is the number of requests that a worker may have in flight for an account. Like TCP's congestion window, it doubles
// with each round trip, and halves after a failure. A fixed number would waste the budget at a carrier that is down or
// that throttles.
type window struct {
	mu          sync.Mutex
	size, limit float64

	// threshold is the size from which the window grows by only one request per round trip.
	threshold float64
}

func newWindow(dailyRequests, batchSize int) *window {
	limit := float64(max(1, min(dailyRequests/budgetPerRequest, maxParcels/batchSize)))
	return &window{size: 1, limit: limit, threshold: limit}
}

func (w *window) requests() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return int(w.size)
}

// grow records a successful request.
func (w *window) grow() {
	w.mu.Lock()
	defer w.mu.Unlock()
	step := 1.0
	if w.size >= w.threshold {
		step /= w.size
	}
	w.size = min(w.size+step, w.limit)
}

// shrink records a failure. After a refusal of the account, such as a throttle, the window recovers slowly.
func (w *window) shrink(refused bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.size = max(1, w.size/2); refused {
		w.threshold = w.size
	}
}

// restart allows one request, and from there one more per round trip. Resuming with a full window would itself slow accepting down.
func (w *window) restart() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.size, w.threshold = 1, 1
}
