package api

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"waybill/app/cli/reconcile"
	"waybill/app/grpcapi/waybillv1"
	"waybill/internal/command"
	"waybill/internal/uuids"
	"waybill/test/testdb"
)

// site is an installation that is used through all of its interfaces.
type site struct {
	*testBundle

	t      *testing.T
	grpc   waybillv1.LabelServiceClient
	cookie *http.Cookie
	csrf   string
	dir    string
}

// newSite has one account, whose id is "sim" and whose name has since become "ground".
func newSite(t *testing.T) *site {
	t.Helper()
	database := testdb.URL(t)
	s := &site{t: t, dir: t.TempDir(), testBundle: &testBundle{pool: testdb.Pool(t, database)}}
	s.env = map[string]string{
		"DATABASE_URL": database, "WAYBILL_CONSOLE": "true",
		"WAYBILL_CARRIERS": s.write("carriers.yaml", strings.NewReplacer("name: sim", "name: ground, id: sim", "carrier: sim", "carrier: ground").Replace(carriersYAML)),
		"WAYBILL_API_ADDR": "127.0.0.1:0", "WAYBILL_ADMIN_ADDR": "127.0.0.1:0", "WAYBILL_GRPC_ADDR": "127.0.0.1:0",
	}
	_, key, _ := execute(t.Context(), s.env, "keys", "create", "--caller", "shop", "--scopes", "labels:write,labels:read,operator,finance:read,finance:write,admin")
	s.key = strings.TrimSpace(key)
	var stderr terminal
	exited := make(chan int, 1)
	go func() { exited <- Run(t.Context(), []string{"serve"}, s.getenv, io.Discard, &stderr) }()
	t.Cleanup(func() { require.Equal(t, command.OK, <-exited, stderr.String()) })
	s.addr, _ = listening(t, &stderr)
	conn, err := grpc.NewClient("passthrough:///"+s.find(`"grpc_addr":"([^"]+)"`, stderr.String()), grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close()) })
	s.grpc = waybillv1.NewLabelServiceClient(conn)
	_, page := s.console("POST /sign-in key=" + s.key)
	s.csrf = s.find(`name="csrf" value="([^"]+)"`, page)
	return s
}

func (s *site) getenv(name string) string { return s.env[name] }

func (s *site) write(name, content string) string {
	path := filepath.Join(s.dir, name)
	require.NoError(s.t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func (s *site) find(pattern, text string) string {
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	require.NotNil(s.t, found, "%s is not in %s", pattern, text)
	return found[1]
}

// query returns the first column of all rows.
func (s *site) query(sql string) string {
	return strings.Join(testdb.Column[string](s.t, s.pool, sql), "; ")
}

// Each interface takes a request as text, and returns whether it was accepted and all that the user was told.

// command takes arguments that are separated by spaces.
func (s *site) command(line string) (ok bool, told string) {
	run, args := Run, strings.Fields(line)
	if args[0] == "reconcile" {
		run, args = reconcile.Program{}.Run, args[1:]
	}
	var out terminal
	status := run(s.t.Context(), args, s.getenv, &out, &out)
	return status == 0 || status == 1 && (args[0] == "run" || args[0] == "nightly"), out.String() // A run that has findings exits with 1.
}

// api takes "METHOD PATH BODY".
func (s *site) api(request string) (ok bool, told string) {
	parts := strings.SplitN(request+" ", " ", 3)
	return s.exchange(parts[0], "/v1"+parts[1], "application/json", strings.TrimSpace(parts[2]))
}

// console takes "METHOD PATH FORM", or "IMPORT PATH FILE" to upload a file and accept its preview.
func (s *site) console(request string) (ok bool, told string) {
	parts := strings.SplitN(request+" ", " ", 3)
	method, path, form := parts[0], "/console"+parts[1], strings.TrimSpace(parts[2])
	if method == "IMPORT" {
		content, err := os.ReadFile(form)
		require.NoError(s.t, err)
		const part = "--B\r\nContent-Disposition: form-data; name=%s\r\n\r\n%s\r\n"
		_, preview := s.exchange(http.MethodPost, path, "multipart/form-data; boundary=B",
			fmt.Sprintf(part+part+"--B--", "csrf", s.csrf, "file; filename="+filepath.Base(form), content))
		method, path, form = http.MethodPost, s.find(`^(\S+)`, preview), "seen="+s.find(`(?:name="seen" value="|$)(\w*)`, preview)
	}
	return s.exchange(method, path, "application/x-www-form-urlencoded", form+"&next=/console/help&nonce="+uuid.New().String()+"&csrf="+s.csrf)
}

// exchange follows redirects, and returns the final path, the headers and the body.
func (s *site) exchange(method, path, contentType, body string) (ok bool, told string) {
	r, err := http.NewRequestWithContext(s.t.Context(), method, "http://"+s.addr+path, strings.NewReader(body))
	require.NoError(s.t, err)
	r.Header = http.Header{"Authorization": {"Bearer " + s.key}, "Content-Type": {contentType}}
	if method == http.MethodPost {
		r.Header.Set("Idempotency-Key", uuids.NewV5(uuid.Nil(), path+body).String())
	}
	if s.cookie != nil {
		r.AddCookie(s.cookie)
	}
	got, err := http.DefaultTransport.RoundTrip(r)
	require.NoError(s.t, err)
	defer got.Body.Close()
	text, err := io.ReadAll(got.Body)
	require.NoError(s.t, err)
	require.Less(s.t, got.StatusCode, http.StatusInternalServerError, "%s %s: %s", method, path, text)
	if cookies := got.Cookies(); len(cookies) > 0 {
		s.cookie = cookies[0]
	}
	if got.StatusCode == http.StatusSeeOther {
		return s.exchange(http.MethodGet, got.Header.Get("Location"), "", "")
	}
	return got.StatusCode < http.StatusBadRequest, fmt.Sprintln(path, got.Header, html.UnescapeString(string(text)))
}

// call takes "METHOD ID".
func (s *site) call(request string) (ok bool, told string) {
	ctx := metadata.AppendToOutgoingContext(s.t.Context(), "authorization", "Bearer "+s.key)
	var err error
	if method, id, _ := strings.Cut(request, " "); method == "VoidLabel" {
		_, err = s.grpc.VoidLabel(ctx, &waybillv1.VoidLabelRequest{LabelId: id})
	} else {
		_, err = s.grpc.CancelIntent(ctx, &waybillv1.CancelIntentRequest{IntentId: id})
	}
	return err == nil, fmt.Sprint(err)
}
