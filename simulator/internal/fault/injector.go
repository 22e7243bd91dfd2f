package fault

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// Injector holds the current faults and draws from them. It is safe for concurrent use.
type Injector struct {
	mu          sync.Mutex
	initialMode Mode
	current     Faults
	rand        *rand.Rand
}

// NewInjector returns an injector whose draws are determined by seed.
func NewInjector(f Faults, seed uint64) *Injector {
	return &Injector{initialMode: f.Mode, current: f.clone(), rand: rand.New(rand.NewPCG(seed, 0))} //nolint:gosec // G404: runs must be repeatable.
}

// Set validates and replaces the faults. An empty mode keeps the current one.
func (in *Injector) Set(f Faults) error {
	if err := f.Validate(); err != nil {
		return err
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	f.Mode = cmp.Or(f.Mode, in.current.Mode)
	in.current = f.clone()
	return nil
}

// Clear removes all faults and restores the initial mode.
func (in *Injector) Clear() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.current = Faults{Mode: in.initialMode}
}

// Current returns a copy of the faults.
func (in *Injector) Current() Faults {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.current.clone()
}

// Draw returns the fault for one purchase, or "". It removes a rule whose count runs out.
func (in *Injector) Draw() Fault { return in.draw(&in.current.Rules) }

// DrawManifest is [Injector.Draw] for a manifest request.
func (in *Injector) DrawManifest() Fault { return in.draw(&in.current.ManifestRules) }

// DrawTrack is [Injector.Draw] for a tracking request.
func (in *Injector) DrawTrack() Fault { return in.draw(&in.current.TrackRules) }

// DrawVoid is [Injector.Draw] for a void.
func (in *Injector) DrawVoid() Fault { return in.draw(&in.current.VoidRules) }

// DrawOutage returns the outage that a request for rates gets, or "". It uses up no other rule.
func (in *Injector) DrawOutage() Fault {
	return in.draw(&in.current.Rules, UpstreamOutage, UnexplainedOutage)
}

func (in *Injector) draw(rules *[]Rule, only ...Fault) Fault {
	in.mu.Lock()
	defer in.mu.Unlock()
	for i := range *rules {
		r := &(*rules)[i]
		if len(only) > 0 && !slices.Contains(only, r.Fault) || r.Probability > 0 && in.rand.Float64() >= r.Probability {
			continue
		}
		fault := r.Fault
		if r.Count > 0 {
			if r.Count--; r.Count == 0 {
				*rules = slices.Delete(*rules, i, i+1)
			}
		}
		return fault
	}
	return ""
}

// Misses reports whether one search should miss a label that exists.
func (in *Injector) Misses() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.current.SearchMiss > 0 && in.rand.Float64() < in.current.SearchMiss
}

// MissesParcel reports whether tracking should miss one parcel that exists.
func (in *Injector) MissesParcel() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.current.TrackMiss > 0 && in.rand.Float64() < in.current.TrackMiss
}

// Latency returns the delay for one call.
func (in *Injector) Latency() time.Duration {
	in.mu.Lock()
	defer in.mu.Unlock()
	ms := in.current.LatencyMS
	if spread := in.current.LatencySpreadMS; spread > 0 {
		ms += in.rand.IntN(spread + 1)
	}
	return time.Duration(ms) * time.Millisecond
}
