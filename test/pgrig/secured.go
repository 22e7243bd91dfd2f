package pgrig

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
	"waybill/internal/pgcluster"
)

// Secured is a cluster that offers TLS, and asks every role but the superuser for its password.
type Secured struct {
	*pgcluster.Cluster

	certificate tls.Certificate
}

// StartSecured starts a cluster with a self-signed certificate.
func StartSecured(t testing.TB) Secured {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{NotAfter: time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)

	user, err := daemon.Unprivileged()
	require.NoError(t, err)
	dir, err := os.MkdirTemp("", "waybill-secured-") // The user cannot reach t.TempDir.
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	require.NoError(t, user.Own(dir))
	settings := map[string]string{"ssl": "on"}
	for setting, content := range map[string][]byte{
		"ssl_cert_file": pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
		"ssl_key_file":  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
		"hba_file":      []byte("local all postgres trust\nhost all postgres 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n"),
	} {
		settings[setting] = filepath.Join(dir, setting)
		require.NoError(t, os.WriteFile(settings[setting], content, 0o600))
		require.NoError(t, user.Own(settings[setting]))
	}
	return Secured{Start(t, pgcluster.Config{Settings: settings}), tls.Certificate{Certificate: [][]byte{certificate}, PrivateKey: key}}
}

// The role that [OwnedDatabase] creates. Its database has the same name.
const (
	Owner         = "waybill"
	OwnerPassword = "first-password"
)

// OwnedDatabase creates a database whose owner is not a superuser, as on a managed service, and returns the owner's URL.
func OwnedDatabase(t testing.TB, c *pgcluster.Cluster) string {
	t.Helper()
	Exec(t, c, `CREATE ROLE `+Owner+` LOGIN PASSWORD '`+OwnerPassword+`'`, `CREATE DATABASE `+Owner+` OWNER `+Owner)
	u, err := url.Parse(c.URL(Owner))
	require.NoError(t, err)
	u.User = url.UserPassword(Owner, OwnerPassword)
	return u.String()
}

// Exec runs statements one by one as the superuser.
func Exec(t testing.TB, c *pgcluster.Cluster, statements ...string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), c.URL("postgres"))
	require.NoError(t, err)
	defer func() { _ = conn.Close(t.Context()) }()
	for _, sql := range statements {
		_, err := conn.Exec(t.Context(), sql)
		require.NoError(t, err, sql)
	}
}

// Set changes a server setting, and returns when new sessions have it.
func Set(t testing.TB, c *pgcluster.Cluster, name, value string) {
	t.Helper()
	Exec(t, c, `ALTER SYSTEM SET `+name+` = '`+value+`'`, `SELECT pg_reload_conf()`)
	require.Eventually(t, func() bool {
		conn, err := pgx.Connect(t.Context(), c.URL("postgres"))
		if err != nil {
			return false
		}
		defer func() { _ = conn.Close(t.Context()) }()
		var current string
		return conn.QueryRow(t.Context(), `SELECT current_setting($1)`, name).Scan(&current) == nil && current == value
	}, time.Minute, 10*time.Millisecond, name)
}
