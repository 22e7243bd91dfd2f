package main

import (
	"bytes"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"time"

	"waybill/carrier/sim/simserver"
)

// simulator is a carrier account with a ledger and a request log. Unlike bench-carrier, it can judge
// what Waybill spent and how often it called.
type simulator struct {
	carrier *simserver.Server
	http    *httptest.Server
	log     string
}

// startSimulator serves an empty account on loopback. Its ledger and log are kept in dir.
func startSimulator(dir, name string, faults simserver.Faults) (*simulator, error) {
	dir = filepath.Join(dir, "carrier-"+name)
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o750)); err != nil {
		return nil, fmt.Errorf("preparing the simulator's folder: %w", err)
	}
	log := filepath.Join(dir, "requests.jsonl")
	carrier, err := simserver.Open(simserver.Config{
		LedgerPath: filepath.Join(dir, "ledger.jsonl"), RequestLogPath: log, Faults: faults, Now: time.Now,
	})
	if err != nil {
		return nil, err
	}
	return &simulator{carrier: carrier, http: httptest.NewServer(carrier), log: log}, nil
}

// arrivals returns the arrival times of the requests that have ended, oldest first.
func (sim *simulator) arrivals() ([]time.Time, error) {
	text, err := os.ReadFile(sim.log)
	if err != nil {
		return nil, err
	}
	var times []time.Time
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) { // The last line may be incomplete.
		var request struct {
			At time.Time `json:"at"`
		}
		if err := json.Unmarshal(line, &request); err != nil {
			return nil, fmt.Errorf("reading %s: %w", sim.log, err)
		}
		times = append(times, request.At)
	}
	slices.SortFunc(times, time.Time.Compare)
	return times, nil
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
	return sim.carrier.Close()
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
