//go:build drills

package drills

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/test/pgrig"
	"waybill/test/rig"
	"waybill/test/seaweed"
	"waybill/test/stack"
	"waybill/test/testfile"
)

// carrierText stands for an address in a carrier's message.
const carrierText = "Marigold Lane"

// watched is an installation with default settings, in which each dependency can fail alone.
type watched struct {
	*stack.Stack

	account               stack.Kind
	cluster               *pgcluster.Cluster
	apiRoute, workerRoute *pgrig.Endpoint
	sim                   *stack.CarrierSim
	carrier, store        *front

	// later has the further steps of an incident, by the time since its start.
	later map[time.Duration]func()
}

func newWatched(t *testing.T, c incident, s3 *seaweed.Server) *watched {
	t.Helper()
	w := &watched{account: c.account, cluster: pgrig.Primary(t), sim: stack.StartSimulator(t, c.account)}
	w.apiRoute, w.workerRoute = pgrig.NewEndpoint(t, w.cluster), pgrig.NewEndpoint(t, w.cluster)
	w.carrier = newFront(t, w.sim.URL)
	trusted := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: w.carrier.server.Certificate().Raw})
	env := []string{"SSL_CERT_FILE=" + testfile.Temp(t, "ca.pem", string(trusted))}
	if c.useStore {
		w.store = newFront(t, s3.URL)
		env = append(env, "WAYBILL_DOCUMENT_STORE="+w.store.server.URL+"/"+seaweed.Bucket+"/labels?region="+seaweed.Region,
			"AWS_ACCESS_KEY_ID="+seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY="+seaweed.SecretKey)
	}
	tree := stack.Current
	if c.previous {
		tree = stack.PreviousTree(t)
	}
	carriers := strings.ReplaceAll(testfile.Read(t, w.sim.CarriersFile), w.sim.URL, w.carrier.server.URL)
	w.Stack = stack.New(t, w.cluster.URL("postgres"), tree, testfile.Temp(t, "carriers.yaml", carriers), env...)
	w.Env = slices.DeleteFunc(w.Env, func(v string) bool {
		return strings.HasPrefix(v, "WAYBILL_LEASE=") || strings.HasPrefix(v, "WAYBILL_CARRIER_TIMEOUT=")
	})
	w.exec(`CREATE ROLE api LOGIN PASSWORD 'drill'; CREATE ROLE worker LOGIN PASSWORD 'drill'`)
	w.migrate()
	w.makeDurable(w.cluster)
	w.startVia(w.apiRoute, "api", "serve")
	w.startVia(w.workerRoute, "worker")
	return w
}

func (w *watched) exec(sql string) { pgrig.Exec(w.T, w.cluster, sql) }

// makeDurable undoes the settings of a test cluster for which DatabaseNotDurable pages.
func (w *watched) makeDurable(cluster *pgcluster.Cluster) {
	pgrig.Set(w.T, cluster, "fsync", "on")
	pgrig.Set(w.T, cluster, "full_page_writes", "on")
}

func (w *watched) migrate() { w.Run(0, "api", "migrate", "--api-role=api", "--worker-role=worker") }

// startVia starts a program with the database role of the same name.
func (w *watched) startVia(route *pgrig.Endpoint, program string, args ...string) {
	w.Start(program, append(args, "--database-url=postgres://"+program+":drill@"+route.Address()+"/postgres?sslmode=disable")...)
}

func (w *watched) lockOutWorkers() func() { return w.lockOut("worker") }
func (w *watched) lockOutAPIs() func()    { return w.lockOut("api") }

