//go:build drills

package drills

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
	"waybill/test/stack"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// site is an installation with a cluster of its own, two carrier accounts, a prefix in a bucket and a
// webhook endpoint. Neither account honours a key, so that a second purchase shows in its ledger.
type site struct {
	*stack.Stack

	cluster *pgcluster.Cluster
	a, b    *stack.CarrierSim
	s3      *seaweed.Server
	prefix  string
	events  *atomic.Int64

	// sums holds the checksum that each order's document had when it was bought.
	sums map[stack.Order][32]byte
}

func newSite(t *testing.T, s3 *seaweed.Server, tree string) *site {
	t.Helper()
	account := stack.Kind{Name: "sim", Service: "ground", Class: simulator.Lookup}
	s := &site{
		cluster: pgrig.Archiving(t), a: stack.StartSimulator(t, account), b: stack.StartSimulator(t, account),
		s3: s3, prefix: strings.ReplaceAll(t.Name(), "/", "-"), events: new(atomic.Int64), sums: map[stack.Order][32]byte{},
	}
	s.Stack = stack.New(t, s.cluster.URL("postgres"), tree, s.carriers("a", ""),
		"WAYBILL_DOCUMENT_STORE="+s.store(s.prefix),
		"AWS_ACCESS_KEY_ID="+seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY="+seaweed.SecretKey)
	s.ShortenLease()
	endpoint := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { s.events.Add(1) }))
	t.Cleanup(endpoint.Close)
	s.Run(0, "api", "webhooks", "create", "--caller=shop", "--url", endpoint.URL)
	s.Restart(tree)
	return s
}

// carriers writes a configuration in which the first account has the given name and further settings.
func (s *site) carriers(name, settings string) string {
	const common = `kind: sim, class: lookup, lookup_processing: 1s, currency: USD, secret_env: CARRIER_SECRET`
	return testfile.Temp(s.a.T, "carriers.yaml", fmt.Sprintf(`default_carrier: %[1]s
default_ship_from: {name: Dispatch, street1: 1 Dock Road, city: Reno, state: NV, postal_code: "89501", country: US, phone: "7755550100"}
carriers:
  - {name: %[1]s, account: SIM-1, base_url: %[3]q, %[5]s%[2]s}
  - {name: b, account: SIM-1, base_url: %[4]q, %[5]s}
`, name, settings, s.a.URL, s.b.URL, common))
}

func (s *site) store(prefix string) string {
	return s.s3.URL + "/" + seaweed.Bucket + "/" + prefix + "?region=" + seaweed.Region
}

// set changes a variable for the programs that start from now on.
func (s *site) set(name, value string) { s.Env = append(slices.Clip(s.Env), name+"="+value) }

// moveTo stops the services, and uses another database from then on.
func (s *site) moveTo(url string) {
	s.Stop()
	s.DB = testdb.Pool(s.T, url)
	s.set("DATABASE_URL", url)
}

// copyAt returns a second installation that differs only in its database.
func (s *site) copyAt(url string) *site {
	other, services := *s, *s.Stack
	other.Stack, services.Running = &services, nil
	other.moveTo(url)
	return &other
}

// operate runs a command that is audited.
func (s *site) operate(wantStatus int, program string, args ...string) {
	s.T.Helper()
	s.Run(wantStatus, program, append(args, "--actor=ops", "--why=drill")...)
}

// buy places an order, records its document's checksum, and returns the label's path.
func (s *site) buy(o stack.Order) string {
	s.T.Helper()
	label := s.Finish(o, http.StatusCreated).Location
	document := s.Get(s.URL + label + "/document")
	require.Equal(s.T, http.StatusOK, document.Status, document.Body)
	s.sums[o] = sha256.Sum256([]byte(document.Body))
	return label
}

// requireDocuments downloads the documents of the orders, or of all that were bought, and checks them.
func (s *site) requireDocuments(orders ...stack.Order) {
	s.T.Helper()
	for o, want := range s.sums {
		if len(orders) == 0 || slices.Contains(orders, o) {
			document := s.Get(s.URL + s.Finish(o, http.StatusCreated).Location + "/document")
			require.Equal(s.T, http.StatusOK, document.Status, "%s: %s", o.Key, document.Body)
			require.Equal(s.T, want, sha256.Sum256([]byte(document.Body)), o.Key)
		}
	}
}

// ledger returns every charge and void at both accounts.
func (s *site) ledger() (entries []string) {
	for i, sim := range []*stack.CarrierSim{s.a, s.b} {
		for _, e := range sim.Entries() {
			entries = append(entries, fmt.Sprint("ab"[i:i+1], " ", e.Kind, " ", e.Reference))
		}
	}
	return entries
}

// requireOnce checks that the charges are exactly the stored labels, and the voids exactly the void ones.
func (s *site) requireOnce() {
	s.T.Helper()
	require.ElementsMatch(s.T, s.ledger(), s.Query(`
		SELECT concat_ws(' ', CASE carrier WHEN 'b' THEN 'b' ELSE 'a' END, kind, reference)
		FROM labels, unnest(CASE void_state WHEN 'none' THEN '{charge}' ELSE '{charge,void}' END::text[]) AS kind`))
}

// objects returns the keys of the documents under a prefix.
func (s *site) objects(prefix string) (keys []string) {
	s.T.Helper()
	for object := range s.s3.Client.ListObjectsIter(s.T.Context(), seaweed.Bucket, minio.ListObjectsOptions{Prefix: prefix + "/2", Recursive: true}) {
		require.NoError(s.T, object.Err)
		keys = append(keys, object.Key)
	}
	return keys
}

// awaitUploads waits until every document is in the bucket.
func (s *site) awaitUploads() {
	s.T.Helper()
	s.AwaitTrue(`NOT EXISTS (SELECT FROM label_documents WHERE content IS NOT NULL)`)
}
