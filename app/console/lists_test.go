package console

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/order/records"
)

func TestSearch(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.FinanceRead)
	id, label := v.bought("1001", "1Z999AA1")
	reference, named := v.value(`SELECT reference FROM labels`), v.doubtful("#A-7", "")
	for want, texts := range map[string][]string{
		id:    {"1001", " #1001 ", "1z 999 aa1", strings.ToLower(reference), "key:1001", id, strings.ToUpper(label)},
		named: {"#A-7", "A-7"},
	} {
		for _, text := range texts {
			require.Equal(t, "/console/orders/"+want, v.get("/orders?q="+url.QueryEscape(text)).header.Get("Location"), text)
		}
	}
	for _, text := range []string{"10", "%", "'", "99999999999999999999"} {
		require.Contains(t, v.get("/orders?q="+url.QueryEscape(text)).body, "No orders found", text)
	}
}

// listed follows a list's pages and returns the intents that it links to.
func (v *visitor) listed(path string) (ids []string) {
	body := v.get(path).requireStatus(v.t, http.StatusOK).body
	for _, match := range regexp.MustCompile(`<td[^>]*>\s*<a href="/console/\w+/([0-9a-f-]{36})"`).FindAllStringSubmatch(body, -1) {
		ids = append(ids, match[1])
	}
	if next := regexp.MustCompile(`rel="next" href="/console(.*?)"`).FindStringSubmatch(body); next != nil {
		ids = append(ids, v.listed(html.UnescapeString(next[1]))...)
	}
	return ids
}

func TestListsAndPaging(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	var ids []string
	for n := range records.PageSize + 3 {
		ids = append(ids, v.doubtful(strconv.Itoa(n+1), ""))
	}
	require.Equal(t, ids, v.listed("/doubt"))
	require.Empty(t, v.listed("/doubt?carrier=backup"))
	slices.Reverse(ids)
	v.exec(`UPDATE label_intents SET created_at = now(); UPDATE carrier_calls SET actor = 'staff', recorded_at = now()`)
	require.Equal(t, ids, v.listed("/orders"), "equal times")
	require.Equal(t, ids, v.listed("/audit"), "equal times")

	v.post("/doubt/settle", "item", ids[0]+":1", "verdict", "not_bought_try_again", "why", "Checked")
	v.post("/doubt/settle", "item", ids[1]+":1", "verdict", "not_bought_give_up", "why", "Checked")
	unvoided, _ := v.bought("100", "TRACK")
	v.exec(`UPDATE labels SET void_state = 'in_doubt'`)
	for view, want := range map[string]string{"waiting": ids[0], "unsuccessful": ids[1], "unvoided": unvoided} {
		require.Equal(t, []string{want}, v.listed("/orders?view="+view), view)
	}
	require.Contains(t, v.get("/").body, "1 label could not be voided")
}

func TestChartsSeparateCurrenciesAndWeightMeans(t *testing.T) {
	t.Parallel()
	for _, period := range periods {
		edges := period.edges(time.Date(2026, 3, 4, 5, 6, 0, 0, time.UTC))
		var totals []string
		for _, c := range period.charts(edges, []records.Total{
			{Interval: 0, Currency: "USD", Purchased: 9, Cents: 123456, Seconds: 9},
			{Interval: period.bars - 1, Currency: "JPY", Purchased: 1, Unsuccessful: 3, Cents: 700, Seconds: 11},
		}) {
			totals = append(totals, c.Total)
		}
		require.Equal(t, []string{"10", "700\u00a0JPY", "1,234.56\u00a0USD", "3", "2 s"}, totals)
	}
	require.Equal(t, "-123,456.789\u00a0KWD", money(-123456789, "KWD"))
}
