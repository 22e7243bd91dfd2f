package console

import (
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile"
	"waybill/reconcile/store"
)

// marks returns the text of each line's marks on an invoice's page.
func (r response) marks() (marks []string) {
	_, table, _ := strings.Cut(r.body, `id="lines"`)
	for _, row := range strings.Split(table, "<tr>")[2:] {
		marks = append(marks, response{body: "<h1>" + regexp.MustCompile(`(?s)<p class="mark">.*</p>`).FindString(strings.Split(row, "</table>")[0])}.text())
	}
	return marks
}

func TestInvoiceMarksItsLines(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	lines := []line{{"fuel", "TRACK1", 300}, {"freight", "TRACK1", 1345}, {"invoice_level", "TRACK1", 5}, {"freight", "STRAY", 900}}
	for len(lines) < 51 {
		lines = append(lines, line{"rounding", "", 0})
	}
	path := v.bill("A1", today()-1, "USD", append(lines, fee(90_000))...)
	other := v.bill("A1", today(), "EUR", fee(100))

	page := v.sees(path)
	marks := page.marks()
	require.Equal(t, "Part of an overbilled price", marks[0])
	require.Contains(t, marks[1], "10.00 USD withheld")
	require.Empty(t, marks[2], "the parcel's fee is approved")
	require.Contains(t, marks[3], "9.00 USD withheld")
	require.Empty(t, strings.Join(marks[4:], ""))
	marks = v.sees(page.nextPage(t)).marks()
	require.Empty(t, marks[0])
	require.Contains(t, marks[1], "900.00 USD withheld")
	require.Equal(t, []string{""}, v.sees(other).marks())

	finding := v.decide(reconcile.OverBilled, store.WriteOff)
	page = v.sees(path)
	require.Contains(t, page.body, `<p class="mark"><a href="/console`+finding+`">`)
	require.Contains(t, page.marks()[1], "Written off")
	require.NotContains(t, page.marks()[1], "withheld")

	v.bill("C1", today(), "USD", line{"freight", "STRAY", -900})
	require.Contains(t, v.sees(path).marks()[3], "Credited")
}

func TestInvoiceMarksEachLineOfAFinding(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	path, finding := v.customsTogether()
	requireMarks := func(want ...string) {
		t.Helper()
		page := v.sees(path)
		for n, mark := range page.marks()[1:] {
			require.Contains(t, mark, want[n])
		}
		require.NotContains(t, page.body, "/dispute?")
	}
	requireMarks("45.00 USD withheld", "15.00 USD withheld", "100.00 USD withheld")
	v.bill("C1", today(), "USD", line{"duty", "INBOUND77", -45_00})
	requireMarks("Credited", "15.00 USD withheld", "100.00 USD withheld")
	v.decideOn(finding, store.Acknowledge)
	requireMarks("Credited", "Acknowledged", "Acknowledged")
}

