package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"waybill/carrier/sim/simserver"
)

// simulator is a carrier account with a ledger and a request log. Unlike bench-carrier, it can judge
// what Waybill spent and how often it called.
type simulator struct {
	carrier *simserver.Server
	http    *httptest.Server

	mu       sync.Mutex
	log      *os.File
	requests []time.Time
}

// startSimulator serves an empty account on loopback. Its ledger and log are kept in dir.
func startSimulator(dir, name string, faults simserver.Faults) (_ *simulator, err error) {
	dir = filepath.Join(dir, "carrier-"+name)
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o750)); err != nil {
		return nil, fmt.Errorf("preparing the simulator's folder: %w", err)
	}
	sim := new(simulator)
	if sim.log, err = os.Create(filepath.Join(dir, "requests.log")); err != nil {
		return nil, err
	}
	sim.carrier, err = simserver.Open(simserver.Config{LedgerPath: filepath.Join(dir, "ledger.jsonl"), Faults: faults, Now: time.Now})
	if err != nil {
		return nil, errors.Join(err, sim.log.Close())
	}
	sim.http = httptest.NewServer(sim)
	return sim, nil
}

// ServeHTTP records a request's arrival and passes it to the carrier.
func (sim *simulator) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	sim.mu.Lock()
	now := time.Now()
	sim.requests = append(sim.requests, now)
	fmt.Fprintf(sim.log, "%s %s %q\n", now.UTC().Format(time.RFC3339Nano), r.Method, r.URL.Path)
	sim.mu.Unlock()
	sim.carrier.ServeHTTP(w, r)
}

// arrivals returns the times of all requests so far, oldest first.
func (sim *simulator) arrivals() []time.Time {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	return slices.Clone(sim.requests)
}

// charged returns the number and the sum of the ledger's charges.
func (sim *simulator) charged() (labels int, cents int64) {
	for _, e := range sim.carrier.Entries() {
		if e.Kind == simserver.Charge {
			labels++
			cents += e.AmountCents
		}
	}
	return labels, cents
}

func (sim *simulator) close() error {
	sim.carrier.Drain()
	sim.http.Close()
	return errors.Join(sim.carrier.Close(), sim.log.Close())
}

// fullestWindow returns the largest number of sorted times in any interval of a length, including both ends.
func fullestWindow(times []time.Time, length time.Duration) (most int) {
	first := 0
	for last, t := range times {
		for t.Sub(times[first]) > length {
			first++
		}
		most = max(most, last-first+1)
	}
	return most
}
