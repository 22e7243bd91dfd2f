//go:build compat

package compat

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// exceptions lists what a release carried out and this build does not, as patterns for the lines of [behaviour.lostBy].
// An entry is allowed only if the earlier result was wrong, was unlawful, charged the wrong party or was certain to fail.
var exceptions = []struct{ release, pattern, reason string }{
	{
		"e7ae5a9f", `^quote of all accounts .* billing.*belongs to one carrier`,
		"It sent a payer's account number to every carrier, where the number may be a stranger's.",
	},
	{
		"e7ae5a9f", `^quote .* (billing|packaging).*: rate .*(skips this alternative|has its own codes)`,
		"It quoted a payer's number or a packaging code at an account where the value means something else.",
	},
	{
		"e7ae5a9f", `^quote of all accounts .*: rate (LIBRARY|MEDIA)_MAIL at usps`,
		"These services are lawful only for certain contents, so a quote must name them.",
	},
	{
		"7c22a901", `^(order|quote) .* goods: .*includes loose batteries`,
		"It sent loose batteries to UPS and FedEx undeclared, on the evidence of a source that refuses them.",
	},
}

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

// unexcused removes the lines that an exception covers. It also returns the exceptions that cover none.
func unexcused(release string, lost []string) (rest, unused []string) {
	for _, e := range exceptions {
		if e.release != release {
			continue
		}
		before := len(lost)
		if lost = slices.DeleteFunc(lost, regexp.MustCompile(e.pattern).MatchString); len(lost) == before {
			unused = append(unused, e.reason)
		}
	}
	return lost, unused
}

// TestBehaviour sends one seeded corpus of orders, quotes and commands to this build and to the releases from 0.4 on.
// This build must carry out everything that a release did, and send the same events.
func TestBehaviour(t *testing.T) {
	t.Parallel()
	trees := slices.DeleteFunc(releaseTrees(t), func(tree string) bool { return !includes(t, tree, "e7ae5a9f") })
	observed := map[string]behaviour{}
	var mu sync.Mutex
	t.Run("Observe", func(t *testing.T) {
		for _, tree := range append(slices.Clone(trees), current) {
			t.Run(commit(tree), func(t *testing.T) {
				t.Parallel()
				b := behaviour{}
				b.observeOrders(t, tree)
				b.observeInit(t, tree)
				b.observeScript(t, tree)
				b.observeEvents(t, tree)
				mu.Lock()
				defer mu.Unlock()
				observed[commit(tree)] = b
			})
		}
	})
	require.Len(t, observed, len(trees)+1)
	for _, tree := range trees {
		lost, unused := unexcused(commit(tree), observed[commit(tree)].lostBy(observed[commit(current)]))
		if commit(tree) != "eb30429c" { // That release lacks two events, as a test below shows.
			require.Empty(t, observed[commit(current)].only("events").lostBy(observed[commit(tree)]), "events that %s did not send", commit(tree))
		}
		if len(lost)+len(unused) > 0 {
			t.Errorf("lost since %s:\n%s\nexceptions that are not needed: %q", commit(tree), strings.Join(lost, "\n"), unused)
		}
	}

	t.Run("FindsTheEventsThatRelease060Lost", func(t *testing.T) {
		t.Parallel()
		if observed["eb30429c"] == nil {
			t.Skip("RELEASES lacks that release")
		}
		lost := observed[commit(current)].only("events").lostBy(observed["eb30429c"])
		require.Len(t, lost, 2)
		for _, line := range lost {
			require.Regexp(t, `^events of a cancellation .*scan.*: label.void_refused before`, line)
		}
	})

	// Release 0.5.0 refused some of what 0.4 carried out, so the comparison must fail for that pair.
	t.Run("FindsTheBreaksOfRelease050", func(t *testing.T) {
		t.Parallel()
		if observed["e7ae5a9f"] == nil || observed["7c22a901"] == nil {
			t.Skip("RELEASES lacks one of the two releases")
		}
		lost, _ := unexcused("e7ae5a9f", observed["e7ae5a9f"].lostBy(observed["7c22a901"]))
		t.Logf("%d results were lost in %d cases", len(lost), len(observed["e7ae5a9f"]))
		for _, pattern := range []string{
			`^order \d+ usps/\S+ .*shipengine/.* no-phone.*: bought .*/ship_from/phone`,
			`^order \d+ shipengine/.* no-phone.*: bought .*/ship_from/phone`,
			`^init shipengine without --sender-phone: `,
			`^order .* billing.*: bought .*/billing/account`,
			`^order \d+ usps/\S+ .*shipengine/.* packaging.*: bought .*/packaging`,
		} {
			require.True(t, slices.ContainsFunc(lost, regexp.MustCompile(pattern).MatchString), pattern)
		}
	})
}
