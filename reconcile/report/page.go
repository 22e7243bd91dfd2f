package report

import (
	_ "embed" // The page's template is part of the program.
	"html/template"
	"io"
	"net/url"

	"waybill/internal/finance/caveat"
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
var pageTemplate = template.Must(template.New(PageName).Funcs(template.FuncMap{"path": url.PathEscape}).Parse(pageSource))

// page is what the template shows. All is text and whole numbers by then.
type page struct {
	Totals     []totalRow
	NotClaimed []summaryOmission
	Warnings   []caveat.Warning

	Carrier string
	AsOf    string
	Tone    string
	Badge   string
	Verdict string
	Facts   []fact
	Cards   []card

	Stakes  []barChart
	Claims  []claimRow
	Changes summaryChanges
	Since   string
	States  []changesRow
	Cleared []findingRow
	// MoreCleared and MoreInvoices say how many are not shown; empty for none.
	MoreCleared string

	Footing      []footingOf
	Invoices     []invoiceRow
	MoreInvoices string
	Labels       []labelsOf
	Ages         []barChart
	Top          []findingRow
	MoreTop      string
	Outside      []string
	Files        []fileRow
	Outputs      []string
	Schema       int
}

type fact struct{ Name, Value string }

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

type claimRow struct{ Carrier, Account, Count, Amount, DisputeBy, File string }

type footingOf struct {
	Currency, Invoices, Stated, Sum, Difference string
	// Unstated is what stands on invoices that state no total; empty if all do.
	Unstated string
	Foots    bool
	// NoTotals is true where no invoice states a total: that they foot says nothing.
	NoTotals bool
	Bars     []bar
}

type totalRow struct{ Currency, Billed, Held, Approved, Paid, ToPay, Accrued, AboveQuotes string }

type invoiceRow struct {
	Carrier, InvoiceNo, Date, Account, Currency, Stated, Sum, Difference, Pay, Hold, Paid, Due string
	Foots, Doubtful                                                                            bool
}

type labelsOf struct {
	Currency, Bought, Cost, Difference, DifferenceCost string
	Segments                                           []segment
}

type findingRow struct {
	ID, Source, Kind, Severity, TrackingNo, Order, InvoiceNo, Billed, Expected, Difference, Currency, Why, DisputeBy, State string
}

type fileRow struct {
	Name, Format, Rows, Skipped, Lines, SHA256, Trouble string
	Notes                                               []string
}

// newPage gathers what the page shows.
func newPage(t *tally, run Run, s *summary) *page {
	p := &page{
		Carrier: clean(s.Parameters.Carrier),
		AsOf:    longDate(t.parameters.AsOf),
		Tone:    tones[s.Result],
		Badge:   badges[s.Result],
		Verdict: pageVerdict(s),
		Facts:   pageFacts(s.Parameters),
		Cards:   pageCards(s),
		Stakes:  barCharts(s.Stakes, stakeBar),
		Claims:  pageClaims(s.Claims),
		Changes: s.Changes,
		Since:   s.Changes.heading(),
		States:  s.Changes.rows(),
		Footing: pageFooting(s.Footing),
		Labels:  pageLabels(s.Rollforward),
		Ages:    barCharts(s.VoidCredits, ageBar),
		Outside: t.outside,
		Files:   pageFiles(s.Files),
		Schema:  s.SchemaVersion,
	}
	for _, o := range s.outputNames() {
		p.Outputs = append(p.Outputs, clean(o))
	}
	top := t.topFindings()
	for _, f := range top {
		p.Top = append(p.Top, pageFinding(t.withRowCount(f)))
	}
	if more := s.Urgent - int64(len(top)); more > 0 {
		p.MoreTop = grouped(more)
	}
	for _, f := range run.Cleared[:min(len(run.Cleared), maxPageCleared)] {
		p.Cleared = append(p.Cleared, pageFinding(f))
	}
	if more := s.Changes.Cleared - int64(len(p.Cleared)); more > 0 {
		p.MoreCleared = grouped(more)
	}
	p.Invoices, p.MoreInvoices = pageInvoices(s.Invoices)
	p.Warnings = s.Warnings
	p.Totals, p.NotClaimed = pageTotals(s.Totals), s.NotClaimed
	return p
}

var tones = map[Result]string{Clean: "good", Findings: "look", Distrusted: "stop"}

var badges = map[Result]string{Clean: "Clean", Findings: "Needs review", Distrusted: "Fix the inputs first"}

func (r *Report) writePage(p *page) error {
	return r.files.write(PageName, func(w io.Writer) error { return pageTemplate.Execute(io.MultiWriter(w, r.page), p) })
}
