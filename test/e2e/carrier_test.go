package e2e

import (
	"encoding/json/v2"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"

	"waybill/simulator"
	"waybill/test/testfile"
)

// carrierBox is the carrier: in this process where a test needs its hooks, else a program.
type carrierBox struct {
	t      *testing.T
	url    string
	ledger string // the witness

	// sim is nil if the carrier is a program.
	sim *simulator.Server
}

// hooks are called by the carrier in the middle of a purchase.
type hooks struct {
	charged func(simulator.Entry)
	hangs   func()

	// gate, if there is one, is where charges are held.
	gate *gate

	// around may answer in the carrier's place.
	around func(http.Handler) http.Handler
}

// startCarrier starts the carrier in this process.
func startCarrier(t *testing.T, faults simulator.Faults, h hooks) *carrierBox {
	t.Helper()
	c := &carrierBox{t: t, ledger: filepath.Join(t.TempDir(), "ledger.jsonl")}
	if h.gate != nil {
		h.charged = h.gate.charged
	}
	var err error
	c.sim, err = simulator.Open(simulator.Config{
		LedgerPath: c.ledger,
		Faults:     faults,
		Seed:       1,
		Now:        time.Now,
		Logger:     zap.NewNop(),
		OnCharge:   h.charged,
		OnHang:     h.hangs,
	})
	require.NoError(t, err)
	var handler http.Handler = c.sim
	if h.around != nil {
		handler = h.around(c.sim)
	}
	server := httptest.NewServer(handler)
	c.url = server.URL
	t.Cleanup(func() {
		if h.gate != nil {
			h.gate.open()
		}
		c.sim.Drain()
		server.Close()
		require.NoError(t, c.sim.Close())
	})
	return c
}

// startCarrierProgram starts the carrier as the program that it is in the demonstration.
func startCarrierProgram(t *testing.T, args ...string) *carrierBox {
	t.Helper()
	c := &carrierBox{t: t, ledger: filepath.Join(t.TempDir(), "ledger.jsonl")}
	p := start(t, []string{"CARRIERSIM_ADDR=127.0.0.1:0", "CARRIERSIM_LEDGER=" + c.ledger}, "carriersim", args...)
	require.NoError(t, p.AwaitService(t.Context()))
	c.url = p.URL
	return c
}

// charges reads the witness: every charge, by reference.
func (c *carrierBox) charges() map[string][]simulator.Entry {
	c.t.Helper()
	return c.entries(simulator.Charge)
}

// voids reads the labels that were voided, as charges does.
func (c *carrierBox) voids() map[string][]simulator.Entry {
	c.t.Helper()
	return c.entries(simulator.Void)
}

func (c *carrierBox) entries(kind simulator.Kind) map[string][]simulator.Entry {
	c.t.Helper()
	content := testfile.Read(c.t, c.ledger)
	entries := map[string][]simulator.Entry{}
	for text := range strings.Lines(content) {
		if !strings.HasSuffix(text, "\n") {
			break // It is being written.
		}
		var e simulator.Entry
		require.NoError(c.t, json.Unmarshal([]byte(text), &e))
		require.Contains(c.t, []simulator.Kind{simulator.Charge, simulator.Void}, e.Kind)
		if e.Kind == kind {
			entries[e.Reference] = append(entries[e.Reference], e)
		}
	}
	return entries
}

// gate holds the carrier's answers back after each charge, until it is opened.
type gate struct {
	reached chan simulator.Entry
	opened  chan struct{}
	once    sync.Once
}

func newGate() *gate {
	return &gate{reached: make(chan simulator.Entry, 1024), opened: make(chan struct{})}
}

func (g *gate) charged(e simulator.Entry) {
	g.reached <- e
	<-g.opened
}

func (g *gate) open() { g.once.Do(func() { close(g.opened) }) }
