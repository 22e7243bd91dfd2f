package report

import (
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/schollz/progressbar/v3"
	"golang.org/x/term"
)

// Progress shows a progress bar on a terminal. Elsewhere, it shows nothing without [Progress.Log]. The zero value is usable.
type Progress struct {
	terminal io.Writer
	bar      *progressbar.ProgressBar
	// step is nil between steps. The log reads it from another goroutine.
	step atomic.Pointer[progressStep]
}

type progressStep struct {
	name  string
	total int64
	done  atomic.Int64
}

func (s *progressStep) String() string {
	switch {
	case s == nil:
		return "running"
	case s.total > 0:
		return fmt.Sprintf("%s (%d of %d)", s.name, s.done.Load(), s.total)
	case s.done.Load() > 0:
		return fmt.Sprintf("%s (%d)", s.name, s.done.Load())
	}
	return s.name
}

// NewProgress returns a Progress that writes to w. It shows nothing unless w is a terminal.
func NewProgress(w io.Writer) *Progress {
	if f, ok := w.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return &Progress{terminal: w}
	}
	return new(Progress)
}

const logEvery = 30 * time.Second

// Log writes a line about the current step to w every 30 seconds, until stop is called. It writes nothing if p shows a bar.
func (p *Progress) Log(w io.Writer) (stop func()) { return p.logAt(w, time.Tick(logEvery)) }

func (p *Progress) logAt(w io.Writer, ticks <-chan time.Time) (stop func()) {
	if p.terminal != nil {
		return func() {}
	}
	stopped := make(chan struct{})
	var logging sync.WaitGroup
	logging.Go(func() {
		var began time.Time
		for {
			select {
			case <-stopped:
				return
			case now := <-ticks:
				if began.IsZero() {
					began = now.Add(-logEvery)
				}
				fmt.Fprintf(w, "progress after %s: %s\n", now.Sub(began).Round(time.Second), p.step.Load())
			}
		}
	})
	return func() {
		close(stopped)
		logging.Wait()
	}
}

// UnknownTotal as the size of a step shows a counter instead of a bar.
const UnknownTotal = -1

const (
	// drawEvery is how often a bar is drawn anew: drawing it for each line would be the work.
	drawEvery = 100 * time.Millisecond
	barWidth  = 30
)

// BeginCounting ends the previous step, and starts one that counts items with [Progress.Add].
func (p *Progress) BeginCounting(step string, total int64) {
	p.End()
	p.step.Store(&progressStep{name: step, total: total})
	if p.terminal == nil || total <= 0 && total != UnknownTotal {
		return
	}
	p.bar = progressbar.NewOptions64(total,
		progressbar.OptionShowCount(),
		progressbar.OptionShowTotalBytes(total != UnknownTotal),
		progressbar.OptionSetWriter(p.terminal),
		progressbar.OptionSetDescription(step),
		progressbar.OptionSetWidth(barWidth),
		progressbar.OptionThrottle(drawEvery),
		progressbar.OptionClearOnFinish(),
		progressbar.OptionSetSpinnerChangeInterval(0),
		progressbar.OptionSetRenderBlankState(true),
	)
}

// Add counts finished items.
func (p *Progress) Add(things int) {
	if step := p.step.Load(); step != nil {
		step.done.Add(int64(things))
	}
	if p.bar != nil {
		// A bar that is full, or a terminal that has gone, is no reason to stop.
		_ = p.bar.Add(things)
	}
}

// End ends the step, and removes its bar.
func (p *Progress) End() {
	p.step.Store(nil)
	if p.bar != nil {
		_ = p.bar.Finish() // As in Add.
		p.bar = nil
	}
}
