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

	"waybill/test/stack"
)

// console is an operator's session, which lasts through an upgrade.
type console struct {
	*installation

	browser http.Client
	csrf    string
}

func (s *installation) signIn() *console {
	s.T.Helper()
	jar, err := cookiejar.New(nil)
	require.NoError(s.T, err)
	key, err := s.Launcher(s.Tree).CreateKey(s.T.Context(), "staff", "operator")
	require.NoError(s.T, err)
	c := &console{installation: s, browser: http.Client{Jar: jar}}
	token := regexp.MustCompile(`name="csrf" value="([^"]+)"`).FindStringSubmatch(c.submit(http.StatusOK, "/sign-in", "key="+url.QueryEscape(key)))
	require.NotNil(s.T, token)
	c.csrf = token[1]
	return c
}

// submit posts a form, and returns the page or file that it leads to.
func (c *console) submit(wantStatus int, path, form string) string {
	c.T.Helper()
	form += "&" + url.Values{"csrf": {c.csrf}, "nonce": {rand.Text()}}.Encode()
	return c.request(wantStatus, http.MethodPost, path, form)
}

func (c *console) request(wantStatus int, method, path, form string) string {
	c.T.Helper()
	r, err := http.NewRequestWithContext(c.T.Context(), method, c.URL+"/console"+path, strings.NewReader(form))
	require.NoError(c.T, err)
	r.Header = http.Header{"Content-Type": {"application/x-www-form-urlencoded"}, "Origin": {c.URL}}
	got, err := c.browser.Do(r)
	require.NoError(c.T, err)
	defer got.Body.Close()
	body, err := io.ReadAll(got.Body)
	require.NoError(c.T, err)
	require.Equal(c.T, wantStatus, got.StatusCode, "%s: %s", path, body)
	return string(body)
}

var simTrackingNumber = regexp.MustCompile(`SIM\w{8,}`)

// listed returns the tracking numbers in one view of the orders.
func (c *console) listed(view string) []string {
	c.T.Helper()
	return slices.Compact(simTrackingNumber.FindAllString(c.request(http.StatusOK, http.MethodGet, "/orders?view="+view, ""), -1))
}

// nextWave creates a wave, and returns its tracking numbers.
func (c *console) nextWave() []string {
	c.T.Helper()
	return simTrackingNumber.FindAllString(c.submit(http.StatusOK, "/waves", "format=pdf&dpi=0"), -1)
}

// testWavesAndHolds upgrades with a wave that is half printed, a queued label, and the holds of an operator and a caller.
// This build must print each label once, and keep the held ones back until they are released.
func testWavesAndHolds(t *testing.T, released string) {
	s, h := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile, "WAYBILL_CONSOLE=true"), newHistory()
	s.Restart(released)
	c := s.signIn()
	buy := func(id int) stack.Response { return s.Finish(stack.SimKind.Order(id), http.StatusCreated) }
	printed, unprinted := buy(1), buy(2)
	require.Equal(t, []string{printed.Field("tracking_no"), unprinted.Field("tracking_no")}, c.nextWave())
	require.Contains(t, c.submit(http.StatusOK, "/waves/1", "first=1&last=1"), "%PDF")
	queued, byOperator, byCaller := buy(3), buy(4), buy(5)
	c.submit(http.StatusOK, "/labels/"+byOperator.Field("label_id")+"/hold", "seen=1&why=Damaged")
	require.Equal(t, http.StatusOK, s.Send(http.MethodPut, s.URL+byCaller.Location+"/hold", stack.Order{Body: `{"on": true}`}).Status)
	h.read(s, byOperator.Location, byCaller.Location)

	s.upgrade()
	h.requireUnchanged(s)
	require.Contains(t, c.submit(http.StatusConflict, "/waves/1", "first=1&last=1"), "Reprint")
	require.Contains(t, c.submit(http.StatusOK, "/waves/1", "first=2&last=2"), "%PDF")
	require.Equal(t, []string{queued.Field("tracking_no")}, c.nextWave())
	manifest := stack.Order{Key: "day", Body: fmt.Sprintf(`{"label_ids": [%q, %q, %q]}`, queued.Field("label_id"), byOperator.Field("label_id"), byCaller.Field("label_id"))}
	var made stack.Response
	s.Await("the manifest is finished", func() bool {
		made = s.Send(http.MethodPost, s.URL+"/v1/manifests", manifest)
		return made.Status == http.StatusCreated
	})
	for _, held := range []stack.Response{byOperator, byCaller} {
		require.Contains(t, gjson.Get(made.Body, "left_off").Raw, held.Field("label_id"))
	}
	c.submit(http.StatusOK, "/labels/release", fmt.Sprintf("item=%s&seen.%[1]s=2&why=Repacked", byOperator.Field("label_id")))
	require.Equal(t, []string{byOperator.Field("tracking_no")}, c.nextWave())
}

// testStoppedParcels orders the next versions after the migration, from the released API if it may still run.
// An operator's hold from before the upgrade must pass on, a caller's must not, and changed_from must report what the purchases have changed.
func testStoppedParcels(t *testing.T, released string) {
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile, "WAYBILL_CONSOLE=true")
	s.Restart(released)
	byOperator, byCaller := s.buyVersion(1, 1), s.buyVersion(2, 1)
	s.signIn().submit(http.StatusOK, "/labels/"+byOperator.Field("label_id")+"/hold", "seen=1&why=Damaged")
	require.Equal(t, http.StatusOK, s.Send(http.MethodPut, s.URL+byCaller.Location+"/hold", stack.Order{Body: `{"on": true}`}).Status)
	s.Query(`UPDATE labels SET void_state = 'refused', void_message = 'Not at 4417 N EXAMPLE AVE' RETURNING void_state`)
	s.Run(0, "api", "erase", "2", "--actor", "ops", "--why", "request")

	s.migrate()
	if isPrevious(t, released) {
		s.Start("worker")
	} else {
		s.Restart(stack.Current)
	}
	require.Equal(t, []string{"1"}, s.Query(`SELECT order_id::text FROM labels WHERE void_message <> ''`), "only the erased order loses its text")
	since := time.Now().UTC().Format(time.RFC3339Nano)
	held, free := s.buyVersion(1, 2), s.buyVersion(2, 2)

	s.upgrade()
	changed := s.Send(http.MethodGet, s.URL+"/v1/labels?changed_from="+since, stack.Order{}).Body
	field := func(label stack.Response, name string) string {
		return gjson.Get(changed, `labels.#(label_id=="`+label.Field("label_id")+`").`+name).String()
	}
	require.Equal(t, `["held"]`, field(held, "do_not_ship"))
	require.Equal(t, `["earlier_held"]`, field(free, "needs_confirmation"))
	require.Equal(t, free.Field("label_id"), field(byCaller, "replaced_by"))
}
