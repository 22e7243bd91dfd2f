//go:build compat

package compat

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

// console is an operator's session, which lasts through an upgrade.
type console struct {
	*stack

	browser http.Client
	csrf    string
}

func (s *stack) signIn() *console {
	s.t.Helper()
	jar, err := cookiejar.New(nil)
	require.NoError(s.t, err)
	key, err := s.launcher(s.tree).CreateKey(s.t.Context(), "staff", "operator")
	require.NoError(s.t, err)
	c := &console{stack: s, browser: http.Client{Jar: jar}}
	token := regexp.MustCompile(`name="csrf" value="([^"]+)"`).FindStringSubmatch(c.submit(http.StatusOK, "/sign-in", "key="+url.QueryEscape(key)))
	require.NotNil(s.t, token)
	c.csrf = token[1]
	return c
}

// submit posts a form, and returns the page or file that it leads to.
func (c *console) submit(wantStatus int, path, form string) string {
	c.t.Helper()
	form += "&" + url.Values{"csrf": {c.csrf}, "nonce": {rand.Text()}}.Encode()
	return c.request(wantStatus, http.MethodPost, path, form)
}

func (c *console) request(wantStatus int, method, path, form string) string {
	c.t.Helper()
	r, err := http.NewRequestWithContext(c.t.Context(), method, c.url+"/console"+path, strings.NewReader(form))
	require.NoError(c.t, err)
	r.Header = http.Header{"Content-Type": {"application/x-www-form-urlencoded"}, "Origin": {c.url}}
	got, err := c.browser.Do(r)
	require.NoError(c.t, err)
	defer got.Body.Close()
	body, err := io.ReadAll(got.Body)
	require.NoError(c.t, err)
	require.Equal(c.t, wantStatus, got.StatusCode, "%s: %s", path, body)
	return string(body)
}

var simTrackingNumber = regexp.MustCompile(`SIM\w{8,}`)

// listed returns the tracking numbers in one view of the orders.
func (c *console) listed(view string) []string {
	c.t.Helper()
	return slices.Compact(simTrackingNumber.FindAllString(c.request(http.StatusOK, http.MethodGet, "/orders?view="+view, ""), -1))
}

// nextWave creates a wave, and returns its tracking numbers.
func (c *console) nextWave() []string {
	c.t.Helper()
	return simTrackingNumber.FindAllString(c.submit(http.StatusOK, "/waves", "format=pdf&dpi=0"), -1)
}

// testWavesAndHolds upgrades with a wave that is half printed, a queued label, and the holds of an operator and a caller.
// This build must print each label once, and keep the held ones back until they are released.
func testWavesAndHolds(t *testing.T, released string) {
	s, h := newStack(t, released, startSimulator(t, simKind).carriersFile, "WAYBILL_CONSOLE=true"), newHistory()
	s.restart(released)
	c := s.signIn()
	buy := func(id int) response { return s.finish(simKind.order(id), http.StatusCreated) }
	printed, unprinted := buy(1), buy(2)
	require.Equal(t, []string{printed.field("tracking_no"), unprinted.field("tracking_no")}, c.nextWave())
	require.Contains(t, c.submit(http.StatusOK, "/waves/1", "first=1&last=1"), "%PDF")
	queued, byOperator, byCaller := buy(3), buy(4), buy(5)
	c.submit(http.StatusOK, "/labels/"+byOperator.field("label_id")+"/hold", "seen=1&why=Damaged")
	require.Equal(t, http.StatusOK, s.send(http.MethodPut, s.url+byCaller.location+"/hold", order{body: `{"on": true}`}).status)
	h.read(s, byOperator.location, byCaller.location)

	s.upgrade()
	h.requireUnchanged(s)
	require.Contains(t, c.submit(http.StatusConflict, "/waves/1", "first=1&last=1"), "Reprint")
	require.Contains(t, c.submit(http.StatusOK, "/waves/1", "first=2&last=2"), "%PDF")
	require.Equal(t, []string{queued.field("tracking_no")}, c.nextWave())
	manifest := order{"day", fmt.Sprintf(`{"label_ids": [%q, %q, %q]}`, queued.field("label_id"), byOperator.field("label_id"), byCaller.field("label_id"))}
	var made response
	s.await("the manifest is finished", func() bool {
		made = s.send(http.MethodPost, s.url+"/v1/manifests", manifest)
		return made.status == http.StatusCreated
	})
	for _, held := range []response{byOperator, byCaller} {
		require.Contains(t, gjson.Get(made.body, "left_off").Raw, held.field("label_id"))
	}
	c.submit(http.StatusOK, "/labels/release", fmt.Sprintf("item=%s&seen.%[1]s=2&why=Repacked", byOperator.field("label_id")))
	require.Equal(t, []string{byOperator.field("tracking_no")}, c.nextWave())
}

// testStoppedParcels lets the released API accept the next versions on the current schema. An operator's hold from before the upgrade
// must pass on, a caller's must not, and changed_from must report what the purchases have changed.
func testStoppedParcels(t *testing.T, released string) {
	s := newStack(t, released, startSimulator(t, simKind).carriersFile, "WAYBILL_CONSOLE=true")
	s.restart(released)
	byOperator, byCaller := s.buyVersion(1, 1), s.buyVersion(2, 1)
	s.signIn().submit(http.StatusOK, "/labels/"+byOperator.field("label_id")+"/hold", "seen=1&why=Damaged")
	require.Equal(t, http.StatusOK, s.send(http.MethodPut, s.url+byCaller.location+"/hold", order{body: `{"on": true}`}).status)
	s.query(`UPDATE labels SET void_state = 'refused', void_message = 'Not at 4417 N EXAMPLE AVE' RETURNING void_state`)
	s.run(0, "api", "erase", "2", "--actor", "ops", "--why", "request")

	s.switchTo(current)
	if !isPrevious(t, released) { // An outdated worker cannot buy.
		s.start("worker")
	}
	require.Equal(t, []string{"1"}, s.query(`SELECT order_id::text FROM labels WHERE void_message <> ''`), "only the erased order loses its text")
	since := time.Now().UTC().Format(time.RFC3339Nano)
	held, free := s.buyVersion(1, 2), s.buyVersion(2, 2)

	s.upgrade()
	changed := s.send(http.MethodGet, s.url+"/v1/labels?changed_from="+since, order{}).body
	field := func(label response, name string) string {
		return gjson.Get(changed, `labels.#(label_id=="`+label.field("label_id")+`").`+name).String()
	}
	require.Equal(t, `["held"]`, field(held, "do_not_ship"))
	require.Equal(t, `["earlier_held"]`, field(free, "needs_confirmation"))
	require.Equal(t, free.field("label_id"), field(byCaller, "replaced_by"))
}