// TestDisputeIsOfferedWhereItWorks disputes a cent of each line, whether or not the page offers that.
func TestDisputeIsOfferedWhereItWorks(t *testing.T) {
	t.Parallel()
	price := []line{{"freight", "TRACK1", 1345}, {"fuel", "TRACK1", 300}}
	for name, test := range map[string]struct {
		lines         []line
		before, after func(v *visitor, invoice string)
	}{
		"Overcharge": {lines: append([]line{{"invoice_level", "TRACK1", 5}, {"duty", "TRACK1", 200}}, price...)},
		"PriceIsClaimed": {lines: price, after: func(v *visitor, invoice string) {
			v.does(invoice+"/dispute", "line", "1", "tracking", "TRACK1", "why", "Lost")
		}},
		"Acknowledged": {lines: []line{{"freight", "STRAY", 500}, {"fuel", "STRAY", 50}}, after: func(v *visitor, _ string) {
			v.decide(reconcile.BilledNoLabel, store.Acknowledge)
		}},
		"AwaitedRefund": {lines: price, before: func(v *visitor, _ string) { v.exec(`UPDATE labels SET void_state = 'voided', voided_at = now()`) }},
		"Refunded": {
			lines:  []line{{"freight", "TRACK1", 645}, {"void_credit", "TRACK1", -645}},
			before: func(v *visitor, _ string) { v.exec(`UPDATE labels SET void_state = 'voided', voided_at = now()`) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := clerk(t)
			if test.before != nil {
				test.before(v, "")
			}
			path := v.bill("A1", today()-2, "USD", test.lines...)
			if test.after != nil {
				test.after(v, path)
			}
			page := v.sees(path)
			for n, l := range test.lines {
				no := strconv.Itoa(n + 1)
				if !strings.Contains(page.body, "Change the claim: row "+strconv.Itoa(n+2)) {
					works := v.post(path+"/dispute", "line", no, "tracking", l.tracking, "amount", "0.01", "why", "Lost").status == http.StatusSeeOther
					require.Equal(t, works, strings.Contains(page.body, "/dispute?line="+no), "line %s", no)
				}
			}
		})
	}
}

func TestInvoiceMarksTheLinesOfAFindingAboutManyParcels(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	lines := []line{{"freight", "TRACK1", 645}}
	for n := 2; n <= 6; n++ {
		v.bought(strconv.Itoa(n), "TRACK"+strconv.Itoa(n))
		lines = append(lines, line{"freight", "TRACK" + strconv.Itoa(n), 645}, line{"residential", "TRACK" + strconv.Itoa(n), 100})
	}
	for n, mark := range v.sees(v.bill("A1", today(), "USD", lines...)).marks() {
		require.Equal(t, lines[n].kind == "residential", strings.Contains(mark, "1.00 USD withheld"), "row %d: %s", n+2, mark)
	}
}

func TestInvoiceMarksWithheldTax(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	marks := v.sees(v.bill("A1", today(), "USD",
		line{"freight", "STRAY", 1000}, line{"tax", "STRAY", 200}, line{"freight", "TRACK1", 645}, line{"tax", "TRACK1", 45})).marks()
	require.Contains(t, marks[0], "10.00 USD withheld")
	require.Contains(t, marks[1], "2.00 USD withheld")
	require.Equal(t, []string{"", ""}, marks[2:])
}

func TestACreditedRepeatIsMarkedAndCannotBeDisputed(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		credit func(v *visitor)
		mark   string
	}{
		"Recorded": {func(v *visitor) { v.decide(reconcile.PossibleDuplicateLine, store.Credit) }, "Credited"},
		"Printed":  {func(v *visitor) { v.bill("C1", today(), "USD", line{"freight", "TRACK1", -645}) }, "Credited"},
		"Partly":   {func(v *visitor) { v.bill("C1", today(), "USD", line{"freight", "TRACK1", -300}) }, "3.45 USD withheld"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := clerk(t)
			path := v.bill("A1", today()-1, "USD", line{"freight", "TRACK1", 645}, line{"freight", "TRACK1", 645})
			test.credit(v)
			page := v.sees(path)
			require.Empty(t, page.marks()[0])
			require.Contains(t, page.marks()[1], test.mark)
			require.Contains(t, page.body, `aria-label="Dispute: row 2,`)
			require.NotContains(t, page.body, ": row 3,")
		})
	}
}

func TestThePriceOfACreditedOverchargeCanBeDisputed(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	path := v.bill("A1", today()-1, "USD", line{"freight", "TRACK1", 9645}, line{"tax", "TRACK1", 1929})
	v.decide(reconcile.OverBilled, store.Credit)
	page := v.sees(path, "Quoted, before tax 6.45 USD Billed, including tax 115.74 USD Difference, including tax 109.29 USD")
	require.Contains(t, page.marks()[0], "Credited")
	require.Contains(t, page.body, `aria-label="Dispute: row 2,`)
}
