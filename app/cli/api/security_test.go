package api

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/internal/command"
	"waybill/internal/tlscert"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

func certificateFiles(t *testing.T) tlscert.Settings {
	t.Helper()
	return tlscert.Settings{CertFile: filepath.Join(t.TempDir(), "tls.crt"), KeyFile: filepath.Join(t.TempDir(), "tls.key")}
}

func TestSecureCertificateReload(t *testing.T) {
	t.Parallel()
	files, renewal, now := certificateFiles(t), certificateFiles(t), time.Now()
	first, second := testfile.Certificate(t, files.CertFile, files.KeyFile).Leaf, testfile.Certificate(t, renewal.CertFile, renewal.KeyFile).Leaf
	config, err := files.Config(zaptest.NewLogger(t), func() time.Time { return now })
	require.NoError(t, err)
	served := func() *x509.Certificate {
		now = now.Add(5 * time.Second)
		certificate, err := config.GetCertificate(nil)
		require.NoError(t, err)
		return certificate.Leaf
	}
	require.NoError(t, os.Rename(renewal.CertFile, files.CertFile))
	require.True(t, first.Equal(served()), "the new key is still missing")
	require.NoError(t, os.Rename(renewal.KeyFile, files.KeyFile))
	require.True(t, second.Equal(served()))
}

func TestSecureInstallation(t *testing.T) {
	t.Parallel()
	url, files, roots := testdb.URL(t), certificateFiles(t), x509.NewCertPool()
	role := testdb.Role(t, testdb.Pool(t, url))
	env := map[string]string{
		"DATABASE_URL": url, "WAYBILL_CARRIERS": carriersFile(t), "WAYBILL_TLS_CERT_FILE": files.CertFile,
		"WAYBILL_API_ADDR": "127.0.0.1:0", "WAYBILL_ADMIN_ADDR": "127.0.0.1:0",
	}
	run := func(line string, succeeds bool, says string) string {
		t.Helper()
		code, stdout, stderr := execute(t.Context(), env, strings.Fields(line)...)
		require.Equal(t, succeeds, code == command.OK, stderr)
		require.Contains(t, stderr, says)
		return strings.TrimSpace(stdout)
	}
	run("serve", false, "must be set together")
	env["WAYBILL_TLS_KEY_FILE"] = files.KeyFile
	run("serve", false, "no such file")
	roots.AddCert(testfile.Certificate(t, files.CertFile, files.KeyFile).Leaf)
	run("migrate --api-role "+role, true, "up to date")
	run("keys create --caller shop --scopes operator --expires-in 0s", false, "not positive")
	key := run("keys create --caller shop --scopes operator,finance:read --expires-in 2160h", true, "")
	run("webhooks create --caller shop --url http://127.0.0.1:1/", true, "")
	run("webhooks encrypt", false, "is not set")
	env["WAYBILL_WEBHOOK_ENCRYPTION_KEYS"] = strings.Repeat("A", 43) + "="
	run("webhooks encrypt", true, "converted: 1")
	run("webhooks decrypt", true, "converted: 1")

	env["DATABASE_URL"] = testdb.As(url, role)
	addr, admin, _ := serve(t, env)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	for target, status := range map[string]int{
		"https://" + addr + "/v1/accounts": http.StatusOK,
		"https://" + addr + "/v1/findings": http.StatusOK,
		"https://" + addr + "/v1/invoices": http.StatusOK,
		"http://" + addr + "/v1/accounts":  http.StatusBadRequest,
		"http://" + admin + "/healthz":     http.StatusOK,
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, target, nil)
		require.NoError(t, err)
		request.Header.Set("Authorization", "Bearer "+key)
		got, err := client.Do(request)
		require.NoError(t, err)
		require.NoError(t, got.Body.Close())
		require.Equal(t, status, got.StatusCode, target)
	}
	require.Regexp(t, `EXPIRES +LAST USED\n.* - +\S+Z +\S+Z$`, run("keys list --wide", true, ""))
}
