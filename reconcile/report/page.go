package report

import (
	_ "embed" // The page's template is part of the program.
	"html/template"
	"io"
	"net/url"

	"waybill/reconcile"
)

// PageName is the report as one self-contained, printable HTML page.
const PageName = "report.html"

const (
	// maxPageInvoices is how many invoices the page shows. All are in invoices.csv.
	maxPageInvoices = 25

	// maxPageCleared is how many cleared findings it names.
	maxPageCleared = 10
)

//go:embed page.html.tmpl
var pageSource string

// pageTemplate escapes everything it is given: text of carriers and callers is only ever text.
var pageTemplate = template.Must(template.New(PageName).Funcs(template.FuncMap{
	"path": url.PathEscape, "clean": clean, "grouped": grouped, "plural": plural, "printed": printed, "money": pageMoney,
	"title": Title, "advice": Advice, "parcel": parcelOf, "paidOrOffset": paidOrOffset, "trouble": fileTrouble,
	"bucketBars": bucketBars, "stateSegments": stateSegments,
}).Parse(pageSource))

// page is the summary with the values that only the page needs. The template formats both.
type page struct {
	*summary

	AsOf    string
	Grace   string
	Tone    string
	Badge   string
	Verdict string
	Cards   []card

	StakeCharts []barChart
	AgeCharts   []barChart
	Since       string
	States      []changesRow
	Outside     []string
	Downloads   []string

	// These lists are cut short. The counts say how many entries each list leaves out.
	Top, Cleared                       []reconcile.Finding
	TopInvoices                        []summaryInvoice
	MoreTop, MoreCleared, MoreInvoices int64
}

// card is a figure that is seen first.
type card struct {
	Label string
	// Values has one for each currency.
	Values []string
	Note   string
	Tone   string
}

// barChart is the bars of one currency.
type barChart struct {
	Currency string
	Bars     []bar
}

// newPage gathers what the page shows.
func newPage(t *tally, run Run, s *summary) *page {
	p := &page{
		summary:     s,
		AsOf:        longDate(t.parameters.AsOf),
		Grace:       count(int64(s.Parameters.GraceDays), "day"),
		Tone:        tones[s.Result],
		Badge:       badges[s.Result],
		Verdict:     pageVerdict(s),
		Cards:       pageCards(s),
		StakeCharts: barCharts(s.Stakes, stakeBar),
		AgeCharts:   barCharts(s.VoidCredits, ageBar),
		Since:       s.Changes.heading(),
		States:      s.Changes.rows(),
		Outside:     t.outside,
		Downloads:   s.outputNames(),
		Cleared:     run.Cleared[:min(len(run.Cleared), maxPageCleared)],
		TopInvoices: pageInvoices(s.Invoices),
	}
	for _, f := range t.topFindings() {
		p.Top = append(p.Top, t.withRowCount(f))
	}
	p.MoreTop = s.Urgent - int64(len(p.Top))
	p.MoreCleared = s.Changes.Cleared - int64(len(p.Cleared))
	p.MoreInvoices = int64(len(s.Invoices) - len(p.TopInvoices))
	return p
}

var tones = map[Result]string{Clean: "good", Findings: "look", Distrusted: "stop"}

var badges = map[Result]string{Clean: "Clean", Findings: "Needs review", Distrusted: "Fix the inputs first"}

func (r *Report) writePage(p *page) error {
	return r.files.write(PageName, func(w io.Writer) error { return pageTemplate.Execute(io.MultiWriter(w, r.page), p) })
}