func (w *watched) lockOut(role string) func() {
	w.exec(`ALTER ROLE ` + role + ` NOLOGIN`)
	w.exec(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '` + role + `'`)
	return func() { w.exec(`ALTER ROLE ` + role + ` LOGIN`) }
}

func (w *watched) silence(route *pgrig.Endpoint) func() {
	route.Freeze()
	return func() {
		route.Disconnect()
		route.MoveTo(w.cluster)
	}
}

func (w *watched) stopPostgres() func() {
	w.cluster.Stop(pgcluster.Fast)
	return func() { require.NoError(w.T, w.cluster.Restart(w.T.Context(), pgcluster.Fast)) }
}

func (w *watched) makeReadOnly() func() {
	pgrig.Set(w.T, w.cluster, "default_transaction_read_only", "on")
	return func() { pgrig.Set(w.T, w.cluster, "default_transaction_read_only", "off") }
}

// forget runs a statement in a transaction that stays open.
func forget(sql string) func(*watched) func() {
	return func(w *watched) func() {
		conn, err := pgx.Connect(w.T.Context(), w.cluster.URL("postgres")+"&application_name=psql")
		require.NoError(w.T, err)
		end := func() { _ = conn.Close(context.WithoutCancel(w.T.Context())) }
		w.T.Cleanup(end)
		_, err = conn.Exec(w.T.Context(), `BEGIN; `+sql)
		require.NoError(w.T, err)
		return end
	}
}

func (w *watched) stopCarrier() func() {
	w.carrier.server.Close()
	return w.repairCarrier
}

func (w *watched) replaceCertificate() func() {
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(w.T, err)
	template := &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(w.T, err)
	w.carrier.serve(w.carrier.proxy, tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private})
	return w.repairCarrier
}

func (w *watched) revokeCredentials() func() {
	w.carrier.serve(http.HandlerFunc(func(rw http.ResponseWriter, _ *http.Request) {
		rw.Header().Set("Content-Type", "application/json")
		rw.WriteHeader(http.StatusUnauthorized)
		fmt.Fprintf(rw, `{"error": {"code": "unauthorized", "message": %q}}`, carrierText)
	}))
	return w.repairCarrier
}

// repairCarrier also resumes the account, as the runbook advises.
func (w *watched) repairCarrier() {
	w.carrier.restore()
	w.Run(0, "waybill", "accounts", "resume", w.account.Name, "--actor=ops", "--why=drill")
}

func (w *watched) stopStore() func() {
	w.store.server.Close()
	return w.store.restore
}

func (w *watched) breakSweep() func() {
	w.exec(`CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no deletes'; END $$;
		CREATE TRIGGER refuse BEFORE DELETE ON idempotency_keys EXECUTE FUNCTION refuse()`)
	return func() { w.exec(`DROP TRIGGER refuse ON idempotency_keys`) }
}

func (w *watched) reconcile() {
	invoice := testfile.Temp(w.T, "invoice.csv", w.Get(w.sim.URL+"/_sim/invoice").Body)
	config := fmt.Sprintf("{out: %q, timezone: UTC, carriers: %q, sources: [{folder: %q, carrier: sim}]}", w.T.TempDir(), w.sim.CarriersFile, filepath.Dir(invoice))
	w.Run(0, "reconcile", "nightly", "--config", testfile.Temp(w.T, "reconcile.yaml", config))
}

func (w *watched) missNightlyRun() func() {
	w.reconcile()
	w.exec(`UPDATE reconcile_log SET finished_at = finished_at - interval '26 hours'`)
	return nil
}

func (w *watched) breakOneWorker() func() {
	w.startVia(pgrig.NewEndpoint(w.T, w.cluster), "worker")
	w.workerRoute.Disconnect()
	return nil
}

// failOver crashes the primary, and promotes its synchronous standby 30 seconds later.
func (w *watched) failOver() func() {
	standby := pgrig.Standby(w.T, w.cluster)
	w.makeDurable(standby)
	pgrig.Set(w.T, w.cluster, "synchronous_standby_names", pgrig.StandbyName)
	w.later = map[time.Duration]func(){
		15 * time.Second: func() { w.cluster.Stop(pgcluster.Immediate) },
		45 * time.Second: func() {
			pgrig.Promote(w.T, standby)
			w.apiRoute.MoveTo(standby)
			w.workerRoute.MoveTo(standby)
		},
	}
	return nil
}

// rollOut runs the previous release alone under the new rules for longer than they need to page, and then replaces it.
// Orders wait for half a minute, from the migration until the new worker starts.
func (w *watched) rollOut() func() {
	w.Tree = stack.Current
	replaceOldest := func(route *pgrig.Endpoint, program string, args ...string) func() {
		return func() {
			w.startVia(route, program, args...)
			require.NoError(w.T, w.Running[0].Terminate())
			w.Running = w.Running[1:]
		}
	}
	w.later = map[time.Duration]func(){
		150 * time.Second: w.migrate,
		165 * time.Second: replaceOldest(w.apiRoute, "api", "serve"),
		180 * time.Second: replaceOldest(w.workerRoute, "worker"),
	}
	return nil
}

// front is a TLS proxy that can be stopped or replaced at the same address.
type front struct {
	t       *testing.T
	address string
	proxy   http.Handler
	server  *httptest.Server
}

func newFront(t *testing.T, backend string) *front {
	t.Helper()
	target, err := url.Parse(backend)
	require.NoError(t, err)
	f := &front{t: t, address: rig.FreeAddr(t), proxy: httputil.NewSingleHostReverseProxy(target)}
	f.restore()
	t.Cleanup(func() { f.server.Close() })
	return f
}

func (f *front) restore() { f.serve(f.proxy) }

// serve uses the certificate of package httptest unless it is given another.
func (f *front) serve(handler http.Handler, certificates ...tls.Certificate) {
	if f.server != nil {
		f.server.Close()
	}
	listener, err := new(net.ListenConfig).Listen(f.t.Context(), "tcp", f.address)
	require.NoError(f.t, err)
	f.server = &httptest.Server{
		Listener: listener, TLS: &tls.Config{Certificates: certificates},
		Config: &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0)},
	}
	f.server.StartTLS()
}
