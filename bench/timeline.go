package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/go-analyze/charts"
	"github.com/jackc/pgx/v5"

	"waybill/test/load"
)

// second is what happened in one second of a load.
type second struct {
	Accepted int64   `json:"accepted"`
	Bought   int64   `json:"bought"`
	P50      float64 `json:"p50_ms"` // of the time to accept what was due in it
	P99      float64 `json:"p99_ms"`
}

// timeline tells a load second by second, until the last label.
func (s *stack) timeline(shots []load.Shot, began time.Time) ([]second, error) {
	var line []second
	at := func(i int) *second {
		for len(line) <= i {
			line = append(line, second{})
		}
		return &line[i]
	}
	took := map[int]*hdrhistogram.Histogram{}
	for _, shot := range shots {
		if shot.Status < 200 || shot.Status > 299 {
			continue
		}
		at(int((shot.Meant+shot.Took)/time.Second)).Accepted++
		due := int(shot.Meant / time.Second)
		if took[due] == nil {
			took[due] = newHistogram()
		}
		_ = took[due].RecordValue(max(shot.Took.Microseconds(), 1)) // No answer is waited for that long.
	}
	for i, h := range took {
		at(i).P50, at(i).P99 = ms(h, 50), ms(h, 99)
	}
	rows, _ := s.db.Query(s.run.ctx, s.books.history, began)
	var i int
	var bought int64
	if _, err := pgx.ForEachRow(rows, []any{&i, &bought}, func() error {
		at(i).Bought = bought
		return nil
	}); err != nil {
		return nil, fmt.Errorf("reading when labels were bought: %w", err)
	}
	return line, nil
}

// plot draws a timeline into a file.
func (r *run) plot(name string, line []second) error {
	svg, err := draw(name, line, charts.ChartOutputSVG)
	if err != nil {
		return fmt.Errorf("drawing %s: %w", name, err)
	}
	return os.WriteFile(filepath.Join(r.dir, name+".svg"), svg, 0o600)
}

// draw draws throughput above, and time to accept below.
func draw(name string, line []second, format string) ([]byte, error) {
	seconds := make([]string, len(line))
	var accepted, bought, p50, p99 []float64
	for i, s := range line {
		seconds[i] = strconv.Itoa(i)
		accepted, bought = append(accepted, float64(s.Accepted)), append(bought, float64(s.Bought))
		p50, p99 = append(p50, s.P50), append(p99, s.P99)
		if s.P99 == 0 { // Nothing was due any more: no time is not a short time.
			p50[i], p99[i] = charts.GetNullValue(), charts.GetNullValue()
		}
	}
	p := charts.NewPainter(charts.PainterOptions{OutputFormat: format, Width: 900, Height: 600})
	p.FilledRect(0, 0, 900, 600, charts.ColorWhite, charts.ColorWhite, 0)
	for _, panel := range []struct {
		top, bottom int
		title       string
		names       []string
		values      [][]float64
	}{
		{0, 300, name + ": labels a second, over the seconds", []string{"accepted", "bought"}, [][]float64{accepted, bought}},
		{300, 600, "milliseconds to accept", []string{"p50", "p99"}, [][]float64{p50, p99}},
	} {
		opt := charts.NewLineChartOptionWithData(panel.values)
		opt.Title.Text = panel.title
		opt.Legend.SeriesNames = panel.names
		opt.Legend.Offset = charts.OffsetRight
		opt.XAxis.Labels = seconds
		opt.XAxis.LabelCount = min(len(seconds), 20)
		opt.Symbol.Shape = charts.SymbolNone
		opt.LineStrokeWidth = 1.5
		opt.YAxis[0].Min = charts.Ptr(0.0)
		opt.ValueFormatter = func(v float64) string { return strconv.FormatFloat(v, 'f', 0, 64) }
		if err := p.Child(charts.PainterBoxOption(charts.NewBox(0, panel.top, 900, panel.bottom))).LineChart(opt); err != nil {
			return nil, err
		}
	}
	return p.Bytes()
}
