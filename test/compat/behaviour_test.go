//go:build compat

package compat

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/stack"
)

// behaviour is what one build did with the corpus, by the description of each case.
type behaviour map[string]outcome

// outcome lists what was carried out, such as "accepted" and "bought". The response explains what is missing.
type outcome struct {
	done     []string
	response string
	// byAccount holds a quote's errors.
	byAccount map[string]string
}

// lostBy returns a line for everything that was carried out in b, but not in a later build.
func (b behaviour) lostBy(later behaviour) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(b)) {
		for _, done := range b[name].done {
			if now := later[name]; !slices.Contains(now.done, done) {
				_, account, _ := strings.Cut(done, " at ")
				lines = append(lines, strings.Join(strings.Fields(fmt.Sprintf("%s: %s before, and now: %s%s", name, done, now.response, now.byAccount[account])), " "))
			}
		}
	}
	return lines
}

// only returns the cases whose description has a prefix.
func (b behaviour) only(prefix string) behaviour {
	b = maps.Clone(b)
	maps.DeleteFunc(b, func(name string, _ outcome) bool { return !strings.HasPrefix(name, prefix) })
	return b
}

// TestBehaviour sends one seeded corpus of orders, quotes and commands to this build and to the previous release.
// This build must carry out everything that the release did, and send the same events.
func TestBehaviour(t *testing.T) {
	t.Parallel()
	before, now := behaviour{}, behaviour{}
	observed := t.Run("Observe", func(t *testing.T) {
		observe := func(name, tree string, b behaviour) {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				b.observeOrders(t, tree)
				b.observeInit(t, tree)
				b.observeScript(t, tree)
				b.observeEvents(t, tree)
			})
		}
		observe("PreviousRelease", stack.PreviousTree(t), before)
		observe("ThisBuild", stack.Current, now)
	})
	require.True(t, observed)
	require.Empty(t, before.lostBy(now))
	require.Empty(t, now.only("events").lostBy(before), "events that the release did not send")

	// The comparison must notice one lost result of any kind, such as an order that is accepted but no longer bought.
	for _, c := range []struct{ prefix, result string }{
		{"order", "accepted"},
		{"order", "bought"},
		{"quote of order", "rate "},
		{"quote of all accounts", "rate "},
		{"init", "succeeded"},
		{"command", "succeeded"},
		{"events", "label.voided"},
	} {
		isResult := func(done string) bool { return strings.HasPrefix(done, c.result) }
		names := slices.Sorted(maps.Keys(before.only(c.prefix)))
		i := slices.IndexFunc(names, func(name string) bool { return slices.ContainsFunc(before[name].done, isResult) })
		require.GreaterOrEqual(t, i, 0, "the corpus has no %s with the result %q", c.prefix, c.result)
		broken := maps.Clone(now)
		broken[names[i]] = outcome{done: slices.DeleteFunc(slices.Clone(now[names[i]].done), isResult)}
		require.NotEmpty(t, before.lostBy(broken), "%s without %q", names[i], c.result)
	}
}
