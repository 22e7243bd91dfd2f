//go:build compat

package compat

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/simulator"
	"waybill/test/pgrig"
	"waybill/test/seaweed"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// site is an installation with a cluster of its own, two carrier accounts, a prefix in a bucket and a
// webhook endpoint. Neither account honours a key, so that a second purchase shows in its ledger.
type site struct {
	*stack

	cluster *pgcluster.Cluster
	a, b    *carrierSim
	s3      *seaweed.Server
	prefix  string
	events  *atomic.Int64

	// sums holds the checksum that each order's document had when it was bought.
	sums map[order][32]byte
}

func newSite(t *testing.T, s3 *seaweed.Server, tree string) *site {
	t.Helper()
	account := kind{"sim", "", "ground", simulator.Lookup, ""}
	s := &site{
		cluster: pgrig.Archiving(t), a: startSimulator(t, account), b: startSimulator(t, account),
		s3: s3, prefix: strings.ReplaceAll(t.Name(), "/", "-"), events: new(atomic.Int64), sums: map[order][32]byte{},
	}
	s.stack = newStackOn(t, s.cluster.URL("postgres"), tree, s.carriers("a", ""),
		"WAYBILL_DOCUMENT_STORE="+s.store(s.prefix),
		"AWS_ACCESS_KEY_ID="+seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY="+seaweed.SecretKey)
	s.shortenLease()
	endpoint := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { s.events.Add(1) }))
	t.Cleanup(endpoint.Close)
	s.run(0, "api", "webhooks", "create", "--caller=shop", "--url", endpoint.URL)
	s.restart(tree)
	return s
}

// carriers writes a configuration in which the first account has the given name and further settings.
func (s *site) carriers(name, settings string) string {
	const common = `kind: sim, class: lookup, lookup_processing: 1s, currency: USD, secret_env: CARRIER_SECRET`
	return testfile.Temp(s.a.t, "carriers.yaml", fmt.Sprintf(`default_carrier: %[1]s
default_ship_from: {name: Dispatch, street1: 1 Dock Road, city: Reno, state: NV, postal_code: "89501", country: US, phone: "7755550100"}
carriers:
  - {name: %[1]s, account: SIM-1, base_url: %[3]q, %[5]s%[2]s}
  - {name: b, account: SIM-1, base_url: %[4]q, %[5]s}
`, name, settings, s.a.url, s.b.url, common))
}

func (s *site) store(prefix string) string {
	return s.s3.URL + "/" + seaweed.Bucket + "/" + prefix + "?region=" + seaweed.Region
}

// set changes a variable for the programs that start from now on.
func (s *site) set(name, value string) { s.env = append(slices.Clip(s.env), name+"="+value) }

// moveTo stops the services, and uses another database from then on.
func (s *site) moveTo(url string) {
	s.stop()
	s.db = testdb.Pool(s.t, url)
	s.set("DATABASE_URL", url)
}

// copyAt returns a second installation that differs only in its database.
func (s *site) copyAt(url string) *site {
	other, services := *s, *s.stack
	other.stack, services.running = &services, nil
	other.moveTo(url)
	return &other
}

// operate runs a command that is audited.
func (s *site) operate(wantStatus int, program string, args ...string) {
	s.t.Helper()
	s.run(wantStatus, program, append(args, "--actor=ops", "--why=drill")...)
}

// buy places an order, records its document's checksum, and returns the label's path.
func (s *site) buy(o order) string {
	s.t.Helper()
	label := s.finish(o, http.StatusCreated).location
	document := s.get(s.url + label + "/document")
	require.Equal(s.t, http.StatusOK, document.status, document.body)
	s.sums[o] = sha256.Sum256([]byte(document.body))
	return label
}

// requireDocuments downloads the documents of the orders, or of all that were bought, and checks them.
func (s *site) requireDocuments(orders ...order) {
	s.t.Helper()
	for o, want := range s.sums {
		if len(orders) == 0 || slices.Contains(orders, o) {
			document := s.get(s.url + s.finish(o, http.StatusCreated).location + "/document")
			require.Equal(s.t, http.StatusOK, document.status, "%s: %s", o.key, document.body)
			require.Equal(s.t, want, sha256.Sum256([]byte(document.body)), o.key)
		}
	}
}

// ledger returns every charge and void at both accounts.
func (s *site) ledger() (entries []string) {
	for i, sim := range []*carrierSim{s.a, s.b} {
		for _, e := range sim.Entries() {
			entries = append(entries, fmt.Sprint("ab"[i:i+1], " ", e.Kind, " ", e.Reference))
		}
	}
	return entries
}

// requireOnce checks that the charges are exactly the stored labels, and the voids exactly the void ones.
func (s *site) requireOnce() {
	s.t.Helper()
	require.ElementsMatch(s.t, s.ledger(), s.query(`
		SELECT concat_ws(' ', CASE carrier WHEN 'b' THEN 'b' ELSE 'a' END, kind, reference)
		FROM labels, unnest(CASE void_state WHEN 'none' THEN '{charge}' ELSE '{charge,void}' END::text[]) AS kind`))
}

// objects returns the keys of the documents under a prefix.
func (s *site) objects(prefix string) (keys []string) {
	s.t.Helper()
	for object := range s.s3.Client.ListObjectsIter(s.t.Context(), seaweed.Bucket, minio.ListObjectsOptions{Prefix: prefix + "/2", Recursive: true}) {
		require.NoError(s.t, object.Err)
		keys = append(keys, object.Key)
	}
	return keys
}

// awaitUploads waits until every document is in the bucket.
func (s *site) awaitUploads() {
	s.t.Helper()
	s.awaitTrue(`NOT EXISTS (SELECT FROM label_documents WHERE content IS NOT NULL)`)
}

// reprint returns a later version of an order.
func reprint(o order, version int) order {
	next := o.with("label_version", fmt.Sprint(version))
	next.key = fmt.Sprint(o.key, ":", version)
	return next
}
