package fault

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDraw(t *testing.T) {
	t.Parallel()
	newInjector := func(seed uint64, rules ...Rule) *Injector {
		return NewInjector(Faults{Rules: rules}, seed)
	}
	draws := func(in *Injector, n int) (drawn []Fault) {
		for range n {
			drawn = append(drawn, in.Draw())
		}
		return drawn
	}

	inOrder := newInjector(1, Rule{Fault: Refuse, Count: 2}, Rule{Fault: Malformed, Count: 1})
	require.Equal(t, []Fault{Refuse, Refuse, Malformed, "", ""}, draws(inOrder, 5))

	always := newInjector(1, Rule{Fault: Refuse})
	require.Equal(t, []Fault{Refuse, Refuse, Refuse}, draws(always, 3))

	sometimes := []Rule{{Fault: Refuse, Probability: 0.25}}
	first := draws(newInjector(7, sometimes...), 1000)
	require.Equal(t, first, draws(newInjector(7, sometimes...), 1000), "the same seed draws alike")
	hits := 0
	for _, f := range first {
		if f == Refuse {
			hits++
		}
	}
	require.InDelta(t, 250, hits, 60)
}

func TestLatency(t *testing.T) {
	t.Parallel()
	in := NewInjector(Faults{LatencyMS: 100, LatencySpreadMS: 50}, 1)
	for range 1000 {
		d := in.Latency()
		require.GreaterOrEqual(t, d, 100*time.Millisecond)
		require.LessOrEqual(t, d, 150*time.Millisecond)
	}
}
