package catalog

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/testfile"
)

const oneAccount = `carriers: [{name: a, kind: sim, base_url: "http://127.0.0.1:1", account: X, currency: USD, class: keyed, secret_env: ONE}]`

func parseEdited(t *testing.T, edits ...string) (*Catalog, error) {
	t.Helper()
	secrets := source{getenv: func(name string) string { return "secret of " + name }}
	return parse([]byte(strings.NewReplacer(edits...).Replace(oneAccount)), secrets)
}

func TestIdentity(t *testing.T) {
	t.Parallel()
	identity := func(edits ...string) Identity {
		c, err := parseEdited(t, edits...)
		require.NoError(t, err)
		return c.Identities()[0]
	}
	base := identity()
	for _, tt := range []struct {
		from, to                  string
		sameAccount, sameSettings bool
	}{
		{"name: a", "name: b, id: c", true, true},
		{"ONE", "TWO", true, true},
		{`:1"`, `:1/"`, true, true},
		{"USD", "USD, requests_per_minute: 5", true, false},
		{"USD", `USD, cutoff: "16:30"`, true, false},
		{`:1"`, `:2"`, false, false},
		{"account: X", "account: Z", false, false},
	} {
		got := identity(tt.from, tt.to)
		require.Equal(t, tt.sameAccount, got.Fingerprint == base.Fingerprint, tt.to)
		require.Equal(t, tt.sameSettings, got.Settings == base.Settings, tt.to)
	}
	require.Equal(t, "b3426fc9355b0dbd94d25af6", base.Fingerprint, "fingerprints are stored, and must never change")
}

func TestWithIDs(t *testing.T) {
	t.Parallel()
	loaded, err := parseEdited(t)
	require.NoError(t, err)
	c, err := loaded.WithIDs(map[string]string{"a": "first", "first": "first", "stray": "other"})
	require.NoError(t, err)
	require.Equal(t, []string{"a"}, c.Names())
	for _, name := range []string{"a", "first"} {
		account, ok := c.Carrier(name)
		require.True(t, ok)
		require.Equal(t, []string{"first", "first"}, []string{account.Name(), c.ID(name)})
	}
	require.Equal(t, "a", c.Name("first"))
	_, ok := c.Carrier("stray")
	require.False(t, ok)
	require.Equal(t, "a", loaded.ID("a"), "the original is unchanged")
}

func TestInvalidID(t *testing.T) {
	t.Parallel()
	_, err := parseEdited(t, "name: a", "name: a, id: A B")
	require.ErrorContains(t, err, "id: must be")
	_, err = parseEdited(t, "name: a", "name: a, id: c", "}]", `}, {name: b, id: c, kind: sim, base_url: "http://127.0.0.1:1", account: X, currency: USD, class: keyed}]`)
	require.ErrorContains(t, err, "id: used twice")
}

// TestOptionsSum pins a value, because open calls carry it across upgrades.
func TestOptionsSum(t *testing.T) {
	t.Parallel()
	sum := func(mid string) int32 {
		return entry{Currency: "USD", Options: map[string]any{"mid": mid, "services": map[string]any{"b": 1, "a": true}}}.optionsSum()
	}
	require.EqualValues(t, 1395380645, sum("123456789"))
	require.NotEqual(t, sum("123456789"), sum("123456780"))
}

// The first default of each URL is part of stored fingerprints, and the previous release compares the settings.
func TestNewDefaultHostKeepsTheIdentity(t *testing.T) {
	t.Parallel()
	for sandbox, hosts := range map[string][2]string{"false": {"public-api", "api"}, "true": {"public-api-sandbox", "api-sandbox"}} {
		load := func(fields string) *Catalog {
			c, err := parse([]byte("carriers: [{kind: easyship, account: A, secret_env: KEY, sandbox: "+sandbox+
				", options: {services: {ground: c3e97b11-2842-44f1-84d1-afaa6b3f0a7c}}"+fields+"}]"), source{getenv: testKey})
			require.NoError(t, err)
			return c
		}
		before, now := load(", base_url: 'https://"+hosts[0]+".easyship.com/2023-01'"), load("")
		require.Equal(t, "https://"+hosts[1]+".easyship.com/2023-01", now.carriers["easyship"].baseURL)
		require.Equal(t, before.Identities(), now.Identities())
		require.Equal(t, before.Settings("easyship"), now.Settings("easyship"))
	}
}

// TestCredentials pins a value, because open calls carry it across upgrades.
func TestCredentials(t *testing.T) {
	t.Parallel()
	load := func(entry, secret string) *Catalog {
		c, err := parse([]byte("carriers: [{name: a, secret_env: SECRET, "+entry+"}]"), source{getenv: func(string) string { return secret }})
		require.NoError(t, err)
		return c
	}
	digest := func(entry, secret string) int32 { return load(entry, secret).Credentials("a")() }
	const reseller, ups = "kind: easypost, options: {carrier: USPS}", "kind: ups, account: A12345, options: {client_id: us}"
	require.EqualValues(t, 1779166625, digest(reseller, "EZAK1"))
	require.NotEqual(t, digest(reseller, "EZAK1"), digest(reseller, "EZAK2"))
	require.NotEqual(t, digest(reseller, "EZAK1"), digest(reseller+", base_url: 'https://proxy.example/v2'", "EZAK1"))
	require.Equal(t, digest(reseller, "EZAK1"), digest(reseller+", requests_per_minute: 100", "EZAK1"))
	require.Equal(t, digest(ups, "one"), digest(ups, "two"), "the client id selects the customer")

	require.False(t, load(ups, "one").Invents("a"))
	require.True(t, load(ups+", sandbox: true", "one").Invents("a"))
}

func TestCredentialsFollowARereadSecret(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }))
	t.Cleanup(server.Close)
	for _, entry := range []string{
		"kind: easypost, options: {carrier: USPS}", "kind: shipengine, account: A, options: {carrier_id: se-1}",
		"kind: easyship, account: A, options: {services: {ground: c3e97b11-2842-44f1-84d1-afaa6b3f0a7c}}",
		"kind: sim, class: lookup, lookup_processing: 1s", "kind: http, account: A, class: lookup, lookup_processing: 1s",
	} {
		file := testfile.Temp(t, "secret", "the-first-secret")
		c, err := parse(fmt.Appendf(nil, "carriers: [{name: a, base_url: %q, secret_file: %q, %s}]", server.URL+"/2023-01", file, entry), source{getenv: os.Getenv})
		require.NoError(t, err, entry)
		digest := c.Credentials("a")
		before := digest()
		require.NoError(t, os.WriteFile(file, []byte("the-second-secret"), 0o600))
		require.Equal(t, before, digest(), "the first secret is in use until it is refused")

		account, _ := c.Carrier("a")
		_, err = account.Find(t.Context(), carrier.Query{Reference: "REF1"})
		require.Error(t, err)
		require.NotEqual(t, before, digest(), entry)
	}
}
