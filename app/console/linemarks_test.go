package console

import (
	"regexp"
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
	lines := []line{{"fuel", "TRACK1", 300}, {"freight", "TRACK1", 1345}, {"duty", "TRACK1", 200}, {"freight", "STRAY", 900}}
	for len(lines) < 51 {
		lines = append(lines, line{"rounding", "", 0})
	}
	path := v.bill("A1", today()-1, "USD", append(lines, fee(90_000))...)
	other := v.bill("A1", today(), "EUR", fee(100))

	page := v.sees(path)
	marks := page.marks()
	require.Equal(t, "Part of an overbilled price", marks[0])
	require.Contains(t, marks[1], "10.00 USD withheld")
	require.Empty(t, marks[2], "the duty is approved")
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
