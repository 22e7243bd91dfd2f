package report

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// logLines passes each write to the test.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func TestProgressLogsTheCurrentStepAtEachTick(t *testing.T) {
	t.Parallel()
	p, lines, ticks, began := new(Progress), make(logLines), make(chan time.Time), time.Unix(0, 0)
	defer p.logAt(lines, ticks)()
	after := func(seconds int) string {
		ticks <- began.Add(time.Duration(seconds) * time.Second)
		return <-lines
	}
	require.Equal(t, "progress after 30s: running\n", after(30))
	p.BeginCounting("matching", UnknownTotal)
	require.Equal(t, "progress after 1m0s: matching\n", after(60), "one long statement counts nothing")
	p.Add(7)
	require.Equal(t, "progress after 1m30s: matching (7)\n", after(90))
	p.BeginCounting("judging", 9)
	p.Add(2)
	require.Equal(t, "progress after 2m0s: judging (2 of 9)\n", after(120))
	p.End()
	require.Equal(t, "progress after 2m30s: running\n", after(150))
}

func TestProgressLogsNothingBeforeATickOrOnATerminal(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	p := new(Progress)
	stop := p.logAt(&log, nil)
	p.BeginCounting("matching", 1)
	p.Add(1)
	p.End()
	stop()

	ticks := make(chan time.Time, 1)
	ticks <- time.Time{}
	(&Progress{terminal: new(bytes.Buffer)}).logAt(&log, ticks)()
	require.Len(t, ticks, 1)
	require.Zero(t, log.Len())
}
