package books

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
)

var (
	firstSeed = flag.Uint64("books.seed", 1, "the first seed")
	seedCount = flag.Uint64("books.seeds", 1, "the number of seeds")
	nightGap  = flag.Int("books.gap", 8, "the average number of days between nights")
	rangeRows = flag.Int64("books.range", 40, "the number of tracking numbers that a night examines in one transaction")
	trace     = flag.Bool("books.trace", false, "log every command")
)

func TestThreeMonths(t *testing.T) {
	t.Parallel()
	seen := &events{}
	t.Cleanup(func() {
		// A seed that is repeated alone may lack a rare event.
		if (*firstSeed == 1 || *seedCount > 1) && !t.Failed() {
			seen.requireAll(t)
		}
	})
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			p := newPlay(t, seed, seen)
			p.run()
			p.changeRules()
		})
	}
}

// play takes one generated world through an installation, day by day.
type play struct {
	*world
	*waybill
	rng      *rand.Rand
	seen     *events
	today    day
	exported *bill // the last day in the feed's latest export
	closed   []closedMonth
	reopened []closedMonth // the closes that were undone
	turns    map[string]int
	outgrown bool // an amount has exceeded its decision

	lastChange int64 // the latest row of finding_changes before this step
}

func newPlay(t *testing.T, seed uint64, seen *events) *play {
	t.Helper()
	rng := rand.New(rand.NewPCG(seed, 0))
	return &play{world: generate(rng), waybill: install(t), rng: rng, seen: seen, turns: map[string]int{}}
}

func (p *play) run() {
	nextNight := day(7)
	for p.today = 1; p.today <= lastDay; p.today++ {
		p.ship()
		if p.today != nextNight && p.today != lastDay {
			continue
		}
		nextNight += day(*nightGap - *nightGap/2 + p.rng.IntN(*nightGap/2*2+1))
		p.reopenIfDue()
		p.deliverInvoices()
		p.exportFeed()
		p.runNight()
		p.checkNight(p.afterStep())
		p.work()
		p.checkPreview()
		p.closeIfDue()
	}
}

func (p *play) runNight() {
	p.evaluate(p.today, carriers, "nightly", "--config", p.path("reconcile.yaml"), "--as-of", p.today.String())
}

func (p *play) oneIn(n int) bool { return p.rng.IntN(n) == 0 }

// inTurn returns each of some choices in turn, so that a short run includes them all.
func (p *play) inTurn(choices ...string) string {
	key := fmt.Sprint(choices)
	p.turns[key]++
	return choices[(p.turns[key]-1)%len(choices)]
}

// ship buys and voids today's labels.
func (p *play) ship() {
	for _, b := range p.balances {
		if b.label != nil && b.label.bought == p.today {
			p.insertLabel(b)
		}
		if b.label != nil && b.label.voided == p.today {
			p.voidLabel(b)
		}
	}
}

func (p *play) deliverInvoices() {
	for _, b := range p.invoices {
		if !b.account.prepaid && !b.imported && b.arrives <= p.today {
			p.write("invoices/"+b.fileName(), invoiceCSV(b))
			b.imported = true
			p.seen.addIf(len(p.closed) > 0 && b.date <= p.closed[len(p.closed)-1].end, "file for a closed month")
		}
	}
}

// exportFeed writes the new transactions. It repeats the last day of the previous export, dated a day later.
func (p *play) exportFeed() {
	var rows string
	previous := p.exported
	for _, b := range p.invoices {
		if b.account.prepaid && !b.imported && b.arrives <= p.today {
			rows += feedRows(b, b.date)
			b.imported, p.exported = true, b
		}
	}
	if rows == "" {
		return
	}
	if previous != nil {
		rows += feedRows(previous, previous.date+1)
		p.seen.add("transaction with two dates")
	}
	p.write(fmt.Sprintf("feed/%s.csv", p.today), feedHeader+rows)
}
